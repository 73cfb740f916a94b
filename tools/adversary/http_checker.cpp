// Keeps the calls, and judges the answers that give or end a grant or session.
#include "tools/adversary/http_checker.hpp"

#include "core/wire/shards.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise answer_not_confirmed{
    Quorum1, "answer-not-confirmed", harms::stale,
    "a lease that is given without asking whether the leader still leads"};
const Promise validity{Http1, "validity", harms::misled,
                       "a server that misreads or misjudges the text of a request"};
const Promise notes_of_answer{
    Http1, "notes-of-answer", harms::misled,
    "an answer whose warning or list of members does not follow from its request"};
const Promise well_formed{Http1, "well-formed", harms::misled,
                          "an answer that is written wrongly, or a request whose lock is misread"};
const Promise release_not_committed{
    Http1, "release-not-committed", harms::misled,
    "a release that is confirmed although the log has not ended this caller's grant"};
const Promise full_lease{
    Http1, "full-lease", harms::misled,
    "a lease that is misread, changed or mostly used up on its way through the "
    "server"};
const Promise closed_but_kept{
    Lock5, "closed-but-kept", harms::as_evidence,
    "a close that is confirmed while a grant or wait of the session is left"};
const Promise revocation_untrue{
    Http1, "revocation-untrue", harms::misled,
    "a revocation that is confirmed for the wrong grant, or before it has taken "
    "effect"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

HttpChecker::HttpChecker(Stage& stage, std::vector<const RaftChecker*> logs)
    : stage_(stage), logs_(std::move(logs)), hosts_(stage.settings.servers.size() + 1) {
    const auto groups = static_cast<std::uint32_t>(logs_.size());
    empty_since_.resize(groups);
    for (std::uint32_t group = 0; group < groups; ++group) {
        grants_.emplace_back(
            stage, group, [this](const Grant& grant) { return consent_to(grant); }, false);
        grants_.back().call_of_key = [this](std::uint64_t key) {
            const auto call = std::ranges::find(
                calls_, key, [](const HttpCall& one) { return one.fate.log_key; });
            return call == calls_.end() ? 0 : call->fate.number;
        };
        grants_.back().after_entry = [this, group](const lock::Table& table) {
            for (std::size_t lock = 0; lock < models_.size(); ++lock)
                if (group_of(lock) == group) models_[lock].follow(table);
            std::optional<std::uint64_t>& since = empty_since_.at(group);
            if (table.size() > 0)
                since.reset();
            else if (!since)
                since = stage_.now.step;
        };
    }
    for (const std::string& lock : stage.settings.locks) {
        const std::uint32_t group = groups_of_locks_.emplace_back(wire::group_of(lock, groups));
        models_.emplace_back(stage, calls_, models_.size(), group, grants_[group]);
    }
}

std::size_t HttpChecker::on_sent(HttpCall call, NodeId server) {
    if (stage_.tells()) {
        const std::string head =
            fmt::format("makes call {} at n{}: {} {}", cite_call(calls_.size() + 1), server.value,
                        call.method, call.target);
        cite(call.token);
        cite(call.session_in(0));
        if (call.verb == Verb::Acquire || call.token) (void)stage_.lock_text(call.lock);
        const std::string key = call.key.empty() ? "" : " key=" + call.key;
        stage_.add_note(stage_.caller_id(call.caller), {NoteKind::Call,
                                                        head + " " + call.body + key,
                                                        {},
                                                        world::topic_of("makes call"),
                                                        head + main_members(call.body) + key});
    }
    call.fate = {.server = server, .sent = stage_.step(), .number = calls_.size() + 1};
    calls_.push_back(std::move(call));
    return calls_.size() - 1;
}

void HttpChecker::on_arrival(std::size_t number, LocalTime clock, std::uint64_t log_key) {
    HttpCall::Fate& fate = calls_[number].fate;
    fate.arrived = clock;
    fate.log_key = log_key;
    hosts_[fate.server.value].open.push_back(number);
}

void HttpChecker::on_hangup(std::size_t number) {
    HttpCall& call = calls_[number];
    stage_.tell(stage_.caller_id(call.caller), "hangs up on call {}", cite_call(number + 1));
    if (!call.fate.hung_up) call.fate.hung_up = stage_.now;
}

void HttpChecker::on_sigterm(NodeId server) {
    for (const std::size_t number : open_at(server)) calls_[number].fate.stopped = stage_.now;
}

void HttpChecker::on_start(NodeId server) {
    for (const std::size_t number : open_at(server)) calls_[number].fate.died = stage_.now;
    hosts_[server.value] = {.locks = std::vector<Shown>(models_.size())};
}

void HttpChecker::follow(NodeId server, std::uint32_t group, const lock::Table& table,
                         LocalTime clock) {
    grants_[group].follow(*logs_[group], server, table);
    Host& host = hosts_[server.value];
    if (std::exchange(host.applied.at(group), table.applied()) == table.applied()) return;
    for (std::size_t lock = 0; lock < models_.size(); ++lock) {
        if (group_of(lock) != group) continue;
        const FencingToken token = table.token_of(table.number_of(std::string_view(name_of(lock))));
        if (host.locks[lock].token != token) host.locks[lock] = {token, clock, stage_.now};
    }
}

Consent HttpChecker::consent_to(const Grant& grant) const {
    const CallModel& lock = models_[grant.lock];
    if (lock.is_released(grant) || lock.is_closed(grant.session, false) ||
        lock.is_closed(grant.session, true) || lock.is_revoked(grant, true))
        return Consent::AtOnce;
    return lock.is_revoked(grant) ? Consent::AfterLease : Consent::None;
}

bool HttpChecker::has_ended(const HttpCall& call, bool expired) const {
    for (std::uint32_t group = 0; group < grants_.size(); ++group)
        if (const Lease* lease = grants_[group].find(call.session_in(group)); lease != nullptr)
            if (expired ? lease->expired : lease->ended.has_value()) return true;
    return false;
}

/// A repeated opening gets a new session only where the first has ended, so ids can overlap.
bool HttpChecker::is_over(const HttpCall& call) const {
    for (std::uint32_t group = 0; group < grants_.size(); ++group) {
        const SessionId session = call.session_in(group);
        const Lease* lease = grants_[group].find(session);
        const auto closes = [&](const HttpCall& other) {
            return &other != &call && other.verb == Verb::CloseSession && other.may_act() &&
                   other.caller == call.caller && other.session_in(group) == session;
        };
        if (lease == nullptr || lease->ended || !speaks_for(stage_, call, lease->label) ||
            std::ranges::any_of(calls_, closes))
            return true;
    }
    return false;
}

void HttpChecker::tell_answer(const HttpCall& call, const node::Response& response) {
    const std::string head =
        fmt::format("answers call {}: {}", cite_call(call.fate.number), response.status);
    if (const auto answer = read_http_answer(response.body, stage_.settings.locks)) {
        cite(answer->token);
        cite(HttpCall{.session = answer->session}.session_in(0));
        for (const HttpAnswer::Lock& one : answer->locks) {
            cite(one.token);
            (void)stage_.lock_text(one.lock);
        }
    }
    stage_.add_note(call.fate.server,
                    {NoteKind::Answer,
                     head + " " + response.body.substr(0, response.body.find('\n')),
                     {},
                     world::topic_of("answers call"),
                     head + main_members(response.body)});
}

std::optional<HttpAnswer> HttpChecker::on_answer(std::size_t number,
                                                 const node::Response& response) {
    HttpCall& call = calls_[number];
    LOCKSTEP_PROMISE(stage_, kinds::one_answer, !call.fate.answered,
                     "call {} gets an answer, but it is not open", cite_call(number + 1));
    call.fate.status = response.status;
    std::erase(hosts_[call.fate.server.value].open, number);
    stage_.add_to_digest(number, response.status);
    if (stage_.tells()) tell_answer(call, response);
    call.fate.answered = stage_.now;
    if (response.status == 403) on_trespass(call, response);
    const bool invalid = response.status > 200 && response.status < 408 && response.status != 403;
    LOCKSTEP_PROMISE(stage_, kinds::validity, invalid == call.contradicts_itself,
                     "call {} {}, and gets the status {}", cite_call(number + 1),
                     call.contradicts_itself ? "contradicts itself" : "is valid", response.status);
    if (response.status == 200)
        LOCKSTEP_PROMISE(stage_, kinds::notes_of_answer,
                         call.has_ignored == (response.body.contains(R"("warning":)")) &&
                             (!call.wants_members || response.body.contains(R"("members":[)")),
                         "the answer to call {} has a wrong warning, or lacks the members",
                         cite_call(number + 1));
    if (response.status == 409) on_conflict(call);
    if (response.status > 409) on_failure(call);
    if (call.verb == Verb::Acquire && call.is_refused()) models_[call.lock].on_refusal(call);
    if (response.status != 200) return std::nullopt;
    std::optional<HttpAnswer> answer = read_http_answer(response.body, stage_.settings.locks);
    if (!answer)
        throw Broken(kinds::well_formed,
                     fmt::format("the answer to call {} is malformed", cite_call(number + 1)));
    on_success(number, *answer);
    return answer;
}

void HttpChecker::on_success(std::size_t number, const HttpAnswer& answer) {
    HttpCall& call = calls_[number];
    if (call.verb == Verb::Show || call.verb == Verb::Watch)
        LOCKSTEP_PROMISE(stage_, kinds::well_formed,
                         answer.locks.size() == 1 && answer.locks.front().lock == call.lock,
                         "the answer to call {} is not about its lock", cite_call(number + 1));
    switch (call.verb) {
        case Verb::Acquire:
            return on_acquired(number, answer);
        case Verb::Renew:
            on_own_grant(call, call.lock, call.token, call.fate.sent.time + answer.valid_for);
            return;
        case Verb::OpenSession:
        case Verb::RenewSession:
            return on_session(call, answer);
        case Verb::CloseSession:
            return on_closed(call);
        case Verb::Revoke:
            return on_revoked(call, answer);
        case Verb::Show:
            return on_shown(call, answer.locks.front());
        case Verb::List:
            return on_list(call, answer);
        case Verb::Watch:
            return on_watch(call, answer);
        case Verb::Backup:
            return on_backup(call, answer);
        case Verb::Release: {
            const Grant* grant = find(call.lock, call.token);
            LOCKSTEP_PROMISE(
                stage_, kinds::release_not_committed,
                grant != nullptr && grant->ended && speaks_for(stage_, call, grant->label),
                "call {} is told that it has released its grant, but the committed "
                "log does not say so",
                cite_call(number + 1));
            return;
        }
        default:
            return;
    }
}

void HttpChecker::check_confirmed(const HttpCall& call, std::uint32_t group) {
    LOCKSTEP_PROMISE(stage_, kinds::answer_not_confirmed,
                     logs_[group]->any_confirmed(call.fate.sent.step),
                     "{} {} gets 200, but no leader{} has been confirmed since the call began",
                     call.method, call.target, stage_.in_shard(group));
}

/// For its holder, a grant is also over once a revocation or a close has been confirmed.
void HttpChecker::check_not_ended(const HttpCall& call, const Grant& grant) {
    const auto has_ended_it = [&](const HttpCall& other) {
        if (!other.succeeded_before(call.fate.sent.step)) return false;
        if (other.verb == Verb::Revoke)
            return other.lock == grant.lock && other.fate.revoked == grant.token;
        return other.verb == Verb::CloseSession &&
               other.session_in(group_of(grant.lock)) == grant.session;
    };
    const auto ending = [&] {
        if (grant.ended_before(call.fate.sent.step))
            return fmt::format("The log ended it at {}.",
                               time_text(grant.ended.value_or(Moment()).time));
        const HttpCall& other = *std::ranges::find_if(calls_, has_ended_it);
        return fmt::format("Before that, call {} was told that it had {}.",
                           cite_call(other.fate.number),
                           other.verb == Verb::Revoke ? "revoked it" : "closed its session");
    };
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::names_ended_grant,
        !grant.ended_before(call.fate.sent.step) && std::ranges::none_of(calls_, has_ended_it),
        Clue({ending()}),
        "{} is told that it holds {} with token {}, which had ended before the call",
        caller_text(stage_, call), stage_.lock_text(grant.lock), cite(grant.token));
}

