#pragma once

#include "core/base/result.hpp"
#include "support/posix/whole_file.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::cli {

/// Returns true if both paths name the same regular file. Returns false if one of them is empty,
/// "-", a device or a pipe.
bool same_file(const std::string& a, const std::string& b);

/// The file that an option names. An empty path means no file, and "-" means standard output.
///
/// It replaces an existing file only if that is recognisably an earlier output of its kind. So a
/// slip such as `--json *.toml` destroys nothing. Only close() changes the file.
class OutputFile {
public:
    OutputFile() = default;
    /// `kind` is a row of the table in output.cpp, by default that of the option.
    OutputFile(const char* option, std::string path, const char* kind = nullptr);

    explicit operator bool() const { return !path_.empty(); }
    bool is_standard_output() const { return path_ == "-"; }
    /// Returns why this file must not or cannot be written.
    Result<void> check() const;
    void write(std::string_view text);
    /// Returns the error if the file could not be written whole, or "". Call it only once.
    std::string close();

private:
    friend Result<void> check_outputs(const std::vector<const OutputFile*>& outputs,
                                      const std::vector<std::string>& inputs);
    Result<void> check_content() const;

    std::string_view option_;
    std::string_view kind_;
    std::string path_;
    std::unique_ptr<posix::WholeFile> file_;
    Result<void> written_;
};

/// Call this before the work starts. It also refuses an output that has the same file as another
/// output, or as one of the `inputs`. List the inputs that can be earlier outputs.
Result<void> check_outputs(const std::vector<const OutputFile*>& outputs,
                           const std::vector<std::string>& inputs = {});

/// Closes the files. Prints an error and returns false if one of them could not be written.
bool close_outputs(const std::vector<OutputFile*>& outputs);

}  // namespace lockstep::cli
