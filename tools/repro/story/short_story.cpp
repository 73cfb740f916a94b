#include "tools/repro/story/short_story.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace lockstep::repro {
namespace {

constexpr std::size_t most_lines = 12;
/// A run without any trouble shows at most so many lines of its first turn.
constexpr std::size_t fault_free_lines = 6;

bool is_main_event(const StoryLine& line) {
    return line.weight == Weight::Important && !line.is_routine;
}

bool is_fault(const StoryLine& line) {
    return line.topic == LineTopic::Fault;
}

bool is_election(const StoryLine& line) {
    return line.topic == LineTopic::Election;
}

bool is_fault_or_election(const StoryLine& line) {
    return is_fault(line) || is_election(line);
}

bool is_highlight(const StoryLine& line) {
    return line.highlight != Highlight::None && line.highlight != Highlight::FirstTurn;
}

std::vector<StoryLine> only_kept(std::vector<StoryLine> lines, const std::vector<bool>& keep) {
    std::vector<StoryLine> kept;
    for (std::size_t i = 0; i < lines.size(); ++i)
        if (keep[i]) kept.push_back(std::move(lines[i]));
    return kept;
}

/// Leaves the highlight to the last line of each kind. A release shares that of the grant that it
/// causes.
void choose_highlights(std::vector<StoryLine>& lines) {
    std::map<Highlight, std::size_t> last;
    for (std::size_t i = 0; i < lines.size(); ++i)
        if (is_highlight(lines[i])) last[std::exchange(lines[i].highlight, Highlight::None)] = i;
    for (const auto& [highlight, i] : last) {
        lines[i].highlight = highlight;
        if (highlight == Highlight::LongQueue && i > 0 && lines[i - 1].topic == LineTopic::Release)
            lines[i - 1].highlight = highlight;
    }
}

/// Keeps the main events and the highlights. Also keeps the step at which a fault struck, the grant
/// that shows a recovery, the write before a refused one, and a holder's last write in a fault.
std::vector<StoryLine> main_events(std::vector<StoryLine> lines) {
    std::vector<bool> keep(lines.size());
    bool awaits_grant = false;
    std::optional<std::size_t> last_write;
    std::size_t last_fault = 0;
    std::size_t last_grant = 0;
    for (std::size_t i = 0; i < lines.size(); ++i) {
        const StoryLine& line = lines[i];
        const bool shows_recovery = line.topic == LineTopic::Grant && !line.is_routine &&
                                    std::exchange(awaits_grant, false);
        keep[i] = shows_recovery || is_highlight(line);
        if (line.topic == LineTopic::Write) last_write = i;
        if (line.topic == LineTopic::Grant) last_grant = i;
        if (!is_main_event(line)) continue;
        keep[i] = true;
        awaits_grant = awaits_grant || line.awaits_grant;
        if (last_write && (line.point == StoryPoint::RefusedWrite ||
                           (line.topic == LineTopic::Loss && *last_write > last_fault &&
                            *last_write > last_grant)))
            keep[*last_write] = true;
        if (!is_fault(line)) continue;
        last_fault = i;
        if (i > 0 && lines[i - 1].at == line.at && !lines[i - 1].is_routine) keep[i - 1] = true;
    }
    return only_kept(std::move(lines), keep);
}

/// After an outage, or the death of a client with many workers, many leases expire together.
std::vector<StoryLine> with_expiries_together(std::vector<StoryLine> lines) {
    const auto is_expiry = [](const StoryLine& line) { return line.topic == LineTopic::Expiry; };
    std::vector<StoryLine> kept;
    for (auto line = lines.begin(); line != lines.end();) {
        auto next = std::find_if(line + 1, lines.end(), [&](const StoryLine& later) {
            return !is_expiry(*line) || !is_expiry(later) || later.at > line->at + seconds(2);
        });
        if (const auto more = next - line - 1; more > 0)
            line->text += fmt::format(" (and {} more {})", more, more == 1 ? "lease" : "leases");
        kept.push_back(std::move(*line));
        line = next;
    }
    return kept;
}

/// Chooses the lines that lead up to `end`. Up to three earlier faults replace the first of them.
std::vector<bool> last_lines_with_faults(const std::vector<StoryLine>& lines, std::size_t end) {
    constexpr std::size_t places_for_faults = 3;
    std::vector<bool> keep(lines.size());
    std::size_t free = most_lines;
    for (const bool takes_any : {false, true})
        for (std::size_t i = end; i-- > 0 && free > 0;)
            if (!keep[i] && (takes_any || free > places_for_faults || is_fault(lines[i]))) {
                keep[i] = true;
                --free;
            }
    return keep;
}

/// True if line `i` helps to explain a failover. Such a line reports either that a grant survived
/// the failover, or that a fault ended right before an election.
bool explains_failover(const std::vector<StoryLine>& lines, std::size_t i) {
    return lines[i].point == StoryPoint::SurvivedFailover ||
           (lines[i].topic == LineTopic::FaultEnd && i + 1 < lines.size() &&
            is_election(lines[i + 1]));
}

/// Marks lines about leader elections in `keep`, so that the shortened story shows them. If the run
/// has few faults and elections, marks all lines about either. Otherwise marks only the elections
/// that an already marked line refers to.
void keep_elections(const std::vector<StoryLine>& lines, std::vector<bool>& keep) {
    constexpr std::ptrdiff_t few = 8;
    const bool keeps_all = std::ranges::count_if(lines, is_fault_or_election) <= few;
    std::set<sim::SimTime> referred_to;
    for (std::size_t i = lines.size(); i-- > 0;) {
        const StoryLine& line = lines[i];
        if (keep[i] && line.election) referred_to.insert(*line.election);
        if (keeps_all ? is_fault_or_election(line) || explains_failover(lines, i)
                      : is_election(line) && referred_to.contains(line.at))
            keep[i] = true;
    }
}

/// Tells the first turn and the highlights. A run without any grant has only its first lines.
ShortStory fault_free_story(std::vector<StoryLine> lines) {
    const bool has_turn = std::ranges::any_of(
        lines, [](const auto& line) { return line.highlight != Highlight::None; });
    std::size_t others = 0;
    std::erase_if(lines, [&](const StoryLine& line) {
        if (is_highlight(line)) return false;
        const bool is_told =
            has_turn ? line.highlight == Highlight::FirstTurn : line.topic != LineTopic::World;
        return !is_told || ++others > fault_free_lines;
    });
    return {.lines = std::move(lines), .is_fault_free = true};
}

}  // namespace