Grant& HttpChecker::on_own_grant(const HttpCall& call, std::size_t lock, FencingToken token,
                                 sim::SimTime until) {
    const std::uint32_t group = group_of(lock);
    if (const Grant* grant = find(lock, token)) {
        const bool in_session = call.session.empty() || call.session_in(group) == grant->session;
        LOCKSTEP_PROMISE(stage_, kinds::answer_for_other_caller,
                         speaks_for(stage_, call, grant->label) && in_session,
                         "{} is told that it holds {} with token {}, but the log gives this grant "
                         "to {}, in session {}",
                         label_of(call), stage_.lock_text(lock), cite(token), grant->label,
                         cite(grant->session));
        check_not_ended(call, *grant);
    }
    Grant& grant = grants_[group].name(stage_.caller_id(call.caller), lock, token, until);
    check_confirmed(call, group);
    models_[lock].check_minimum_time(grant);
    // A server may keep a margin for itself.
    const Duration lease = grants_[group].find(grant.session)->ttl;
    LOCKSTEP_PROMISE(
        stage_, kinds::full_lease,
        (until - call.fate.sent.time) * 2 >= lease && (call.lease.ns == 0 || call.lease == lease),
        "{} {} does not get the lease that its caller has asked for", call.method, call.target);
    return grant;
}

