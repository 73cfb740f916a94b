#pragma once

#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"

#include <string_view>
#include <vector>

namespace lockstep::properties {

/// TIME-8 UselessLeaderStops: a leader that no majority can answer any more, or whose disk hangs,
/// stops leading.
class LoneLeaders {
public:
    explicit LoneLeaders(Context& context) : context_(context) {}

    void on(const Stamp&, const events::BecameLeader&);
    void on(const Stamp& stamp, const events::SteppedDown&) { over(stamp, stamp.process); }
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp&, const sim::Paused&);
    void on(const Stamp&, const sim::Resumed&);
    void on(const Stamp& stamp, const sim::ProcessStarted&) { look(stamp); }
    void on(const Stamp& stamp, const sim::LinkTroubled&) { look(stamp); }
    void on(const Stamp& stamp, const Regrouped&) { look(stamp); }
    void on(const Stamp& stamp, const events::LogMissing&) { look(stamp); }
    void on(const Stamp&, const sim::DiskStalled&);
    void on(const Stamp&, const events::Appended&);
    void finish(const Stamp&);

private:
    struct Leader {
        sim::ProcessId process;
        Term term;
        sim::SimTime alone_since = sim::SimTime::never();
        /// Since when its disk has hung while the leader had something to write.
        sim::SimTime stuck_since = sim::SimTime::never();
    };

    void look(const Stamp&);
    void may_answer_late(const Stamp& stamp);
    void over(const Stamp&, sim::ProcessId);
    /// Call this when the reason to stop is gone, when the server no longer leads, or when the run
    /// is over.
    void stopped_in_time(const Stamp&, const Leader&);
    void stopped_within(const Stamp&, const Leader&, sim::SimTime since, int judged_after,
                        int timeouts, const ViolationKind& kind, std::string_view why);

    Context& context_;
    std::vector<Leader> leaders_;  ///< servers that believe that they lead; usually one
};

}  // namespace lockstep::properties
