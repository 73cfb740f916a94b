#include "tools/testing/update_judge.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <span>

namespace lockstep::own {
namespace {

/// Returns the grant of `request` for a lock under which `other` was made, too, or null.
const Hold* common_lock(const Request& request, const Request& other) {
    for (const Hold* hold : request.holds)
        if (std::ranges::count(other.holds, hold->id, &Hold::id) > 0) return hold;
    return nullptr;
}

}  // namespace

void UpdateJudge::on_decided(const Request& request, bool took_effect) {
    if (request.kind == Request::Kind::Call) return judge_call(request, took_effect);
    History& history = keys_[request.key];
    history.users.insert(request.at_worker.process);
    if (request.accepted != true) return judge_refusal(request, history);
    if (took_effect) history.writers.insert(request.at_worker.process);
    judge_holder(request, history);
    if (!took_effect) return;
    judge_basis(request, history);
    history.writes.push_back(&request);
    if (request.basis != nullptr) history.last_update = &request;
}

void UpdateJudge::judge_call(const Request& call, bool took_effect) {
    journal_.checked(PropertyId::Fence2);
    const Request& same_key = *idempotency_keys_.emplace(call.idempotency_key, &call).first->second;
    if (!took_effect) {
        if (same_key.key == call.key) return;
        return journal_.object(
            "false-repeat", fmt::format("\"{}\" was confirmed, but did not happen", call.key),
            {PropertyId::Fence2,
             fmt::format(
                 "Its idempotency key had been used for \"{}\". Give each effect its own key.",
                 same_key.key),
             {same_key.at_worker, same_key.at_store, call.at_worker, call.at_store}});
    }
    const Request& first = *effects_.emplace(call.key, &call).first->second;
    if (&first == &call) return;
    const bool keyless = call.idempotency_key.empty() || first.idempotency_key.empty();
    journal_.object(
        "call-applied-twice", fmt::format("\"{}\" happened twice", call.key),
        {PropertyId::Fence2,
         fmt::format("The call was repeated {} idempotency key. No lock prevents that, because a "
                     "call can take effect although its worker crashes or gets no answer. Pass the "
                     "same key with each attempt. If these are two effects, name them differently.",
                     keyless ? "without an" : "with another"),
         {first.at_worker, first.at_store, first.unanswered, call.at_worker, call.at_store}});
}

void UpdateJudge::judge_refusal(const Request& write, const History& history) {
    if (write.kind != Request::Kind::Write || !write.released_early) return;
    for (const Hold* hold : write.holds) {
        const auto next = history.latest.find(hold->id);
        if (next == history.latest.end() || next->second.grant <= hold->order) continue;
        journal_.object(
            "released-before-write",
            fmt::format("{}'s write of {} is lost: the next holder came first", who(write),
                        write.key),
            {PropertyId::Fence2,
             fmt::format("{} released {} before its write was confirmed. Wait for write() or "
                         "flush() while you hold the lock.",
                         who(write), hold->lock),
             {write.at_worker, write.unanswered, next->second.request->at_worker, write.at_store}});
    }
}

void UpdateJudge::judge_holder(const Request& request, History& history) {
    for (const Hold* hold : request.holds)
        if (Use& latest = history.latest[hold->id]; hold->order >= latest.grant)
            latest = {hold->order, &request};
    if (request.kind != Request::Kind::Write) return;
    // A key that only one worker writes, such as its own status, needs no lock.
    if ((request.token == no_token ? history.writers : history.users).size() < 2) return;
    for (const Hold* hold :
         request.former_hold ? std::vector{request.former_hold} : request.holds) {
        journal_.checked(PropertyId::Fence1);
        const Use& latest = history.latest[hold->id];
        if (hold->order >= latest.grant) continue;
        const Request& newer = *latest.request;
        journal_.object(
            "stale-write",
            fmt::format("the store accepted {}'s write of {} after a later holder of {}, "
                        "{}, had used that key",
                        who(request), request.key, hold->lock, who(newer)),
            {PropertyId::Fence1,
             why_not_refused(request, newer),
             {request.at_worker, request.unanswered, newer.at_worker, request.at_store}});
    }
}

void UpdateJudge::judge_basis(const Request& write, const History& history) {
    // A write without any read does harm only to a key whose value builds on earlier ones.
    if (write.overwrites || (write.basis == nullptr && history.last_update == nullptr)) return;
    if (history.users.size() > 1) journal_.checked(PropertyId::Fence2);
    const auto unseen = std::span(history.writes)
                            .subspan(write.basis != nullptr ? write.basis->version
                                                            : history.last_update->version - 1);
    const auto found = std::ranges::find_if(
        unseen, [&](const Request* other) { return other->sender != write.sender; });
    if (found == unseen.end()) return;
    const Request& lost = **found;
    journal_.object("lost-update",
                    fmt::format("{}'s update of {} is lost: {} overwrote it without having read it",
                                who(lost), write.key, who(write)),
                    {PropertyId::Fence2,
                     why_lost(write, lost),
                     {write.basis != nullptr ? write.basis->at_worker : Note(), lost.at_worker,
                      lost.at_store, write.at_worker, write.at_store}});
}

std::string UpdateJudge::why_lost(const Request& write, const Request& lost) const {
    if (write.after_failed_read)
        return fmt::format(
            "{} wrote although its read of {} had failed. End the turn if read() returns nothing.",
            who(write), write.key);
    if (write.basis == nullptr)
        return fmt::format(
            "{} had not read {} since its start. Read it first. If the old value does not matter, "
            "call overwrite().",
            who(write), write.key);
    for (const Request* one : {&write, &lost})
        if (one->holds.empty())
            return fmt::format(
                "{} wrote {} without holding a lock. Keep the lock from before the "
                "read until the write is confirmed.",
                who(*one), write.key);
    const Hold* hold = common_lock(write, lost);
    if (hold == nullptr)
        return fmt::format(
            "{} was written under two different locks, {} and {}. Use one lock for it.", write.key,
            lost.holds.front()->lock, write.holds.front()->lock);
    const std::vector<const Hold*>& at_read = write.basis->holds;
    if (std::ranges::count(at_read, hold) == 0) {
        const bool kept = std::ranges::count(at_read, hold->id, &Hold::id) > 0;
        return (kept ? fmt::format("{} kept its value of {} from an earlier grant of {}.",
                                   who(write), write.key, hold->lock)
                     : fmt::format("{} read {} before it acquired {}.", who(write), write.key,
                                   hold->lock)) +
               " Read after each acquire. If the new value does not depend on the old one, call "
               "overwrite().";
    }
    return hold->order < common_lock(lost, write)->order ? why_not_refused(write, lost)
                                                         : why_not_refused(lost, *write.basis);
}

std::string UpdateJudge::why_not_refused(const Request& late, const Request& newer) const {
    const std::string what =
        late.released_early || late.former_hold != nullptr
            ? fmt::format("{} released the lock before its write was confirmed. ", who(late))
            : fmt::format("{}'s write arrived after the lock had been granted again. ", who(late));
    if (!settings_.has_tokens)
        return what + fmt::format(
                          "The service {} has no fencing tokens, so the store could not "
                          "refuse the write.",
                          settings_.service);
    if (late.token == no_token)
        return what +
               "The write had no fencing token, so the store could not refuse it. Pass "
               "lock->token() to each read and write.";
    if (newer.token == no_token)
        return what + fmt::format(
                          "{} had used the key without its token, so the store knew of no "
                          "new holder. Pass lock->token() to each read and write.",
                          who(newer));
    if (settings_.fencing != scenario::Fencing::Fenced)
        return what + "This scenario's store does not check all tokens (resource.fencing).";
    return fmt::format(
        "{} used token {}, and {} used token {}. The store cannot tell from these "
        "who holds the lock.",
        who(late), late.token, who(newer), newer.token);
}

}  // namespace lockstep::own
