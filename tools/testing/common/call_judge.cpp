#include "tools/testing/common/call_judge.hpp"

#include "core/base/format.hpp"

#include <utility>

namespace lockstep::own {
namespace {

/// A leader that minds its lock may begin a round after the loss, and sleep once within it.
constexpr std::uint32_t rounds_of_a_second_leader = 3;

std::string why_twice(const Request& first, const Request& second) {
    const bool keyless = second.idempotency_key.empty() || first.idempotency_key.empty();
    const std::string how =
        first.timed_out ? fmt::format("{} got no answer, but its call took effect.", who(first))
        : first.sender == second.sender
            ? fmt::format("{} made the call twice.", who(first))
            : fmt::format("{} did not know that the call had been made before.", who(second));
    return fmt::format(
        "{} The call was repeated {} idempotency key, and no lock prevents that. Pass the same key "
        "with each attempt. If these are two effects, name them differently.",
        how, keyless ? "without an" : "with another");
}

}  // namespace

CallJudge::Act& CallJudge::act_under(const NamedLock& lock) {
    if (acts_.size() <= lock.number) acts_.resize(lock.number + 1);
    return acts_[lock.number];
}

void CallJudge::on_accepted(const Request& request, bool took_effect) {
    if (request.kind == Request::Kind::Call) judge_repeat(request, took_effect);
    if (!took_effect) return;
    for (const Hold* hold : request.holds) {
        Act& act = act_under(*hold->lock);
        if (hold->order <= act.grant) continue;
        if (act.grant != no_token) memory_.of_all -= hash_words(hold->lock->hash, act.grant);
        act = {hold->order, &request};
        memory_.of_all += hash_words(hold->lock->hash, act.grant);
    }
    if (request.kind != Request::Kind::Call) return;
    for (const Hold* hold : request.holds) judge_caller(request, *hold);
    judge_outsider(request);
    // A turn may well call after its release, but a task should have been stopped.
    if (request.of_task && request.former_hold != nullptr)
        judge_caller(request, *request.former_hold);
}

void CallJudge::judge_repeat(const Request& call, bool took_effect) {
    evidence_.add(Evidence::JudgedUpdate);
    const Request& same_key = *idempotency_keys_.emplace(call.idempotency_key, &call).first->second;
    if (!took_effect) {
        if (same_key.name == call.name || !journal_.would_hear(Rule::Update)) return;
        return journal_.object(
            {Rule::Update,
             "false-repeat",
             fmt::format("\"{}\" was confirmed, but did not happen", call.name),
             fmt::format(
                 "Its idempotency key had been used for \"{}\". Give each effect its own key.",
                 same_key.name),
             {same_key.at_worker, same_key.at_store, call.at_worker, call.at_store}});
    }
    const Request& first = *effects_.emplace(call.name, &call).first->second;
    if (&first == &call || !journal_.would_hear(Rule::Update)) return;
    journal_.object(
        {Rule::Update,
         "call-applied-twice",
         fmt::format("\"{}\" happened twice", call.name),
         why_twice(first, call),
         {first.at_worker, first.at_store, first.unanswered, call.at_worker, call.at_store}});
}

void CallJudge::judge_outsider(const Request& call) {
    const std::uint64_t kind = hash_without_digits(call.name);
    for (const Hold* hold : call.holds) {
        guarded_[{hold->lock->number, kind}] = &call;
        memory_.of_worker.at(call.worker) += hash_words(hold->lock->hash, hash_of(call.name));
    }
    if (call.not_granted == nullptr || (!call.idempotency_key.empty() && !call.has_private_key) ||
        call.claimed || !journal_.would_hear(Rule::Exclusion))
        return;
    const auto guarded = guarded_.find({call.not_granted->number, kind});
    if (guarded == guarded_.end() || guarded->second->worker == call.worker) return;
    const std::string& lock = call.not_granted->name;
    journal_.object(
        {Rule::Exclusion,
         "call-without-lock",
         fmt::format("{} made the call \"{}\" without {}, under which {} had made such a call",
                     who(call), call.name, lock, who(*guarded->second)),
         fmt::format(
             "{} went on although it had not got {}. End the turn if acquire() returns nothing.",
             who(call), lock),
         {guarded->second->at_worker, call.refusal, call.at_worker, call.at_store}});
}

void CallJudge::judge_caller(const Request& call, const Hold& hold) {
    evidence_.add(Evidence::JudgedExclusion);
    const Act& newer = act_under(*hold.lock);
    const bool has_key = !call.idempotency_key.empty();
    if (hold.order >= newer.grant || (has_key && !call.has_private_key) ||
        !journal_.would_hear(Rule::Exclusion))
        return;
    Stale& stale = stale_[&hold];
    ++stale.calls;
    if (call.after_loss && (stale.rounds == 0 || stale.last->round != call.round)) ++stale.rounds;
    const Request* before = std::exchange(stale.last, &call);
    memory_.of_all += hash_words(hold.order, stale.calls, stale.rounds);
    // A claim, or a key that no other worker uses, protects one piece of work. Neither stops a
    // second leader.
    const bool is_protected = has_key || call.claimed;
    if (is_protected && stale.rounds < rounds_of_a_second_leader) return;
    if (call.holds.empty() && stale.calls < 2) return;
    const std::string& lock = hold.lock->name;
    const std::string what =
        call.holds.empty()
            ? fmt::format("A task of {} went on after {} was released. Stop and join it first.",
                          who(call), lock)
        : is_protected ? fmt::format(
                             "{} went on round after round without {}, with work that no key keeps "
                             "apart from the new holder's. Leave the loop when held() is false.",
                             who(call), lock)
                       : fmt::format(
                             "{}'s call arrived after {} had been granted again. The outside "
                             "service checks no tokens, and asking held() leaves a gap. Give the "
                             "call an idempotency key that each holder would choose, or first "
                             "claim its work with a write that has lock->token().",
                             who(call), lock);
    journal_.object(
        {Rule::Exclusion,
         "stale-call",
         fmt::format("{}'s call \"{}\" took effect after a later holder of {}, {}, had begun its "
                     "work",
                     who(call), call.name, lock, who(*newer.request)),
         what,
         {hold.loss, newer.request->at_worker, before != nullptr ? before->at_worker : Note(),
          call.at_worker, call.unanswered, call.at_store}});
}

}  // namespace lockstep::own
