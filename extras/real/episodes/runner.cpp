#include "extras/real/episodes/runner.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/drivers/child_run.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/engine/simulated/simulated_engine.hpp"
#include "harness/explore/stop_signals.hpp"

#include <fstream>
#include <sys/resource.h>
#include <system_error>
#include <unistd.h>

namespace lockstep::real {
namespace {

namespace fs = std::filesystem;
using WallClock = std::chrono::steady_clock;

Duration processor_time_of_children() {
    rusage usage{};
    ::getrusage(RUSAGE_CHILDREN, &usage);
    return seconds(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           microseconds(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

std::string notice_in(const fs::path& runs) {
    std::string line;
    for (const auto& run : fs::directory_iterator(runs))
        if (std::ifstream file(run.path() / "notice"); std::getline(file, line) && !file.eof())
            return line;
    return "";
}

std::optional<Result<std::string>> call_in_child(
    const Workers& workers, const std::function<std::string(const EpisodeFiles&)>& body,
    const KeptFiles& kept) try {
    const fs::path own = workers.folder / "runs" / fmt::format("{:07}", ::getpid());
    const EpisodeFiles files{ChildRun::world_in(own),
                             kept.stem.empty() ? (own / "run").string() : kept.stem,
                             !kept.stem.empty(), kept.trace, own / "notice"};
    Setup setup;
    setup.store = workers.store();
    for (;;) {
        const bool was_warm = has_filled_caches(setup);
        ChildRun run(own, [&] { return body(files); });
        const auto end = std::min(WallClock::now() + workers.watchdog,
                                  workers.deadline.value_or(WallClock::time_point::max()));
        if (!run.wait([&] { return harness::StopSignals::caught() || WallClock::now() >= end; }))
            return std::nullopt;
        Result<std::string> result = run.answer();
        if (!result || was_warm || !has_filled_caches(setup)) return result;
    }
} catch (const std::system_error& error) {
    return Error{error.what(), {}};
}

}  // namespace

bool is_same_run(const Played& one, const Played& other) {
    for (const Played* played : {&one, &other}) throw_if_own_bug(played->result.error);
    return one.has_verdict() && other.has_verdict() && one.result.digest == other.result.digest &&
           one.result.kind == other.result.kind;
}

std::string digest_text(std::uint64_t digest) {
    return fmt::format("{:016x}", digest);
}

Result<WorkFolder> Workers::make_folder() {
    auto work = WorkFolder::make();
    if (!work) return work;
    folder = work.value().path();
    fs::create_directory(folder / "runs");
    fs::permissions(folder / "runs", fs::perms::others_exec, fs::perm_options::add);
    return work;
}

Workers::Answer Workers::call_apart(const std::function<std::string(const EpisodeFiles&)>& body,
                                    const KeptFiles& kept) const {
    const Duration before = processor_time_of_children();
    auto packed = call_in_child(*this, body, kept);
    return {std::move(packed), processor_time_of_children() - before};
}

harness::Exploration Workers::call_all(
    harness::ExplorePlan plan, const std::function<std::string(std::uint64_t)>& in_worker,
    const std::function<void(std::uint64_t, const Result<std::string>&)>& on_answer,
    const OnProgress& on_progress) const {
    plan.jobs = jobs;
    // Each run has its own watchdog. A seed may be run twice.
    plan.watchdog = watchdog * 2 + std::chrono::minutes(1);
    harness::Exploration exploration = harness::run_packed_jobs(
        plan,
        [&](std::size_t, std::uint64_t seed) { return harness::PackedResult{in_worker(seed)}; },
        [&](std::size_t, const harness::PackedResult& result) {
            if (result.value)
                on_answer(result.run.seed, *result.value);
            else
                on_answer(result.run.seed, Error{own_bug(result.run.end_detail), {}});
        },
        [&](const harness::ExploreProgress& progress) {
            if (on_progress) on_progress(progress);
            if (on_notice) on_notice(notice_in(folder / "runs"));
            if (on_wait) on_wait();
        });
    // A worker that was ended in the middle of a run has left its files.
    std::error_code ignored;
    for (const auto& left : fs::directory_iterator(folder / "runs")) fs::remove_all(left, ignored);
    return exploration;
}

std::string Workers::difference_in(
    const Secrets& secrets,
    const std::function<std::optional<Played>(const KeptFiles&)>& play) const {
    return where_runs_differ(folder / "run", secrets, [&](const fs::path& trace) {
        const std::optional<Played> played = play({"", trace});
        if (played) throw_if_own_bug(played->result.error);
        return played.has_value();
    });
}

}  // namespace lockstep::real
