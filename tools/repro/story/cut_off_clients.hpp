#pragma once

#include "harness/run.hpp"
#include "properties/facts/run_state.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace lockstep::repro {

/// Counts what each client tries while it can reach no majority of the servers. No server reports
/// these attempts, so a story would show only silence.
class CutOffClients final : public properties::RunState::Listener {
public:
    explicit CutOffClients(const harness::Outcome& outcome);

    /// Returns a sentence about the event's client if the event ends such a time. Otherwise "".
    std::string hear(const harness::LoggedEvent& logged);

private:
    struct Attempts {
        sim::SimTime since;
        std::size_t servers = 0;  ///< the most that were out of reach
        std::uint64_t acquires = 0;
        std::uint64_t renewals = 0;
        std::uint64_t openings = 0;
        std::uint64_t grants = 0;
        bool waited = false;  ///< for a lock, when it was cut off
        bool lost_lock = false;
    };

    std::string follow_link(const harness::LoggedEvent& logged, const sim::LinkTroubled& link);
    void on_holder_gone(const properties::Stamp& stamp, const properties::RunState::Hold& hold,
                        properties::RunState::Reason why) override;
    std::string summary(sim::ProcessId client, const Attempts& attempts) const;

    std::size_t servers_;
    std::map<sim::ProcessId, std::set<sim::ProcessId>> out_of_reach_;
    std::map<sim::ProcessId, Attempts> cut_off_;
};

}  // namespace lockstep::repro
