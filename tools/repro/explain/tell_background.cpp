#include "tools/repro/explain/tell_background.hpp"

#include "core/base/format.hpp"
#include "properties/facts/property_traits.hpp"
#include "tools/repro/explain/delays.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <tuple>

namespace lockstep::repro {
namespace {

constexpr std::size_t most_delays = 4;
constexpr std::size_t most_decisions = 3;

bool is_in_focus(const Telling& t, sim::ProcessId process) {
    return std::ranges::contains(t.focus.processes, process);
}

/// After a delay, the servers may need an election, and another one if that fails.
Duration time_to_recover(const Telling& t) {
    return t.settings.election_max * 2;
}

/// Whatever was over by then has had its effect, even on a lease.
sim::SimTime background_begins(const Telling& t) {
    return t.violation.at - (time_to_recover(t) + t.settings.slack + t.settings.ttl);
}

/// Returns how much of the delay came before the violation.
Duration length_of(const Telling& t, const DelayTale& delay) {
    return std::min(delay.until, t.violation.at) - t.log.time(delay.from);
}

/// The shortest timer of the run. A much shorter delay changes nothing.
Duration shortest_timer(const Telling& t) {
    return std::min({t.settings.election_min, t.settings.ttl, t.settings.slack});
}

bool can_matter(const Telling& t, const DelayTale& delay) {
    const auto takes_part = [&](sim::ProcessId p) {
        return !p || t.is_server(p) || is_in_focus(t, p);
    };
    if (delay.until < background_begins(t) || !takes_part(delay.process) || !takes_part(delay.peer))
        return false;
    if (delay.kind != DelayTale::Kind::Lost) return length_of(t, delay) >= shortest_timer(t) / 4;
    return is_in_focus(t, delay.process) || is_in_focus(t, delay.peer);
}

bool can_explain(const Telling& t, const DelayTale& delay) {
    using properties::Concern;
    const Concern concern = properties::traits_of(t.violation.id).concern;
    // The audit of HTTP judges the times of answers, too.
    const bool is_about_waiting = concern == Concern::Availability ||
                                  concern == Concern::Liveness || concern == Concern::Wakeups ||
                                  t.violation.id == properties::PropertyId::Http1;
    return is_about_waiting && delay.kind != DelayTale::Kind::Lost &&
           length_of(t, delay) >= shortest_timer(t) / 2 &&
           delay.until >= t.violation.at - time_to_recover(t);
}

std::string how_long(const Telling& t, const DelayTale& delay) {
    if (delay.until == sim::SimTime::never()) return "until the end of the run";
    return fmt::format("for {}, until {}", Phrases::span(delay.until - t.log.time(delay.from)),
                       t.words.when(delay.until));
}

std::string delay_step(const Telling& t, const DelayTale& delay) {
    const std::string peer = t.name(delay.peer);
    switch (delay.kind) {
        case DelayTale::Kind::Hiccup:
            return fmt::format("DELAY: a hiccup of the network holds back its messages to {} {}",
                               peer, how_long(t, delay));
        case DelayTale::Kind::Load:
            return fmt::format("DELAY: its messages to {} wait behind each other on a full link {}",
                               peer, how_long(t, delay));
        case DelayTale::Kind::AfterFault:
            return fmt::format("DELAY: its messages to {} are held back beyond the fault's end, {}",
                               peer, how_long(t, delay));
        case DelayTale::Kind::Lost:
            return fmt::format("DELAY: a hiccup of the network loses its message to {}", peer);
        case DelayTale::Kind::SlowSync:
            return fmt::format("DELAY: waits for a slow sync of its disk {}", how_long(t, delay));
    }
    return "";
}

std::string delay_sentence(const Telling& t, const DelayTale& delay) {
    const std::string what = delay.peer
                                 ? fmt::format("Messages from {} to {} were held back",
                                               t.name(delay.process), t.name(delay.peer))
                                 : fmt::format("{} waited for its disk", t.name(delay.process));
    return fmt::format("{} from {} {}.", what, t.words.when(delay.from),
                       delay.until > t.violation.at ? "until after the failure"
                                                    : "until " + t.words.when(delay.until));
}

/// Returns the step for a connection between servers that ends after a long silence, or "".
std::string silent_connection_step(const Telling& t, Place place) {
    const auto* reset = t.log.world_event<sim::LinkWasReset>(place);
    if (reset == nullptr || !t.is_server(reset->peer)) return "";
    for (Place heard = place; heard-- > 0;) {
        const auto* taken = std::get_if<harness::MessageTaken>(&t.log.at(heard).what);
        if (t.log.process(heard) != t.log.process(place)) continue;
        // A process that did not run could not hear anything.
        if (t.log.world_event<sim::Resumed>(heard) != nullptr ||
            t.log.world_event<sim::ProcessStarted>(heard) != nullptr)
            break;
        if (taken == nullptr || taken->from != reset->peer) continue;
        if (t.log.time(place) - t.log.time(heard) < std::max(t.settings.election_max, seconds(1)))
            break;
        return fmt::format("closes its connection with {}, which has been silent for {}",
                           t.name(reset->peer), t.words.between(heard, place));
    }
    return "";
}

/// Returns "" if the record is no decision.
std::string decision_step(const Telling& t, Place place) {
    if (!t.is_server(t.log.process(place))) return "";
    const auto* expiry = t.log.event<events::ExpiryProposed>(place);
    if (t.log.event<events::SteppedDown>(place) != nullptr ||
        t.log.event<events::TransferBegan>(place) != nullptr ||
        t.log.event<events::TransferAborted>(place) != nullptr ||
        (expiry != nullptr && t.focus.sessions.contains(expiry->session)))
        return t.words.text(place);
    return silent_connection_step(t, place);
}

}  // namespace

std::vector<Place> tell_delays(Telling& t) {
    std::vector<DelayTale> delays = delays_in(t.log, t.settings, t.at);
    std::erase_if(delays, [&](const DelayTale& delay) { return !can_matter(t, delay); });
    std::ranges::sort(delays, std::greater(), [&](const DelayTale& delay) {
        return std::tuple(can_explain(t, delay), delay.kind != DelayTale::Kind::Lost,
                          is_in_focus(t, delay.process) + is_in_focus(t, delay.peer),
                          length_of(t, delay), delay.from);
    });
    delays.resize(std::min(delays.size(), most_delays));
    const bool explains = !delays.empty() && can_explain(t, delays.front());
    std::vector<Place> places;
    for (const DelayTale& delay : delays) {
        const bool is_minor = explains && length_of(t, delay) * 4 < length_of(t, delays.front());
        if (is_minor || delay.from == t.at) continue;
        Step& step = t.steps[delay.from];
        const bool is_told = !step.text.empty() || step.rank >= Rank::Linked;
        if (is_told && step.text.empty()) step.text = t.words.text(delay.from);
        step.text += (is_told ? "; " : "") + delay_step(t, delay);
        step.tells_delay = true;
        places.push_back(delay.from);
    }
    if (!explains) return places;
    if (!t.pivot.empty() && t.pivot.back() != '.') t.pivot += '.';
    add_fact(t, delay_sentence(t, delays.front()));
    t.looks_like.clear();
    t.delay_explains = true;
    return places;
}

std::vector<Place> tell_decisions(Telling& t) {
    std::vector<Place> places;
    std::set<std::pair<sim::ProcessId, std::size_t>> told;
    for (Place place = t.at; place-- > 0;) {
        if (places.size() == most_decisions || t.log.time(place) < background_begins(t)) break;
        const std::string text = decision_step(t, place);
        // Of one server's decisions of one kind, the last one is enough.
        const auto* event = std::get_if<events::Event>(&t.log.at(place).what);
        if (text.empty() ||
            !told.emplace(t.log.process(place), event != nullptr ? event->index() : SIZE_MAX)
                 .second)
            continue;
        t.step(place, Rank::Aside, text);
        places.push_back(place);
    }
    // A transfer rarely fails, and what the leader has put off meanwhile may be missed much later.
    const Place given_up = t.last<events::TransferAborted>(
        t.at, [&](const auto&, Place place) { return place < t.at; });
    if (given_up != nowhere) {
        t.step(given_up, Rank::Aside, t.words.text(given_up));
        places.push_back(given_up);
    }
    return places;
}

}  // namespace lockstep::repro
