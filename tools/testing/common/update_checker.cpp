#include "tools/testing/common/update_checker.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <bit>
#include <span>

namespace lockstep::tools::testing {
namespace {

/// Returns the grant of `request` for a lock under which `other` was made, too, or null.
const Hold* common_lock(const Request& request, const Request& other) {
    for (const Hold* hold : request.holds)
        if (std::ranges::contains(other.holds, hold->lock, &Hold::lock)) return hold;
    return nullptr;
}

std::string why_old(const Request& request) {
    return fmt::format(
        "{} used token {} of an earlier grant of {}. Pass the token of the grant that you hold "
        "now.",
        who(request), request.token, request.holds.front()->lock->name);
}

/// True if the key belongs to another lock than that of `hold`. Then a late grant of `hold`'s lock
/// does no harm to it.
bool is_beside(const Hold& hold, const Request& write, const Request& newer) {
    const bool is_other = std::ranges::contains(write.other_holds, &hold);
    // Grants of two locks can have the same token.
    const bool may_be_other = is_other || (write.token != no_token && write.holds.size() > 1);
    if (may_be_other && newer.kind == Request::Kind::Read && newer.token == no_token) return true;
    return (is_other || std::ranges::contains(newer.other_holds, hold.lock, &Hold::lock)) &&
           common_lock(write, newer) != nullptr;
}

}  // namespace

UpdateChecker::Use& UpdateChecker::History::under(const NamedLock* lock) {
    const auto found = std::ranges::find(latest, lock, &Use::lock);
    return found != latest.end() ? *found : latest.emplace_back(Use{lock});
}

void UpdateChecker::on_decided(const Request& request, bool took_effect) {
    if (keys_.size() <= request.key->number) keys_.resize(request.key->number + 1);
    History& history = keys_[request.key->number];
    add_worker(history.users, request, 0);
    if (request.accepted != true) return check_refusal(request, history);
    if (took_effect || request.token != no_token) add_worker(history.owners, request, 1);
    check_holder(request, history);
    if (!took_effect) return;
    check_outsider(request, history);
    check_basis(request, history);
    history.writes.push_back(&request);
    if (request.basis != nullptr) history.last_update = &request;
}

/// True if `write` destroys the update of `other`, which the store has accepted since its basis.
bool UpdateChecker::replaces(const Request& write, const Request& other) {
    if (other.sender != write.sender) return true;
    if (other.number < write.number) return false;
    // A second attempt at the same update is no further update.
    if (write.basis == nullptr || other.basis == nullptr ||
        write.basis->version != other.basis->version)
        return true;
    if (write.print.is_exact && other.print.is_exact) return write.print.hash != other.print.hash;
    evidence_.leave_unchecked(Evidence::Unchecked::EqualValues, write.name);
    return false;
}

void UpdateChecker::add_worker(std::uint32_t& workers, const Request& request, std::uint64_t role) {
    const std::uint32_t bit = 1U << request.worker;
    if ((workers & bit) == 0)
        memory_.of_worker.at(request.worker) += hash_words(request.key->hash, role);
    workers |= bit;
}

void UpdateChecker::check_refusal(const Request& write, History& history) {
    if (write.kind != Request::Kind::Write || !write.released_early || write.turned_away) return;
    for (const Hold* hold : write.holds) {
        const Use& next = history.under(hold->lock);
        if (next.grant <= hold->order || !journal_.would_hear(Rule::Update)) continue;
        journal_.report(
            {Rule::Update,
             "released-before-write",
             fmt::format("{}'s write of {} is lost: the next holder came first", who(write),
                         write.name),
             write.has_old_token
                 ? why_old(write)
                 : fmt::format("{} released {} before its write was confirmed. Wait for write() or "
                               "flush() while you hold the lock.",
                               who(write), hold->lock->name),
             {write.at_worker, write.unanswered, next.request->at_worker, write.at_store}});
    }
}

void UpdateChecker::check_holder(const Request& request, History& history) {
    const bool writes = request.kind == Request::Kind::Write;
    const auto use_under = [&](const Hold* hold) {
        Use& latest = history.under(hold->lock);
        if (hold->order < latest.grant) return;
        const auto share = [&] {
            return latest.grant == no_token
                       ? 0
                       : hash_words(request.key->hash, hold->lock->hash, latest.grant);
        };
        memory_.of_all -= share();
        latest.grant = hold->order;
        latest.request = &request;
        memory_.of_all += share();
    };
    for (const Hold* hold : request.holds) {
        use_under(hold);
        if (writes) history.under(hold->lock).write = &request;
    }
    for (const Hold* hold : request.other_holds)
        if (!hold->given_up) use_under(hold);
    // A worker's own status needs no lock, as long as all others read it without a token.
    if (!writes || std::popcount(request.token == no_token ? history.owners : history.users) < 2)
        return;
    if (request.former_hold != nullptr) check_under(*request.former_hold, request, history);
    for (const Hold* hold : request.holds) check_under(*hold, request, history);
    for (const Hold* hold : request.other_holds) check_under(*hold, request, history);
}

void UpdateChecker::check_under(const Hold& hold, const Request& write, History& history) {
    evidence_.add(Evidence::CheckedExclusion);
    const Use& latest = history.under(hold.lock);
    if (hold.order >= latest.grant || !journal_.would_hear(Rule::Exclusion)) return;
    const Request& newer = *latest.request;
    if (is_beside(hold, write, newer)) return;
    journal_.report(
        {Rule::Exclusion,
         "stale-write",
         fmt::format("the store accepted {}'s write of {} after a later holder of {}, {}, had used "
                     "that key",
                     who(write), write.name, hold.lock->name, who(newer)),
         why_stale(hold, write, newer),
         {hold.loss, write.at_worker, write.unanswered, newer.at_worker, write.at_store}});
}

void UpdateChecker::check_outsider(const Request& write, History& history) {
    const auto is_by_another = [&](const Use& use) {
        return use.write != nullptr && use.write->worker != write.worker;
    };
    const auto leave_unchecked = [&](Evidence::Unchecked what) {
        if (!plan_.is_harmless(write.name)) evidence_.leave_unchecked(what, write.name);
    };
    using enum Evidence::Unchecked;
    if (write.holds.empty() && write.former_hold == nullptr &&
        std::ranges::any_of(history.latest, is_by_another))
        leave_unchecked(WritesWithoutLock);
    if (const Request* last = history.writes.empty() ? nullptr : history.writes.back();
        last != nullptr && last->worker != write.worker && !last->holds.empty() &&
        !write.holds.empty() && common_lock(write, *last) == nullptr)
        leave_unchecked(WritesUnderTwoLocks);
    if (write.failed_acquire.lock == nullptr || !journal_.would_hear(Rule::Exclusion)) return;
    const Request* guarded = history.under(write.failed_acquire.lock).write;
    if (guarded == nullptr || guarded->worker == write.worker) return;
    const std::string& lock = write.failed_acquire.lock->name;
    journal_.report(
        {Rule::Exclusion,
         "write-without-lock",
         fmt::format(
             "the store accepted {}'s write of {} without {}, under which {} had written it",
             who(write), write.name, lock, who(*guarded)),
         fmt::format("{} went on although it had not got {}. End the turn if acquire() returns "
                     "nothing. If {} needs no lock, write it before you ask for one.",
                     who(write), lock, write.name),
         {guarded->at_worker, write.failed_acquire.note, write.at_worker, write.at_store}});
}

void UpdateChecker::check_basis(const Request& write, const History& history) {
    // A write without any read does harm only to a key whose value builds on earlier ones.
    if (write.overwrites || (write.basis == nullptr && history.last_update == nullptr)) return;
    if (std::popcount(history.users) > 1) evidence_.add(Evidence::CheckedUpdate);
    const auto unseen = std::span(history.writes)
                            .subspan(write.basis != nullptr ? write.basis->version
                                                            : history.last_update->version - 1);
    const auto found =
        std::ranges::find_if(unseen, [&](const Request* other) { return replaces(write, *other); });
    if (found == unseen.end() || !journal_.would_hear(Rule::Update)) return;
    const Request& lost = **found;
    journal_.report(
        {Rule::Update,
         "lost-update",
         fmt::format("{}'s update of {} is lost: {} overwrote it without having read it", who(lost),
                     write.name, who(write)),
         why_lost(write, lost),
         {write.basis != nullptr ? write.basis->at_worker : Note(), lost.at_worker, lost.at_store,
          write.at_worker, write.unanswered, write.at_store}});
}

std::string UpdateChecker::why_lost(const Request& write, const Request& lost) const {
    for (const Request* one : {&write, &lost})
        if (one->has_old_token) return why_old(*one);
    if (write.sender == lost.sender)
        return fmt::format(
            "{} went on after a write had timed out, and that write arrived later. Both have the "
            "same token, so the store cannot order them. After a timeout, end the turn, so that "
            "the next read has a higher token.",
            who(write));
    if (write.worker == lost.worker && (write.of_task || lost.of_task) && write.basis != nullptr &&
        write.holds == lost.holds)
        return fmt::format(
            "Two tasks of {} updated {} at once. A lock excludes only other processes. Let one "
            "task write, or join it first.",
            who(write), write.name);
    if (write.after_failed_read)
        return fmt::format(
            "{} wrote although its read of {} had failed. End the turn if read() returns nothing.",
            who(write), write.name);
    if (write.basis == nullptr)
        return fmt::format(
            "{} had not read {} since its start. Read it first. If the old value does not matter, "
            "call overwrite().",
            who(write), write.name);
    for (const Request* one : {&write, &lost})
        if (one->holds.empty())
            return fmt::format(
                "{} wrote {} without holding a lock. Keep the lock from before the "
                "read until the write is confirmed.",
                who(*one), write.name);
    const Hold* hold = common_lock(write, lost);
    if (hold == nullptr)
        return fmt::format(
            "{} was written under two different locks, {} and {}. Use one lock for it.", write.name,
            lost.holds.front()->lock->name, write.holds.front()->lock->name);
    const std::vector<const Hold*>& at_read = write.basis->holds;
    if (!std::ranges::contains(at_read, hold)) {
        const bool kept = std::ranges::contains(at_read, hold->lock, &Hold::lock);
        return (kept ? fmt::format("{} kept its value of {} from an earlier grant of {}.",
                                   who(write), write.name, hold->lock->name)
                     : fmt::format("{} read {} before it acquired {}.", who(write), write.name,
                                   hold->lock->name)) +
               " Read after each acquire. If the new value does not depend on the old one, call "
               "overwrite().";
    }
    return hold->order < common_lock(lost, write)->order ? why_not_refused(write, lost)
                                                         : why_not_refused(lost, *write.basis);
}

std::string UpdateChecker::why_stale(const Hold& hold, const Request& write,
                                     const Request& newer) const {
    if (std::ranges::contains(write.other_holds, &hold) && hold.given_up)
        return fmt::format(
            "{} wrote after it had released {}. Keep the lock until the write is confirmed.",
            who(write), hold.lock->name);
    if (write.token != no_token && newer.token != no_token &&
        (!write.other_holds.empty() || !newer.other_holds.empty()))
        return fmt::format(
            "The store cannot compare the tokens of different locks. Pass the token of {} to each "
            "read and write of {}.",
            hold.lock->name, write.name);
    return why_not_refused(write, newer);
}

std::string UpdateChecker::why_not_refused(const Request& late, const Request& newer) const {
    for (const Request* one : {&late, &newer})
        if (one->has_old_token) return why_old(*one);
    const std::string what =
        late.of_task && late.former_hold != nullptr
            ? fmt::format("A task of {} wrote after the lock was released. ", who(late))
        : late.released_early || late.former_hold != nullptr
            ? fmt::format("{} released the lock before its write was confirmed. ", who(late))
            : fmt::format("{}'s write arrived after the lock had been granted again. ", who(late));
    if (!setting_.tokenless_service.empty())
        return what + fmt::format(
                          "The service {} has no fencing tokens, so the store could not "
                          "refuse the write.",
                          setting_.tokenless_service);
    if (late.token == no_token)
        return what +
               "The write had no fencing token, so the store could not refuse it. Pass "
               "lock->token() to each read and write.";
    if (newer.token == no_token)
        return what + fmt::format(
                          "{} had used the key without its token, so the store knew of no "
                          "new holder. Pass lock->token() to each read and write.",
                          who(newer));
    if (setting_.checking != Checking::All)
        return what + "This scenario's store does not check all tokens (resource.fencing).";
    return fmt::format(
        "{} used token {}, and {} used token {}. The store cannot tell from these "
        "who holds the lock.",
        who(late), late.token, who(newer), newer.token);
}

}  // namespace lockstep::tools::testing
