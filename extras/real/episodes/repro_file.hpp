#pragma once

#include "extras/real/episodes/keys.hpp"
#include "extras/real/episodes/repro.hpp"
#include "scenarios/format/fault_file.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace lockstep::real {

inline constexpr Duration longest_span_of_repro = seconds(3600) * 24 * 30;

/// Reads and writes the TOML of a repro. The keys point into the repro, and into the caller.
struct ReproFile {
    Repro& repro;
    Keys options;  ///< for the table [live]
    Keys others;   ///< of [episode] and [survey], in the order of the file
    sim::FaultPlan& faults;
    const Duration& length;  ///< of the episode, within which its faults must end
    scenario::FaultFile file = {};
    std::string path = {};
    std::string content = {};  ///< a hash of what the user may edit to get another run
    std::uint64_t format = 0;

    std::string text(std::uint64_t newest_format);
    /// Fills the members behind the keys, and checks what all repros have.
    Result<void> read(const std::string& from, std::uint64_t newest_format);
    /// The value that `content` has for the present members. It also depends on `format`, which
    /// read() takes from the file.
    std::string content_now();
    /// After read(): the error for a wrong value. `found` may name one word of a list.
    Error wrong(const std::string& key, const std::string& expected, std::string found = {}) const;
};

/// Adds the faults one by one, to find the line of the first that `why_unplayable` objects to.
Result<void> check_playable(
    const Repro& repro, const std::string& path, const sim::FaultPlan& faults,
    const std::function<std::string(const sim::FaultPlan&)>& why_unplayable);

}  // namespace lockstep::real
