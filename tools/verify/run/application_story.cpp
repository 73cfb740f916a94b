#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "tools/verify/model/application.hpp"
#include "tools/verify/run/happenings.hpp"
#include "tools/verify/wire/wire.hpp"

#include <algorithm>
#include <map>
#include <ranges>

namespace lockstep::adapter {
namespace {

/// With the time and the name, a line has at most 110 columns.
constexpr std::size_t longest_line = 87;
constexpr std::size_t longest_reply = 40;
/// The lines that are furthest from any fault are left out of a longer story.
constexpr std::uint32_t furthest_rank = 2'000;

struct RankedLine {
    StoryLine told;
    bool is_essential = false;
    std::uint64_t times = 1;
    const Asked* asked = nullptr;
};

std::string request_text(const Asked& asked, std::uint64_t times) {
    std::string end = asked.reply.empty() ? "" : " -> " + shortened(asked.reply, longest_reply);
    if (times > 1) end += fmt::format(" ({} times)", harness::grouped(times));
    const std::size_t room =
        longest_line - std::min(longest_line / 2, end.size()) - asked.server.size();
    return text_of(asked, room - 2) + end;
}

std::string with_name(const std::string& who, const std::string& text) {
    return who.empty() ? text : fmt::format("{:<8}  {}", who, text);
}

/// A request stands at the time of its reply, when it has taken effect. One that is held stands
/// where it was sent. Equal requests of a worker that follow each other become one line.
void add_requests(std::vector<RankedLine>& lines, const std::vector<Asked>& requests) {
    std::map<std::size_t, std::pair<const Asked*, std::size_t>> last;
    for (const Asked& asked : requests) {
        if (asked.is_routine && !asked.was_struck) continue;
        auto& [before, place] = last[asked.worker];
        const bool is_round = before != nullptr && before->signature == asked.signature &&
                              before->text == asked.text && !asked.was_struck &&
                              !before->was_struck && !asked.is_new;
        if (!is_round) {
            place = lines.size();
            lines.push_back({{asked.answered.value_or(asked.at), ""}, asked.was_struck, 0, &asked});
        }
        RankedLine& line = lines[place];
        line.times += 1 + asked.repeats;
        line.told.who = worker_name(asked.worker);
        line.told.text = with_name(line.told.who, request_text(asked, line.times));
        before = &asked;
    }
}

/// A line ranks by its distance from a fault or from the verdict. Without faults, the run's start
/// counts, too. The requests of idle loops come last, and lie between no lines. What several
/// workers have each done once comes early, because that is how work gets done twice.
void rank(std::vector<RankedLine>& lines, bool has_faults) {
    constexpr std::uint64_t rounds_of_a_loop = 3;
    constexpr std::uint32_t behind_the_work = 200;
    constexpr std::uint32_t rank_of_double_work = 3;
    std::map<std::uint64_t, std::map<std::size_t, std::uint64_t>> times;  // by signature and worker
    for (const RankedLine& line : lines)
        if (line.asked != nullptr) times[line.asked->signature][line.asked->worker] += line.times;
    const auto is_idle = [&](const RankedLine& line) {
        return line.asked != nullptr && !line.is_essential &&
               times[line.asked->signature][line.asked->worker] >= rounds_of_a_loop;
    };
    const auto measure = [&](auto&& in_order, std::uint32_t distance) {
        for (RankedLine& line : in_order) {
            distance = line.is_essential ? 1 : distance + (is_idle(line) ? 0 : 1);
            line.told.rank = std::min(line.told.rank, distance);
        }
    };
    for (RankedLine& line : lines) line.told.rank = UINT32_MAX;
    measure(lines, has_faults ? furthest_rank : 1);
    measure(std::views::reverse(lines), furthest_rank);
    // Start-up looks like double work, too. The latest requests are furthest from it.
    std::map<std::uint64_t, std::uint32_t> doubles;
    for (RankedLine& line : std::views::reverse(lines)) {
        if (is_idle(line)) {
            line.told.rank += behind_the_work;
        } else if (line.asked != nullptr && times[line.asked->signature].size() > 1) {
            const auto place = static_cast<std::uint32_t>(doubles.size());
            const std::uint32_t later =
                doubles.try_emplace(line.asked->signature, place).first->second;
            line.told.rank = std::min(line.told.rank, rank_of_double_work + later / 3);
        }
    }
}

}  // namespace

std::vector<StoryLine> story_of(const std::vector<Asked>& requests,
                                const std::deque<Happening>& happenings, const Secrets& secrets) {
    using enum Happening::Kind;
    std::vector<RankedLine> lines;
    add_requests(lines, requests);
    for (const Happening& one : happenings) {
        const std::string text =
            one.kind == Output ? shortened("prints: " + secrets.hidden(one.text), longest_line)
            : one.kind == FaultBegins ? "FAULT: " + one.text
                                      : one.text;
        lines.push_back(
            {{one.at, with_name(one.who, text)}, one.kind != Output && one.kind != Life});
        lines.back().told.who = one.who;
    }
    std::ranges::stable_sort(lines, {}, [](const RankedLine& line) { return line.told.at; });
    rank(lines, std::ranges::any_of(happenings,
                                    [](const Happening& one) { return one.kind == FaultBegins; }));
    std::vector<StoryLine> story;
    for (RankedLine& line : lines)
        if (line.told.rank <= furthest_rank) {
            line.told.text = secrets.hidden(line.told.text);
            story.push_back(std::move(line.told));
        }
    return story;
}

}  // namespace lockstep::adapter
