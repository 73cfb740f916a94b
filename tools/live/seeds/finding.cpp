#include "tools/live/seeds/finding.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/services.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"
#include "tools/live/explore/fault_player.hpp"
#include "tools/live/seeds/episode_repro.hpp"
#include "tools/live/seeds/seed_advice.hpp"
#include "tools/live/seeds/shrink_episode.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <sstream>
#include <system_error>
#include <utility>

namespace lockstep::adapter {
namespace {

constexpr std::size_t label_width = 11;
constexpr std::size_t story_lines_printed = 12;
constexpr std::size_t story_lines_kept = 30;

/// The line without its numbers, and without the letter of its client.
std::string wording_of(const StoryLine& line) {
    std::string text = line.text;
    if (text.starts_with("client-")) text.erase(0, text.find(' '));
    std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
    return text;
}

std::string headline_of(const Finding& finding) {
    return fmt::format("{}: {}", finding.kind,
                       harness::printable(finding.played.result.verdict.text));
}

EpisodeRepro repro_of(const Finding& finding, const Subject& subject,
                      const SubjectOptions& options) {
    const EpisodeResult& result = finding.played.result;
    std::error_code unknown;
    EpisodeRepro repro;
    repro.story = fmt::format("{}\n\n{}\n`lockstep replay` runs the commands in [live].\n",
                              headline_of(finding), story_text(result.story, story_lines_kept));
    if (!finding.doubt.empty()) repro.story += "Two runs differed, so a replay may not fail.\n";
    repro.options = options;
    repro.folder = std::filesystem::current_path(unknown);
    repro.lease = subject.setup.lease;
    repro.hand_over = subject.setup.hand_over;
    repro.outlives_connection = subject.setup.outlives_connection;
    repro.patience = subject.setup.patience;
    repro.episode = finding.episode;
    repro.programs = programs_of(subject.setup, result.inputs);
    repro.kind = result.kind;
    repro.digest = digest_text(result.digest);
    repro.build = harness::build_id();
    repro.version = harness::own_version();
    return repro;
}

/// Plays what the file says, and keeps the timeline of that run. Returns a doubt, or "".
std::string replay_file(Finding& finding, Runner runner) {
    const auto repro = load_episode_repro(finding.repro);
    const auto subject = repro ? subject_of(repro.value(), finding.repro) : repro.error();
    if (!subject) return "The repro cannot be read: " + subject.error().message;
    runner.subject = subject.value();
    const std::string stem = std::filesystem::path(finding.repro).replace_extension();
    const auto replayed = runner.play({repro.value().episode, stem});
    if (!replayed) return "The repro was not replayed, because of an interruption.";
    finding.stem = stem;
    if (!finding.doubt.empty())
        return finding.doubt + "\nThe timeline and the log are those of another run.";
    return is_same_run(finding.played, *replayed) ? "" : doubt_about(runner, finding.episode);
}

}  // namespace

std::string doubt_about(const Runner& runner, const Episode& episode) {
    return "NOT DETERMINISTIC: two runs of this seed differed, so a replay may end otherwise.\n" +
           runner.difference_in(episode);
}

void work_out(Finding& finding, const Runner& runner, const SubjectOptions& options,
              const harness::ShrinkOptions* shrinking, const ReproPlace& place) {
    if (finding.played.repeats == false) {
        finding.doubt = doubt_about(runner, finding.episode);
    } else if (shrinking != nullptr) {
        ShrunkEpisode shrunk =
            shrink_episode(runner, {finding.episode, finding.played.result}, *shrinking);
        finding.episode = std::move(shrunk.failure.episode);
        finding.played.result = std::move(shrunk.failure.result);
        finding.reduction = std::move(shrunk.reduction);
        for (const sim::Fault& fault : finding.episode.faults) {
            const bool is_shut_down = finding.episode.shuts_down &&
                                      fault.kind == sim::FaultKind::CrashKill &&
                                      !aims_at_server(fault, runner.subject.setup);
            finding.faults.push_back(fmt::format("from {}: {}{}", harness::span_text(fault.start),
                                                 fault.label(),
                                                 is_shut_down ? ", by SIGTERM" : ""));
        }
    }
    finding.advice = advice_for(runner, finding.episode, finding.played.result);
    std::string kind = finding.kind;
    std::ranges::replace(kind, '/', '-');
    const auto path = harness::keep_repro_text(
        to_toml(repro_of(finding, runner.subject, options)), place.directory,
        place.name.empty()
            ? fmt::format("{}-{}-{}.toml", short_name_of(options), kind, finding.seed)
            : place.name);
    if (!path) {
        finding.doubt += fmt::format("{}{}: {}", finding.doubt.empty() ? "" : "\n",
                                     path.error().file, path.error().message);
        return;
    }
    finding.repro = path.value();
    finding.doubt = replay_file(finding, runner);
    finding.again =
        finding.doubt.empty()
            ? fmt::format("{} replay {}", harness::program_word(harness::program_name()),
                          harness::shell_path(finding.repro))
            : "";
}

std::string story_text(const std::vector<StoryLine>& story, std::size_t most) {
    constexpr std::size_t most_alike = 2;
    std::map<std::string, std::size_t> counts;
    for (const StoryLine& line : story) ++counts[wording_of(line)];
    std::vector<bool> is_told(story.size());
    // A run may go on long after its violation.
    const auto violation = static_cast<std::size_t>(
        std::ranges::find_if(story, &StoryLine::is_violation) - story.begin());
    const std::size_t end = std::min(story.size(), std::max(most, violation + 1 + most / 4));
    for (std::size_t i = end, told = 0; i-- > 0 && told < most + most / 2;) {
        is_told[i] = told < most || counts[wording_of(story[i])] <= most_alike;
        if (is_told[i]) ++told;
    }
    std::string text;
    for (std::size_t i = 0; i < story.size(); ++i) {
        if (is_told[i])
            text += fmt::format("  {:>9}  {}\n", harness::seconds_text(story[i].at.ns),
                                harness::printable(story[i].text));
        else if (i == 0 || is_told[i - 1])
            text += fmt::format("  {:>9}\n", "...");
    }
    return text;
}

std::string labelled(std::string_view label, const std::string& text, std::size_t width) {
    std::string out;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line); label = "")
        out += fmt::format(
            "  {:<{}}{}\n", label, label_width,
            width == 0 ? harness::printable(line)
                       : harness::wrapped(harness::printable(line), label_width + 2, width));
    return out;
}

