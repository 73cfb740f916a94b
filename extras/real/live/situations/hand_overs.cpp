#include "extras/real/live/situations/hand_overs.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

/// Only a waiter that the server wakes, or that polls all the time, is usually so fast.
constexpr Duration prompt_hand_over = milliseconds(25);

/// The time before a grant in which nobody used the lock, while a client waited for it.
struct IdleLock {
    const Hold* waiter = nullptr;
    const Hold* next = nullptr;  ///< the grant that ended this time; the waiter's or another's
    Duration span;
    Duration waited;  ///< before that time
    Duration excuse;  ///< for which an entry that nobody uses may have been in the way
    bool follows_lost_release = false;
    bool follows_silence = false;
};

/// When the client of a hold was done with the lock.
struct Vacancy {
    const Hold* hold = nullptr;
    Time since = 0;
    bool is_released = false;  ///< otherwise its entry may stay until it expires
};

/// Returns when the client died of this fault, or `never` if it did not.
Time death_by(const Fault& fault) {
    const bool kills = fault.kind == Fault::Kind::Kill || fault.kind == Fault::Kind::KillWrapper;
    return kills ? fault.from : fault.exited;
}

Vacancy vacancy_of(const Trace& trace, const Hold& hold) {
    Time next_hold = never;
    for (const Hold& later : trace.holds)
        if (later.client == hold.client && later.granted > hold.granted)
            next_hold = std::min(next_hold, later.granted);
    Vacancy vacancy{&hold, hold.ended};
    for (const Call& call : trace.calls) {
        if (call.verb != Verb::Release || call.client != hold.client || call.asked < hold.granted ||
            call.asked > next_hold)
            continue;
        vacancy.since = call.answered;
        vacancy.is_released = call.answer == Answer::Ok && hold.ending == Hold::Ending::Released;
    }
    for (const Fault& fault : trace.faults)
        if (vacancy.since == never && fault.kind != Fault::Kind::KillWrapper &&
            fault.hits(hold.client) && death_by(fault) > hold.ended)
            vacancy.since = death_by(fault);
    return vacancy;
}

/// True if the fault broke a connection of the holder, which then had time to release again.
bool breaks_release(const Fault& fault, const Vacancy& vacancy) {
    const Hold& hold = *vacancy.hold;
    return (fault.kind == Fault::Kind::Loss || fault.kind == Fault::Kind::Reset) &&
           hold.ending == Hold::Ending::Released && fault.hits(hold.client) &&
           fault.from >= hold.ended;
}

class HandOvers {
public:
    /// A fault excuses a slow hand-over for as long as `memory`.
    HandOvers(const Trace& trace, const Setup& setup, Duration memory)
        : trace_(trace), setup_(setup), memory_(memory) {
        std::vector<Vacancy> earlier;
        std::vector<Duration> spans;
        for (const Hold& next : trace.holds) {
            for (const Hold& waiter : trace.holds) {
                if (waiter.wanted >= next.granted || waiter.granted < next.granted) continue;
                const std::optional<IdleLock> idle = idle_before(earlier, waiter, next);
                if (idle) all_.push_back(*idle);
                if (idle && &waiter == &next && idle->waited > Duration{} &&
                    !idle->follows_silence && earlier.back().is_released)
                    spans.push_back(idle->span);
            }
            earlier.push_back(vacancy_of(trace, next));
        }
        // The few hand-overs of the survey may have been lucky.
        std::ranges::sort(spans);
        usual_ = setup.hand_over;
        if (is_freed() && spans.size() > 2) usual_ = std::max(usual_, spans[spans.size() / 2]);
    }

    const std::vector<IdleLock>& all() const { return all_; }
    Duration usual() const { return usual_; }
    bool is_freed() const { return setup_.hand_over != Duration{}; }
    bool is_prompt() const { return is_freed() && usual_ <= prompt_hand_over; }

