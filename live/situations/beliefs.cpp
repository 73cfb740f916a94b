#include "live/situations/beliefs.hpp"

#include <algorithm>

namespace lockstep::adapter {

bool Beliefs::is_excused(const Hold& hold, Time time) const {
    // The limit keeps the excuse shorter than the time for which a stale holder is observed.
    const Duration notice = time_to_notice + std::min(trace_.stall * 2, setup_.ttl);
    return std::ranges::any_of(trace_.faults, [&](const Fault& fault) {
        if (!fault.hits(hold.client) || time < fault.from) return false;
        const Time over = std::min(fault.to, trace_.end);
        switch (fault.kind) {
            case Fault::Kind::Pause:
                // A waiter that wakes up can see how old its grant is.
                return hold.granted < fault.from && time < over + notice.ns;
            case Fault::Kind::Restart:
                // The server may have forgotten a lease that it had promised.
                return hold.granted <= over &&
                       time < std::max(over, fault.from + setup_.lease.ns) + notice.ns;
            case Fault::Kind::Reset:
            case Fault::Kind::Loss:
            case Fault::Kind::KillWrapper:
                // The server sees the end of the connection as early as the client does.
                return setup_.expiry != Expiry::Lease && hold.granted < fault.from &&
                       time < fault.from + notice.ns;
            case Fault::Kind::Cut:
            case Fault::Kind::Delay:
            case Fault::Kind::Kill:
            case Fault::Kind::ServerKill:
            case Fault::Kind::ServerPause:
                break;
        }
        return false;
    });
}

std::vector<Call> Beliefs::counted(const Hold& hold) const {
    std::vector<Call> checks = hold.confirmations;
    std::erase_if(checks, [&](const Call& check) { return is_excused(hold, check.asked); });
    return checks;
}

bool Beliefs::is_real(const Hold& hold) const {
    const Fault* const fault = fault_of(hold.client, hold.asked, hold.granted);
    if (fault == nullptr || !counted(hold).empty() || outranked_by(hold) != nullptr) return true;
    // Only a fault that has ended can have held the grant back, and a broken connection holds
    // nothing back. A paused waiter can still look at its grant when it goes on.
    const bool stalls = fault->kind == Fault::Kind::Cut || fault->kind == Fault::Kind::Delay ||
                        fault->kind == Fault::Kind::ServerPause;
    return stalls ? hold.granted < fault->to : fault->kind != Fault::Kind::Restart;
}

bool Beliefs::is_spent(const Hold& hold, Time time) const {
    // The client needs a margin, and its lease began before it heard of the grant.
    return !setup_.renews && Duration{time - hold.granted} > setup_.ttl * 2 / 5;
}

bool Beliefs::relies_at(const Hold& hold, Time time) const {
    if (hold.granted >= time) return false;
    // A holder whose checks ask the server never confirms a lock that was stolen. But it has
    // every reason to rely on a lease that has only just begun.
    if (time < hold.ended && Duration{time - hold.granted} < setup_.ttl / 2 &&
        fault_of(hold.client, 0, time) == nullptr)
        return true;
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
            other.client < scripted_clients && is_real(other))
            return &other;
    return nullptr;
}

const Fault* Beliefs::fault_of(std::size_t client, Time from, Time to) const {
    const Fault* last = nullptr;
    for (const Fault& fault : trace_.faults)
        if (fault.hits(client) && fault.from <= to && fault.to >= from) last = &fault;
    return last;
}

}  // namespace lockstep::adapter
