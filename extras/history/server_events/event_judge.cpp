#include "extras/history/server_events/event_judge.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/history/server_events/event_reader.hpp"
#include "extras/history/server_events/group_judge.hpp"
#include "properties/facts/decide.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/property_traits.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <bit>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <variant>

namespace lockstep::history {
namespace {

/// Events name sets of servers by the bits of a word.
constexpr NodeId highest_member{63};

/// The events of several files, in the order of time.
class MergedEvents {
public:
    Result<void> open(const std::string& path) {
        auto file = input::InputFile::open(path);
        if (!file) return file.error();
        EventReader& reader = readers_.emplace_back(files_.emplace_back(std::move(file).value()));
        if (!reader.next())
            return reader.error().value_or(
                Error{"found no events; expected a file of lockstepd run --events", path});
        const NodeId member = reader.current().life.member;
        if (member > highest_member)
            return reader.error_here(fmt::format("found member {}; expected at most {}",
                                                 member.value, highest_member.value));
        if (std::ranges::contains(members_, member))
            return reader.error_here(
                fmt::format("member {} has another file, too; expected one", member.value));
        members_.push_back(member);
        unfinished_.push_back(&reader);
        return {};
    }

    /// The reader whose current event is next, or null at the end.
    EventReader* earliest() const {
        const auto found = std::ranges::min_element(
            unfinished_, {}, [](const EventReader* reader) { return reader->current().at; });
        return found == unfinished_.end() ? nullptr : *found;
    }
    Result<void> advance(EventReader& reader) {
        const NodeId member = reader.current().life.member;
        if (!reader.next()) std::erase(unfinished_, &reader);
        if (reader.current().life.member == member)
            return reader.error() ? *reader.error() : Result<void>();
        return reader.error_here("found a second member; give each server a file of its own");
    }
    const std::vector<NodeId>& members() const { return members_; }

private:
    std::deque<input::InputFile> files_;
    std::deque<EventReader> readers_;
    std::vector<EventReader*> unfinished_;
    std::vector<NodeId> members_;
};

/// Finds out whether events are missing. The properties would take that for a fault of the servers.
class Completeness {
public:
    Completeness(const events::Life& first, const std::vector<NodeId>& members) : first_(first) {
        for (const NodeId member : members) known_ |= events::only(member).value;
    }

    /// Returns what is wrong, or an empty text.
    std::string objection(const ServerEvent& next) {
        if (next.life.cluster != first_.cluster || next.life.groups != first_.groups)
            return "found the events of a second cluster; expected one";
        if (const auto* changed = std::get_if<events::MembersChanged>(&next.event))
            if (const std::uint64_t missing = changed->voters.value & ~known_; missing != 0)
                return fmt::format(
                    "member {} votes, but its events are missing; name its file, too",
                    std::countr_zero(missing));
        const auto* recovered = std::get_if<events::Recovered>(&next.event);
        if (recovered != nullptr && started_.emplace(next.life.member, next.group).second &&
            (recovered->vote || recovered->last_index != recovered->base_index))
            return "this server has run before; expected its events from its first start on";
        return "";
    }

private:
    events::Life first_;
    std::uint64_t known_ = 0;  ///< as in a ServerSet
    std::set<std::pair<NodeId, std::uint32_t>> started_;
};

}  // namespace

bool EventVerdict::is_violated() const {
    return std::ranges::any_of(reports, [](const auto& one) { return one.first.has_value(); });
}

bool EventVerdict::judges_locks() const {
    return std::ranges::any_of(reports, [](const properties::Report& report) {
        return report.id == properties::PropertyId::Lock1 && report.checks > 0;
    });
}

std::string EventVerdict::text() const {
    std::string out = fmt::format("Tested {} events of {} server{}:\n", text::grouped(events),
                                  servers, servers == 1 ? "" : "s");
    for (const properties::Report& report : reports)
        if (report.first)
            out += fmt::format("  violated       {} at {}: {}\n", properties::code_of(report.id),
                               text::seconds_text(report.first->at.ns), report.first->evidence);
    for (const auto verdict : {properties::Verdict::Held, properties::Verdict::NotExercised}) {
        std::vector<std::string> codes;
        for (const properties::Report& report : reports)
            if (report.verdict == verdict) codes.emplace_back(properties::code_of(report.id));
        if (!codes.empty())
            out += fmt::format("  {:<14} {}\n",
                               verdict == properties::Verdict::Held ? "held" : "not exercised",
                               joined(codes, " "));
    }
    return out;
}

Result<EventVerdict> judge_events(const std::vector<std::string>& paths) {
    MergedEvents merged;
    for (const std::string& path : paths)
        if (const auto done = merged.open(path); !done) return done.error();
    if (merged.earliest() == nullptr) return Error{"found no file with events", {}};
    const ServerEvent first = merged.earliest()->current();
    properties::Ledger ledger;
    ledger.follow(properties::core_design());
    std::vector<GroupJudge> groups;
    while (groups.size() < first.life.groups)
        groups.emplace_back(merged.members(), first.at, ledger);
    Completeness completeness(first.life, merged.members());
    EventVerdict verdict{0, merged.members().size(), {}, first.at};
    while (EventReader* reader = merged.earliest()) {
        const ServerEvent& next = reader->current();
        if (std::string why = completeness.objection(next); !why.empty())
            return reader->error_here(std::move(why));
        groups[next.group].on(next);
        ++verdict.events;
        if (const auto done = merged.advance(*reader); !done) return done.error();
    }
    for (GroupJudge& group : groups) group.finish();
    verdict.reports = decide(ledger);
    std::erase_if(verdict.reports, [](const properties::Report& report) {
        return !is_checked_in(properties::CheckedIn::ServerEvents, report.id);
    });
    return verdict;
}

}  // namespace lockstep::history
