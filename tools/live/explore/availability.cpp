#include "tools/live/explore/availability.hpp"

#include "core/base/format.hpp"
#include "tools/live/situations/aftermath.hpp"
#include "tools/live/situations/beliefs.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::adapter {
namespace {

/// The time before a grant in which its client waited for a released lock.
struct IdleLock {
    const Hold* next = nullptr;
    Duration span;
    Duration waited;  ///< before that time
    Duration excuse;  ///< for which an entry that nobody uses may have been in the way
};

/// When all earlier holders had released the lock. Nothing if that is not known.
std::optional<Time> released_before(const Trace& trace, const Setup& setup, const Hold& next) {
    const Time recent = next.granted - (setup.past_lease() * 2).ns;
    std::optional<Time> released;
    for (const Call& call : trace.calls) {
        if (call.verb != Verb::Release || call.asked > next.granted) continue;
        if (call.answer == Answer::Ok)
            released = std::min(call.answered, next.granted);
        else if (call.asked > recent)
            return std::nullopt;
    }
    for (const Hold& hold : trace.holds)
        if (hold.granted < next.granted &&
            (hold.ended > released ||
             (hold.ending != Hold::Ending::Released && hold.ended > recent)))
            return std::nullopt;
    return released;
}

std::optional<IdleLock> idle_before(const Trace& trace, const Setup& setup, const Hold& next) {
    const std::optional<Time> released = released_before(trace, setup, next);
    if (!released) return std::nullopt;
    Time from = std::max(*released, next.wanted);
    const Time recent = std::min(next.wanted, from - (setup.past_lease() * 2).ns);
    Duration excuse;
    for (const Time at : trace.give_ups)
        if (at > recent && at < next.granted) excuse += setup.lease;
    for (const Fault& fault : trace.faults) {
        if (fault.from > next.granted) continue;
        // Servers take their own time to recover, and libraries to connect again.
        if (fault.is_of_server() && fault.to > recent - setup.patience.ns) return std::nullopt;
        if (fault.to < recent) continue;
        if (fault.to > next.granted) return std::nullopt;
        from = std::max(from, fault.to);
        excuse = std::max(excuse, setup.lease * 2 + Duration{fault.to - fault.from});
    }
    return IdleLock{&next, {next.granted - from}, {from - next.wanted}, excuse};
}

}  // namespace

TimedVerdict judge_hand_overs(const Trace& trace, const Setup& setup, std::size_t newcomer) {
    std::vector<IdleLock> all;
    std::vector<Duration> spans;
    for (const Hold& next : trace.holds)
        if (const std::optional<IdleLock> idle = idle_before(trace, setup, next)) {
            all.push_back(*idle);
            if (idle->waited > Duration{}) spans.push_back(idle->span);
        }
    // The few hand-overs of the survey may have been lucky.
    const bool is_freed = setup.hand_over != Duration{};
    std::ranges::sort(spans);
    Duration usual = setup.hand_over;
    if (is_freed && !spans.empty()) usual = std::max(usual, spans[spans.size() / 2]);
    std::size_t slow = 0;
    for (const IdleLock& idle : all) {
        Duration allowed = setup.longest_idle(usual, idle.waited) + idle.excuse;
        const bool is_new = idle.next->client == newcomer;
        // A library may need more time for its first grant.
        if (is_new) allowed += {trace.holds.front().granted - trace.holds.front().wanted};
        // A waiter may sleep for a random time between attempts, so one slow hand-over can be luck.
        const bool may_be_chance =
            is_freed && !is_new && !setup.max_idle && idle.span < allowed * 3;
        if (idle.span <= allowed || (++slow < 2 && may_be_chance)) continue;
        return {{Outcome::LeftUnused,
                 fmt::format("{} waited {} for a free lock; the limit is {}",
                             client_name(idle.next->client), rough_text(idle.span),
                             rough_text(allowed)),
                 "", is_freed ? Cause::Unknown : Cause::NotFreed},
                idle.next->granted};
    }
    return {};
}

TimedVerdict judge_survival(const Trace& trace, const Setup& setup) {
    for (const Hold& hold : trace.holds) {
        if (hold.ending != Hold::Ending::Told) continue;
        std::vector<Fault> near;
        for (const Fault& fault : trace.faults) {
            const bool is_back_off =
                fault.is_back_off && !near.empty() && fault.from == near.back().to;
            if (fault.hits(hold.client) && fault.from <= hold.ended && !is_back_off &&
                fault.to >= hold.asked - setup.past_lease().ns)
                near.push_back(fault);
        }
        if (near.size() != 1) continue;
        using enum Fault::Kind;
        const Fault& fault = near.front();
        const bool passes = fault.kind == Pause || fault.kind == Cut || fault.kind == Delay ||
                            (fault.kind == Reset && !setup.lives_in_session()) ||
                            (fault.kind == ServerPause && !fault.is_partial);
        // The holder may be about to renew, TCP may double a cut, and a second try takes time, too.
        if (!passes || fault.from < hold.granted || Duration{fault.to - fault.from} > setup.ttl / 8)
            continue;
        return {{Outcome::LostWithoutNeed,
                 fmt::format("a fault of {} cost {} the lock", rough_text({fault.to - fault.from}),
                             client_name(hold.client)),
                 "", Cause::ShortFault, false},
                hold.ended};
    }
    return {};
}

TimedVerdict judge_recovery(const Trace& trace, const Setup& setup) {
    const Beliefs beliefs(trace, setup);
    std::map<std::size_t, std::size_t> losses;
    for (const Hold& hold : trace.holds) {
        if (hold.asked < trace.script_ended || hold.ending != Hold::Ending::Told ||
            beliefs.is_spent(hold, hold.ended) || !beliefs.is_undisturbed(hold, hold.ended) ||
            ++losses[hold.client] < 2)
            continue;
        return {lost_afterwards(trace, setup, hold), hold.ended};
    }
    return {};
}

}  // namespace lockstep::adapter
