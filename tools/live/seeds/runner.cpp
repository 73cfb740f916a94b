#include "tools/live/seeds/runner.hpp"

#include "core/base/format.hpp"
#include "harness/explore/stop_signals.hpp"
#include "tools/live/drivers/child_run.hpp"
#include "tools/live/drivers/own_bug.hpp"
#include "tools/live/simulated/simulated_engine.hpp"
#include "tools/verify/run/application_run.hpp"

#include <sys/resource.h>
#include <system_error>
#include <tuple>
#include <unistd.h>
#include <utility>

namespace lockstep::harness {

static auto members_of(FaultCount& one) {
    return std::tie(one.kind, one.planned, one.started, one.missed);
}

}  // namespace lockstep::harness

namespace lockstep::sim {

static auto members_of(Aim& one) {
    return std::tie(one.by, one.name);
}
static auto members_of(Trigger& one) {
    return std::tie(one.on, one.what, one.where, one.nth);
}
/// Real programs have no use for the other members.
static auto members_of(Fault& one) {
    return std::tie(one.kind, one.aim, one.peers, one.direction, one.trigger, one.start,
                    one.duration, one.ppm, one.amount);
}

}  // namespace lockstep::sim

namespace lockstep::adapter {

static auto members_of(Episode& one) {
    auto& [seed, clients, length, faults, shuts_down, aims_at_timers, starts, jitters, choices,
           evidence] = one;
    return std::tie(seed, clients, length, faults, shuts_down, aims_at_timers, starts, jitters,
                    choices, evidence);
}

static auto members_of(Played& one) {
    return std::tie(one.result, one.processor, one.timed_out, one.repeats, one.episode);
}

namespace {

struct Measures {
    Duration lease, hand_over, patience;
    bool outlives_connection = false;
};

auto members_of(Measures& one) {
    return std::tie(one.lease, one.hand_over, one.patience, one.outlives_connection);
}

namespace fs = std::filesystem;
using WallClock = std::chrono::steady_clock;

Played played_with_error(std::string error) {
    Played played;
    played.result.error = std::move(error);
    return played;
}

Duration processor_time_of_children() {
    rusage usage{};
    ::getrusage(RUSAGE_CHILDREN, &usage);
    return seconds(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           microseconds(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

/// Calls the function in a ChildRun. Returns nothing if that takes too long, or after Ctrl-C.
template <class Value>
std::optional<Result<Value>> call_apart(
    const Runner& runner, const std::function<Value(const Subject&, EpisodeFiles)>& body) try {
    const fs::path own = runner.folder / "runs" / fmt::format("{:07}", ::getpid());
    Subject subject = runner.subject;
    subject.setup.store = runner.folder / "store";
    for (;;) {
        const bool was_warm = has_filled_caches(subject.setup);
        ChildRun run(own, [&] {
            return live::packed(body(subject, {ChildRun::world_in(own), own / "run"}));
        });
        const auto began = WallClock::now();
        const auto gives_up = [&] {
            return harness::StopSignals::caught() ||
                   std::chrono::duration_cast<std::chrono::milliseconds>(WallClock::now() -
                                                                         began) >= runner.watchdog;
        };
        if (!run.wait(gives_up)) return std::nullopt;
        Result<Value> result = run.result<Value>();
        if (!result || was_warm || !has_filled_caches(subject.setup)) return result;
    }
} catch (const std::system_error& error) {
    return Error{error.what(), {}};
}

/// The workers pass on a harness::Outcome. Its text carries our results.
harness::Outcome carrying(Played played) {
    harness::Outcome outcome;
    outcome.end_detail = live::packed(std::move(played));
    return outcome;
}

}  // namespace

bool is_same_run(const Played& one, const Played& other) {
    for (const Played* played : {&one, &other}) throw_if_own_bug(played->result.error);
    return one.has_verdict() && other.has_verdict() && one.result.digest == other.result.digest &&
           one.result.kind == other.result.kind;
}

Result<live::WorkFolder> Runner::make_folder() {
    auto work = live::WorkFolder::make();
    if (!work) return work;
    folder = work.value().path();
    fs::create_directory(folder / "runs");
    fs::permissions(folder / "runs", fs::perms::others_exec, fs::perm_options::add);
    return work;
}

Played Runner::play_in_worker(const Take& take) const {
    const Duration before = processor_time_of_children();
    const auto result =
        call_apart<EpisodeResult>(*this, [&](const Subject& tested, EpisodeFiles files) {
            if (!take.stem.empty()) files.stem = take.stem;
            files.has_timeline = !take.stem.empty();
            files.trace = take.trace;
            return verify::play_any_episode(tested, take.episode, files);
        });
    Played played{.result = {}, .timed_out = !result};
    if (result)
        played = *result ? Played{result->value()} : played_with_error(result->error().message);
    played.processor = processor_time_of_children() - before;
    return played;
}

harness::Exploration Runner::play_all(
    harness::ExplorePlan plan, const std::function<Played(std::uint64_t)>& in_worker,
    const std::function<void(std::uint64_t, Played)>& on_played,
    const std::function<void(const harness::ExploreProgress&)>& on_progress) const {
    plan.jobs = jobs;
    // Each run has its own watchdog. A seed may be run twice.
    plan.watchdog = watchdog * 2 + std::chrono::minutes(1);
    harness::Exploration exploration = harness::explore(
        plan, [&](std::size_t, std::uint64_t seed) { return carrying(in_worker(seed)); },
        [&](std::size_t, const harness::Outcome& outcome) {
            on_played(outcome.seed, outcome.end == harness::End::Finished
                                        ? live::unpacked<Played>(outcome.end_detail)
                                        : played_with_error(own_bug(outcome.end_detail)));
        },
        [&](const harness::ExploreProgress& progress) {
            if (on_progress) on_progress(progress);
            if (on_wait) on_wait();
        });
    // A worker that was ended in the middle of a run has left its files.
    std::error_code ignored;
    for (const auto& left : fs::directory_iterator(folder / "runs")) fs::remove_all(left, ignored);
    return exploration;
}

std::optional<Played> Runner::play(const Take& take) const {
    harness::ExplorePlan plan;
    plan.seeds = 1;
    std::optional<Played> played;
    play_all(
        plan, [&](std::uint64_t) { return play_in_worker(take); },
        [&](std::uint64_t, Played one) { played = std::move(one); });
    return played;
}

std::optional<Error> Runner::survey() {
    if (subject.application) return std::nullopt;
    const auto measures = call_apart<Measures>(*this, [](const Subject& tested,
                                                         const EpisodeFiles& files) {
        const Setup setup = surveyed(tested, files).setup;
        return Measures{setup.lease, setup.hand_over, setup.patience, setup.outlives_connection};
    });
    if (harness::StopSignals::caught()) return Error{"interrupted", {}};
    if (!measures)
        return Error{
            "the first run, which measures the lease, did not end in time; raise --watchdog", {}};
    if (!*measures) return measures->error();
    const auto [lease, hand_over, patience, outlives_connection] = measures->value();
    subject.setup.outlives_connection = outlives_connection;
    subject.setup.lease = lease;
    subject.setup.hand_over = hand_over;
    subject.setup.patience = patience;
    return std::nullopt;
}

std::string Runner::difference_in(const Episode& episode) const {
    return where_runs_differ(folder / "run", [&](const fs::path& trace) {
        const std::optional<Played> played = play({episode, "", trace});
        if (played) throw_if_own_bug(played->result.error);
        return played.has_value();
    });
}

}  // namespace lockstep::adapter
