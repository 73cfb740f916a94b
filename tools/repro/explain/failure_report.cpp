#include "tools/repro/explain/failure_report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "properties/facts/worker_ids.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::repro {
namespace {

constexpr std::size_t when_width = 10;
constexpr std::size_t label_width = 11;
/// Paragraphs are wrapped at this width even without a terminal, because CI logs do not wrap lines.
constexpr std::size_t paragraph_width = 100;
constexpr std::string_view mark = "  <- decisive";

std::string name_of(const std::vector<std::string>& names, sim::ProcessId process) {
    if (!process) return "world";
    const std::size_t place = sim::process_of(process).value - 1;
    if (place >= names.size()) return fmt::format("#{}", process.value);
    return properties::worker_name(text::printable(names[place]), process);
}

text::Tone tone_of(const ExplainedStep& step, bool last) {
    if (step.decisive || last) return text::Tone::Bad;
    if (step.is_trouble) return text::Tone::Warn;
    return text::Tone::Plain;
}

std::string story_text(const Explanation& explanation, const std::vector<std::string>& names,
                       const text::Paint& paint, std::size_t width) {
    std::size_t who_width = 8;
    for (const ExplainedStep& step : explanation.story)
        who_width = std::max(who_width, name_of(names, step.who()).size());
    std::string out;
    for (const ExplainedStep& step : explanation.story) {
        const bool last = &step == &explanation.story.back();
        std::string text = text::printable(step.text);
        if (step.decisive) text += mark;
        const std::string line =
            fmt::format("{:>{}}  {:<{}}  {}", text::seconds_text(step.at.ns), when_width,
                        name_of(names, step.who()), who_width,
                        text::wrapped(text, when_width + who_width + 4, width));
        out += paint(tone_of(step, last), line) + "\n";
    }
    const std::size_t all = explanation.whole_story.size();
    if (!explanation.story.empty() && explanation.story.size() < all)
        out += paint(text::Tone::Faint,
                     fmt::format("{:>{}}  these are {} of {} steps; --verbose shows all", "...",
                                 when_width, explanation.story.size(), all)) +
               "\n";
    return out;
}

/// Returns a line such as "fencing  saved the day: ...". Returns an empty string if `text` is
/// empty.
std::string labelled(std::string_view label, const std::string& text, const text::Paint& paint,
                     std::size_t width, text::Tone tone = text::Tone::Plain) {
    if (text.empty()) return "";
    return fmt::format("{}{}\n",
                       paint(text::Tone::Strong, fmt::format("{:<{}}", label, label_width)),
                       text::wrapped(text::printable(text), label_width, width, paint, tone));
}

/// Never wraps a command, so that users can copy it as one line.
std::string command_row(std::string_view label, const std::string& text, const text::Paint& paint) {
    return labelled(label, text, paint, 0);
}

std::string settings_text(std::vector<std::string> settings, bool lists_all) {
    constexpr std::size_t most_named = 6;
    const std::size_t count = settings.size();
    if (lists_all || count <= most_named + 1) return joined(settings);
    settings.resize(most_named);
    return fmt::format("{}, and {} more, which `shrink --verbose` lists", joined(settings),
                       count - most_named);
}

std::string changes_text(const FailureFacts& facts) {
    std::vector<std::string> changes = facts.changed;
    if (facts.lists_all_changes) changes.append_range(facts.minor_changes);
    return settings_text(changes, facts.lists_all_changes);
}

std::string commands_text(const FailureFacts& facts, const text::Paint& paint, std::size_t width) {
    // Print `reproduce` first. It needs no generated file, so it works on any machine.
    std::string out = command_row("reproduce", facts.again, paint);
    if (facts.is_unfinished) out += command_row("go on", facts.go_on, paint);
    const bool lists_all = facts.lists_all_commands || facts.look.empty();
    if (lists_all && !facts.story_of.empty())
        out += command_row("this story", facts.story_again, paint);
    if (!facts.doubt.empty())
        return out + labelled("warning",
                              facts.doubt + ". Keep the seed instead, and check with `digest " +
                                  "--twice` that the service is deterministic.",
                              paint, width, text::Tone::Warn);
    out += command_row("timeline", facts.look, paint);
    return lists_all && facts.never_passes.empty() ? out + command_row("keep", facts.keep, paint)
                                                   : out;
}

}  // namespace

void tell_whole_story(Explanation& explanation) {
    if (!explanation.whole_story.empty()) explanation.story = explanation.whole_story;
}

void tell_whole_story(FailureFacts& facts) {
    tell_whole_story(facts.explanation);
    tell_whole_story(facts.before_end);
    facts.lists_all_changes = facts.lists_all_commands = true;
}

std::string baseline_text(Baseline baseline, const std::string& name) {
    const std::string who = name.empty() ? "the baseline" : name;
    switch (baseline) {
        case Baseline::NotAsked:
            return "";
        case Baseline::Held:
            return who + " held: new in this change";
        case Baseline::FailsToo:
            return who + " fails, too: pre-existing";
        case Baseline::FailsOtherwise:
            return who + " fails in another way: this change altered the failure";
        case Baseline::CouldNotTell:
            return who + " gave no answer";
    }
    return "";
}

std::string explanation_text(const Explanation& explanation, const std::vector<std::string>& names,
                             const text::Paint& paint, std::size_t width) {
    std::string out =
        text::wrapped(text::printable(explanation.harm), 0, width, paint, text::Tone::Strong) +
        "\n";
    out += story_text(explanation, names, paint, width);
    out += labelled("versions", explanation.versions, paint, width);
    if (width == 0) width = paragraph_width;
    out += labelled("cause", explanation.cause, paint, width);
    out += labelled("fencing", explanation.fencing, paint, width);
    return out;
}

std::string failure_report(const FailureFacts& facts, const text::Paint& paint, std::size_t width) {
    const auto& property = properties::describe(facts.explanation.property);
    const std::string what = facts.ended.empty()
                                 ? fmt::format("{} {}", property.code, property.name)
                                 : text::printable(facts.ended);
    std::string headline = fmt::format("{} {} seed {}  {}", paint(text::Tone::Bad, "FAIL"),
                                       text::printable(facts.scenario), facts.seed, what);
    if (facts.runs > 0)
        headline += fmt::format("  {} of {} run{}", text::grouped(facts.failed),
                                text::grouped(facts.runs), facts.runs == 1 ? "" : "s");
    if (!facts.note.empty()) headline += fmt::format("  ({})", text::printable(facts.note));
    std::string out = headline + "\n" + labelled("note", facts.control, paint, width) +
                      labelled("story", facts.story_of, paint, width);
    if (facts.ended.empty())
        out += explanation_text(facts.explanation, facts.process_names, paint, width);
    else if (!facts.before_end.story.empty())
        out += explanation_text(facts.before_end, facts.process_names, paint, width);
    out += labelled("shrunk", facts.reduction, paint, width);
    out += labelled("needs", settings_text(facts.needed_settings, facts.lists_all_changes), paint,
                    width);
    out += labelled("simplified", changes_text(facts), paint, width);
    out += labelled("dropped", facts.dropped, paint, width, text::Tone::Warn);
    out += labelled("baseline", baseline_text(facts.baseline, facts.baseline_name), paint, width,
                    facts.baseline == Baseline::Held ? text::Tone::Bad : text::Tone::Plain);
    out += commands_text(facts, paint, width);
    return out + command_row("fingerprint ", facts.fingerprint, paint);
}

}  // namespace lockstep::repro
