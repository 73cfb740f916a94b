#pragma once

#include "harness/run.hpp"
#include "properties/facts/property.hpp"
#include "sim/types.hpp"
#include "tools/repro/cause.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace lockstep::repro {

/// Identifies a kind of failure. Two failures have the same fingerprint if a person would call them
/// the same. It consists of the property, the kind of violation, and the cause. If the run crashed
/// or got stuck, it says so instead. It stays the same after shrinking, with other seeds, and when
/// a message is reworded.
struct Fingerprint {
    std::optional<properties::PropertyId> property;  ///< absent if the run crashed or got stuck
    /// properties::Violation::kind, in lower case with dashes: "two-clients-believe". If the run
    /// did not finish: "stuck", or "crashed-" and the place of the crash.
    std::string kind;
    /// Absent: not known. Such a fingerprint stands for failures with any cause.
    std::optional<Cause> cause = std::nullopt;

    bool operator==(const Fingerprint&) const = default;
};

/// See packed().
inline auto members_of(Fingerprint& fingerprint) {
    return std::tie(fingerprint.property, fingerprint.kind, fingerprint.cause);
}

/// True if `found` is a failure that `named` stands for.
bool covers(const Fingerprint& named, const Fingerprint& found);

/// Returns text such as "BELIEF-1/two-clients-believe/failover". Leaves out an
/// unknown cause.
std::string to_string(const Fingerprint& fingerprint);
/// Parses what to_string() returns. Returns std::nullopt if the text is malformed, or if this
/// program does not have the property. A kind of version 0.1.0 becomes its identifier.
std::optional<Fingerprint> parse_fingerprint(std::string_view text);

/// Returns the fingerprint of one violation, without its cause. The outcome needs no log.
Fingerprint fingerprint_of(const harness::Outcome& outcome, const properties::Violation& violation);
/// Returns the first violation of the fingerprint's kind, or else of its property, or else null.
const properties::Violation* violation_of(const harness::Outcome& outcome, const Fingerprint& why);
/// Returns a fingerprint for each kind of violation that is not excused, without its cause. The
/// first violation of each property comes first, in order of time. If the run crashed or got stuck,
/// the fingerprint of that stands before them.
std::vector<Fingerprint> fingerprints(const harness::Outcome& outcome);
/// Returns fingerprints(), and then those of the violations that give way to them. A run is a known
/// failure only if all of these are known.
std::vector<Fingerprint> all_fingerprints(const harness::Outcome& outcome);
/// Returns the fingerprints of the violations that only tight settings may explain.
std::vector<Fingerprint> doubtful_fingerprints(const harness::Outcome& outcome);
/// Says which limit the first of them has missed, and which settings may be too tight.
std::string first_doubt_text(const harness::Outcome& outcome);
/// Returns when the run failed in this way, or std::nullopt if it did not. Ignores the cause.
/// Excused violations count only `with_excused`.
std::optional<sim::SimTime> failed_at(const harness::Outcome& outcome, const Fingerprint& why,
                                      bool with_excused = false);
/// Like failed_at(), but only for violations, and even if the run then crashed or got stuck.
std::optional<sim::SimTime> violated_at(const harness::Outcome& outcome, const Fingerprint& why,
                                        bool with_excused = false);

}  // namespace lockstep::repro