ShortStory short_story(std::vector<StoryLine> lines, bool cut_off) {
    choose_highlights(lines);
    if (std::ranges::none_of(lines, is_main_event)) return fault_free_story(std::move(lines));
    lines = with_expiries_together(main_events(std::move(lines)));
    const auto point = std::ranges::max_element(lines, {}, &StoryLine::point);
    if (!cut_off && point->point == StoryPoint::RefusedWrite &&
        std::none_of(point, lines.end(), is_fault_or_election))
        lines.erase(point + 1, lines.end());
    if (lines.size() <= most_lines) return {std::move(lines)};

    const auto to_point = static_cast<std::size_t>(point - lines.begin()) + 1;
    const std::size_t end = cut_off && point->point != StoryPoint::Violation
                                ? lines.size()
                                : std::clamp(to_point + 1, most_lines, lines.size());
    std::vector<bool> keep = last_lines_with_faults(lines, end);
    keep_elections(lines, keep);
    ShortStory story;
    for (std::size_t i = 0; i < lines.size(); ++i) {
        keep[i] = keep[i] || is_highlight(lines[i]);
        if (!keep[i]) ++(i < end ? story.before : story.after);
    }
    story.lines = only_kept(std::move(lines), keep);
    return story;
}

}  // namespace lockstep::repro