void HttpChecker::on_acquired(std::size_t number, const HttpAnswer& answer) {
    const HttpCall& call = calls_[number];
    Grant& grant =
        on_own_grant(call, call.lock, answer.token, call.fate.sent.time + answer.valid_for);
    const auto repeats = [&](const HttpCall& other) {
        return &other == &call ||
               (!call.key.empty() && other.key == call.key && other.verb == call.verb &&
                other.lock == call.lock && other.caller == call.caller &&
                other.session == call.session && other.lease == call.lease &&
                other.value == call.value && other.at_least == call.at_least);
    };
    const auto first = std::ranges::find_if(calls_, repeats);
    const auto first_number = static_cast<std::size_t>(first - calls_.begin()) + 1;
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::answer_for_other_caller,
        grant.began.step > first->fate.sent.step && repeats(models_[call.lock].call_for(grant)) &&
            (grant.acquired_by == 0 || grant.acquired_by == first_number),
        Clue({fmt::format("The log made that grant at {}, for {}.", time_text(grant.began.time),
                          caller_text(stage_, models_[call.lock].call_for(grant)))}),
        "call {} gets the grant of {} with token {}, which was made for another "
        "acquire of {}",
        cite_call(number + 1), stage_.lock_text(call.lock), cite(answer.token), grant.label);
    grant.acquired_by = first_number;
}

