#pragma once

#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/repro/fingerprint.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::repro {

/// Finds out what had to go wrong for a run to fail.
///
/// It runs the seed again with the first few faults only, and looks for the smallest number with
/// which the run still fails in the same way. The last of these faults is the cause. Before that
/// fault, the run with it and the run without it are the same. So it is not by chance that only one
/// of them fails.
///
/// If this fault only made somebody late, it may have helped another one to do harm. For example, a
/// server forgets a lock, and a pause keeps the holder from noticing. So the cause is then the last
/// fault that did more to a server, or to the clock of a client, if the failure needs such a fault.
///
/// This takes about four runs if one of the last faults is the cause. The same arguments give the
/// same cause.
class CauseFinder {
public:
    /// The options apply to each run. If `options.stop` ends a run, no more causes are found.
    CauseFinder(const scenario::Scenario& scenario, std::uint64_t seed,
                harness::RunOptions options = {});

    /// Returns std::nullopt if no property was violated in this way.
    std::optional<Cause> cause_of(const Fingerprint& why);
    /// Like suspect_of(), but from a log without messages, which this object already has.
    std::string suspect(const Fingerprint& why) const;

private:
    /// A fault that started. Faults of a whole group hit no single process.
    struct Strike {
        std::size_t fault = 0;  ///< position in the plan
        sim::ProcessId process;
        sim::SimTime at;
        sim::SimTime until = sim::SimTime::never();
    };
    struct Lead {
        sim::ProcessId server;
        sim::SimTime since;
    };
    struct Rerun {
        harness::Outcome outcome;  ///< without its log, once `suspects` is filled
        std::vector<Strike> strikes;
        std::vector<Lead> leads;
        /// By the property and the kind of a violation. See suspect_in().
        std::map<std::pair<properties::PropertyId, std::string>, std::string> suspects{};

        void find_suspects(const scenario::Scenario& scenario);
        /// The run must have a violation of this property.
        const std::string& suspect(const Fingerprint& why) const {
            return suspects.at({*why.property, violation_of(outcome, why)->kind});
        }
    };
    /// The failure whose cause is searched.
    struct Wanted {
        const Fingerprint& why;
        sim::SimTime at;
        sim::SimTime latest;  ///< a later failure may have another cause
    };

    Rerun run_with_log(const scenario::Scenario& scenario);
    Rerun run(const scenario::Scenario& scenario);
    /// Returns the run with only the first faults that started. Runs each number only once.
    const Rerun& rerun(std::size_t count);
    /// Returns the scenario with these faults only, given as positions in `strikes_`.
    scenario::Scenario with(const std::vector<std::size_t>& strikes) const;
    bool shows(const Rerun& rerun, const Wanted& wanted);

    /// Returns the smallest number of faults with which the run still fails. With `enough` faults,
    /// it fails.
    std::size_t fewest_faults(const Wanted& wanted, std::size_t enough);
    /// Returns what one of the first `count` faults did.
    Cause trouble_from(const Wanted& wanted, std::size_t count, std::size_t strike);
    Cause worst_trouble(const Wanted& wanted, std::size_t count);
    bool leader_changed(const Rerun& rerun, const Wanted& wanted, const Strike& since) const;
    sim::ProcessKind victim_of(const Strike& strike) const;

    scenario::Scenario scenario_;  ///< with the fault plan written out
    const std::uint64_t seed_;
    harness::RunOptions options_;
    bool stopped_ = false;
    std::map<std::size_t, Rerun> reruns_;  ///< by the number of faults
    std::vector<Strike> strikes_;          ///< of the whole run, in order of time
};

/// Adds the causes to fingerprints of that run.
void add_causes(std::vector<Fingerprint>& found, const scenario::Scenario& scenario,
                std::uint64_t seed, const harness::RunOptions& options = {});

}  // namespace lockstep::repro
