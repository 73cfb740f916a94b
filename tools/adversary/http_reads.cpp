// Judges reads and watches: each shows a state that the lock had at some time of the call.
#include "core/base/in_seconds.hpp"
#include "tools/adversary/call_model.hpp"
#include "tools/adversary/http_checker.hpp"

#include <algorithm>

namespace lockstep::adversary::kinds {
const Promise hides_grant{
    Lin1, "hides-grant", harms::misled,
    "a read from a state that was out of date when the call began, or that never "
    "existed"};
const Promise times_of_grant{Http1, "times-of-grant", harms::misled,
                             "a server that counts the age or the minimum time of a grant wrongly"};
const Promise page_of_list{Http1, "page-of-list", harms::misled,
                           "a list that applies its prefix, its start or its limit wrongly"};
const Promise wait_lasts{Http1, "wait-lasts", harms::misled,
                         "a watch that ends without a reason, or misjudges whether the holder has "
                         "changed"};
const Promise backup_misses_token{Lock2, "backup-misses-token", harms::restore,
                                  "a backup that is taken from a state which lacks earlier grants"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

void HttpChecker::on_shown(const HttpCall& call, const HttpAnswer::Lock& shown) {
    const CallModel& model = models_[shown.lock];
    const auto is_shown = [&](const CallModel::State& state) {
        const auto waiter = [this](const CallModel::Place& place) { return label_of(*place.call); };
        return state.token == shown.token && state.queue.size() == shown.waiter_count &&
               (!shown.waiters || std::ranges::equal(*shown.waiters, state.queue, {}, {}, waiter));
    };
    // A watch makes no promise, because the leader may be taking back a grant that nobody knows.
    GrantChecker& grants = grants_[group_of(shown.lock)];
    if (shown.token && call.verb != Verb::Watch)
        grants.name(stage_.caller_id(call.caller), shown.lock, shown.token);
    LOCKSTEP_PROMISE_WITH(
        stage_, shown.token ? kinds::names_ended_grant : kinds::hides_grant,
        std::ranges::any_of(model.since(call.fate.sent.step), is_shown), Clue({model.clue().facts}),
        "{} {} shows {} with token {} and {} waiters, which was not true during the "
        "call",
        call.method, call.target, stage_.lock_text(shown.lock), cite(shown.token),
        shown.waiter_count);
    const Grant* grant = find(shown.lock, shown.token);
    if (grant == nullptr) return;
    const HttpCall& acquire = model.call_for(*grant);
    LOCKSTEP_PROMISE(stage_, kinds::grant_carries_its_value,
                     shown.holder == label_of(acquire) && shown.value == acquire.value &&
                         shown.lease == grants.find(grant->session)->ttl,
                     R"({} {} shows token {} with holder {}, value "{}" and a lease of {}, )"
                     "which is not what its acquire has asked for",
                     call.method, call.target, cite(shown.token), shown.holder, shown.value,
                     span_in_seconds(shown.lease));
    if (!shown.held_for) return;
    const Duration age = stage_.now.time - grant->began.time;
    LOCKSTEP_PROMISE(stage_, kinds::times_of_grant,
                     *shown.held_for <= age && shown.at_least <= acquire.at_least &&
                         shown.at_least + milliseconds(1) >= acquire.at_least - age,
                     "{} {} says that token {} is {} old and lasts for at least {} more, but "
                     "it is {} old, and has a minimum time of {}",
                     call.method, call.target, cite(shown.token), span_in_seconds(*shown.held_for),
                     span_in_seconds(shown.at_least), span_in_seconds(age),
                     span_in_seconds(acquire.at_least));
}

void HttpChecker::on_list(const HttpCall& call, const HttpAnswer& answer) {
    std::string last = call.after;
    for (const HttpAnswer::Lock& shown : answer.locks) {
        const std::string& name = name_of(shown.lock);
        LOCKSTEP_PROMISE(stage_, kinds::page_of_list, name.starts_with(call.prefix) && name > last,
                         "{} {} lists {} where it does not belong", call.method, call.target, name);
        last = name;
        on_shown(call, shown);
    }
    LOCKSTEP_PROMISE(stage_, kinds::page_of_list,
                     answer.locks.size() <= call.limit && (!answer.more || !answer.locks.empty()),
                     "{} {} lists {} locks{}", call.method, call.target, answer.locks.size(),
                     answer.more ? ", and says that there are more" : "");
    for (std::size_t lock = 0; lock < models_.size(); ++lock) {
        const std::string& name = name_of(lock);
        if (!name.starts_with(call.prefix) || name <= call.after || (answer.more && name > last))
            continue;
        const auto is_held = [](const CallModel::State& state) { return bool(state.token); };
        LOCKSTEP_PROMISE(
            stage_, kinds::live_grant_denied,
            std::ranges::contains(answer.locks, lock, &HttpAnswer::Lock::lock) ||
                !std::ranges::all_of(models_[lock].since(call.fate.sent.step), is_held),
            "{} {} leaves out {}, which was held during the whole call", call.method, call.target,
            name);
    }
}

void HttpChecker::on_watch(const HttpCall& call, const HttpAnswer& answer) {
    on_shown(call, answer.locks.front());
    const bool changed = answer.locks.front().token != call.token;
    LOCKSTEP_PROMISE(stage_, kinds::wait_lasts,
                     answer.changed == changed &&
                         (changed || stage_.now.time - call.fate.sent.time >= call.wait),
                     "{} {} is answered, but neither has the holder changed nor is the wait over",
                     call.method, call.target);
}

void HttpChecker::on_backup(const HttpCall& call, const HttpAnswer& answer) {
    for (std::size_t lock = 0; lock < models_.size(); ++lock)
        for (const Grant& grant : grants_[group_of(lock)].grants_of(lock))
            LOCKSTEP_PROMISE(stage_, kinds::backup_misses_token,
                             grant.began.step > call.fate.sent.step || grant.token <= answer.token,
                             "a backup names {} as the highest token, but {} was granted before it",
                             cite(answer.token), cite(grant.token));
}

}  // namespace lockstep::adversary
