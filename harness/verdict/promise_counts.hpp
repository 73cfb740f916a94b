#pragma once

#include "harness/run.hpp"
#include "properties/facts/named_promises.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

/// Counts the runs that have tested a promise. A run has tested it only if it could have broken it.
namespace lockstep::harness {

class Tally;

/// The promises whose runs a Tally counts. Each has its PromiseId as its position.
inline constexpr std::array counted_promises{
    properties::PromiseId::ExclusionUnderFencing, properties::PromiseId::Exclusion,
    properties::PromiseId::NoLostGrant, properties::PromiseId::NoLostUpdate};

/// What one run says about one promise.
enum class PromiseResult : std::uint8_t {
    Held,
    Broken,
    Excused,  ///< broken, but only within the span of an excuse
    // The reasons why the run has not tested the promise.
    LeftOut,  ///< of the matcher of a user's worker
    NoFencing,
    NoRival,
    WouldBeExcused,
    NotExercised,
    Spoilt,     ///< inconclusive, because a property in NamedPromise::spoilt_by was violated
    Unchecked,  ///< a checker could not judge all that the run did
};
PromiseResult result_of(properties::PromiseId id, const Outcome& outcome);

struct PromiseCounts {
    /// By PromiseResult.
    std::array<std::uint64_t, static_cast<std::size_t>(PromiseResult::Unchecked) + 1> runs{};
    Effects of_held;  ///< of the runs in which it held
    /// The number of runs that broke the promise, excluding runs that were expected to break it.
    std::uint64_t failures = 0;

    std::uint64_t operator[](PromiseResult result) const {
        return runs.at(static_cast<std::size_t>(result));
    }
    void add(properties::PromiseId id, const Outcome& outcome);
    /// Combines the results of all added runs into the one result that reports show.
    PromiseResult result() const;
};

/// Sums up several scenarios. If a scenario has broken the promise, its other runs were only lucky,
/// and do not count as held.
PromiseCounts promise_counts(std::span<const Tally> tallies, properties::PromiseId id);
Effects effects_of(std::span<const Tally> tallies);

/// Returns the counter `effects[risk]`, where `risk` is RunsWithLateWrite or RunsWithGrantAtRisk.
/// Returns std::nullopt if these counters were not measured. Version 0.8.0 and the `adversary-*`
/// tests do not measure them.
std::optional<std::uint64_t> runs_at_risk(const Effects& effects, Effect risk);
/// True if the runs passed without testing fencing, because no write with an outdated token ever
/// reached the store.
bool fencing_never_acted(const PromiseCounts& of_exclusion_under_fencing);

/// Gives the commonest reason why the runs have not tested the promise.
std::string why_not_tested(const PromiseCounts& counts, properties::PromiseId id);

}  // namespace lockstep::harness
