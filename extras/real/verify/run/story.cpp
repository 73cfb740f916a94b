#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "extras/real/verify/run/folding.hpp"
#include "extras/real/verify/run/happenings.hpp"
#include "extras/real/verify/run/request_lines.hpp"
#include "extras/real/verify/run/suspects.hpp"
#include "extras/real/wire/wire.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// The lines that are furthest from any fault are left out of a longer story.
constexpr std::uint32_t furthest_rank = 2'000;
constexpr std::size_t most_lines_of_story = 5'000;
constexpr std::size_t lines_of_short_story = 15;
constexpr std::uint64_t rounds_of_a_loop = 3;

struct RankedLine {
    StoryLine told;
    bool is_essential = false;
    const Request* request = nullptr;
    bool is_reaction = false;  ///< among the first that its program prints after a fault
    bool is_chatter = false;   ///< its program keeps printing this, perhaps with other numbers
    const Happening* print = nullptr;
};

std::string with_name(const std::string& who, const std::string& text) {
    return who.empty() ? text : fmt::format("{:<8}  {}", who, text);
}

bool has_reply(const Request& request, std::string_view start) {
    return request.reply.starts_with(start) || request.reply.contains(fmt::format("; {}", start));
}

/// Knows the errors of Redis, and those of the databases, which the decoders begin with ERROR.
/// Clients try optional commands when they connect, so a routine ERR means nothing.
bool has_error(const Request& request) {
    constexpr std::array codes{"ERROR",    "NOSCRIPT ",  "NOAUTH ", "READONLY ",   "WRONGTYPE ",
                               "LOADING ", "EXECABORT ", "OOM ",    "MASTERDOWN ", "NOGROUP "};
    return std::ranges::any_of(codes, [&](const char* code) { return has_reply(request, code); }) ||
           (!request.is_routine && has_reply(request, "ERR "));
}

bool loads_script(const Request& request) {
    const std::string text = in_lower_case(request.text);
    return text.contains("script load ") || text.contains("eval ") || text.contains("eval_ro ");
}

/// Returns the first errors that their program never gets past: the same request does not succeed
/// later, and a missing script is not loaded again. An error that came before any fault, too, is
/// the program's habit.
std::set<const Request*> lasting_errors(const std::vector<Request>& requests,
                                        Duration first_fault) {
    constexpr std::size_t most_errors = 2;
    std::map<std::pair<std::string_view, std::uint64_t>, Duration> successes;  // the last ones
    std::map<std::string_view, Duration> loads;
    for (const Request& request : requests) {
        if (!request.answered || has_error(request)) continue;
        const Duration last = std::max(request.at, request.until);
        Duration& success = successes[{request.who, request.question}];
        success = std::max(success, last);
        if (loads_script(request)) loads[request.who] = std::max(loads[request.who], last);
    }
    std::set<std::string_view> known;
    std::set<const Request*> errors;
    for (const Request& request : requests) {
        if (!has_error(request)) continue;
        const Duration last = std::max(request.at, request.until);
        const bool lacks_script = has_reply(request, "NOSCRIPT ");
        if (successes[{request.who, request.question}] > last ||
            (lacks_script && loads[request.who] > last))
            continue;
        if (known.insert(request.reply).second && (lacks_script || request.at >= first_fault) &&
            errors.size() < most_errors)
            errors.insert(&request);
    }
    return errors;
}

/// A request stands at the time of its reply, when it has taken effect. One that is held stands
/// where it was sent.
void add_requests(std::vector<RankedLine>& lines, const std::vector<Request>& requests,
                  const std::set<const Request*>& errors) {
    // True for an `open` or `close` call right next to a write to the same file. The report omits
    // these calls, and shows only the write.
    const auto frames_write = [&](const Request& call) {
        const std::size_t place = static_cast<std::size_t>(&call - requests.data());
        const std::size_t next = call.call == "open"    ? place + 1
                                 : call.call == "close" ? place - 1
                                                        : SIZE_MAX;
        return next < requests.size() && call.reply.empty() && requests[next].call == "write" &&
               requests[next].who == call.who && requests[next].path == call.path;
    };
    for (const Request& request : requests)
        if (request.was_struck || errors.contains(&request) ||
            !(request.is_routine || frames_write(request)))
            lines.push_back({{.at = request.answered.value_or(request.at),
                              .text = "",
                              .who = request.who,
                              .signature = request.signature,
                              .names = request.names},
                             request.was_struck,
                             &request});
}

