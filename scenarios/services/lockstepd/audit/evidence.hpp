#pragma once

#include "core/node/effects.hpp"
#include "properties/facts/evidence_sink.hpp"
#include "scenarios/services/lockstepd/calls.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace lockstep::services::lockstepd {

struct Claim;
struct Scene;

/// Every replica reports these when it applies an entry. Properties expect them once.
bool comes_from_table(const events::Event& event);

/// The events of a run give each acquire a session of its own (see Claims). So they show neither
/// the leases that the leader times, nor what a refusal meant. This class closes both gaps. It
/// passes on the servers' own events, and compares what callers hear with the replicated table.
///
/// HttpAudit judges an answer when a server gives it. This class judges it when the caller gets
/// it, also without run.audits.
class Evidence {
public:
    /// What Claims knows of the log entry that a report belongs to.
    struct Entry {
        bool first = false;  ///< no other replica has applied it before
        bool is_order = false;
        AskId ask;  ///< of the order's key; only in the first replica's report Applied
    };

    explicit Evidence(Scene& scene) : scene_(scene) {}
    void give_to(properties::EvidenceSink& sink) { sink_ = &sink; }

    /// Call this after Claims has followed the report.
    void on_report(sim::ProcessId server, const node::Effects::Report& report, const Entry& entry);
    void on_claim(const Claim& claim);

    void forget_hold(SessionId number) { holds_.erase(number); }
    void forget_session(SessionId id) {
        leases_.erase(id);
        minimum_times_.erase(id);
    }

    /// A caller has sent an acquire with a minimum time.
    void on_minimum_time(const Call& call);
    /// A caller has the answer to a call that it sent at `sent`.
    void on_answer(sim::ProcessId caller, const Call& call, const Answer& answer,
                   sim::SimTime sent);
    /// Takes the events of the run, for those of callers.
    void on_event(const world::Stamp& stamp, const events::Event& event);
    /// The caller's next deadline counts from this time. The renewal may be older than the grant.
    void counts_from(SessionId hold, sim::SimTime since);

private:
    struct Exchange {
        sim::ProcessId caller;
        const Call& call;
        const Answer& answer;
        sim::SimTime sent;
    };
    /// A grant of which its caller knows.
    struct Hold {
        SessionId session;  ///< in the table
        /// When the caller sent its oldest renewal that has not moved its deadline.
        sim::SimTime renewing_since = sim::SimTime::never();
    };
    struct Lease {
        sim::SimTime confirmed;  ///< when a leader last answered a renewal
        Term renewing_in;        ///< the leader of this term has still to answer a renewal
    };

    void on_renewal(sim::ProcessId server, std::uint32_t group, const events::RenewalReceived& e);
    void on_grant(sim::ProcessId server, std::uint32_t group, const events::Granted& e);
    void on_applied(sim::ProcessId server, std::uint32_t group, const events::Applied& e,
                    const Entry& entry);
    void check_repeated_acquire(const Exchange& exchange);
    void check_refusal(const Exchange& exchange);
    void check_wait(const Exchange& exchange);
    void check_own_grant(const Exchange& exchange);
    void check_session(const Exchange& exchange);
    void check_renewal(sim::ProcessId caller, Hold& hold);
    bool has_ended(const std::string& shared_session) const;
    const std::string& name_of(LockId lock) const;

    Scene& scene_;
    properties::EvidenceSink* sink_ = nullptr;
    std::map<SessionId, Hold> holds_;    ///< by the session that stands for the grant in events
    std::map<SessionId, Lease> leases_;  ///< by the session in the table, like the next
    std::map<SessionId, Duration> minimum_times_;
    std::map<std::pair<sim::ProcessId, std::uint32_t>, Term> leads_;  ///< by server and group
};

}  // namespace lockstep::services::lockstepd
