#pragma once

#include "core/base/result.hpp"
#include "harness/report/batch.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::gate {

/// The kinds of events that the gate counts, to check that its runs have tested enough:
/// - Mark: the run reached a required coverage point.
/// - Fault: a certain kind of fault was injected.
/// - Violation: a property was violated, as the scenario expects.
/// - Judged: the checker of a property had something to check.
/// - Risk: a former holder wrote late, or a lock was held across a leader change or a restart.
/// The .rates files store all of these except Risk.
enum class Feat : std::uint8_t { Mark, Fault, Violation, Judged, Risk };
/// Returns the enumerator's name in lower case.
std::string_view to_string(Feat feat);

/// The number of runs of a healthy build that achieved something.
struct Rate {
    std::string scenario;
    Feat feat = Feat::Mark;
    std::string name;  ///< "lease-expired", "pause", "FENCE-2"
    std::uint64_t hits = 0;
    std::uint64_t runs = 0;

    bool operator==(const Rate&) const = default;
};

/// Returns the rates of a batch. As text, each rate is one line: "chaos fault pause 181 200". Lines
/// that begin with # are comments.
std::vector<Rate> measured_rates(const harness::Batch& batch);
std::string rates_text(const std::vector<Rate>& rates);
/// Parses rates. An error gives the line.
Result<std::vector<Rate>> parse_rates(std::string_view text, const std::string& file);
/// Returns the rates of the catalogue's scenarios, as measured for this version.
std::string_view catalogue_rates();

/// A demand on a batch: at least `least` runs must achieve something.
struct Minimum {
    std::string scenario;  ///< empty: all scenarios together
    Feat feat = Feat::Mark;
    std::string name;
    std::uint64_t runs = 0;   ///< number of runs in the batch
    std::uint64_t found = 0;  ///< number of these runs that achieved it
    std::uint64_t least = 0;  ///< 0: the rate is too low to demand anything of so few runs
    double rate = 0;          ///< lower bound of the rate in a healthy build

    bool met() const { return found >= least; }
};

/// Returns the minimums for a batch. A healthy build misses any of them in less than one of a
/// million batches of this size. For this, each minimum is missed with a chance of at most
/// gate_chance divided by the number of minimums. The calculation uses the lower bound
/// (Clopper-Pearson, 99.99%) of each measured rate.
std::vector<Minimum> minimums(const harness::Batch& batch, const std::vector<Rate>& rates);
/// Drops each demanded share that the scenario's measured rate reaches, because a minimum checks
/// it. The property must still be exercised in at least one run.
harness::Demands without_measured_shares(harness::Demands demands, const std::string& scenario,
                                         const std::vector<Rate>& rates);

/// "storm: fault cut fired in 3 of 70 runs; expected at least 41 (in a healthy build, ...)"
std::string missed_text(const Minimum& minimum);

inline constexpr double gate_chance = 1e-6;  ///< chance that a healthy build misses any minimum
inline constexpr double rate_doubt = 1e-4;   ///< chance that a true rate is below its lower bound

}  // namespace lockstep::gate