void add_happenings(std::vector<RankedLine>& lines, const std::deque<Happening>& happenings,
                    const Secrets& secrets) {
    using enum Happening::Kind;
    std::optional<std::map<std::string, std::set<std::string_view>>> printed_since_fault;
    std::map<std::string, std::uint64_t> times;
    for (const Happening& one : happenings) {
        if (one.kind == FaultBegins || one.kind == FaultEnds) printed_since_fault.emplace();
        const std::string whole = secrets.hidden(one.text);
        std::string text = one.kind == Output   ? shortened("prints: " + whole, longest_story_line)
                           : one.kind == Judged ? shortened(whole, 2 * longest_story_line)
                           : one.kind == FaultBegins ? "FAULT: " + whole
                                                     : whole;
        RankedLine& line = lines.emplace_back(
            RankedLine{{.at = one.at, .text = text, .who = one.who},
                       one.is_thread_death || (one.kind != Output && one.kind != Life)});
        if (one.kind == Output) line.print = &one;
        if (one.kind == Output && printed_since_fault) {
            std::set<std::string_view>& printed = (*printed_since_fault)[one.who];
            line.is_reaction = printed.size() < 2 && printed.insert(one.text).second;
        }
        std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
        line.is_chatter = one.kind == Output && ++times[one.who + text] >= rounds_of_a_loop;
    }
}

/// Counts a program's equal prints in the first one. Between them may stand only failed
/// connections, and the reads and the same prints of other programs.
void fold_prints(std::vector<RankedLine>& lines) {
    std::map<std::string, std::size_t> firsts;   // by program
    std::map<std::size_t, std::size_t> repeats;  // by the place of the first
    std::string_view printed;
    for (RankedLine& line : std::exchange(lines, {})) {
        if (line.print != nullptr) {
            if (std::exchange(printed, line.print->text) != line.print->text) firsts.clear();
            if (const auto [first, is_new] = firsts.try_emplace(line.told.who, lines.size());
                !is_new) {
                ++repeats[first->second];
                continue;
            }
        } else if (line.request == nullptr || line.request->may_change()) {
            firsts.clear();
        } else if (!line.request->is_failed_connection) {
            firsts.erase(line.told.who);
        }
        lines.push_back(std::move(line));
    }
    for (const auto& [place, count] : repeats) {
        const std::string rounds = rounds_text({.repeats = count});
        std::string& text = lines[place].told.text;
        text = shortened(text, longest_story_line - rounds.size());
        text += rounds;
    }
}

/// A line ranks by its distance from a fault or from the verdict. Without faults, the run's start
/// counts, too. The requests of idle loops come last, and lie between no lines. What several
/// workers have each done once comes early, because that is how work gets done twice.
void rank(std::vector<RankedLine>& lines, bool has_faults) {
    constexpr std::uint32_t behind_the_work = 200;
    constexpr std::uint32_t rank_of_double_work = 3;
    std::map<std::uint64_t, std::map<std::string, std::uint64_t>> times;  // by likeness and worker
    for (const RankedLine& line : lines)
        if (line.request != nullptr)
            times[line.request->likeness][line.request->who] += line.request->times();
    const auto is_idle = [&](const RankedLine& line) {
        if (line.request == nullptr) return line.is_chatter;
        return !line.is_essential &&
               times[line.request->likeness][line.request->who] >= rounds_of_a_loop;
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
        if (line.is_reaction) {  // where requests are only bytes, these lines tell the story
            line.told.rank = std::min(line.told.rank, 2U);
        } else if (is_idle(line)) {
            line.told.rank += behind_the_work;
            line.told.names.clear();
        } else if (line.request != nullptr && times[line.request->likeness].size() > 1) {
            const auto place = static_cast<std::uint32_t>(doubles.size());
            const std::uint32_t later =
                doubles.try_emplace(line.request->likeness, place).first->second;
            line.told.rank = std::min(line.told.rank, rank_of_double_work + later / 3);
        }
    }
}