    Duration limit_of(const IdleLock& idle) const {
        // A prompt waiter does not double its pauses, so a long wait before is no excuse.
        const Duration waited =
            is_prompt()
                ? std::min(idle.waited, std::max(Duration{}, setup_.lease * 2 - idle.excuse))
                : idle.waited;
        const Duration limit = setup_.longest_idle(usual_, waited) + idle.excuse + trace_.stall;
        // The first grant shows what a free lock costs. A waiter has paid a part of that already,
        // but its own first grant may cost more.
        const Duration cost{trace_.holds.front().granted - trace_.holds.front().wanted};
        const bool is_first =
            &*std::ranges::find(trace_.holds, idle.waiter->client, &Hold::client) == idle.waiter;
        return limit + (is_first ? cost : std::max(Duration{}, cost - idle.waited));
    }

    TimedVerdict too_slow(const IdleLock& idle) const {
        const bool is_not_freed = !is_freed() || (idle.follows_lost_release && setup_.max_idle);
        return {
            {Outcome::LeftUnused,
             fmt::format("{} waited {} for {}; the limit is {}", client_name(idle.waiter->client),
                         rough_text(idle.span),
                         idle.follows_lost_release ? "a lock that stayed taken after its release"
                                                   : "a lock that nobody held",
                         rough_text(limit_of(idle))),
             "", is_not_freed ? Cause::NotFreed : Cause::Unknown},
            idle.next->granted};
    }

private:
    /// True if the fault struck before the holder was done, and the server has heard nothing from
    /// it until the grant. For a lease, that is the same as a death. A silent waiter is not: queues
    /// have their own timeouts, which the survey does not measure.
    bool silences(const Fault& fault, const Vacancy& last, const Hold& waiter,
                  const Hold& next) const {
        return setup_.expiry == Expiry::Lease &&
               (fault.kind == Fault::Kind::Pause || fault.stops_requests) &&
               fault.hits(last.hold->client) && !fault.hits(waiter.client) &&
               !fault.hits(next.client) && fault.from < std::min(last.since, next.granted) &&
               fault.to > next.granted;
    }

    /// Since when the waiter has waited for a lock that no earlier holder could use.
    std::optional<Time> idle_since(const std::vector<Vacancy>& earlier, const Hold& waiter,
                                   const Hold& next) const {
        Time from = waiter.wanted;
        for (const Vacancy& one : earlier) {
            Time silent = never;
            for (const Fault& fault : trace_.faults)
                if (silences(fault, one, waiter, next))
                    silent = std::max(fault.from, one.hold->granted);
            if (std::min(one.hold->ended, silent) > next.granted) return std::nullopt;
            from = std::max(from, std::min(one.since, silent));
        }
        return std::min(from, next.granted);
    }

