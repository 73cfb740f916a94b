// Follows each call to its answer. answer_audit.cpp judges what the answers say.
#include "scenarios/services/lockstepd/audit/http_audit.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "core/node/node.hpp"
#include "properties/audit/audit_violation.hpp"
#include "scenarios/services/lockstepd/rewrite_time.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <algorithm>
#include <array>

namespace lockstep::kinds {
const ViolationKind answer_comes_in_time{
    Http1,
    "answer-comes-in-time",
    {.looks_like = "a call that its server has lost, or whose timeout does not fire"}};
const ViolationKind one_answer_for_each_call{
    Http1,
    "one-answer-for-each-call",
    {.looks_like = "a server that answers a call twice, or mixes up the numbers of its calls"}};
const ViolationKind answer_is_well_formed{
    Http1, "answer-is-well-formed", {.looks_like = "an answer that is written wrongly"}};
const ViolationKind overload_spares_renewals{
    Http1,
    "overload-spares-renewals",
    {.looks_like = "a limit on open calls that refuses the wrong ones"}};
const ViolationKind status_is_true{
    Http1,
    "status-is-true",
    {.looks_like = "an answer whose status does not fit what became of its call"}};
const ViolationKind crowd_spares_others{
    Http1,
    "crowd-spares-others",
    {.looks_like = "a limit that lets the calls about one lock or session crowd out the others"}};
const ViolationKind healthy_cluster_serves{
    Http1,
    "healthy-cluster-serves",
    {.looks_like = "a server that fails a call which the cluster could serve"}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {
namespace {

events::Operation operation_of(Verb verb) {
    return verb == Verb::RenewSession ? events::Operation::KeepAlive
                                      : static_cast<events::Operation>(verb);
}

}  // namespace

HttpAudit::HttpAudit(Scene& scene)
    : scene_(scene),
      recorder_(scene.recorder),
      judges_(scene.is_audited),
      longest_lease_(scene.times.lease),
      servers_(scene.settings.servers.size() + 1) {}

node::CallId HttpAudit::sent(sim::ProcessId caller, const Call& call) {
    if (call.verb == Verb::Close) ++close_calls_[call.session];
    if (call.after_at_least)
        for (const SessionId id : sessions_in(call.session))
            closed_later_.emplace(id, sim::SimTime::never());
    longest_lease_ = std::max(longest_lease_, call.lease);
    if (!call.value.empty()) values_[call.ask] = call.value;
    if (call.ask) scene_.claims.use(caller, call);
    last_call_ = last_call_.next();
    calls_.try_emplace(last_call_, call, caller, last_call_);
    return last_call_;
}

/// Keeps the memory of a long run small. A fault can hold up a message for any time, and a call is
/// judged against all that has happened since it arrived. So this goes back from the last break
/// between faults, and keeps what an open call can still name.
void HttpAudit::forget_finished(sim::SimTime now) {
    sim::SimTime before = scene_.weather.flushed_until(now) - scene_.times.lease -
                          scene_.times.patience - scene_.config.call_timeout;
    std::set<AskId> open;
    for (const auto& [id, record] : calls_) {
        open.insert(record.call.ask);
        if (record.server) before = std::min(before, record.received);
    }
    scene_.claims.forget(before, open);
    const auto is_forgotten = [this](const auto& item) {
        return std::ranges::none_of(sessions_in(item.first), [this](SessionId id) {
            return scene_.claims.session(id) != nullptr;
        });
    };
    std::erase_if(close_calls_, is_forgotten);
    std::erase_if(openers_, is_forgotten);
}

void HttpAudit::forget(AskId id, const Claims::Ask& ask) {
    acquires_.erase(id);
    opened_.erase(id);
    values_.erase(id);
    wait_ends_.erase(id);
    for (const Claim* claim : ask.claims) {
        const Grant grant(claim->lock, claim->token);
        revokes_.erase({grant, false});
        revokes_.erase({grant, true});
        revoked_.erase(grant);
        releases_.erase(grant);
        told_.erase(grant);
    }
    for (const SessionId session : ask.sessions) {
        closes_.erase(session);
        closed_later_.erase(session);
        promises_.erase(session);
    }
}

/// A server may keep a part of its limits for calls that matter more.
bool HttpAudit::crowded() const {
    std::uint64_t open = scene_.groups.size();  // a node may have a call of its own for each
    for (const Server& server : servers_) open += server.open.size();
    return 2 * open >= scene_.fewest_calls;
}

const HttpAudit::Record* HttpAudit::received(const sim::Process& server, const NodeFacts& node,
                                             node::CallId id) {
    if (scene_.claims.has_grown()) forget_finished(server.true_now());
    const auto found = calls_.find(id);
    if (found == calls_.end() || found->second.server) return nullptr;
    Record& record = found->second;
    record.server = server.id();
    record.received = server.true_now();
    record.began = server.now();
    record.too_late = servers_[server.id().value].leaving;
    const Duration lease = record.call.verb == Verb::Crowd ? scene_.times.lease : record.call.lease;
    record.asks_too_much = std::max(lease, record.call.at_least) > node.lease_max;
    record.joining = !scene_.serves_all(record.call.change.server);
    const node::Config& config = scene_.config;
    record.has_room = node.knows_leaders && node.open_calls <= config.calls_max;
    record.due = record.began + record.call.wait +
                 (record.call.verb == Verb::Change ? config.change_timeout : config.call_timeout);
    note_crowd(record);
    may_withdraw(record.call,
                 record.received + shrink(record.call.wait, scene_.settings.drift_bound));
    servers_[server.id().value].open.emplace(record.due, id);
    for (Causes* causes : causes_of(record.call)) ++causes->unrefused;
    return &record;
}

bool HttpAudit::hung_up(const sim::Process& server, node::CallId id) {
    const auto found = calls_.find(id);
    if (found == calls_.end() || found->second.server != server.id()) return false;
    if (std::exchange(found->second.hung_up, true)) return false;
    end_wait(found->second, server.now());
    if (!found->second.call.keeps_place) may_withdraw(found->second.call, server.true_now());
    const std::vector<const Claim*>& claims = scene_.claims[found->second.call.ask].claims;
    if (!claims.empty() && !claims.back()->token && !claims.back()->over())
        scene_.hit("http-hung-up");
    return true;
}

void HttpAudit::leaves(const sim::Process& server) {
    servers_[server.id().value].leaving = true;
    for (auto& [id, record] : calls_)
        if (record.server == server.id()) end_wait(record, server.now());
}

void HttpAudit::may_withdraw(const Call& call, sim::SimTime from) {
    if (!judges_ || call.verb != Verb::Acquire || call.key.empty()) return;
    sim::SimTime& first = wait_ends_.try_emplace(call.ask, from).first->second;
    first = std::min(first, from);
}

void HttpAudit::end_wait(Record& record, LocalTime now) {
    if (record.call.wait.ns == 0) return;
    auto& open = servers_[record.server.value].open;
    open.erase({record.due, record.id});
    record.due = std::min(record.due, now + scene_.config.call_timeout);
    open.emplace(record.due, record.id);
}

void HttpAudit::started(sim::ProcessId server) {
    for (const auto& [due, id] : servers_[server.value].open) calls_.erase(id);
    servers_[server.value] = {};
}

std::vector<node::CallId> HttpAudit::open_calls(sim::ProcessId server, sim::ProcessId caller) {
    std::vector<node::CallId> ids;
    for (const auto& [due, id] : servers_[server.value].open)
        if (calls_.at(id).caller == caller) ids.push_back(id);
    return ids;
}

void HttpAudit::stepped(const sim::Process& server, LocalTime wake_at, bool ticked) {
    std::uint64_t members = 0;
    for (std::uint32_t group = 0; group < scene_.groups.size(); ++group)
        members += scene_.groups[group].known.since.value;
    if (std::exchange(members_checked_, members) != members && scene_.weather.disks_honest())
        judge(server.id(), [&] { check_member_causes(); });

    const auto& open = servers_[server.id().value].open;
    if (open.empty()) return;
    const auto [due, id] = *open.begin();
    // A coarse timer fires late, so a call can be overdue. The node must then ask for a tick now.
    const bool answered_in_time =
        (wake_at <= due || wake_at <= server.now()) && (!ticked || due > server.now());
    if (answered_in_time) return;
    judge(server.id(), [call = id] {
        LOCKSTEP_DEMAND(kinds::answer_comes_in_time, false,
                        "it does not answer call {} within its wait and timeout", call.value);
    });
}

std::optional<HttpAudit::Record> HttpAudit::answered(const sim::Process& server,
                                                     const NodeFacts& node,
                                                     const node::Effects::Answer& given) {
    const auto found = calls_.find(given.call);
    const bool one_answer = found != calls_.end() && found->second.server == server.id();
    judge(server.id(), [&] {
        LOCKSTEP_DEMAND(kinds::one_answer_for_each_call, one_answer,
                        "it answers call {}, which is not open there", given.call.value);
    });
    if (!one_answer) return std::nullopt;
    auto extracted = calls_.extract(found);
    Record& record = extracted.mapped();
    record.answered = server.true_now();
    if (crowded()) crowded_at_ = server.true_now();
    servers_[server.id().value].open.erase({record.due, record.id});

    const Answer& answer =
        scene_.answers.read(record.call.verb, given.response.status, given.response.body);
    count_marks(record, answer);
    if (given.response.body.size() > 10'000) scene_.hit("http-large-answer");
    const Call& call = record.call;
    // AVAIL-1 excuses a call that a limit refuses.
    if (meets_limit(record, answer) && call.lock && call.verb <= Verb::Release)
        scene_.claims.emit(
            record.server, call.lock,
            events::LimitMet{answer.failed() ? events::Limit::Pending : events::Limit::Sessions,
                             operation_of(call.verb), record.caller});
    judge(server.id(), [&] {
        check_form(record, answer, server.true_now() == record.received);
        check_report(record, answer, given.response.body, node);
        check_expiry(record, answer, server);
        if (answer.ok()) check_bytes(record, server, given.response.body.size());
        if (answer.failed()) check_failure(record, answer);
        if (scene_.weather.disks_honest())
            check_content(record, answer, server.now() - record.began);
    });
    return std::move(record);
}

std::string HttpAudit::told(const Record& record, const Answer& answer) const {
    constexpr std::array verbs{"open a session",
                               "renew",
                               "close a session",
                               "acquire",
                               "renew a session",
                               "release",
                               "show",
                               "list locks",
                               "ask for health",
                               "ask for the status",
                               "make a backup",
                               "change the cluster",
                               "do nonsense",
                               "revoke",
                               "add to a crowd",
                               "watch"};
    const Call& call = record.call;
    return fmt::format("it answered {} to call {} (to {}{}{}), which it took at {}", answer.status,
                       record.id.value, verbs[static_cast<std::size_t>(call.verb)],
                       call.lock ? " " : "",
                       call.lock ? scene_.settings.locks[call.lock.value - 1] : "",
                       span_in_seconds({record.received.ns}));
}

void HttpAudit::check_form(const Record& record, const Answer& answer, bool at_once) {
    const Call& call = record.call;
    LOCKSTEP_DEMAND(kinds::answer_is_well_formed, answer.flaw.empty(), "{}: {}",
                    told(record, answer), answer.flaw);
    constexpr std::array usual{200, 409, 429, 503, 504};
    const bool fitting_status =
        call.verb == Verb::Bad
            ? answer.status == call.refusal && at_once
            : std::ranges::contains(usual, answer.status) ||
                  (record.asks_too_much && answer.status == 400) ||
                  (call.is_at_limits && (answer.status == 400 || answer.status == 413));
    LOCKSTEP_DEMAND(kinds::answer_is_well_formed, fitting_status, "{}", told(record, answer));

    const bool keeps =
        call.verb == Verb::Renew || call.verb == Verb::RenewSession || call.verb == Verb::Release;
    // The copies that pile up at a paused server lose nothing if a further one is refused.
    constexpr int many = 4;
    const auto is_copy = [&](const auto& open) {
        const Call& other = calls_.at(open.second).call;
        return std::tie(other.verb, other.client, other.lock, other.session, other.token) ==
               std::tie(call.verb, call.client, call.lock, call.session, call.token);
    };
    const bool refused_with_acquires =
        keeps && answer.status == 503 && at_once && record.has_room &&
        std::ranges::count_if(servers_[record.server.value].open, is_copy) < many &&
        !servers_[record.server.value].leaving &&
        servers_[record.server.value].open.size() >= scene_.config.calls_max;
    LOCKSTEP_DEMAND(kinds::overload_spares_renewals, !refused_with_acquires,
                    "{}, although it is not beyond its limit for acquires", told(record, answer));
}

/// What a server says about itself.
void HttpAudit::check_report(const Record& record, const Answer& answer, std::string_view body,
                             const NodeFacts& node) {
    const Verb verb = record.call.verb;
    if (verb == Verb::Status) {
        LOCKSTEP_DEMAND(kinds::status_is_true,
                        node.inside == nullptr || describes(body, *node.inside),
                        "{}, with a wrong status", told(record, answer));
    } else if (verb == Verb::Health) {
        const bool may_serve = !record.too_late && node.knows_leaders;
        const bool must_serve = may_serve && scene_.serves_all(record.server) &&
                                scene_.weather.healthy_since(record.received);
        LOCKSTEP_DEMAND(kinds::status_is_true, answer.ok() ? may_serve : !must_serve, "{}",
                        told(record, answer));
    }
}

/// The lease began during the call. A wall clock may have jumped since, so only its reading at the
/// answer counts. Three roundings to milliseconds lie between.
void HttpAudit::check_expiry(const Record& record, const Answer& answer,
                             const sim::Process& server) const {
    if (!answer.ok() || answer.valid_for.ns == 0 || record.call.verb == Verb::Show) return;
    const Duration left = milliseconds(answer.expires_ms - server.wall().ns / million);
    const Duration least = answer.valid_for - (server.now() - record.began) - milliseconds(3);
    LOCKSTEP_DEMAND(kinds::lease_lasts, left >= least && left <= longest_lease_,
                    "{}, with an expiry in {}", told(record, answer), span_in_seconds(left));
}

bool HttpAudit::meets_quiet(const Record& record) const {
    return record.call.verb == Verb::Acquire && record.received <= scene_.claims.quiet_until();
}

bool HttpAudit::meets_limit(const Record& record, const Answer& answer) const {
    return answer.status == 429 ||
           (answer.failed() && (crowded_at_ >= record.received || meets_quiet(record)));
}

void HttpAudit::check_failure(const Record& record, const Answer& answer) {
    const Call& call = record.call;
    const bool reads = call.verb == Verb::Show || call.verb == Verb::List ||
                       call.verb == Verb::Backup || call.verb == Verb::Watch;
    LOCKSTEP_DEMAND(kinds::answer_is_well_formed, !reads || answer.status != 504,
                    "{}, although it changes nothing", told(record, answer));
    if (record.hung_up && (call.keeps_place || call.verb == Verb::Watch))
        return;  // nobody hears it
    const bool limited = meets_limit(record, answer);
    if (call.verb == Verb::Crowd || (limited && !deserves_service(record))) return;
    if (answer.unknown() && may_be_partial(record)) return;
    const bool changes = call.verb == Verb::Change;
    // If one datagram overtakes another, an append may have to be repeated.
    const bool overtakes = scene_.settings.server_link.mode == sim::LinkMode::Datagram;
    const Duration enough = scene_.times.request * 4 + scene_.times.jitter +
                            (overtakes ? scene_.settings.election_max * 2 : Duration());
    // If the leader can take longer than an election timeout for a call, "outcome unknown" is a
    // valid answer. The server that forwarded the call then retries, and may never learn whether
    // its first attempt took effect.
    const Duration at_leader =
        scenario::CallTimes(scene_.settings).at_busy_leader() + time_for_rewrites(scene_.settings);
    const bool may_retry =
        scene_.settings.servers.size() > 1 && at_leader >= scene_.settings.election_min;
    if (answer.unknown() && !limited && may_retry) return;
    const bool healthy = (!changes || call.idle) && !servers_[record.server.value].leaving &&
                         scene_.serves_all(record.server) &&
                         scene_.weather.healthy_since(record.received) &&
                         scene_.config.call_timeout >= enough;
    LOCKSTEP_DEMAND(kinds::crowd_spares_others, !healthy || !limited,
                    "{}, only because of the calls about another lock or session",
                    told(record, answer));
    LOCKSTEP_DEMAND(kinds::healthy_cluster_serves, !healthy, "{}, beside a healthy cluster",
                    told(record, answer));
}

}  // namespace lockstep::services::lockstepd