/// Gives the requests their texts, which depend on each other.
std::vector<StoryLine> written_out(const std::vector<RankedLine>& lines, const Secrets& secrets) {
    std::vector<StoryLine> all;
    all.reserve(lines.size());
    for (const RankedLine& line : lines) all.push_back(line.told);
    const std::vector<std::size_t> places = lowest_ranks(all, most_lines_of_story);
    // A secret may have become known only after a request was logged.
    std::map<std::size_t, Request> requests;
    std::vector<const Request*> in_order;
    std::vector<const Request*> essential;
    for (const std::size_t place : places) {
        if (lines[place].request == nullptr) continue;
        Request& request = requests[place] = *lines[place].request;
        for (std::string* part : {&request.text, &request.reply, &request.changes})
            if (!part->empty()) *part = secrets.hidden(*part);
        in_order.push_back(&request);
        if (all[place].rank == 1) essential.push_back(&request);
    }
    const RequestLines texts(in_order, essential);
    const std::vector<std::size_t> important = lowest_ranks(all, lines_of_short_story);
    std::vector<StoryLine> story;
    for (const std::size_t place : places) {
        StoryLine& line = story.emplace_back(std::move(all[place]));
        if (requests.contains(place))
            line.text =
                texts.text_of(requests[place], std::ranges::binary_search(important, place));
        line.text = with_name(line.who, line.text);
    }
    return story;
}

}  // namespace

std::vector<StoryLine> story_of(const std::vector<Request>& requests,
                                const std::deque<Happening>& happenings, const Secrets& secrets,
                                const Names& checked) {
    const std::vector<Request> folded =
        with_loops_folded(with_databases_folded(requests, happenings), checked);
    std::vector<RankedLine> lines;
    const auto fault =
        std::ranges::find(happenings, Happening::Kind::FaultBegins, &Happening::kind);
    const std::set<const Request*> errors =
        lasting_errors(folded, fault == happenings.end() ? Duration::max() : fault->at);
    add_requests(lines, folded, errors);
    add_happenings(lines, happenings, secrets);
    std::ranges::stable_sort(lines, {}, [](const RankedLine& line) { return line.told.at; });
    fold_prints(lines);
    rank(lines, fault != happenings.end());
    for (RankedLine& line : lines)
        if (errors.contains(line.request)) line.told.rank = 1;
    std::vector<RankedRequest> ranked;
    for (RankedLine& line : lines)
        if (line.request != nullptr) ranked.push_back({line.request, &line.told.rank});
    std::string complaint;
    for (const Happening& one : happenings)
        if (one.kind == Happening::Kind::Judged) complaint += one.text + " ";
    bring_suspects_forward(ranked, checked, complaint);
    std::erase_if(lines, [](const RankedLine& line) { return line.told.rank > furthest_rank; });
    return written_out(lines, secrets);
}

void rank_by_evidence(std::vector<StoryLine>& story, const std::vector<std::uint64_t>& evidence) {
    constexpr std::uint32_t weight_of_distance = 3;
    constexpr std::uint32_t behind_their_data = 4;
    // Two requests make a race. Further ones that look the same add little.
    constexpr std::uint32_t behind_a_pair = 6;
    if (evidence.empty()) return;
    std::map<std::uint64_t, std::uint32_t> rank_of_data;
    const auto rank_of = [&](const StoryLine& line) {
        return 2 + static_cast<std::uint32_t>(std::ranges::find(evidence, line.signature) -
                                              evidence.begin());
    };
    const auto is_evidence = [&](const StoryLine& line) {
        return rank_of(line) < 2 + evidence.size();
    };
    for (const StoryLine& line : story | std::views::filter(is_evidence))
        for (const std::uint64_t name : line.names) {
            std::uint32_t& rank = rank_of_data.try_emplace(name, UINT32_MAX).first->second;
            rank = std::min(rank, rank_of(line) + behind_their_data);
        }
    std::map<std::uint64_t, std::uint32_t> alike;
    for (StoryLine& line : story) {
        if (line.rank > 1) line.rank *= weight_of_distance;
        const std::uint32_t behind = alike[line.signature]++ / 2 * behind_a_pair;
        if (is_evidence(line)) line.rank = std::min(line.rank, rank_of(line) + behind);
        for (const std::uint64_t name : line.names)
            if (const auto found = rank_of_data.find(name); found != rank_of_data.end())
                line.rank = std::min(line.rank, found->second + behind);
    }
}

}  // namespace lockstep::real::verify
