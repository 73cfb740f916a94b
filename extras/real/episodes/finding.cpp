#include "extras/real/episodes/finding.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/common/private_files.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

namespace lockstep::real {
namespace {

constexpr std::size_t story_lines_printed = 10;
constexpr std::size_t story_lines_kept = 30;

std::string headline_of(const Finding& finding) {
    return fmt::format("{}: {}", finding.kind, text::printable(finding.played.result.verdict.text));
}

std::string failure_line(const Finding& finding, const text::Printing& printing) {
    return fmt::format("{}{}  {}\n",
                       finding.excuse.empty() ? printing.paint(text::Tone::Bad, "FAIL")
                                              : printing.paint(text::Tone::Warn, "INCONCLUSIVE"),
                       finding.names_seed ? fmt::format(" seed {}", finding.run) : "",
                       headline_of(finding));
}

std::string way_to_repeat(const Finding& finding) {
    return finding.again.empty() ? labelled("repro", finding.repro)
                                 : labelled("reproduce", finding.again);
}

/// Notes the result of the example in its repro.
void record(const Finding& finding, Repro& repro) {
    const EpisodeResult& result = finding.played.result;
    std::error_code unknown;
    repro.story = fmt::format("{}\n\n{}\n`lockstep replay` runs the commands in [live].\n",
                              headline_of(finding), story_text(result.story, story_lines_kept));
    if (!finding.doubt.empty()) repro.story += "Two runs differed, so a replay may not fail.\n";
    repro.folder = std::filesystem::current_path(unknown);
    repro.programs = programs_of(repro.setup(), result.inputs);
    repro.kind = result.kind;
    repro.digest = digest_text(result.digest);
    repro.build = harness::build_id();
    repro.version = repro::own_version();
}

/// A repro has the commands as they were typed, so only its owner may read it.
Result<std::string> keep_privately(const std::string& text, const std::string& directory,
                                   const std::string& name) {
    std::error_code reported_below;
    std::filesystem::create_directories(directory, reported_below);
    const PrivateFiles scope;
    return repro::keep_repro_text(text, directory, name);
}

/// Plays what the file says, and keeps the timeline of that run. Returns a doubt, or "".
std::string replay_file(Finding& finding, const Workers& workers) {
    const std::unique_ptr<Repro> repro = finding.example->blank();
    auto read = repro->read(finding.repro);
    if (read) read = repro->prepare(finding.repro);
    if (!read) return "The repro cannot be read: " + read.error().message;
    const std::string stem = std::filesystem::path(finding.repro).replace_extension();
    const auto replayed = repro->play(workers, {stem});
    if (!replayed) return finding.doubt;
    finding.stem = stem;
    if (!finding.doubt.empty())
        return finding.doubt + "\nThe timeline and the log are those of another run.";
    return is_same_run(finding.played, *replayed) ? "" : doubt_about(workers, *repro);
}

}  // namespace

std::string doubt_about(const Workers& workers, const Repro& repro) {
    return "NOT DETERMINISTIC: two runs of this seed differed, so a replay may end otherwise.\n" +
           workers.difference_in(repro.setup().secrets(),
                                 [&](const KeptFiles& kept) { return repro.play(workers, kept); });
}

void work_out(Finding& finding, const Workers& workers, const repro::ShrinkOptions* shrinking,
              const ReproPlace& place) {
    Repro& example = *finding.example;
    if (finding.played.repeats == false) finding.doubt = doubt_about(workers, example);
    if (!harness::StopSignals::caught())
        example.explain(finding, workers, finding.doubt.empty() ? shrinking : nullptr);
    record(finding, example);
    std::string kind = finding.kind;
    std::ranges::replace(kind, '/', '-');
    const auto path = keep_privately(
        example.text(), place.directory,
        place.name.empty() ? fmt::format("{}-{}-{}.toml", example.words().name,
                                         finding.excuse.empty() ? kind : "set-aside", finding.run)
                           : place.name);
    if (!path) {
        finding.doubt += fmt::format("{}{}: {}", finding.doubt.empty() ? "" : "\n",
                                     path.error().file, path.error().message);
        return;
    }
    finding.repro = path.value();
    if (!harness::StopSignals::caught()) finding.doubt = replay_file(finding, workers);
    finding.again = finding.doubt.empty()
                        ? fmt::format("{} replay {}", text::program_word(harness::program_name()),
                                      text::shell_path(finding.repro))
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

std::string finding_text(const Finding& finding, const text::Printing& printing) {
    const EpisodeResult& result = finding.played.result;
    const std::size_t width = report_width(printing);
    const bool is_verbose = printing.verbose;
    std::string text = failure_line(finding, printing) +
                       (is_verbose ? whole_story_text(result.story)
                                   : story_text(result.story, story_lines_printed));
    if (is_verbose || !result.verdict.has_idle_details)
        text += labelled(
            "details", is_verbose ? result.verdict.details : brief_details(result.verdict.details),
            width);
    text += labelled("shrunk", finding.reduction, width);
    if (!finding.reduction.empty() && (is_verbose || finding.faults.empty()))
        text += labelled("faults",
                         finding.faults.empty() ? "none is needed" : joined(finding.faults, "\n"),
                         width);
    return text + labelled("excuse", finding.excuse, width) +
           labelled("cause", finding.advice, width) + labelled("warning", finding.doubt) +
           files_text(finding.stem, is_verbose) + way_to_repeat(finding);
}

std::string brief_finding_text(const Finding& finding, const text::Printing& printing) {
    return failure_line(finding, printing) +
           labelled("excuse", finding.excuse, report_width(printing)) +
           labelled("warning", finding.doubt.substr(0, finding.doubt.find('\n'))) +
           way_to_repeat(finding);
}

}  // namespace lockstep::real