void HttpChecker::on_session(const HttpCall& call, const HttpAnswer& answer) {
    HttpCall about = call;
    if (about.session.empty()) about.session = answer.session;
    const Moment sent = call.fate.sent;
    const sim::SimTime until = sent.time + answer.valid_for;
    const bool was_closed = std::ranges::any_of(calls_, [&](const HttpCall& other) {
        return other.verb == Verb::CloseSession && other.session == about.session &&
               other.succeeded_before(sent.step);
    });
    for (std::uint32_t group = 0; group < grants_.size(); ++group) {
        const Lease& lease =
            grants_[group].promise(stage_.caller_id(call.caller), about.session_in(group), until);
        LOCKSTEP_PROMISE(stage_, kinds::names_ended_grant,
                         !was_closed && (!lease.ended || lease.ended->step > sent.step),
                         "{} gets a lease for session {}, which had ended before the call",
                         label_of(call), about.session);
        LOCKSTEP_PROMISE(stage_, kinds::answer_for_other_caller,
                         speaks_for(stage_, call, lease.label),
                         "{} gets a lease for session {}, which belongs to {}", label_of(call),
                         about.session, lease.label);
        LOCKSTEP_PROMISE(stage_, kinds::full_lease,
                         answer.valid_for * 2 >= lease.ttl && lease.ttl >= call.lease &&
                             (call.lease.ns == 0 || lease.ttl < call.lease + milliseconds(1)),
                         "{} {} does not get the lease that its caller has asked for", call.method,
                         call.target);
        check_confirmed(call, group);
    }
    if (call.verb == Verb::OpenSession) return;
    for (const HttpAnswer::Lock& one : answer.locks) on_own_grant(call, one.lock, one.token, until);
    // A caller without `partial` takes the renewal for one of all its locks.
    for (std::size_t lock = 0; lock < models_.size(); ++lock) {
        const Grant* grant = find(lock, models_[lock].now().token);
        if (grant == nullptr || grant->began.step > sent.step ||
            grant->session != call.session_in(group_of(lock)))
            continue;
        LOCKSTEP_PROMISE(stage_, kinds::live_grant_denied,
                         std::ranges::contains(answer.locks, lock, &HttpAnswer::Lock::lock) ||
                             (call.partial && models_[lock].is_revoked(*grant)),
                         "{} {} leaves out that {} holds {} with token {}", call.method,
                         call.target, grant->label, stage_.lock_text(lock), cite(grant->token));
    }
}

/// Only the grants whose minimum time a close has spared may be left.
void HttpChecker::on_closed(const HttpCall& call) {
    for (std::size_t lock = 0; lock < models_.size(); ++lock) {
        const CallModel& model = models_[lock];
        const SessionId session = call.session_in(group_of(lock));
        const Grant* grant = find(lock, model.now().token);
        const bool holds =
            grant != nullptr && grant->session == session &&
            !(model.call_for(*grant).at_least.ns > 0 && model.is_closed(session, true));
        const bool waits =
            std::ranges::contains(model.now().queue, session, &CallModel::Place::session);
        LOCKSTEP_PROMISE(stage_, kinds::closed_but_kept, !holds && !waits,
                         "{} is told that session {} is closed, but it still {} {}", label_of(call),
                         call.session, holds ? "holds" : "waits for", stage_.lock_text(lock));
    }
}

void HttpChecker::on_revoked(HttpCall& call, const HttpAnswer& answer) {
    const Grant* grant = find(call.lock, answer.token);
    LOCKSTEP_PROMISE(stage_, kinds::revocation_untrue,
                     grant != nullptr && !grant->ended_before(call.fate.sent.step) &&
                         (!call.token || call.token == answer.token) &&
                         (grant->ended || !call.immediately),
                     "{} {} says that it has revoked token {}, which the committed log contradicts",
                     call.method, call.target, cite(answer.token));
    call.fate.revoked = answer.token;
}

}  // namespace lockstep::adversary
