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
#include "tools/verify/model/fault_text.hpp"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

namespace lockstep::adapter {
namespace {

constexpr std::size_t story_lines_printed = 10;
constexpr std::size_t story_lines_kept = 30;

std::string headline_of(const Finding& finding) {
    return fmt::format("{}: {}", finding.kind,
                       harness::printable(finding.played.result.verdict.text));
}

std::string failure_line(const Finding& finding, const harness::Printing& printing) {
    return fmt::format("{}{}  {}\n", printing.paint(harness::Tone::Bad, "FAIL"),
                       finding.is_of_case ? "" : fmt::format(" seed {}", finding.seed),
                       headline_of(finding));
}

std::string way_to_repeat(const Finding& finding) {
    return finding.again.empty() ? labelled("repro", finding.repro)
                                 : labelled("reproduce", finding.again);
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
    if (subject.application) repro.calm = subject.application->calm;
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
        finding.advice = std::move(shrunk.cause);
        for (const verify::RequestFault& fault : finding.episode.choices.faults)
            finding.faults.push_back(text_of(fault, runner.subject.setup.client_names));
        for (const sim::Fault& fault : finding.episode.faults) {
            const bool is_shut_down = finding.episode.shuts_down &&
                                      fault.kind == sim::FaultKind::CrashKill &&
                                      !aims_at_server(fault, runner.subject.setup);
            finding.faults.push_back(fmt::format("from {}: {}{}", harness::span_text(fault.start),
                                                 fault.label(),
                                                 is_shut_down ? ", by SIGTERM" : ""));
        }
    }
    finding.is_of_case = runner.subject.application.has_value();
    if (!runner.subject.application)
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

std::string files_text(const std::string& stem, bool is_verbose) {
    std::string text;
    std::error_code unknown;
    for (const auto& [label, ending] :
         {std::pair{"timeline", ".html"}, {"history", ".jsonl"}, {"log", ".log"}})
        if (!stem.empty() && std::filesystem::exists(stem + ending, unknown) &&
            (is_verbose || std::string_view(label) != "history"))
            text += labelled(label, stem + ending);
    return text;
}

std::string finding_text(const Finding& finding, const harness::Printing& printing) {
    const EpisodeResult& result = finding.played.result;
    const std::size_t width = report_width(printing);
    const bool is_verbose = printing.verbose;
    std::string text = failure_line(finding, printing) +
                       (is_verbose ? whole_story_text(result.story)
                                   : story_text(result.story, story_lines_printed));
    // The last lines of a client that still runs rarely say why it is stuck.
    if (is_verbose || result.verdict.outcome != Outcome::Stuck ||
        !result.verdict.details.starts_with("The last lines of client"))
        text += labelled(
            "details", is_verbose ? result.verdict.details : brief_details(result.verdict.details),
            width);
    text += labelled("shrunk", finding.reduction, width);
    if (!finding.reduction.empty() && (is_verbose || finding.faults.empty()))
        text += labelled("faults",
                         finding.faults.empty() ? "none is needed" : joined(finding.faults, "\n"),
                         width);
    return text + labelled("cause", finding.advice, width) + labelled("warning", finding.doubt) +
           files_text(finding.stem, is_verbose) + way_to_repeat(finding);
}

std::string brief_finding_text(const Finding& finding, const harness::Printing& printing) {
    return failure_line(finding, printing) +
           labelled("warning", finding.doubt.substr(0, finding.doubt.find('\n'))) +
           way_to_repeat(finding);
}

}  // namespace lockstep::adapter
