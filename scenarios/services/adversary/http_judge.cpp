// Judges the answers that HTTP callers get.
#include "scenarios/services/adversary/http_callers.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <string_view>

namespace lockstep::services::adversary {

/// The documented members of an answer with the status 200.
struct HttpCallers::Answer {
    struct Listed {
        std::size_t lock;
        FencingToken token;
        std::string holder;
    };

    /// Throws if the body is no JSON object, or a member has another type.
    Answer(const std::string& body, const std::vector<std::string>& locks) {
        const auto json = nlohmann::json::parse(body);
        token = FencingToken(json.value("fencingToken", json.value("highestToken", 0UL)));
        valid_for = milliseconds(json.value("validForMs", 0L));
        session = json.value("sessionId", "");
        const auto add = [&](const nlohmann::json& lock) {
            const nlohmann::json& grant = lock.contains("holder") ? lock.at("holder") : lock;
            const auto known = std::ranges::find(locks, lock.value("resourceKey", ""));
            if (grant.contains("fencingToken") && known != locks.end())
                listed.push_back({static_cast<std::size_t>(known - locks.begin()),
                                  FencingToken(grant.value("fencingToken", 0UL)),
                                  grant.value("clientId", "")});
        };
        add(json);
        if (json.contains("locks"))
            for (const nlohmann::json& lock : json.at("locks")) add(lock);
    }