std::string files_text(const std::string& stem) {
    std::string text;
    std::error_code unknown;
    for (const auto& [label, ending] :
         {std::pair{"timeline", ".html"}, {"history", ".jsonl"}, {"log", ".log"}})
        if (!stem.empty() && std::filesystem::exists(stem + ending, unknown))
            text += labelled(label, stem + ending);
    return text;
}

std::string finding_text(const Finding& finding, const harness::Printing& printing) {
    const EpisodeResult& result = finding.played.result;
    std::string text = fmt::format(
        "{} seed {}  {}\n{}", printing.paint(harness::Tone::Bad, "FAIL"), finding.seed,
        headline_of(finding),
        story_text(result.story, printing.verbose ? result.story.size() : story_lines_printed));
    text += labelled("details", result.verdict.details);
    text += labelled("shrunk", finding.reduction, printing.width);
    if (!finding.reduction.empty())
        text += labelled("faults",
                         finding.faults.empty() ? "none is needed" : joined(finding.faults, "\n"),
                         printing.width);
    return text + labelled("change", finding.advice, printing.width) +
           labelled("warning", finding.doubt) +
           (finding.again.empty() ? labelled("repro", finding.repro) : "") +
           files_text(finding.stem) + labelled("reproduce", finding.again);
}

}  // namespace lockstep::adapter
