#pragma once

#include "core/node/effects.hpp"
#include "scenarios/services/lockstepd/audit/claims.hpp"
#include "scenarios/services/lockstepd/calls.hpp"
#include "scenarios/world/audited.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind refusal_changes_nothing{
    Http1,
    "refusal-changes-nothing",
    {.looks_like = "a server that refuses a call which has taken effect, or still can"}};
inline const ViolationKind told_grant_stays{
    Http1,
    "told-grant-stays",
    {.looks_like = "a grant that is given back although its caller has it, or can still get it"}};
inline const ViolationKind grant_is_true{
    Http1,
    "grant-is-true",
    {.looks_like = "an answer that names an ended grant, or that of another call"}};
inline const ViolationKind wait_lasts{
    Http1,
    "wait-lasts",
    {.looks_like = "a wait that is ended before the time that its caller has asked for"}};
inline const ViolationKind http1_renewal_tells_truth{
    Http1,
    "renewal-tells-truth",
    {.looks_like = "an answer to a renewal that does not follow from the lock table",
     .harm = harms::two_holders}};
inline const ViolationKind reads_show_table{
    Http1,
    "reads-show-table",
    {.looks_like = "a read that is out of date, or is written wrongly into its answer"}};
inline const ViolationKind lease_lasts{
    Http1,
    "lease-lasts",
    {.looks_like = "an answer that promises more time than the leader keeps the lease",
     .harm = harms::two_holders}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {

struct Scene;

/// Checks the promises of the HTTP interface. It sees each call when a server takes it and when
/// that server answers, and compares the answer with what the servers have applied. It reads
/// statuses and documented members, never the words of an error. After a disk has lost data, it
/// checks only the form and the time of answers. Without run.audits, it only follows the calls.
class HttpAudit final : public Claims::Listener {
public:
    struct Record {
        Call call;
        sim::ProcessId caller;
        node::CallId id;
        sim::ProcessId server{};  ///< zero until it arrives
        sim::SimTime received{};
        sim::SimTime answered{};
        LocalTime began{};  ///< on the server's clock, like the next
        LocalTime due{};
        bool hung_up = false;
        bool too_late = false;   ///< it came when the server was already leaving
        bool has_room = false;   ///< its server knew its leaders, and was not beyond `calls_max`
        bool joining = false;    ///< some group had not added the server that it should change
        bool bystander = false;  ///< its server had few calls, apart from one crowd
        bool crowded = false;    ///< and it had such a crowd
        bool asks_too_much = false;  ///< more time than the --lease-max of its server
    };

    /// The state of the server at the moment when it receives or answers an HTTP call.
    struct NodeFacts {
        bool knows_leaders = true;
        std::size_t open_calls = 0;
        const node::Node* inside = nullptr;  ///< null if the node runs the old version
        Duration lease_max = Duration::max();
    };

    explicit HttpAudit(Scene& scene);

    node::CallId sent(sim::ProcessId caller, const Call& call);
    /// Returns nullptr for a copy that the network has made, which TCP would drop.
    const Record* received(const sim::Process& server, const NodeFacts& node, node::CallId id);
    /// Returns false unless this server has still to answer the call, and knew of no hang-up.
    bool hung_up(const sim::Process& server, node::CallId id);
    /// Returns the call, unless it was not open.
    std::optional<Record> answered(const sim::Process& server, const NodeFacts& node,
                                   const node::Effects::Answer& answer);
    /// Call this before the claims get the reports of a step.
    void reports(sim::ProcessId server) { reporter_ = server; }
    /// Call this after each step of a node. After a tick, nothing may be overdue.
    void stepped(const sim::Process& server, LocalTime wake_at, bool ticked);
    void started(sim::ProcessId server);
    void leaves(const sim::Process& server);
    bool is_leaving(sim::ProcessId server) { return servers_[server.value].leaving; }
    std::vector<node::CallId> open_calls(sim::ProcessId server, sim::ProcessId caller);

    void on_change(const Claim& claim) override;
    void on_session(SessionId id, const Claims::Session& session) override;
    void on_expiry(SessionId id, const Claims::Session& session) override;
    void forget(AskId id, const Claims::Ask& ask) override;
    /// True if an operator has asked to revoke the grant, and was not refused.
    bool may_be_revoked(const Claim& claim) const;
    /// True if that excuses the refusal of this renewal of a session.
    bool may_be_revoked(const Call& renewal, sim::SimTime sent) const;
    /// When an operator first got 200 for revoking the grant.
    std::optional<sim::SimTime> revoked_at(LockId lock, FencingToken token) const;
    /// True if a limit of open calls could have been reached since then.
    bool was_crowded_since(sim::SimTime time) const { return crowded_at_ >= time; }
    /// Runs the checks if the scenario has audits, and reports an objection as one of `server`.
    template <class Checks>
    void judge(sim::ProcessId server, const Checks& checks) {
        if (judges_) world::audited(recorder_, properties::PropertyId::Http1, server, checks);
    }

private:
    struct Server {
        std::set<std::pair<LocalTime, node::CallId>> open;  ///< by the time when they are due
        bool leaving = false;
        std::deque<std::pair<sim::SimTime, std::size_t>> lists;  ///< its last answers, in bytes
    };
    /// The calls that could have made one change.
    struct Causes {
        std::uint64_t unrefused = 0;
        std::uint64_t successes = 0;
    };
    struct Promise {
        sim::SimTime until;
        node::CallId by;
    };
    using Grant = std::pair<LockId, FencingToken>;

    // http_audit.cpp: calls and their times
    void forget_finished(sim::SimTime now);
    void may_withdraw(const Call& call, sim::SimTime from);
    void end_wait(Record& record, LocalTime now);
    void check_form(const Record& record, const Answer& answer, bool at_once);
    void check_failure(const Record& record, const Answer& answer);
    bool meets_quiet(const Record& record) const;
    bool meets_limit(const Record& record, const Answer& answer) const;
    void check_report(const Record& record, const Answer& answer, std::string_view body,
                      const NodeFacts& node);
    void check_expiry(const Record& record, const Answer& answer, const sim::Process& server) const;
    bool crowded() const;
    std::string told(const Record& record, const Answer& answer) const;

    // http_marks.cpp
    void count_marks(const Record& record, const Answer& answer);
    void count_grant(const Record& record, const Answer& answer);
    void count_refusal(const Record& record, const Answer& answer);

    // answer_audit.cpp: what answers say
    void check_claim(const Claim& claim);
    void check_content(const Record& record, const Answer& answer, Duration took);
    void check_lost_place(const Claim& claim);
    void check_grant(const Record& record, const Answer& answer);
    void check_refusal(const Record& record, const Answer& answer, Duration took);
    void check_renewal(const Record& record, const Answer& answer);
    void check_release(const Record& record, const Answer& answer);
    void check_session(const Record& record, const Answer& answer);
    void check_close(const Record& record, const Answer& answer);
    void check_shown(const Record& record, const Answer& answer);
    void check_list(const Record& record, const Answer& answer);
    void check_backup(const Record& record, const Answer& answer) const;
    void check_change(const Record& record, const Answer& answer);
    const Claim* own_grant(const Call& call) const;
    bool session_over(const Call& call) const;

    // promise_audit.cpp: every answer that names a grant is a promise
    void promise(const Record& record, const Answer& answer, SessionId id);
    void promise_until(const Record& record, sim::SimTime until, SessionId id);
    void check_lease(SessionId id, const Claims::Session& session);
    const Claim& names(const Record& record, const Answer& answer, Grant grant, Duration lease);
    void confirms(const Record& record, const Answer& answer, Grant grant);
    void check_listing(const Record& record, const Answer& answer);
    void check_times(const Record& record, const Answer& answer);
    void check_released(const Claim& claim);
    void check_revocation(const Record& record, const Answer& answer);

    // refusal_audit.cpp: a refusal changes nothing, in any shard
    std::vector<Causes*> causes_of(const Call& call);
    void check_no_effect(const Call& call);
    void check_session_causes(SessionId id, const Claims::Session& session);
    void check_member_causes();
    bool may_be_partial(const Record& record);

    // watch_audit.cpp: values and watches
    void check_value(const Record& record, const Answer& answer);
    void check_watch(const Record& record, const Answer& answer, Duration took);

    // load_audit.cpp: what one client can take from others
    void note_crowd(Record& record);
    bool deserves_service(const Record& record) const;
    void check_bytes(const Record& record, const sim::Process& server, std::size_t bytes);

    Scene& scene_;
    world::Recorder& recorder_;
    const bool& judges_;
    Duration longest_lease_;                ///< that any call has asked for
    std::map<node::CallId, Record> calls_;  ///< that are not answered yet
    node::CallId last_call_;
    sim::ProcessId reporter_;
    std::vector<Server> servers_;       ///< by id
    sim::SimTime crowded_at_{-1};       ///< when a limit of open calls could last have been reached
    std::map<AskId, Causes> acquires_;  ///< also of the calls that open a session
    std::map<AskId, std::vector<SessionId>> opened_;
    std::map<SessionId, Causes> closes_;
    std::map<std::pair<events::ChangeKind, NodeId>, Causes> changes_;
    std::map<std::string, Causes> joins_;               ///< by address
    std::uint64_t members_checked_ = 0;                 ///< the sum of the groups' indices
    std::map<std::pair<Grant, bool>, Causes> revokes_;  ///< by Call::at_once
    std::map<Grant, sim::SimTime> revoked_;             ///< when an operator first got 200
    std::map<Grant, Causes> releases_;                  ///< only calls with the holder's clientId
    std::map<Grant, Promise> told_;
    std::map<AskId, std::string> values_;
    /// The sessions that a call with afterAtLeast may have closed, and when one was answered.
    std::map<SessionId, sim::SimTime> closed_later_;
    std::map<AskId, sim::SimTime> wait_ends_;  ///< the first moment at which it may leave the queue
    std::size_t largest_answer_ = 0;
    std::map<std::string, std::uint64_t> close_calls_;  ///< calls that were sent, by sessionId
    std::map<SessionId, Promise> promises_;
    std::map<std::string, std::pair<sim::ProcessId, std::string>> openers_;  ///< by sessionId
};

}  // namespace lockstep::services::lockstepd
