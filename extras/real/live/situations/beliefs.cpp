#include "extras/real/live/situations/beliefs.hpp"

#include <algorithm>
#include <ranges>

namespace lockstep::real::live {
namespace {

bool is_stall(Fault::Kind kind) {
    return kind == Fault::Kind::Cut || kind == Fault::Kind::Delay ||
           kind == Fault::Kind::ServerPause || kind == Fault::Kind::ServerLink;
}

bool ends_connection(Fault::Kind kind) {
    return kind == Fault::Kind::Reset || kind == Fault::Kind::Loss ||
           kind == Fault::Kind::KillWrapper;
}

/// True if the acquire may have waited for a file or a row that another client had locked when it
/// stalled.
bool may_have_been_blocked(const Trace& trace, const Setup& setup, const Hold& hold) {
    return setup.expiry != Expiry::Lease &&
           std::ranges::any_of(trace.faults, [&](const Fault& fault) {
               return !fault.hits(hold.client) && fault.to <= hold.granted &&
                      Duration{fault.to - std::max(fault.from, hold.asked)} > setup.ttl / 4;
           });
}

}  // namespace

Duration Beliefs::notice() const {
    // The limit keeps the excuse shorter than the time for which a stale holder is observed.
    return time_to_notice + std::min(trace_.stall * 2, setup_.ttl);
}

/// When a client must have learnt of an event. Its time begins anew after a pause. Without a lease
/// it has no deadline of its own, so it must also be able to hear the server.
Time Beliefs::noticed_by(std::size_t client, Time event) const {
    Time end = event + notice().ns;
    for (const Fault& fault : trace_.faults) {
        const bool hinders = fault.kind == Fault::Kind::Pause ||
                             (setup_.expiry == Expiry::Connection && is_stall(fault.kind));
        if (hinders && fault.hits(client) && fault.from < end && fault.to > event)
            end = std::max(end, std::min(fault.to, trace_.end) + notice().ns);
    }
    return end;
}

/// True if the server may have granted the lock just when the pause of the waiter began. That is
/// like a pause right after a check. A waiter that was still behind others can look at its grant
/// when it goes on.
bool Beliefs::has_caught_grant(const Fault& pause, const Hold& hold) const {
    if (pause.from < hold.asked || pause.from > hold.granted) return false;
    const Time arrived = pause.from + time_under_way.ns;
    const auto others = std::ranges::count_if(trace_.holds, [&](const Hold& other) {
        return compete(hold, other) && other.granted <= pause.from && other.ended > arrived &&
               is_undisturbed(other, arrived);
    });
    return static_cast<std::size_t>(others) < setup_.permits;
}

/// True if the grant may have been valid when it was made, and faults have kept it from the client.
bool Beliefs::is_held_back(const Hold& hold) const {
    if (may_have_been_blocked(trace_, setup_, hold)) return true;
    // The first votes of independent servers grow old for as long as the last one takes.
    const auto reach = [&](Time time) {
        return setup_.teamwork() == Teamwork::Independent
                   ? hold.asked
                   : std::max(hold.asked, time - (setup_.lease + notice()).ns);
    };
    Time since = reach(hold.granted);
    for (const Fault& fault : trace_.faults | std::views::reverse) {
        if (fault.kind != Fault::Kind::Pause || !fault.hits(hold.client) ||
            fault.from > hold.granted || fault.to < since)
            continue;
        if (has_caught_grant(fault, hold)) return true;
        since = std::min(since, reach(fault.from));
    }
    const auto is_paused_at = [&](Time time) {
        return std::ranges::any_of(trace_.faults, [&](const Fault& fault) {
            return fault.kind == Fault::Kind::Pause && fault.hits(hold.client) &&
                   fault.from <= time && time <= fault.to;
        });
    };
    return std::ranges::any_of(trace_.faults, [&](const Fault& fault) {
        if (!fault.hits(hold.client) || fault.from > hold.granted || fault.to < since) return false;
        if (fault.kind == Fault::Kind::Restart || fault.kind == Fault::Kind::ServerClock)
            return true;
        // A broken connection holds nothing back, but it may end a grant that waits to be read.
        if (ends_connection(fault.kind))
            return setup_.expiry != Expiry::Lease && is_paused_at(fault.from);
        if (fault.kind == Fault::Kind::Cut && setup_.expiry == Expiry::Connection &&
            is_paused_at(fault.from))
            return true;
        // While nothing gets through, a grant can only be an error that was taken for one.
        return fault.is_partial || (is_stall(fault.kind) && fault.to <= hold.granted);
    });
}

bool Beliefs::excuses(const Fault& fault, const Hold& hold, Time time) const {
    const Time over = std::min(fault.to, trace_.end);
    const Time began = fault.from - fault.downtime.ns;
    const auto was_granted_by = [&](Time then) {
        // The grant may have been on its way then.
        const auto is_in_the_way = [&](const Fault& other) {
            return (is_stall(other.kind) || other.kind == Fault::Kind::Pause) &&
                   other.hits(hold.client) && other.from <= then && other.to >= began;
        };
        return hold.granted <= then ||
               (hold.asked <= then && std::ranges::any_of(trace_.faults, is_in_the_way) &&
                is_held_back(hold));
    };
    if (fault.kind == Fault::Kind::Pause) {
        // A short pause costs no lease. It only makes the client as much later.
        const Duration length{over - fault.from};
        const Time end = length < setup_.ttl / 8 ? over + std::min(length, notice()).ns
                                                 : noticed_by(hold.client, over);
        return time < end && (hold.granted <= fault.from || has_caught_grant(fault, hold));
    }
    // The server may have forgotten a lease that it had promised, or ended it early.
    if (fault.kind == Fault::Kind::Restart)
        return time < noticed_by(hold.client, std::max(over, began + setup_.lease.ns)) &&
               was_granted_by(over);
    if (fault.kind == Fault::Kind::ServerClock || fault.kind == Fault::Kind::Drift)
        return time < noticed_by(hold.client, over + setup_.lease.ns) && was_granted_by(over);
    // The server sees the end of the connection as early as the client does.
    const bool ends_wrapper = fault.kind == Fault::Kind::ShutDown && setup_.is_wrapper;
    return (ends_connection(fault.kind) || ends_wrapper) && setup_.expiry != Expiry::Lease &&
           time < noticed_by(hold.client, fault.from) && was_granted_by(fault.from);
}

bool Beliefs::is_excused(const Hold& hold, Time time) const {
    return std::ranges::any_of(trace_.faults, [&](const Fault& fault) {
        return fault.hits(hold.client) && time >= fault.from && excuses(fault, hold, time);
    });
}

/// The median time of the confirmations that no fault has hit.
Duration Beliefs::usual_check() const {
    std::vector<Duration> spans;
    for (const Hold& hold : trace_.holds)
        for (const Call& check : hold.confirmations)
            if (fault_of(check.client, check.asked, check.answered) == nullptr)
                spans.push_back({check.answered - check.asked});
    std::ranges::sort(spans);
    return spans.empty() ? Duration{} : spans[spans.size() / 2];
}

/// Returns until when the check has waited for a silent server, or else when it began. A wait for
/// a delayed reply does not count, because that is like a pause right before a write.
Time Beliefs::end_of_vain_wait(const Call& check) const {
    // From the adapter's decision until its answer is read.
    const Duration time_to_answer = std::min(setup_.ttl / 20, milliseconds(100)) + trace_.stall * 2;
    Time end = check.answered - time_to_answer.ns;
    if (end <= check.asked) return check.asked;
    Time unheard_until = check.asked;  // no server has seen a request of this check before
    bool is_silenced = false;
    bool may_be_held_back = false;
    for (const Fault& fault : trace_.faults) {
        if (!fault.hits(check.client) || fault.from > check.answered || fault.to < check.asked)
            continue;
        const bool silences = fault.kind == Fault::Kind::Cut ||
                              fault.kind == Fault::Kind::ServerPause ||
                              (fault.kind == Fault::Kind::Delay && !fault.is_partial);
        if (fault.stops_requests && fault.from < unheard_until)
            unheard_until = std::max(unheard_until, fault.to);
        if (fault.kind == Fault::Kind::Pause)
            end = std::min(end, fault.from - time_to_answer.ns);
        else if (silences && fault.to > check.answered)
            is_silenced = true;
        else if (is_stall(fault.kind))
            may_be_held_back = true;
    }
    if (!is_silenced || may_be_held_back) end = std::min(end, unheard_until);
    // The time that this adapter needs for any check is not part of the wait.
    return end <= check.asked ? check.asked : std::max(check.asked, end - usual_check().ns * 2);
}

std::vector<Call> Beliefs::counted(const Hold& hold) const {
    std::vector<Call> checks = hold.confirmations;
    for (Call& check : checks)
        if (const Time end = end_of_vain_wait(check); end > check.asked && !is_excused(hold, end))
            check.asked = end;
    std::erase_if(checks, [&](const Call& check) { return is_excused(hold, check.asked); });
    return checks;
}

bool Beliefs::is_real(const Hold& hold) const {
    return !is_held_back(hold) || !counted(hold).empty() || outranked_by(hold) != nullptr;
}

bool Beliefs::is_spent(const Hold& hold, Time time) const {
    // The client needs a margin, and its lease began before it heard of the grant.
    return !setup_.renews && Duration{time - hold.granted} > setup_.ttl * 2 / 5;
}

bool Beliefs::relies_at(const Hold& hold, Time time) const {
    if (hold.granted >= time || hold.ended <= time) return false;
    // A holder whose checks ask the server never confirms a lock that was stolen. But it has
    // every reason to rely on a lease that has only just begun.
    if (Duration{time - hold.granted} < setup_.ttl / 2 && is_undisturbed(hold, time)) return true;
    const std::vector<Call> checks = counted(hold);
    return !checks.empty() && checks.back().asked > time;
}

std::vector<const Hold*> Beliefs::rivals(const Hold& next) const {
    std::vector<const Hold*> found;
    for (const Hold& hold : trace_.holds)
        if (compete(hold, next) && relies_at(hold, next.granted)) found.push_back(&hold);
    if (found.size() < setup_.permits || !is_real(next)) found.clear();
    return found;
}

const Hold* Beliefs::outranked_by(const Hold& late) const {
    if (setup_.permits > 1 || late.is_shared) return nullptr;
    // Tokens from before and after the loss of a counter cannot be compared.
    if (std::ranges::any_of(trace_.faults, [&](const Fault& fault) {
            return (fault.kind == Fault::Kind::Restart || fault.may_unseat) &&
                   fault.from <= late.granted && fault.to >= late.asked;
        }))
        return nullptr;
    for (const Hold& hold : trace_.holds)
        if (compete(hold, late) && !hold.is_shared && hold.token && hold.token < late.token &&
            fault_of(hold.client, hold.asked, late.granted) == nullptr &&
            relies_at(hold, late.granted))
            return &hold;
    return nullptr;
}

const Hold* Beliefs::successor(const Hold& hold) const {
    for (const Hold& other : trace_.holds)
        if (other.granted > hold.granted && compete(hold, other) &&
            (setup_.permits == 1 || other.client < scripted_clients) && is_real(other))
            return &other;
    return nullptr;
}

const Fault* Beliefs::fault_of(std::size_t client, Time from, Time to) const {
    const Fault* last = nullptr;
    for (const Fault& fault : trace_.faults)
        if (fault.hits(client) && fault.kind != Fault::Kind::ClockStep && fault.from <= to &&
            fault.to >= from)
            last = &fault;
    return last;
}

bool Beliefs::is_undisturbed(const Hold& hold, Time time) const {
    // A session may be older than its grant, and a cluster needs time to settle.
    const Time since = std::min(hold.asked, hold.granted - setup_.past_lease().ns);
    const Duration settling = setup_.server == nullptr ? Duration{} : setup_.server->slowness;
    return fault_of(hold.client, since, time) == nullptr &&
           !may_have_been_blocked(trace_, setup_, hold) &&
           std::ranges::none_of(trace_.faults, [&](const Fault& fault) {
               return fault.is_of_server() && fault.from <= time &&
                      fault.to >= since - (settling * (fault.may_unseat ? 2 : 1)).ns;
           });
}

}  // namespace lockstep::real::live
