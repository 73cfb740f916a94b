#include "extras/real/episodes/story.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <string_view>
#include <utility>

namespace lockstep::real {
namespace {

/// Another client may have done the harm, for example by a late release.
constexpr std::size_t most_lines_of_others = 3;
constexpr std::size_t most_older_faults = 3;

/// Returns the letter of each client that the text names.
std::set<char> clients_in(std::string_view text) {
    constexpr std::string_view prefix = "client-";
    std::set<char> letters;
    for (std::size_t at = 0; (at = text.find(prefix, at)) != std::string_view::npos;)
        if (at += prefix.size(); at < text.size()) letters.insert(text[at]);
    return letters;
}

/// A line that names no client is about the servers, and so about all clients.
bool concerns(const StoryLine& line, const std::set<char>& clients) {
    const std::set<char> named = clients_in(line.text);
    return clients.empty() || named.empty() ||
           std::ranges::any_of(named, [&](char one) { return clients.contains(one); });
}

std::string line_text(const StoryLine& line) {
    // A second line of a ranked one stands below the words after its name.
    const std::size_t end = line.rank > 0 ? line.text.find('\n') : std::string::npos;
    return fmt::format("  {:>9}  {}\n", text::seconds_text(line.at.ns),
                       text::printable(line.text.substr(0, end))) +
           (end == std::string::npos
                ? ""
                : fmt::format("{:23}{}\n", "", text::printable(line.text.substr(end + 1))));
}

std::string ranked_story_text(const std::vector<StoryLine>& story, std::size_t most) {
    std::string text;
    std::size_t next = 0;
    for (const std::size_t i : lowest_ranks(story, most)) {
        // Dots in place of a single line would save nothing.
        if (next + 1 == i) text += line_text(story[next]);
        if (std::exchange(next, i + 1) + 1 < i) text += fmt::format("  {:>9}\n", "...");
        text += line_text(story[i]);
    }
    return text;
}

}  // namespace

std::vector<std::size_t> lowest_ranks(const std::vector<StoryLine>& story, std::size_t most) {
    std::vector<std::size_t> told(story.size());
    std::iota(told.begin(), told.end(), 0);
    std::ranges::stable_sort(told, {}, [&](std::size_t i) { return story[i].rank; });
    // The first rank has the faults, the verdict and its causes. It is never left out.
    const auto essential =
        static_cast<std::size_t>(std::ranges::count(story, 1U, &StoryLine::rank));
    told.resize(std::min(told.size(), std::max(most, essential + most / 2)));
    std::ranges::sort(told);
    return told;
}

std::string story_text(const std::vector<StoryLine>& story, std::size_t most) {
    if (story.empty()) return "";
    // These stories are all that the user gets to see of the programs, so they are longer.
    if (story.front().rank > 0) return ranked_story_text(story, most * 3 / 2);
    const auto violation = std::ranges::find_if(story, &StoryLine::is_violation);
    const bool has_violation = violation != story.end();
    const std::size_t last =
        has_violation ? static_cast<std::size_t>(violation - story.begin()) : story.size() - 1;
    const std::set<char> clients = has_violation
                                       ? clients_in(violation->text + " " + violation->also_about)
                                       : std::set<char>();
    std::set<std::size_t> told;
    for (std::size_t i = last + 1, others = 0; i-- > 0 && told.size() < most;)
        if (last < most || concerns(story[i], clients) ||
            (!story[i].ends_fault && !story[i].text.ends_with(asks_for_lock) &&
             ++others <= most_lines_of_others))
            told.insert(i);
    // The reader needs the start of each fault that is active when the story begins.
    const std::size_t first = told.empty() ? last : *told.begin();
    std::map<std::string, std::size_t> active;
    for (std::size_t i = 0; i < first; ++i) {
        if (story[i].ends_fault)
            active.erase(story[i].fault);
        else if (!story[i].fault.empty() && concerns(story[i], clients))
            active[story[i].fault] = i;
    }
    std::set<std::size_t> starts;
    for (const auto& [fault, start] : active) starts.insert(start);
    while (starts.size() > most_older_faults) starts.erase(starts.begin());
    told.insert(starts.begin(), starts.end());
    std::string text = told.size() <= last ? fmt::format("  {:>9}\n", "...") : "";
    for (const std::size_t i : told) text += line_text(story[i]);
    return text;
}

std::string whole_story_text(const std::vector<StoryLine>& story) {
    std::string text;
    for (const StoryLine& line : story) text += line_text(line);
    return text;
}

}  // namespace lockstep::real
