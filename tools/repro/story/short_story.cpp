#include "tools/repro/story/short_story.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace lockstep::harness {
namespace {

constexpr std::size_t most_lines = 12;
/// A run without any trouble shows so many of its first lines.
constexpr std::size_t calm_lines = 6;

bool is_main_event(const StoryLine& line) {
    return line.weight == Weight::Important && !line.is_routine;
}

bool is_fault(const StoryLine& line) {
    return line.who == "FAULT" || line.who == "missed";
}

std::vector<StoryLine> only_kept(std::vector<StoryLine> lines, const std::vector<bool>& keep) {
    std::vector<StoryLine> kept;
    for (std::size_t i = 0; i < lines.size(); ++i)
        if (keep[i]) kept.push_back(std::move(lines[i]));
    return kept;
}

/// Keeps the main events, the step at which a fault struck, the grant that shows a recovery, and
/// the write that came before a refused one.
std::vector<StoryLine> main_events(std::vector<StoryLine> lines) {
    std::vector<bool> keep(lines.size());
    bool awaits_grant = false;
    std::optional<std::size_t> last_write;
    for (std::size_t i = 0; i < lines.size(); ++i) {
        const bool is_grant = lines[i].counted_as == std::string_view("grants");
        if (is_grant && std::exchange(awaits_grant, false)) keep[i] = true;
        if (lines[i].counted_as == std::string_view("writes")) last_write = i;
        if (!is_main_event(lines[i])) continue;
        if (last_write && lines[i].point == StoryPoint::RefusedWrite) keep[*last_write] = true;
        keep[i] = true;
        awaits_grant = awaits_grant || lines[i].awaits_grant;
        if (is_fault(lines[i]) && i > 0 && lines[i - 1].at == lines[i].at &&
            !lines[i - 1].is_routine)
            keep[i - 1] = true;
    }
    return only_kept(std::move(lines), keep);
}

/// Returns the end of the story. Up to three earlier faults replace its first lines.
std::vector<StoryLine> last_lines_with_faults(std::vector<StoryLine> lines) {
    constexpr std::size_t places_for_faults = 3;
    std::vector<bool> keep(lines.size());
    std::size_t free = most_lines;
    for (const bool takes_any : {false, true})
        for (std::size_t i = lines.size(); i-- > 0 && free > 0;)
            if (!keep[i] && (takes_any || free > places_for_faults || is_fault(lines[i]))) {
                keep[i] = true;
                --free;
            }
    return only_kept(std::move(lines), keep);
}

}  // namespace

ShortStory short_story(std::vector<StoryLine> lines, bool cut_off) {
    if (std::ranges::none_of(lines, is_main_event)) {
        std::erase_if(lines, [](const StoryLine& line) { return line.who == "world"; });
        lines.resize(std::min(lines.size(), calm_lines));
        return {std::move(lines)};
    }
    lines = main_events(std::move(lines));
    const auto point = std::ranges::max_element(lines, {}, &StoryLine::point);
    if (!cut_off && point->point == StoryPoint::RefusedWrite &&
        std::none_of(point, lines.end(), is_fault))
        lines.erase(point + 1, lines.end());
    if (lines.size() <= most_lines) return {std::move(lines)};

    const auto to_point = static_cast<std::size_t>(point - lines.begin()) + 1;
    const std::size_t end = cut_off && point->point != StoryPoint::Violation
                                ? lines.size()
                                : std::clamp(to_point + 1, most_lines, lines.size());
    const std::size_t after = lines.size() - end;
    lines.resize(end);
    return {last_lines_with_faults(std::move(lines)), end - most_lines, after};
}

}  // namespace lockstep::harness
