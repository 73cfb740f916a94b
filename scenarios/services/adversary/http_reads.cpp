// Judges reads and watches: each shows a state that the lock had at some time of the call.
#include "core/base/in_seconds.hpp"
#include "scenarios/services/adversary/http_judge.hpp"

#include <algorithm>

namespace lockstep::services::adversary {

void HttpJudge::on_shown(const HttpCall& call, const HttpAnswer::Lock& shown) {
    const CallModel& model = models_[shown.lock];
    const auto is_shown = [&](const CallModel::State& state) {
        const auto waiter = [this](const CallModel::Place& place) { return label_of(*place.call); };
        return state.token == shown.token && state.queue.size() == shown.waiter_count &&
               (!shown.waiters || std::ranges::equal(*shown.waiters, state.queue, {}, {}, waiter));
    };
    // A watch makes no promise, because the leader may be taking back a grant that nobody knows.
    GrantJudge& grants = grants_[group_of(shown.lock)];
    if (shown.token && call.verb != Verb::Watch)
        grants.name(stage_.caller_id(call.caller), shown.lock, shown.token);
    LOCKSTEP_PROMISE_WITH(
        stage_, Lin1, shown.token ? "names-ended-grant" : "hides-grant",
        std::ranges::any_of(model.since(call.fate.sent.step), is_shown), Clue({model.clue().facts}),
        "{} {} shows {} with token {} and {} waiters, which was not true during the "
        "call",
        call.method, call.target, name_of(shown.lock), shown.token.value, shown.waiter_count);
    const Grant* grant = find(shown.lock, shown.token);
    if (grant == nullptr) return;
    const HttpCall& acquire = model.call_for(*grant);
    LOCKSTEP_PROMISE(stage_, Http1, "grant-carries-its-value",
                     shown.holder == label_of(acquire) && shown.value == acquire.value &&
                         shown.lease == grants.find(grant->session)->ttl,
                     R"({} {} shows token {} with holder {}, value "{}" and a lease of {}, )"
                     "which is not what its acquire has asked for",
                     call.method, call.target, shown.token.value, shown.holder, shown.value,
                     span_in_seconds(shown.lease));
    if (!shown.held_for) return;
    const Duration age = stage_.now.time - grant->began.time;
    LOCKSTEP_PROMISE(stage_, Http1, "times-of-grant",
                     *shown.held_for <= age && shown.at_least <= acquire.at_least &&
                         shown.at_least + milliseconds(1) >= acquire.at_least - age,
                     "{} {} says that token {} is {} old and lasts for at least {} more, but "
                     "it is {} old, and has a minimum time of {}",
                     call.method, call.target, shown.token.value, span_in_seconds(*shown.held_for),
                     span_in_seconds(shown.at_least), span_in_seconds(age),
                     span_in_seconds(acquire.at_least));
}

void HttpJudge::on_list(const HttpCall& call, const HttpAnswer& answer) {
    std::string last = call.after;
    for (const HttpAnswer::Lock& shown : answer.locks) {
        const std::string& name = name_of(shown.lock);
        LOCKSTEP_PROMISE(stage_, Http1, "page-of-list",
                         name.starts_with(call.prefix) && name > last,
                         "{} {} lists {} where it does not belong", call.method, call.target, name);
        last = name;
        on_shown(call, shown);
    }
    LOCKSTEP_PROMISE(stage_, Http1, "page-of-list",
                     answer.locks.size() <= call.limit && (!answer.more || !answer.locks.empty()),
                     "{} {} lists {} locks{}", call.method, call.target, answer.locks.size(),
                     answer.more ? ", and says that there are more" : "");
    for (std::size_t lock = 0; lock < models_.size(); ++lock) {
        const std::string& name = name_of(lock);
        if (!name.starts_with(call.prefix) || name <= call.after || (answer.more && name > last))
            continue;
        const auto is_held = [](const CallModel::State& state) { return bool(state.token); };
        LOCKSTEP_PROMISE(
            stage_, Keep1, "live-grant-denied",
            std::ranges::count(answer.locks, lock, &HttpAnswer::Lock::lock) > 0 ||
                !std::ranges::all_of(models_[lock].since(call.fate.sent.step), is_held),
            "{} {} leaves out {}, which was held during the whole call", call.method, call.target,
            name);
    }
}

void HttpJudge::on_watch(const HttpCall& call, const HttpAnswer& answer) {
    on_shown(call, answer.locks.front());
    const bool changed = answer.locks.front().token != call.token;
    LOCKSTEP_PROMISE(stage_, Http1, "wait-lasts",
                     answer.changed == changed &&
                         (changed || stage_.now.time - call.fate.sent.time >= call.wait),
                     "{} {} is answered, but neither has the holder changed nor is the wait over",
                     call.method, call.target);
}

void HttpJudge::on_backup(const HttpCall& call, const HttpAnswer& answer) {
    for (std::size_t lock = 0; lock < models_.size(); ++lock)
        for (const Grant& grant : grants_[group_of(lock)].grants_of(lock))
            LOCKSTEP_PROMISE(stage_, Lock2, "backup-misses-token",
                             grant.began.step > call.fate.sent.step || grant.token <= answer.token,
                             "a backup names {} as the highest token, but {} was granted before it",
                             answer.token.value, grant.token.value);
}

}  // namespace lockstep::services::adversary
