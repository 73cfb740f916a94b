#include "tools/repro/story/story.hpp"

#include "core/base/format.hpp"
#include "support/text/lists.hpp"
#include "tools/repro/story/short_story.hpp"
#include "tools/repro/story/story_writer.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace lockstep::repro {
namespace {

using properties::Violation;

/// Returns the first violation of each property, in order of time.
std::vector<Violation> violations_of(const harness::Outcome& outcome) {
    std::vector<Violation> all;
    for (const auto& report : outcome.reports)
        if (report.first) all.push_back(*report.first);
    std::sort(all.begin(), all.end(), [](const Violation& a, const Violation& b) {
        return std::tie(a.at, a.ordinal, a.id) < std::tie(b.at, b.ordinal, b.id);
    });
    return all;
}

/// Returns the singular of texts such as "sessions opened" and "recoveries".
std::string one_of(std::string_view plural) {
    std::size_t end = 0;
    while (end < plural.size() &&
           (plural[end] != 's' || (end + 1 < plural.size() && plural[end + 1] != ' ')))
        ++end;
    const std::string_view word = plural.substr(0, end);
    const std::string_view rest = plural.substr(std::min(end + 1, plural.size()));
    if (word.ends_with("ie")) return fmt::format("{}y{}", word.substr(0, word.size() - 2), rest);
    return fmt::format("{}{}", word, rest);
}

constexpr std::size_t when_width = 10;
/// A short story chooses among so many lines around each important one.
constexpr std::size_t context_of_short_story = 8;

std::string micros_text(std::int64_t ns) {
    return fmt::format("{}.{:06}", ns / 1'000'000'000, ns % 1'000'000'000 / 1'000);
}

std::string left_out_text(const std::map<std::string_view, std::uint64_t>& left_out) {
    std::string text;
    for (const auto& [what, count] : left_out)
        text += fmt::format("{}{} {}", text.empty() ? "" : ", ", text::grouped(count),
                            count == 1 ? one_of(what) : std::string(what));
    return text;
}

}  // namespace

StoryWriter::StoryWriter(const harness::Outcome& outcome, const sim::FaultPlan& plan,
                         const StoryOptions& options)
    : teller_(outcome, plan),
      options_(options),
      violations_(violations_of(outcome)),
      cut_off_(outcome.end != harness::End::Finished) {
    if (options_.is_short) options_.context = context_of_short_story;
}

void StoryWriter::hear(const harness::LoggedEvent& logged) {
    // A violation comes after all events of its instant, because its evidence mentions them.
    while (told_ < violations_.size() && violations_[told_].at < logged.at)
        teller_.violation(violations_[told_++]);
    teller_.hear(logged, options_.verbose);
    if (teller_.lines().size() >= 2 * open_lines) select(open_lines);
}

/// Keeps the important lines, and `context` ordinary lines before and after each.
void StoryWriter::select(std::size_t open) {
    for (StoryLine& line : teller_.take_lines(open)) {
        if (options_.verbose || line.weight == Weight::Important ||
            (options_.is_short && line.highlight != Highlight::None))
            to_show_ = options_.context + 1;
        if (!line.is_routine && (line.topic == LineTopic::Grant || line.topic == LineTopic::Write))
            ++totals_[line.counted_as];
        before_.push_back(std::move(line));
        if (to_show_ > 0) {
            --to_show_;
            for (StoryLine& near : before_)
                shown_.push_back({left_out_text(std::exchange(left_out_, {})), std::move(near)});
            before_.clear();
        } else if (before_.size() > options_.context) {
            ++left_out_[before_.front().counted_as];
            before_.pop_front();
        }
    }
}

void StoryWriter::shorten() {
    ShortStory story = short_story(lines(), cut_off_);
    shown_.clear();
    for (StoryLine& line : story.lines) shown_.push_back({"", std::move(line)});
    if (story.before > 0)
        shown_.front().left_out = left_out_text({{"earlier events", story.before}});
    left_out_.clear();
    if (story.after > 0) left_out_["later events (see --story)"] = story.after;
    is_fault_free_ = story.is_fault_free;
}

std::string StoryWriter::finish() {
    while (told_ < violations_.size()) teller_.violation(violations_[told_++]);
    select(0);
    for (const StoryLine& line : before_) ++left_out_[line.counted_as];
    if (options_.is_short) shorten();
    std::size_t who_width = 8;
    for (const Shown& shown : shown_) who_width = std::max(who_width, shown.line.who.size());

    std::string out;
    const auto print = [&](text::Tone tone, std::string_view when, std::string_view who,
                           const std::string& text) {
        out += options_.paint(tone, fmt::format("{:>10}  {:<{}}  {}", when, who, who_width,
                                                text::wrapped(text, when_width + who_width + 4,
                                                              options_.width))) +
               "\n";
    };
    for (const auto& [left_out, line] : shown_) {
        if (!left_out.empty()) print(text::Tone::Faint, "...", "", left_out);
        // The verbose story shows microseconds, to tell close events apart.
        print(line.tone,
              options_.verbose ? micros_text(line.at.ns) : text::seconds_text(line.at.ns), line.who,
              line.text);
    }
    if (!left_out_.empty()) print(text::Tone::Faint, "...", "", left_out_text(left_out_));
    if (is_fault_free_ && !totals_.empty()) print(text::Tone::Faint, "...", "", summary());
    return out;
}

std::string StoryWriter::summary() const {
    return "in all, " + (totals_.empty() ? "no grant" : left_out_text(totals_));
}

std::vector<StoryLine> StoryWriter::lines() const {
    return mapped(shown_, &Shown::line);
}

std::string StoryWriter::point() const {
    const auto best =
        std::ranges::max_element(shown_, {}, [](const Shown& shown) { return shown.line.point; });
    if (best == shown_.end() || best->line.point == StoryPoint::None) return summary();
    const StoryLine& line = best->line;
    if (line.point != StoryPoint::LostLock) return line.who + " " + line.text;
    const auto stop = std::find_if(shown_.begin(), best, [](const Shown& shown) {
        return shown.line.topic == LineTopic::Loss;
    });
    if (stop == best) return line.text;
    return fmt::format("{} stops at {}; at {}, {}", stop->line.who,
                       text::seconds_text(stop->line.at.ns), text::seconds_text(line.at.ns),
                       line.text);
}

std::string tell_story(const harness::Outcome& outcome, const sim::FaultPlan& plan,
                       const StoryOptions& options) {
    StoryWriter writer(outcome, plan, options);
    for (const harness::LoggedEvent& logged : outcome.log) writer.hear(logged);
    return writer.finish();
}

}  // namespace lockstep::repro
