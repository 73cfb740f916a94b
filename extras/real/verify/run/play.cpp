#include "extras/real/verify/run/play.hpp"

#include "core/base/format.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/verify/run/application_run.hpp"
#include "extras/real/verify/run/calm_runs.hpp"
#include "extras/real/verify/run/site.hpp"

#include <algorithm>
#include <fstream>
#include <map>
#include <sstream>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// Without time skips, the whole run is limited to `longest_unskipped`. A recovery gets at most 3/4
/// of this limit, to leave time for the normal work before it.
constexpr Duration longest_unskipped_recovery = longest_unskipped * 3 / 4;

bool is_a_pass(const RunResult& result) {
    return result.error.empty() && result.verdict.outcome == real::Outcome::Passed;
}

/// Checks that the workers repaired the wrong data, and that the data did not merely expire.
/// `patient` is a run that passed when its workers got the extra time `longest`.
///
/// The function repeats the run, but lets the extra time pass without any work. If that run fails,
/// the workers made the repair, and `patient` is returned. Otherwise the function tries the same
/// comparison with shorter times. Returns std::nullopt if it finds no proof of a repair.
std::optional<Observed> true_recovery(Duration longest, Observed patient, const Subject& subject,
                                      const Episode& episode, const EpisodeFiles& files,
                                      real::Outcome failure) {
    const auto passing = [&](Patience patience) -> std::optional<Observed> {
        RunResult result =
            play_once(subject, episode, {files.folder, files.folder / "patient"}, patience);
        if (!is_a_pass(result)) return std::nullopt;
        result.observed.recovery = Recovery{patience.recovery};
        return std::move(result.observed);
    };
    patient.recovery = Recovery{longest};
    if (failure == real::Outcome::Crashed || !passing({.idle = longest})) return patient;
    for (const Duration shorter : shorter_pauses)
        if (shorter < longest && !passing({.idle = shorter})) return passing({.recovery = shorter});
    return std::nullopt;
}

/// Tells the user that the failed run is repeated with more time, to see if the workers recover.
/// This can take minutes of processor time.
void announce_wait(const RunResult& failure, Duration longest, const EpisodeFiles& files) {
    const std::string& complaint = failure.observed.complaint;
    std::ofstream(files.notice) << fmt::format(
        "{}{}. Waiting for a late recovery, for up to {} of simulated time. With "
        "--longest-recovery 0s, this is a failure at once\n",
        failure.verdict.outcome == real::Outcome::CheckFailed ? "the check has failed"
                                                              : failure.verdict.text,
        complaint.empty() ? "" : " with `" + shortened(complaint, 80) + "`", length_text(longest));
}

/// `later` is the failed run repeated with more time. If it fails in a different way, copies its
/// story (the list of events in the report) into `failure`, and returns true.
///
/// The longer story is more useful, because it shows which work is lost and not merely late.
/// `failure` keeps its outcome and digest, because replays are compared with them.
bool take_later_story(RunResult& failure, RunResult later, Duration recovery) {
    if (!later.error.empty() || !is_failure(later.verdict.outcome)) return false;
    const std::string skipped =
        later.observed.skip
            ? fmt::format(
                  " Lockstep skipped most of that time. Without skips, it waits for at most {}.",
                  length_text(longest_unskipped_recovery))
            : "";
    // The search repeats such a failure without skips. An unasked one has come after an hour.
    if (!failure.observed.skip &&
        (!later.observed.has_unasked_pause || later.verdict.outcome != failure.verdict.outcome))
        failure.observed.skip = later.observed.skip;
    if (later.verdict.outcome == failure.verdict.outcome &&
        later.observed.complaint == failure.observed.complaint) {
        failure.verdict.details =
            fmt::format("It also fails with {} more than --for.{}", length_text(recovery), skipped);
        return false;
    }
    failure.verdict.details =
        fmt::format("The story shows what is still wrong with {} more than --for.{}",
                    length_text(recovery), skipped);
    failure.story = std::move(later.story);
    failure.observed.places = std::move(later.observed.places);
    failure.observed.hints = std::move(later.observed.hints);
    failure.observed.steps = std::move(later.observed.steps);
    return true;
}

/// Repeats the failed run, giving the workers each extra time in `recoveries` in turn. If they
/// recover, changes `result` to a pass.
///
/// The repeated runs overwrite the log and timeline files. Returns false if these files no longer
/// match `result`.
bool await_recovery(RunResult& result, const std::vector<Duration>& recoveries,
                    const Subject& subject, const Episode& episode, const EpisodeFiles& files) {
    for (const Duration& longest : recoveries) {
        RunResult later =
            play_once(subject, episode, {files.folder, files.stem, files.has_timeline},
                      {.recovery = longest});
        if (!is_a_pass(later)) {
            if (&longest == &recoveries.back())
                return take_later_story(result, std::move(later), longest);
        } else if (auto patient = true_recovery(longest, std::move(later.observed), subject,
                                                episode, files, result.verdict.outcome)) {
            result.excused = std::exchange(result.verdict, {.caveats = result.verdict.caveats});
            result.observed = *std::move(patient);
            result.kind.clear();
            break;
        }
    }
    return recoveries.empty();
}

/// Finds the kinds of requests that first appear after the normal end of the run (option --for).
/// Returns how long after that end each kind appeared. The key is Hint::shape.
std::map<std::uint64_t, Duration> late_news(const Observed& of) {
    std::map<std::uint64_t, Duration> all;
    for (const Hint& hint : of.hints)
        if (const auto place = hint.first_receive ? hint.first_receive : hint.first_send;
            place && hint.is_new && of.places[*place].at > of.overtime_from)
            all[hint.shape] = of.places[*place].at - of.overtime_from;
    return all;
}

