#pragma once

#include "core/base/result.hpp"
#include "tools/repro/fingerprint.hpp"

#include <string>
#include <vector>

namespace lockstep::gate {

/// A calendar date, as year x 10,000 + month x 100 + day: 20261231.
using Day = int;
/// Parses "2026-12-31". Returns zero if the text is not a date.
Day parse_day(std::string_view text);
std::string day_text(Day day);

/// A known failure, which passes until its expiry date.
struct KnownFailure {
    repro::Fingerprint fingerprint;
    std::string link;   ///< where the failure is being worked on
    std::string owner;  ///< who works on the failure
    Day expires = 0;    ///< the last day on which the failure passes
    int line = 0;
    /// If not empty, the failure is tolerated only in upgrades from one of these commits. Use this
    /// for a change that breaks compatibility on purpose.
    std::vector<std::string> bases = {};
    /// If not empty, it is tolerated only in these scenarios. Each is a name or a file's path.
    std::vector<std::string> scenarios = {};
    std::string folder = {};  ///< of its file. Such a path may begin there
};

/// Reads a file of known failures (docs/ci.md):
///
///     ["FENCE-2/lost-update"]
///     link = "https://..."
///     owner = "somebody"
///     expires = 2026-12-31
///     scenarios = ["legacy"]
///
/// An error gives the line. Errors are: a fingerprint or property that does not exist, an unknown
/// or missing key, and an invalid date.
Result<std::vector<KnownFailure>> load_known(const std::string& path);
/// Returns the known failures that are tolerated in an upgrade from `commit`. If `commit` is empty,
/// returns the known failures that name no commit.
std::vector<KnownFailure> known_of_base(std::vector<KnownFailure> known, std::string_view commit);
/// Returns the known failures that are tolerated in the scenario with this name, and this path.
std::vector<KnownFailure> known_in(std::vector<KnownFailure> known, const std::string& name,
                                   const std::string& path = "");
/// Returns the failures of a run that each need an entry. The kinds of AVAIL-1 only say which call
/// met an outage, so its first kind stands for the others with the same fault class.
std::vector<repro::Fingerprint> needing_entries(const std::vector<repro::Fingerprint>& of_run);
/// Returns the known failure with this fingerprint, or null. An entry without a cause stands for
/// failures with any cause. An entry with the same cause comes before it.
const KnownFailure* find_known(const std::vector<KnownFailure>& known,
                               const repro::Fingerprint& fingerprint);

}  // namespace lockstep::gate
