#include "tools/repro/explain/last_steps.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "tools/repro/explain/stuck_call.hpp"
#include "tools/repro/explain/tell_versions.hpp"
#include "tools/repro/explain/versions.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>

namespace lockstep::repro {
namespace {

/// So many of the last records are shown, whatever they are.
constexpr std::size_t steps_with_messages = 4;
constexpr std::size_t most_places = 10;

template <class... Events>
std::string name_if_one_of(const Chronicle& log, Place place) {
    std::string name;
    ((name += log.event<Events>(place) != nullptr ? Events::name : ""), ...);
    return name;
}

/// Returns the kind of a record that changes a replica's role, members or snapshot, or that may
/// have done so. Returns "" for others.
std::string turning_point(const Chronicle& log, Place place) {
    const auto& what = log.at(place).what;
    if (const auto* line = std::get_if<harness::MessageLine>(&what))
        return line->is_note ? std::to_string(line->topic) : "";
    if (const auto* taken = std::get_if<harness::MessageTaken>(&what)) {
        const Place sent = log.sending_of(taken->number);
        const bool from_server =
            sent != nowhere &&
            log.outcome().process_kinds.at(taken->from.value - 1) == sim::ProcessKind::Server;
        return from_server ? std::get<harness::MessageLine>(log.at(sent).what).kind : "";
    }
    return name_if_one_of<events::BecameLeader, events::SteppedDown, events::VoteCast,
                          events::TransferBegan, events::MembersChanged, events::Truncated,
                          events::Compacted, events::SnapshotInstalled, events::Recovered>(log,
                                                                                           place);
}

bool is_replica(const Chronicle& log, sim::ProcessId process, Place end) {
    for (Place place = end; place-- > 0;)
        if (log.process(place) == process && log.event<events::Appended>(place) != nullptr)
            return true;
    return false;
}

/// A server reports its members again at each restart. Returns where it first reported these.
Place origin_of_members(const Chronicle& log, Place last) {
    const auto& members = *log.event<events::MembersChanged>(last);
    Place origin = last;
    for (Place place = last; place-- > 0;) {
        const auto* earlier = log.event<events::MembersChanged>(place);
        if (earlier == nullptr || log.process(place) != log.process(last)) continue;
        if (earlier->index != members.index || earlier->voters != members.voters) break;
        origin = place;
    }
    return origin;
}

/// If an operator has not finished, returns its last answer, the last election, and each server's
/// last members and state, the latest first. Otherwise returns nothing.
std::vector<Place> unfinished_change(const Chronicle& log) {
    std::vector<Place> places;
    std::set<std::pair<sim::ProcessId, std::string>> kinds;
    bool operated = false;
    for (Place place = log.size(); place-- > 0;) {
        const bool own = log.event<events::MembersChanged>(place) != nullptr;
        const std::string kind =
            name_if_one_of<events::ChangeTold, events::BecameLeader, events::SteppedDown,
                           events::MembersChanged>(log, place);
        if (!kind.empty() &&
            kinds.emplace(own ? log.process(place) : sim::ProcessId(), kind).second)
            places.push_back(own ? origin_of_members(log, place) : place);
        const bool is_state = log.note(place, world::NoteKind::Standstill) != nullptr;
        if (is_state) places.push_back(place);
        operated = operated || is_state || kind == events::ChangeTold::name;
    }
    std::ranges::sort(places, std::greater());
    return operated ? places : std::vector<Place>();
}

/// Returns the last event of each kind that names the same lock, session or entry, and the grants
/// of the holds that these end.
std::vector<Place> history_of(const Chronicle& log, const properties::Mentions& named) {
    std::vector<Place> places;
    std::set<std::size_t> kinds;
    for (Place place = log.size(); place-- > 0 && places.size() < most_places;) {
        const auto* event = std::get_if<events::Event>(&log.at(place).what);
        const auto is_named = [&named](const auto& e) {
            if constexpr (requires { e.lock; })
                if (named.has(e.lock)) return true;
            if constexpr (requires { e.session; })
                if (named.has(e.session)) return true;
            if constexpr (requires { e.index; })
                if (named.has(e.index)) return true;
            return false;
        };
        if (event == nullptr || !std::visit(is_named, *event) ||
            log.outcome().process_kinds.at(log.process(place).value - 1) !=
                sim::ProcessKind::Server ||
            !kinds.insert(event->index()).second)
            continue;
        places.push_back(place);
        for (const HoldTale& hold : log.holds())
            if (hold.freed == place && hold.granted != nowhere) places.push_back(hold.granted);
    }
    return places;
}

/// Names the server's last change of members, if the server may still have to undo it.
std::string open_change(const Chronicle& log, const Phrases& words, sim::ProcessId server) {
    LogIndex changed;
    LogIndex committed;
    for (Place place = 0; place < log.size(); ++place) {
        if (log.process(place) != server) continue;
        if (const auto* e = log.event<events::MembersChanged>(place)) changed = e->index;
        if (const auto* e = log.event<events::CommitAdvanced>(place))
            committed = std::max(committed, e->index);
        if (const auto* e = log.event<events::SnapshotInstalled>(place))
            committed = std::max(committed, e->index);
    }
    if (changed <= committed) return "";
    return fmt::format(" Entry {} changes the members, and {} had not committed it.", changed.value,
                       words.who(server));
}

std::string last_step_of_change(const Chronicle& log, const Phrases& words) {
    for (Place place = log.size(); place-- > 0;)
        if (!name_if_one_of<events::ChangeTold, events::TransferBegan, events::TransferAborted>(
                 log, place)
                 .empty())
            return stuck_words("The operator's change", log, words, place, log.size());
    return "";
}

/// Says who sent the most messages in the last second of the log. Returns "" if it has none.
std::string flood_in(const Chronicle& log, const Phrases& words) {
    std::map<std::tuple<sim::ProcessId, sim::ProcessId, std::string_view>, std::uint64_t> counts;
    std::uint64_t all = 0;
    for (Place place = log.size(); place-- > 0;) {
        if (log.time(nowhere) - log.time(place) >= seconds(1)) break;
        const auto* line = std::get_if<harness::MessageLine>(&log.at(place).what);
        if (line == nullptr || line->is_note) continue;
        ++counts[{log.process(place), line->to, line->kind}];
        ++all;
    }
    const auto most = std::ranges::max_element(counts, {}, [](const auto& c) { return c.second; });
    if (most == counts.end()) return "";
    const auto& [from, to, kind] = most->first;
    return fmt::format(
        "{} messages were sent in the last second; {} of them were {} from {} to {}.",
        text::grouped(all), text::grouped(most->second), kind, words.who(from), words.who(to));
}

}  // namespace

std::vector<Place> last_places(const Chronicle& log, sim::ProcessId process, Place end) {
    // A busy replica appends and applies all the time. What set up its crash lies further back.
    const bool replica = process && is_replica(log, process, end);
    std::vector<Place> places;
    std::set<std::string> kinds{""};
    std::size_t earlier_messages = 0;
    for (Place place = end; place-- > 0 && places.size() < most_places;) {
        const harness::LoggedEvent& logged = log.at(place);
        if (process && logged.process != process) continue;
        // Of several appends in a row, the last one is enough.
        if (log.event<events::Appended>(place) != nullptr && !places.empty() &&
            log.event<events::Appended>(places.back()) != nullptr)
            continue;
        const bool taken = std::holds_alternative<harness::MessageTaken>(logged.what);
        const bool message = taken || std::holds_alternative<harness::MessageLine>(logged.what);
        const bool is_new = replica && kinds.insert(turning_point(log, place)).second;
        if (places.size() < (replica ? steps_with_messages / 2 : steps_with_messages) ||
            (replica ? is_new && (!taken || ++earlier_messages <= 2) : !message))
            places.push_back(place);
    }
    return places;
}

std::string last_input(const Chronicle& log, const Phrases& words, sim::ProcessId process,
                       sim::SimTime at, Place end) {
    for (Place place = end; place-- > 0;) {
        if (log.time(place) != at) break;
        if (log.process(place) != process) continue;
        const auto* line = std::get_if<harness::MessageLine>(&log.at(place).what);
        if (std::holds_alternative<harness::MessageTaken>(log.at(place).what) ||
            (line != nullptr && line->is_note) || log.event<events::LogDurable>(place) != nullptr)
            return fmt::format("It happens just after {} {}.", words.who(process),
                               words.text(place));
    }
    return "";
}

Explanation tell_last_events(const harness::Outcome& outcome, const scenario::Resolved& settings) {
    Explanation out;
    const Chronicle log(outcome);
    const Phrases words(log, settings);
    out.at = sim::SimTime{} + outcome.simulated;
    out.versions = versions_text(outcome, settings);
    // A timer leaves no record. So an earlier record does not tell which process failed.
    const harness::LoggedEvent& last = outcome.log.back();
    const sim::ProcessId active = last.at == out.at ? last.process : sim::ProcessId();
    out.harm = fmt::format("The run ended at {}. These were the last steps{}:", words.when(out.at),
                           active ? " of " + words.who(active) : "");
    if (outcome.end == harness::End::Stuck) out.chain = unfinished_change(log);
    const bool operated = !out.chain.empty();
    if (operated)
        out.harm = "The run did not finish. These were the last changes of members and leaders:";
    else
        out.chain = last_places(log, active, log.size());
    const std::vector<Place> history = history_of(log, outcome.of_assertion);
    out.chain.append_range(history);
    std::ranges::sort(out.chain);
    out.chain.erase(std::ranges::unique(out.chain).begin(), out.chain.end());
    for (const Place place : out.chain)
        out.story.push_back({log.time(place), log.process(place), words.text(place), false, place,
                             false, log.actor(place)});
    out.begins = out.story.front().at;
    if (active && !operated) {
        out.processes = {active};
        out.cause = last_input(log, words, active, out.at, log.size());
        // With shards, the indexes of one server belong to several logs.
        if (!out.cause.empty() && settings.shards == 1)
            out.cause += open_change(log, words, active);
    }
    if (!history.empty()) add_sentence(out.cause, history_words);
    if (operated) out.cause = last_step_of_change(log, words);
    if (outcome.is_flooded) out.cause = flood_in(log, words);
    // A server of a mixed run notes its own crash.
    if (const auto* note = log.note(log.size() - 1, world::NoteKind::Breach);
        active && !out.versions.empty() && note != nullptr)
        out.cause = fmt::format("{} {}. {}", words.who(active), note->text,
                                last_input(log, words, active, out.at, log.size() - 1));
    tell_versions(log, words, settings, out.cause, out);
    return out;
}

}  // namespace lockstep::repro
