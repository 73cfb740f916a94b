#include "tools/testing/common/story.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/search.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include <vector>

namespace lockstep::tools::testing {
namespace {

constexpr std::size_t lines_of_a_story = 24;
constexpr std::size_t lines_around_a_fault = 6;
constexpr std::size_t column_of_text = 22;
constexpr std::size_t column_of_cause = 11;

constexpr std::array titles{"FENCE-1 NoStaleWrite", "FENCE-2 NoLostUpdate", "OWN-1 OwnPromises",
                            "LIVE-4 NothingStuck"};

/// Lower ranks are left out first.
enum class Rank : std::uint8_t { Silent, Repeat, Other, Near, Turning, Needed };

/// Decides which lines a story needs most.
class Ranks {
public:
    Ranks(const Run& run, const Journal::Violation& violation)
        : run_(run),
          last_(static_cast<std::size_t>(violation.notes.back())),
          ranks_(run.lines().size() + 1, Rank::Other) {
        lower_repeats();
        for (const Note note : violation.notes) raise(note, Rank::Needed);
        for (std::size_t at = 1; at <= last_; ++at)
            if (line(at).weight == Journal::Weight::Fault) raise_around_fault(at);
        for (const auto& request : run.requests) raise_around(*request);
        for (const auto& hold : run.holds)
            if (!hold->lost) raise(hold->grant, Rank::Turning);
    }
    Rank of(std::size_t at) const { return ranks_[at]; }
    Rank of(Note note) const { return of(static_cast<std::size_t>(note)); }

private:
    const Journal::Line& line(std::size_t at) const { return run_.lines()[at - 1]; }
    void raise(Note note, Rank rank) {
        if (note != Note()) ranks_[static_cast<std::size_t>(note)] = std::max(of(note), rank);
    }

    void lower_repeats() {
        std::set<std::pair<Actor, std::string>> seen;
        for (std::size_t at = 1; at <= last_; ++at) {
            if (line(at).weight == Journal::Weight::Fault) seen.clear();
            if (!seen.emplace(line(at).actor, line(at).text()).second) ranks_[at] = Rank::Repeat;
        }
        // A quick request needs one line, not two.
        for (const auto& request : run_.requests) {
            const auto sent = static_cast<std::size_t>(request->at_worker);
            if (request->accepted != true || request->timed_out) continue;
            if (request->kind == Request::Kind::Read && line(sent).weight == Journal::Weight::Work)
                ranks_[sent - 1] = Rank::Silent;
            else if (request->at_store == static_cast<Note>(sent + 1))
                ranks_[request->key != nullptr ? sent + 1 : sent] = Rank::Silent;
        }
    }

    void raise_around_fault(std::size_t fault) {
        raise(static_cast<Note>(fault), Rank::Turning);
        if (fault > 1 && line(fault - 1).actor == line(fault).actor)
            raise(static_cast<Note>(fault - 1), Rank::Turning);
        for (std::size_t at = fault - std::min(fault - 1, lines_around_a_fault / 2);
             at <= std::min(last_, fault + lines_around_a_fault); ++at)
            if (of(at) == Rank::Other) ranks_[at] = Rank::Near;
    }

    void raise_around(const Request& request) {
        if (request.timed_out) raise(request.at_store, Rank::Turning);
        if (of(request.at_worker) != Rank::Needed && of(request.at_store) != Rank::Needed) return;
        for (const Hold* hold : request.holds)
            raise(hold->grant, Rank::Turning), raise(hold->loss, Rank::Turning);
    }

    const Run& run_;
    const std::size_t last_;
    std::vector<Rank> ranks_;  ///< index: Note
};

std::string story_of(const Run& run, const Journal::Violation& violation) {
    const Ranks ranks(run, violation);
    std::vector<std::size_t> told;
    for (auto at = static_cast<std::size_t>(violation.notes.back()); at > 0; --at)
        if (ranks.of(at) != Rank::Silent) told.push_back(at);
    const std::size_t all = told.size();
    if (all > lines_of_a_story) {
        std::ranges::stable_sort(told, std::greater(),
                                 [&](std::size_t at) { return ranks.of(at); });
        while (ranks.of(told.back()) <= Rank::Other ||
               (told.size() > lines_of_a_story && ranks.of(told.back()) != Rank::Needed))
            told.pop_back();
    }
    std::ranges::sort(told);
    std::string story;
    for (const std::size_t at : told) {
        const Journal::Line& line = run.lines()[at - 1];
        std::string text = text::wrapped((line.weight == Journal::Weight::Fault ? "FAULT: " : "") +
                                             text::printable(line.text()) +
                                             (at == told.back() ? "  <-_decisive" : ""),
                                         column_of_text, report_width);
        if (at == told.back()) text[text.rfind('_')] = ' ';
        story += fmt::format("{:>10}  {:<8}  {}\n", text::seconds_text(line.at.ns),
                             name_of(line.actor), text);
    }
    if (told.size() < all)
        story +=
            fmt::format("shown      {} of the run's {} steps\n", told.size(), text::grouped(all));
    return story;
}

}  // namespace

std::string report_of(const Run& run, const Journal::Violation& violation, const std::string& where,
                      const std::string& more_cause) {
    return fmt::format("FAIL {}  {}\n{}\n{}cause      {}\n", where,
                       titles.at(static_cast<std::size_t>(violation.rule)),
                       text::wrapped(text::printable(violation.harm), 0, report_width),
                       story_of(run, violation),
                       text::wrapped(text::printable(violation.cause + more_cause), column_of_cause,
                                     report_width));
}

}  // namespace lockstep::tools::testing