    FencingToken token;
    Duration valid_for;
    std::string session;
    std::vector<Listed> listed;
};

namespace {

/// A sessionId has the number of its session in each group: "12-7".
SessionId session_in(std::string_view name, std::uint32_t group) {
    for (; group > 0; --group) name.remove_prefix(std::min(name.find('-'), name.size() - 1) + 1);
    SessionId id;
    std::from_chars(name.data(), name.data() + name.size(), id.value);
    return id;
}

/// A revocation without a token means a grant that lasted at some time of its call.
bool revokes(const HttpCall& call, const Grant& grant) {
    if (call.kind != HttpCall::Kind::Revoke || call.lock != grant.lock) return false;
    if (call.token) return call.token == grant.token;
    return !call.answered || grant.began.step <= call.answered->step;
}

}  // namespace

Consent HttpCallers::consent_to(const Grant& grant) const {
    Consent consent = Consent::None;
    for (const HttpCall& call : calls_) {
        const bool releases = call.kind == HttpCall::Kind::Release && call.lock == grant.lock &&
                              call.token == grant.token;
        const bool closes = call.kind == HttpCall::Kind::Close &&
                            session_in(call.session, group_of(grant.lock)) == grant.session;
        if ((releases || closes) && label_of(call) == grant.label) return Consent::AtOnce;
        if (!revokes(call, grant)) continue;
        if (call.immediately) return Consent::AtOnce;
        consent = Consent::AfterLease;
    }
    return consent;
}

bool HttpCallers::is_revoked(const Grant& grant) const {
    return std::ranges::any_of(calls_, [&](const HttpCall& call) { return revokes(call, grant); });
}

void HttpCallers::on_answer(std::size_t number, const node::Response& response) {
    LOCKSTEP_PROMISE(stage_, Http1, "one-answer",
                     number < calls_.size() && !calls_[number].answered,
                     "call {} gets an answer, but it is not open", number + 1);
    HttpCall& call = calls_[number];
    call.answered = stage_.now;
    stage_.add_to_digest(number, response.status);
    if (stage_.tells())
        stage_.tell(call.server, "answers call {}: {} {}", number + 1, response.status,
                    response.body.substr(0, response.body.find('\n')));
    if (response.status == 409) on_conflict(call);
    if (response.status != 200 || call.kind == HttpCall::Kind::Change) return;
    try {
        on_success(number, Answer(response.body, stage_.settings.locks));
    } catch (const nlohmann::json::exception&) {
        throw Broken(properties::PropertyId::Http1, "well-formed",
                     fmt::format("the answer to call {} is malformed", number + 1));
    }
}

void HttpCallers::on_success(std::size_t number, const Answer& answer) {
    using enum HttpCall::Kind;
    const HttpCall& call = calls_[number];
    if (call.kind == Acquire) on_acquired(number, answer);
    if (call.kind == Renew)
        on_own_grant(call, call.lock, call.token, call.sent.time + answer.valid_for);
    if (call.kind == Open || call.kind == RenewSession) on_session(call, answer);
    if (call.kind == Show || call.kind == List) on_listed(call, answer);
    if (call.kind == Release) {
        const Grant* grant = grants(group_of(call.lock)).find(call.lock, call.token);
        LOCKSTEP_PROMISE(stage_, Http1, "release-not-committed",
                         grant != nullptr && grant->ended && grant->label == label_of(call),
                         "call {} is told that it has released its grant, but the committed log "
                         "does not say so",
                         number + 1);
    }
    if (call.kind != Backup) return;
    for (std::size_t lock = 0; lock < groups_of_locks_.size(); ++lock)
        for (const Grant& grant : grants(group_of(lock)).grants_of(lock))
            LOCKSTEP_PROMISE(stage_, Lock2, "backup-misses-token",
                             grant.began.step > call.sent.step || grant.token <= answer.token,
                             "a backup names {} as the highest token, but {} was granted before it",
                             answer.token.value, grant.token.value);
}

/// A 409 tells a holder to stop working, so its grant must be over.
void HttpCallers::on_conflict(const HttpCall& call) {
    if (call.kind != HttpCall::Kind::Renew && call.kind != HttpCall::Kind::Release) return;
    const Grant* grant = grants(group_of(call.lock)).find(call.lock, call.token);
    if (grant == nullptr || grant->label != label_of(call) || grant->began.step > call.sent.step)
        return;
    LOCKSTEP_PROMISE(stage_, Keep1, "live-grant-denied", grant->ended || is_revoked(*grant),
                     "{} is told that it does not hold {} with token {}, but the committed log has "
                     "not ended this grant",
                     label_of(call), stage_.settings.locks[call.lock], call.token.value);
}

void HttpCallers::check_confirmed(const HttpCall& call, std::uint32_t group) {
    LOCKSTEP_PROMISE(stage_, Quorum1, "confirmed-without-majority",
                     logs_[group]->any_confirmed(call.sent.step),
                     "{} {} gets 200, but no majority has answered a leader{} since the call began",
                     call.method, call.target, stage_.in_shard(group));
}

Grant& HttpCallers::on_own_grant(const HttpCall& call, std::size_t lock, FencingToken token,
                                 sim::SimTime until) {
    const std::uint32_t group = group_of(lock);
    const std::string& name = stage_.settings.locks[lock];
    if (const Grant* grant = grants(group).find(lock, token)) {
        const bool in_session =
            call.session.empty() || session_in(call.session, group) == grant->session;
        LOCKSTEP_PROMISE(stage_, Grant1, "answer-for-other-caller",
                         grant->label == label_of(call) && in_session,
                         "{} is told that it holds {} with token {}, but the log gives this grant "
                         "to {}, in session {}",
                         label_of(call), name, token.value, grant->label, grant->session.value);
        LOCKSTEP_PROMISE(stage_, Lin1, "names-ended-grant", !grant->ended_before(call.sent.step),
                         "{} is told that it holds {} with token {}, which had ended before the "
                         "call",
                         label_of(call), name, token.value);
    }
    Grant& grant = grants(group).name(stage_.caller_id(call.caller), lock, token, until);
    check_confirmed(call, group);
    return grant;
}

void HttpCallers::on_acquired(std::size_t number, const Answer& answer) {
    const HttpCall& call = calls_[number];
    Grant& grant = on_own_grant(call, call.lock, answer.token, call.sent.time + answer.valid_for);
    const auto repeats = [&](const HttpCall& other) {
        return &other == &call ||
               (!call.key.empty() && other.key == call.key && other.target == call.target &&
                other.caller == call.caller && other.session == call.session);
    };
    const auto first = std::ranges::find_if(calls_, repeats);
    const auto first_number = static_cast<std::size_t>(first - calls_.begin()) + 1;
    LOCKSTEP_PROMISE(stage_, Grant1, "answer-for-other-caller",
                     grant.began.step > first->sent.step &&
                         (grant.acquired_by == 0 || grant.acquired_by == first_number),
                     "call {} gets the grant of {} with token {}, which was made for another "
                     "acquire of {}",
                     number + 1, stage_.settings.locks[call.lock], answer.token.value, grant.label);
    grant.acquired_by = first_number;
    held_.push_back({call.caller, call.lock, answer.token});
}

void HttpCallers::on_session(const HttpCall& call, const Answer& answer) {
    const std::string& session = call.session.empty() ? answer.session : call.session;
    const sim::SimTime until = call.sent.time + answer.valid_for;
    for (std::uint32_t group = 0; group < grants_.size(); ++group) {
        const Lease& lease =
            grants(group).promise(stage_.caller_id(call.caller), session_in(session, group), until);
        LOCKSTEP_PROMISE(stage_, Lin1, "names-ended-grant",
                         !lease.ended || lease.ended->step > call.sent.step,
                         "{} gets a lease for session {}, which had ended before the call",
                         label_of(call), session);
        check_confirmed(call, group);
    }
    if (call.session.empty())
        return sessions_.push_back({.caller = call.caller, .session = session});
    for (const Answer::Listed& one : answer.listed) on_own_grant(call, one.lock, one.token, until);
    on_listed(call, answer);
}

/// A read names each grant that lasted throughout the call, and none that was over before it.
void HttpCallers::on_listed(const HttpCall& call, const Answer& answer) {
    for (const Answer::Listed& one : answer.listed) {
        const Grant& grant =
            grants(group_of(one.lock)).name(stage_.caller_id(call.caller), one.lock, one.token);
        LOCKSTEP_PROMISE(stage_, Lin1, "names-ended-grant",
                         !grant.ended_before(call.sent.step) &&
                             (one.holder.empty() || one.holder == grant.label),
                         "{} {} says that {} holds {} with token {}, which was not true during the "
                         "call",
                         call.method, call.target, one.holder, stage_.settings.locks[one.lock],
                         one.token.value);
    }
    for (std::size_t lock = 0; lock < groups_of_locks_.size(); ++lock) {
        const std::vector<Grant>& all = grants(group_of(lock)).grants_of(lock);
        if (all.empty() || all.back().ended || all.back().began.step > call.sent.step) continue;
        const bool concerns =
            call.kind == HttpCall::Kind::RenewSession
                ? session_in(call.session, group_of(lock)) == all.back().session &&
                      !is_revoked(all.back())
                : call.kind == HttpCall::Kind::List || lock == call.lock;
        if (concerns)
            LOCKSTEP_PROMISE(stage_, Keep1, "live-grant-denied",
                             std::ranges::count(answer.listed, lock, &Answer::Listed::lock) > 0,
                             "{} {} leaves out that {} holds {} with token {}", call.method,
                             call.target, all.back().label, stage_.settings.locks[lock],
                             all.back().token.value);
    }
}

}  // namespace lockstep::services::adversary