/// Writes or removes a WatchedEpisode::failure_file. Its reader never sees a part of the file.
void keep_failure(const RunResult& result, const std::filesystem::path& file) {
    if (file.empty()) return;
    if (!result.error.empty() || !is_failure(result.verdict.outcome)) {
        std::filesystem::remove(file);
        return;
    }
    RunResult brief{result, {}};
    brief.observed.has_unasked_pause = result.observed.has_unasked_pause;
    const std::string draft = file.string() + ".part";
    if ((std::ofstream(draft) << lockstep::packed(brief)).flush())
        std::filesystem::rename(draft, file);
}

}  // namespace

std::vector<Duration> recoveries_between(Duration shortest, Duration longest) {
    std::vector<Duration> all{seconds(30), seconds(120), seconds(900), usual_longest_pause};
    std::erase_if(all, [&](Duration one) { return one <= shortest || one >= longest; });
    return all;
}

Episode working_longer(const Application& application, Duration more) {
    Episode episode = together(application);
    episode.more_work = more;
    return episode;
}

Episode failing_without_skips(const Application& application, Episode episode, Duration from) {
    episode.unskipped_from = from;
    episode.is_hasty = true;
    const Duration longest = std::min(application.longest_recovery(), longest_unskipped_recovery);
    episode.recoveries = recoveries_between({}, longest);
    if (longest > Duration()) episode.recoveries.push_back(longest);
    return episode;
}

std::optional<Episode> recovering_without_skips(Episode episode, const Observed& recovered) {
    if (!recovered.recovery || !recovered.skip || !may_have_ended_lease(*recovered.skip))
        return std::nullopt;
    episode.unskipped_from = recovered.skip->from;
    episode.is_hasty = true;
    episode.recoveries = {std::min(recovered.recovery->given, longest_unskipped_recovery)};
    return episode;
}

bool does_usual_work_late(const Observed& run, const Observed& first) {
    const auto late = late_news(run);
    return std::ranges::any_of(
        first.hints, [&](const Hint& hint) { return hint.changes && late.contains(hint.shape); });
}

void set_last_news(Observed& run, const Observed& longer) {
    if (!run.recovery) return;
    const auto usual = late_news(longer);
    for (const auto& [shape, after] : late_news(run))
        if (!usual.contains(shape))
            run.recovery->last_news = std::max(run.recovery->last_news, after);
}

RunResult play_episode(const Subject& subject, const Episode& episode, const EpisodeFiles& files) {
    return play_episode(subject, WatchedEpisode{episode, {}}, files);
}

std::optional<RunResult> take_failure(const std::filesystem::path& file) {
    std::ostringstream text;
    if (!(text << std::ifstream(file).rdbuf())) return std::nullopt;
    std::filesystem::remove(file);
    return lockstep::unpacked<RunResult>(text.str());
}

RunResult play_episode(const Subject& subject, const WatchedEpisode& watched,
                       const EpisodeFiles& files) {
    using real::Outcome;
    const Episode& episode = watched.episode;
    const Application& application = subject.application;
    RunResult result;
    result.error = why_episode_cannot_play(subject, episode);
    if (!result.error.empty()) return result;
    result = play_once(subject, episode, files, {.recovery = episode.more_work});
    if (episode.more_work > Duration()) return result;
    keep_failure(result, watched.failure_file);
    const Patience first{.pauses_only_if_allowed = is_users_objection(result.verdict.outcome) &&
                                                   result.observed.has_unasked_pause};
    if (first.pauses_only_if_allowed) {
        result = play_once(subject, episode, files, first);
        keep_failure(result, watched.failure_file);
    }
    const Outcome outcome = result.verdict.outcome;
    const bool was_disturbed = (episode.has_faults() && !episode.choices.has_faults_after_work) ||
                               result.observed.longest_hold > longest_hiccup;
    if ((outcome != Outcome::CheckFailed && outcome != Outcome::Crashed) || !was_disturbed ||
        application.stop_after == Duration())
        return result;
    std::vector<Duration> recoveries = episode.recoveries;
    if (!episode.is_hasty && application.longest_recovery() > Duration()) {
        recoveries.push_back(application.longest_recovery());
        announce_wait(result, recoveries.back(), files);
    }
    if (!await_recovery(result, recoveries, subject, episode, files) && files.has_timeline)
        play_once(subject, episode, {files.folder, files.stem, true}, first);
    return result;
}

std::string why_episode_cannot_play(const Subject& subject, const Episode& episode) {
    const std::size_t programs = subject.application.programs();
    if (episode.clients != programs && episode.clients != 0)
        return fmt::format("found {} clients; expected {}, one for each worker and service",
                           episode.clients, programs);
    for (const sim::Fault& fault : episode.faults) {
        if (fault.trigger)
            return fmt::format(
                "{}: expected a pause or a crash-kill at when.message = \"request\" or \"reply\", "
                "a delay at a request, or a reset at a reply; and when.at = \"worker-a\" to \"{}\"",
                fault.label(), subject.setup.client_names.at(subject.application.workers() - 1));
        if (fault.aim.by == sim::Aim::By::Role)
            return fmt::format(
                "{}: expected the name of a worker or server, such as worker-a or n1",
                fault.label());
    }
    if (episode.choices.is_serial && std::ranges::any_of(episode.choices.faults, holds_send))
        return "found a pause, a failover or a late request at a send of a serial run; expected it "
               "at a "
               "receive, or serial = false";
    return why_unplayable(episode.faults, subject.setup, episode.clients);
}

}  // namespace lockstep::real::verify
