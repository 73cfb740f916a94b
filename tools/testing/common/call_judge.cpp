#include "tools/testing/common/call_judge.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <set>
#include <span>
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

std::string name_of_claim(const Request& claim) {
    return claim.key != nullptr ? "the write of " + claim.name
                                : fmt::format("remote(\"{}\")", claim.name);
}

bool is_under(const Request& call, const Hold& hold) {
    return std::ranges::count(call.holds, &hold) > 0 || (call.of_task && call.former_hold == &hold);
}

/// A task can outlive its grant, so the claim may be of an earlier one.
bool is_in_piece(const Request& call, const Hold& hold) {
    return call.piece.claim != nullptr &&
           std::ranges::count(call.piece.claim->holds, hold.lock, &Hold::lock) > 0;
}

}  // namespace

CallJudge::Act& CallJudge::act_under(const NamedLock& lock) {
    if (acts_.size() <= lock.number) acts_.resize(lock.number + 1);
    return acts_[lock.number];
}

void CallJudge::on_accepted(const Request& request, bool took_effect) {
    if (request.kind == Request::Kind::Call) judge_repeat(request, took_effect);
    if (!took_effect || request.change == Request::Change::None) return;
    for (const Hold* hold : request.holds) {
        Act& act = act_under(*hold->lock);
        if (hold->order <= act.grant) continue;
        if (act.grant != no_token) memory_.of_all -= hash_words(hold->lock->hash, act.grant);
        act = {hold->order, &request};
        memory_.of_all += hash_words(hold->lock->hash, act.grant);
    }
    if (request.kind != Request::Kind::Call) return;
    for (const Hold* hold : request.holds) judge_caller(request, *hold);
    for (const Hold* hold : request.holds) judge_two_leaders(request, *hold);
    judge_outsider(request);
    // A turn may well call after its release, but a task should have been stopped.
    if (request.of_task && request.former_hold != nullptr)
        judge_caller(request, *request.former_hold);
}

