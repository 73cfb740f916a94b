#include "tools/testing/common/call_checker.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace lockstep::tools::testing {
namespace {

using Unchecked = Evidence::UncheckedCalls;

constexpr const char* if_only_a_log = "If the call is only a log line, use me.note().";

std::string why_twice(const Request& first, const Request& second) {
    const bool keyless = second.idempotency_key.empty() || first.idempotency_key.empty();
    const std::string how =
        first.timed_out ? fmt::format("{} got no answer, but its call took effect.", who(first))
        : first.sender == second.sender
            ? fmt::format("{} made the call twice.", who(first))
            : fmt::format("{} did not know that the call had been made before.", who(second));
    return fmt::format(
        "{} The call was repeated {} idempotency key, and no lock prevents that. Pass the same key "
        "with each attempt. If these are two effects, name them differently. {}",
        how, keyless ? "without an" : "with another", if_only_a_log);
}

std::string name_of_claim(const Request& claim) {
    return claim.key != nullptr ? "the write of " + claim.name
                                : fmt::format("remote(\"{}\")", claim.name);
}

}  // namespace

CallChecker::Act& CallChecker::act_under(const NamedLock& lock) {
    if (acts_.size() <= lock.number) acts_.resize(lock.number + 1);
    return acts_[lock.number];
}

void CallChecker::on_accepted(const Request& request, bool took_effect) {
    if (request.kind == Request::Kind::Read && !request.follows_own_write &&
        !std::exchange(request.key->was_read, true))
        evidence_.read_keys.insert(request.key->name);
    if (request.kind == Request::Kind::Call) check_repeat(request, took_effect);
    if (!took_effect || request.change == Request::Change::None) return;
    for (const Hold* hold : request.holds) {
        Act& act = act_under(*hold->lock);
        if (hold->order <= act.grant) continue;
        if (act.grant != no_token) memory_.of_all -= hash_words(hold->lock->hash, act.grant);
        act = {hold->order, &request};
        memory_.of_all += hash_words(hold->lock->hash, act.grant);
    }
    if (request.kind != Request::Kind::Call) return;
    for (const auto& [hold, claim] : request.claims) check_caller(request, *hold, claim);
    if (request.failed_acquire.lock != nullptr)
        leave_unchecked(Unchecked::WithoutLock, request);
    else if (const Hold* former = request.former_hold;
             former != nullptr && !request.of_task && request.idempotency_key.empty() &&
             former->order < act_under(*former->lock).grant)
        leave_unchecked(Unchecked::OfTurnAfterRelease, request);
}

/// A write tells the next holder nothing unless workers read its key.
void CallChecker::check_claim(const Request& call, const Claim& claim) {
    const auto seen =
        std::find_if(claim.requests.rbegin(), claim.requests.rend(),
                     [](const Request* one) { return one->key == nullptr || one->key->was_read; });
    const Request& best = seen != claim.requests.rend() ? **seen : *claim.requests.back();
    if (seen == claim.requests.rend() && !plan_.is_harmless(call.name))
        evidence_.unread_claims.try_emplace(best.name, call.name);
    if (evidence_.claims.size() < Evidence::most_named_claims)
        evidence_.claims.insert(name_of_claim(best));
    if (claim.is_used) leave_unchecked(Unchecked::AfterUsedClaim, call);
}

void CallChecker::check_repeat(const Request& call, bool took_effect) {
    evidence_.add(Evidence::Called);
    evidence_.add(Evidence::CheckedUpdate);
    const Request& same_key = *idempotency_keys_.emplace(call.idempotency_key, &call).first->second;
    if (!took_effect) {
        if (same_key.worker != call.worker)
            evidence_.sites_with_common_keys.insert({call.site, same_key.site});
        if (same_key.name == call.name || !journal_.would_hear(Rule::Update)) return;
        return journal_.report(
            {Rule::Update,
             "false-repeat",
             fmt::format("\"{}\" was confirmed, but did not happen", call.name),
             fmt::format(
                 "Its idempotency key had been used for \"{}\". Give each effect its own key. {}",
                 same_key.name, if_only_a_log),
             {same_key.at_worker, same_key.at_store, call.at_worker, call.at_store}});
    }
    const Request& first = *effects_.emplace(call.name, &call).first->second;
    if (&first == &call || !journal_.would_hear(Rule::Update)) return;
    journal_.report(
        {Rule::Update,
         "call-applied-twice",
         fmt::format("\"{}\" happened twice", call.name),
         why_twice(first, call),
         {first.at_worker, first.at_store, first.unanswered, call.at_worker, call.at_store}});
}

void CallChecker::leave_unchecked(Unchecked what, const Request& call) {
    if (call.follows_check || plan_.is_harmless(call.name)) return;
    evidence_.unchecked_calls[what].try_emplace(call.site, call.name);
}

void CallChecker::check_caller(const Request& call, const Hold& hold, const Claim& claim) {
    evidence_.add(Evidence::CheckedExclusion);
    const Act& newer = act_under(*hold.lock);
    if (hold.order >= newer.grant || !journal_.would_hear(Rule::Exclusion)) return;
    if (!call.idempotency_key.empty()) return leave_unchecked(Unchecked::WithOwnKeys, call);
    if (!claim.requests.empty()) return check_claim(call, claim);
    if (claim.is_possible) return leave_unchecked(Unchecked::AfterPossibleClaim, call);
    const std::string& lock = hold.lock->name;
    const bool is_after_release = call.holds.empty();
    const Request* before = nullptr;
    if (is_after_release) {
        // A task cannot stop a call that it has begun, and may have been spawned for just this one.
        const auto [first, is_first] = after_release_.try_emplace(&hold, &call);
        memory_.of_all += hash_words(hold.lock->hash, hold.order, is_first);
        if (is_first) return leave_unchecked(Unchecked::OfTaskAfterRelease, call);
        before = first->second;
    }
    const std::string cause =
        is_after_release
            ? fmt::format("A task of {} went on after {} was released. Stop and join it first.",
                          who(call), lock)
            : fmt::format(
                  "{}'s call arrived after {} had been granted again. The outside service checks "
                  "no tokens, and asking held() leaves a gap. Give the call an idempotency key "
                  "that each holder would choose, or first claim its work with a write that has "
                  "lock->token().",
                  who(call), lock);
    journal_.report(
        {Rule::Exclusion,
         "stale-call",
         fmt::format("{}'s call \"{}\" took effect after a later holder of {}, {}, had begun its "
                     "work",
                     who(call), call.name, lock, who(*newer.request)),
         cause + " " + if_only_a_log,
         {hold.loss, newer.request->at_worker, before != nullptr ? before->at_worker : Note(),
          call.at_worker, call.unanswered, call.at_store}});
}

}  // namespace lockstep::tools::testing
