// Finds the events that a property relied on: those that its evidence names by time or log index,
// and those from which a server took the state that was judged.
#include "tools/repro/explain/telling.hpp"

#include <optional>
#include <set>
#include <string>
#include <variant>

namespace lockstep::repro {
namespace {

using properties::Mentions;

/// True if the event is about a named lock or session, or about the role or life of a process.
bool is_mentioned(const Telling& t, const Mentions& named, Place place) {
    if (t.log.world_event<sim::ProcessStopped>(place) || t.log.world_event<sim::Resumed>(place) ||
        t.log.world_event<sim::FaultEnded>(place) || t.log.event<events::BecameLeader>(place))
        return true;
    const auto* event = std::get_if<events::Event>(&t.log.at(place).what);
    const bool own = named.has(t.log.process(place));
    const auto concerns = [&](const auto& e) {
        if constexpr (requires { e.lock; })
            if (!named.of<LockId>().empty()) return named.has(e.lock);
        if constexpr (requires { e.session; })
            return named.of<SessionId>().empty() ? own : named.has(e.session);
        return own && t.log.event<events::OpenSent>(place) != nullptr;
    };
    return event != nullptr && std::visit(concerns, *event);
}

void show_time(Telling& t, const Mentions& named, sim::SimTime time) {
    Place first = nowhere;
    for (Place place = 0; place < t.at; ++place) {
        if (t.log.time(place) != time) continue;
        if (t.steps.contains(place)) return t.step(place, Rank::Needed);
        if (first == nowhere && is_mentioned(t, named, place)) first = place;
    }
    t.step(first, Rank::Needed);
}

/// Shows the last thing that the server did with this log entry.
void show_index(Telling& t, sim::ProcessId server, LogIndex index) {
    const auto has_index = [&](const auto& e) {
        if constexpr (requires { e.index; }) return e.index == index;
        return false;
    };
    for (Place place = t.at; place-- > 0;) {
        const auto* event = std::get_if<events::Event>(&t.log.at(place).what);
        if (event != nullptr && t.log.process(place) == server && std::visit(has_index, *event))
            return t.step(place, Rank::Needed);
    }
}

/// What identifies a request in all its events: a session and its number, or a key of a resource.
using RequestName = std::pair<SessionId, std::uint64_t>;

std::optional<RequestName> request_at(const Telling& t, Place place) {
    const auto name = [](const auto& e) -> std::optional<RequestName> {
        if constexpr (requires {
                          e.session;
                          e.seq;
                      })
            return RequestName(e.session, e.seq.value);
        else if constexpr (requires { e.key; })
            return RequestName({}, e.key);
        else if constexpr (requires { e.op; })
            return RequestName({}, e.op);
        else
            return std::nullopt;
    };
    const auto* event = std::get_if<events::Event>(&t.log.at(place).what);
    return event != nullptr ? std::visit(name, *event) : std::nullopt;
}

/// Shows what happened earlier to the violating event's request, and to requests that the evidence
/// names. Leaves out repetitions.
void show_requests(Telling& t, const Mentions& named) {
    std::set<RequestName> requests;
    for (const SessionId session : named.of<SessionId>())
        for (const RequestSeq request : named.of<RequestSeq>())
            requests.emplace(session, request.value);
    if (const auto own = request_at(t, t.at); own && t.by_event) requests.insert(*own);
    std::set<std::pair<sim::ProcessId, std::string>> told;
    for (Place place = 0; place < t.at; ++place) {
        const auto request = request_at(t, place);
        if (request && requests.contains(*request) &&
            told.emplace(t.log.process(place), t.words.text(place)).second)
            t.step(place,
                   t.log.event<events::Answered>(place) && !t.log.event<events::Answered>(t.at)
                       ? Rank::Helpful
                       : Rank::Needed);
    }
    for (const SessionId id : named.of<SessionId>())
        if (const SessionTale* session = t.log.session(id)) t.step(session->ended, Rank::Needed);
}

}  // namespace

Place last_snapshot_load(const Telling& t, sim::ProcessId server) {
    for (Place place = t.at + 1; place-- > 0;) {
        if (t.log.process(place) != server) continue;
        if (t.log.event<events::SnapshotInstalled>(place) != nullptr) return place;
        if (const auto* recovered = t.log.event<events::Recovered>(place))
            return recovered->base_index ? place : nowhere;
    }
    return nowhere;
}

Place show_checkpoint(Telling& t, SessionId session) {
    const Place inherited = t.last<events::LeaseInherited>(
        t.at, [&](const auto& e, Place) { return e.session == session; });
    const LeaderTale* leader = t.log.leader_at(t.at);
    if (inherited == nowhere || (leader != nullptr && inherited < leader->from)) return nowhere;
    t.step(inherited, Rank::Needed);
    t.step(t.last<events::LeasesCheckpointed>(inherited, [](const auto&, Place) { return true; }),
           Rank::Needed);
    t.step(t.last<events::CheckpointCleared>(
               inherited, [&](const auto& e, Place) { return e.session == session; }),
           Rank::Linked);
    return inherited;
}

void show_relied_on(Telling& t) {
    const Mentions& named = t.mentions();
    if (t.pivot.empty() && t.looks_like.empty()) show_requests(t, named);
    for (const sim::SimTime time : named.of<sim::SimTime>()) show_time(t, named, time);
    for (const sim::ProcessId process : named.of<sim::ProcessId>()) {
        for (const LogIndex index : named.of<LogIndex>()) show_index(t, process, index);
        t.step(last_snapshot_load(t, process), Rank::Needed);
    }
    if (t.by_event) t.step(last_snapshot_load(t, t.log.process(t.at)), Rank::Needed);
    // Checkpoints say nothing about lock delays and holds.
    using properties::PropertyId;
    if (t.violation.id != PropertyId::Time2 && t.violation.id != PropertyId::Time3)
        for (const SessionId session : named.of<SessionId>()) show_checkpoint(t, session);
    for (const LockId lock : named.of<LockId>())
        t.step(
            t.last<events::HoldEnded>(
                t.at, [&](const auto& e, Place place) { return e.lock == lock && place < t.at; }),
            Rank::Linked);
}

}  // namespace lockstep::repro
