#pragma once

#include "harness/run.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace lockstep::harness {

/// Counts what each client tries while it can reach no majority of the servers. No server reports
/// these attempts, so a story would show only silence.
class CutOffClients {
public:
    explicit CutOffClients(const Outcome& outcome);

    /// Returns a sentence about the event's client if the event ends such a time. Otherwise "".
    std::string hear(const LoggedEvent& logged);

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
    struct Holder {
        sim::ProcessId client;
        SessionId session;
    };

    std::string follow_link(const LoggedEvent& logged, const sim::LinkTroubled& link);
    void follow_locks(const LoggedEvent& logged);
    std::string summary(sim::ProcessId client, const Attempts& attempts) const;

    std::size_t servers_;
    std::map<sim::ProcessId, std::set<sim::ProcessId>> out_of_reach_;
    std::map<sim::ProcessId, Attempts> cut_off_;
    std::map<LockId, Holder> holders_;
    std::map<sim::ProcessId, std::int64_t> open_acquires_;
};

}  // namespace lockstep::harness