void CallJudge::judge_repeat(const Request& call, bool took_effect) {
    evidence_.add(Evidence::JudgedUpdate);
    if (call.piece.is_exact && !call.idempotency_key.empty())
        evidence_.add_choice(call.piece.place, {call.site, hash_of(call.idempotency_key)});
    const Request& same_key = *idempotency_keys_.emplace(call.idempotency_key, &call).first->second;
    if (!took_effect) {
        if (same_key.worker != call.worker)
            Evidence::keep(evidence_.common_keys, hash_of(call.idempotency_key));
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

/// A helper function sends different keys from one line. So the first calls of a round each need
/// their own evidence.
std::uint64_t CallJudge::use_of_line(const Request& call) const {
    constexpr std::size_t most_uses = 3;
    constexpr std::size_t farthest = 64;
    std::size_t uses = 0;
    for (std::size_t back = 1; back < std::min<std::size_t>(call.number, farthest); ++back) {
        const Request& other = *requests_[call.number - 1 - back];
        if (other.sender != call.sender) continue;
        if (other.round != call.round || other.failed_acquire.note != call.failed_acquire.note ||
            other.holds != call.holds)
            break;
        if (other.site == call.site && other.idempotency_key != call.idempotency_key) ++uses;
    }
    return hash_words(call.site, std::min(uses, most_uses));
}

/// Returns the last call of a holder from one of these lines, if possible of another worker.
const Request* CallJudge::guarded_call(const Request& outsider, const Likeness& likeness) const {
    const auto rank = [&](const Request* call) {
        return std::pair(call->worker != outsider.worker, call->number);
    };
    const Request* best = nullptr;
    for (const std::uint64_t site : likeness.holders_sites) {
        const auto call = guarded_.find({outsider.failed_acquire.lock->number, site});
        if (call != guarded_.end() && (best == nullptr || rank(call->second) > rank(best)))
            best = call->second;
    }
    return best;
}

void CallJudge::judge_outsider(const Request& call) {
    const std::uint64_t name = hash_of(call.name);
    for (const Hold* hold : call.holds) {
        guarded_[{hold->lock->number, call.site}] = &call;
        memory_.of_worker.at(call.worker) += hash_words(hold->lock->hash, call.site);
        Evidence::keep(evidence_.calls_of_holders, hash_words(hold->lock->hash, name));
    }
    if (call.failed_acquire.lock == nullptr || !journal_.would_hear(Rule::Exclusion)) return;
    const Likeness likeness =
        experiments_ != nullptr ? experiments_->compare(call) : Likeness{{call.site}};
    const Request* guarded = guarded_call(call, likeness);
    if (guarded == nullptr && call.claim == nullptr) {
        if (call.idempotency_key.empty() || likeness.holders_sites.empty())
            evidence_.leave_unjudged(Evidence::Unjudged::CallsWithoutLock, call.name);
        // Other runs may still show that holders make this call.
        if (evidence_.calls_of_outsiders.size() < Evidence::most_hashes)
            evidence_.calls_of_outsiders[hash_words(call.failed_acquire.lock->hash, name)].add(
                call.name, hash_of(call.idempotency_key));
    }
    if (guarded == nullptr || guarded->worker == call.worker) return;
    if (call.claim != nullptr) return rely_on_claim(call, *call.claim, call.claims_since);
    if (!call.idempotency_key.empty() && (!likeness.has_own_key || has_common_keys_))
        return evidence_.doubtful_keys[use_of_line(call)].add(call.name,
                                                              hash_of(call.idempotency_key));
    const std::string& lock = call.failed_acquire.lock->name;
    journal_.object(
        {Rule::Exclusion,
         "call-without-lock",
         fmt::format("{} made the call \"{}\" without {}, under which {} had made such a call",
                     who(call), call.name, lock, who(*guarded)),
         fmt::format(
             "{} went on although it had not got {}.{} End the turn if acquire() returns nothing. "
             "If this call needs no lock, make it before acquire(), or give it a name and a line "
             "of code that no holder uses.",
             who(call), lock,
             call.idempotency_key.empty()
                 ? ""
                 : " Its key comes from new_id(), so no holder would choose the same."),
         {guarded->at_worker, call.failed_acquire.note, call.at_worker, call.at_store}});
}

/// Only the requests after the number `since` count as claims.
void CallJudge::rely_on_claim(const Request& call, const Request& claim, std::size_t since) {
    std::vector<const Request*> claims;
    for (const Request* one = &claim; one != nullptr && one->number > since; one = one->claim)
        claims.push_back(one);
    const auto is_change = [](const Request* one) { return one->change == Request::Change::Some; };
    const auto named = std::ranges::find_if(claims, is_change);
    if (named != claims.end() && evidence_.claims.size() < Evidence::most_named_claims)
        evidence_.claims.insert(name_of_claim(**named));
    std::set<std::uint64_t> sites;
    for (const Request* one : claims) {
        if (one->key == nullptr && is_change(one)) return;
        const auto answer = one->key == nullptr ? function_of(*one).second : std::nullopt;
        sites.insert(hash_words(one->site, answer == false));
    }
    // The claims of a holder do not vouch for those of a worker without the lock.
    std::uint64_t lines = hash_words(call.site, call.failed_acquire.lock != nullptr);
    for (const std::uint64_t site : sites) lines = hash_words(lines, site);
    Evidence::Claims& doubtful = evidence_.doubtful_claims[lines];
    for (const Request* one : claims) {
        if (one->key != nullptr)
            doubtful.writes.add(one->name, one->key->hash);
        else
            doubtful.functions.try_emplace(function_of(*one), name_of_claim(*one));
    }
}

/// A holder that has lost its lock may go on if the next one chooses the same keys. This one has
/// not, if in round after round it has done unclaimed work with a key that nobody else has sent,
/// and a later holder has done new work after each of these rounds. Then returns its last such
/// call, and otherwise null.
const Request* CallJudge::last_beside(const Hold& old) const {
    const auto is_old = [&old](const Request& call) { return is_under(call, old); };
    const auto is_later = [&old](const Hold* hold) {
        return hold->lock == old.lock && hold->order > old.order;
    };
    // Faults can keep two workers from ever sending the same key, although both would.
    const Note calm_since = journal_.last_fault();
    std::vector<const Request*> calls;
    std::set<std::string_view> keys_of_others;
    for (const auto& request : std::span(requests_).subspan(old.requests_before)) {
        if (request->idempotency_key.empty()) continue;
        if (request->at_worker > calm_since) calls.push_back(request.get());
        if (!is_old(*request)) keys_of_others.insert(request->idempotency_key);
    }
    std::uint32_t rounds = 0;
    const Request* own = nullptr;                            // its last call with a key of its own
    const Request* last = nullptr;                           // with any key
    std::map<std::string_view, std::uint32_t> first_rounds;  // of its keys
    bool is_followed = true;
    for (const Request* call : calls) {
        if (call->timed_out || call->turned_away) {
            rounds = 0;
            is_followed = true;
        } else if (is_old(*call) && call->after_loss) {
            // A key that outlasts its new ones, as of a heartbeat, says nothing about those.
            const std::uint32_t since =
                first_rounds.emplace(call->idempotency_key, call->round).first->second;
            if (own != nullptr && since < own->round) continue;
            if (last != nullptr && last->round != call->round &&
                (own == nullptr || own->round != last->round))
                rounds = 0;
            last = call;
            if (!call->took_effect || is_in_piece(*call, old) ||
                keys_of_others.contains(call->idempotency_key))
                continue;
            if (own == nullptr || own->round != call->round) is_followed = false;
            own = call;
        } else if (call->took_effect && std::ranges::any_of(call->holds, is_later) &&
                   !std::exchange(is_followed, true) && ++rounds == rounds_of_a_second_leader) {
            return own;
        }
    }
    return nullptr;
}

void CallJudge::judge_two_leaders(const Request& call, const Hold& hold) {
    if (call.idempotency_key.empty() || has_common_keys_) return;
    for (auto& [grant, stale] : stale_) {
        if (stale.hold->lock != hold.lock || stale.hold->order >= hold.order ||
            stale.rounds < rounds_of_a_second_leader || !journal_.would_hear(Rule::Exclusion) ||
            !std::exchange(stale.has_news, false))
            continue;
        const Request* last = last_beside(*stale.hold);
        if (last == nullptr) continue;
        journal_.object(
            {Rule::Exclusion,
             "stale-call",
             fmt::format(
                 "{}'s call \"{}\" took effect after a later holder of {}, {}, had begun its work",
                 who(*last), last->name, hold.lock->name, who(call)),
             fmt::format("{} went on round after round without {}, and the new holder sent none of "
                         "its idempotency keys. Leave the loop when held() is false. If each "
                         "holder would choose these keys, declare that with .common_keys(). That "
                         "is never true of a key from new_id() that the worker has not stored.",
                         who(*last), hold.lock->name),
             {stale.hold->loss, act_under(*hold.lock).request->at_worker, last->at_worker,
              last->at_store, call.at_worker, call.at_store}});
    }
}

void CallJudge::judge_caller(const Request& call, const Hold& hold) {
    evidence_.add(Evidence::JudgedExclusion);
    const Act& newer = act_under(*hold.lock);
    const bool has_key = !call.idempotency_key.empty();
    if (hold.order >= newer.grant || !journal_.would_hear(Rule::Exclusion)) return;
    Stale& stale = stale_[{hold.lock->number, hold.order}];
    stale.hold = &hold;
    stale.has_news = true;
    ++stale.calls;
    if (call.after_loss && (stale.rounds == 0 || stale.last->round != call.round)) ++stale.rounds;
    const Request* before = std::exchange(stale.last, &call);
    memory_.of_all += hash_words(hold.lock->hash, hold.order, stale.calls, stale.rounds);
    const bool is_second_leader = stale.rounds >= rounds_of_a_second_leader;
    const std::uint64_t key = hash_of(call.idempotency_key);
    if (has_key && !is_second_leader) return evidence_.late_keys[call.site].add(call.name, key);
    if (has_key && !is_in_piece(call, hold))
        return evidence_.doubtful_keys[use_of_line(call)].add(call.name, key);
    if (has_key) {
        rely_on_claim(call, *call.piece.claim, call.piece.claim->number - 1);
        return evidence_.claimed_keys[call.site].add(call.name, key);
    }
    // A claim protects one piece of work, but does not stop a second leader.
    const bool is_protected = call.claim != nullptr && call.claim->number > hold.requests_before;
    if (is_protected && !is_second_leader)
        return rely_on_claim(call, *call.claim, std::max(hold.requests_before, call.claims_since));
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
