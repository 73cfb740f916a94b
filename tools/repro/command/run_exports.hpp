#pragma once

#include "core/base/result.hpp"
#include "tools/cli/output.hpp"
#include "tools/repro/command/commands.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace lockstep::repro::command {

enum class Export : std::uint8_t { Events, Json, History, Html, Perfetto };
inline constexpr std::size_t export_count = 5;

/// The output files of a run.
class Exports {
public:
    /// Returns the error of check_outputs().
    static Result<Exports> open(const RunArguments& arguments);

    cli::OutputFile& operator[](Export what) { return files_[static_cast<std::size_t>(what)]; }
    bool take_standard_output() const;
    /// Closes the files. Prints an error and returns false if one of them is incomplete.
    bool close();

private:
    std::array<cli::OutputFile, export_count> files_;
};

}  // namespace lockstep::repro::command