    std::optional<IdleLock> idle_before(const std::vector<Vacancy>& earlier, const Hold& waiter,
                                        const Hold& next) const {
        const std::optional<Time> since = idle_since(earlier, waiter, next);
        if (earlier.empty() || !since) return std::nullopt;
        Time from = *since;
        const Time recent = std::min(waiter.wanted, from - memory_.ns);
        const Vacancy& last = earlier.back();
        Time previous_grant = 0;
        for (const Vacancy& one : earlier)
            if (one.hold->client == waiter.client) previous_grant = one.hold->granted;
        IdleLock idle{&waiter, &next, {}, {}, {}};
        for (const Time at : trace_.give_ups)
            if (at > recent && at < next.granted) idle.excuse += setup_.lease;
        // One lease until a forgotten entry expires, and one for which the waiter may sleep.
        const Duration leftover = setup_.lease * 2;
        for (const Fault& fault : trace_.faults) {
            if (fault.from > next.granted) continue;
            // Servers take their own time to recover, and libraries to connect again. A grant shows
            // that both have.
            if (fault.is_of_server() && fault.to > recent - setup_.patience.ns &&
                fault.to > std::min({from - memory_.ns, previous_grant, last.hold->granted}))
                return std::nullopt;
            if (silences(fault, last, waiter, next)) {
                idle.follows_silence = true;
                continue;
            }
            const Time over = std::min(death_by(fault), fault.to);
            if (over < recent) continue;
            if (over > next.granted) return std::nullopt;
            from = std::max(from, over);
            const bool is_lost_release = breaks_release(fault, last);
            idle.follows_lost_release = idle.follows_lost_release || is_lost_release;
            if (is_lost_release && setup_.max_idle) continue;
            // A client that could not connect may wait for as long again before its next attempt.
            const bool reconnects = fault.kind != Fault::Kind::Pause && death_by(fault) == never;
            const Duration back_off{reconnects ? over - fault.from : 0};
            idle.excuse = std::max(idle.excuse, leftover + back_off);
        }
        bool is_abandoned = idle.follows_silence;
        for (const Vacancy& one : earlier) {
            const bool is_demanded = &one == &last && idle.follows_lost_release && setup_.max_idle;
            if (one.is_released || is_demanded || (one.since < recent && &one != &last)) continue;
            is_abandoned = true;
        }
        // Some locks replace an abandoned entry only after one call has watched it for a lease.
        if (is_abandoned && waiter.has_time_limit) return std::nullopt;
        if (is_abandoned) idle.excuse = std::max(idle.excuse, leftover);
        idle.span = {next.granted - from};
        idle.waited = {from - waiter.wanted};
        return idle;
    }

    const Trace& trace_;
    const Setup& setup_;
    const Duration memory_;
    std::vector<IdleLock> all_;
    Duration usual_;
};

/// Leaves out the clients that only keep the other permits of a semaphore.
Trace of_scripted_clients(Trace trace) {
    std::erase_if(trace.holds, [](const Hold& hold) { return hold.client >= scripted_clients; });
    return trace;
}

/// A situation is short, and a client may find its connection broken only at its next call.
Duration whole(const Trace& trace) {
    return {trace.end};
}

}  // namespace

Verdict judge_hand_overs(Trace trace, const Setup& setup) {
    trace = of_scripted_clients(std::move(trace));
    const HandOvers hand_overs(trace, setup, whole(trace));
    // `calm` reports a release that frees nothing.
    if (!hand_overs.is_freed()) return {};
    for (const IdleLock& idle : hand_overs.all())
        if (idle.span > hand_overs.limit_of(idle)) return hand_overs.too_slow(idle).verdict;
    return {};
}

TimedVerdict judge_drawn_hand_overs(const Trace& trace, const Setup& setup, std::size_t newcomer) {
    const HandOvers hand_overs(trace, setup, setup.past_lease() * 2);
    const Hold* forgiven = nullptr;
    for (const IdleLock& idle : hand_overs.all()) {
        const Duration limit = hand_overs.limit_of(idle);
        if (idle.span <= limit) continue;
        // A waiter may sleep for a random time between attempts, so one slow hand-over can be luck.
        // But no such sleep is twenty times the usual one, and lasts for leases.
        const Duration longest_luck =
            std::min(limit * 3, std::max(hand_overs.usual() * 20, setup.lease * 2));
        const bool may_be_chance = hand_overs.is_freed() && idle.waiter->client != newcomer &&
                                   !setup.max_idle && idle.span < longest_luck;
        if (!may_be_chance || (forgiven != nullptr && forgiven != idle.next))
            return hand_overs.too_slow(idle);
        forgiven = idle.next;
    }
    return {};
}

std::string taken_after_lost_release(Trace trace, const Setup& setup) {
    trace = of_scripted_clients(std::move(trace));
    const HandOvers hand_overs(trace, setup, whole(trace));
    for (const IdleLock& idle : hand_overs.all())
        if (hand_overs.is_freed() && idle.follows_lost_release &&
            idle.span > hand_overs.usual() * 4 + setup.ttl / 4 + trace.stall)
            return fmt::format("the lock stayed taken for {} after a lost release",
                               rough_text(idle.span));
    return "";
}

}  // namespace lockstep::real::live
