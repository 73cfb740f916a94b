#include "tools/live/seeds/runner.hpp"

#include "core/base/codec.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/explore/worker.hpp"
#include "tools/live/common/system.hpp"
#include "tools/sandbox/world.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <exception>
#include <poll.h>
#include <span>
#include <sys/resource.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::adapter {
namespace {

namespace fs = std::filesystem;
using WallClock = std::chrono::steady_clock;

std::string bytes_text(const Writer& out) {
    return {reinterpret_cast<const char*>(out.bytes().data()), out.size()};
}

Reader reader_of(const std::string& bytes) {
    return Reader(std::as_bytes(std::span(bytes)));
}

void put_texts(Writer& out, const std::vector<std::string>& texts) {
    out.varint(texts.size());
    for (const std::string& text : texts) out.text(text);
}

std::vector<std::string> get_texts(Reader& in) {
    std::vector<std::string> texts;
    for (auto n = in.count(); n > 0 && !in.failed(); --n) texts.push_back(in.text());
    return texts;
}

std::string encoded(const Played& played) {
    const EpisodeResult& result = played.result;
    Writer out;
    out.duration(played.processor);
    out.boolean(played.timed_out);
    out.boolean(played.repeats.has_value());
    out.boolean(played.repeats.value_or(false));
    out.u8(static_cast<std::uint8_t>(result.verdict.outcome));
    for (const std::string* text : {&result.error, &result.verdict.text, &result.verdict.details,
                                    &result.kind, &result.version})
        out.text(*text);
    out.duration(result.failed_at);
    out.duration(result.simulated);
    for (const std::uint64_t number : {result.grants, result.digest}) out.u64(number);
    out.varint(result.story.size());
    for (const StoryLine& line : result.story) {
        out.duration(line.at);
        out.text(line.text);
    }
    out.varint(result.faults.size());
    for (const harness::FaultCount& count : result.faults) {
        out.text(count.kind);
        for (const std::uint64_t number : {count.planned, count.started, count.missed})
            out.varint(number);
    }
    put_texts(out, result.lacks);
    put_texts(out, result.inputs);
    return bytes_text(out);
}

Played played_with_error(std::string error) {
    Played played;
    played.result.error = std::move(error);
    return played;
}

Played decoded(const std::string& bytes) {
    Reader in = reader_of(bytes);
    Played played;
    EpisodeResult& result = played.result;
    played.processor = in.duration();
    played.timed_out = in.boolean();
    const bool was_repeated = in.boolean();
    if (const bool repeats = in.boolean(); was_repeated) played.repeats = repeats;
    result.verdict.outcome = static_cast<Outcome>(in.u8());
    for (std::string* text : {&result.error, &result.verdict.text, &result.verdict.details,
                              &result.kind, &result.version})
        *text = in.text();
    result.failed_at = in.duration();
    result.simulated = in.duration();
    for (std::uint64_t* number : {&result.grants, &result.digest}) *number = in.u64();
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        result.story.push_back({in.duration(), in.text()});
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        result.faults.push_back({in.text(), in.varint(), in.varint(), in.varint()});
    result.lacks = get_texts(in);
    result.inputs = get_texts(in);
    return in.done() ? played : played_with_error("the result of a run was cut off");
}

Duration processor_time_of_children() {
    rusage usage{};
    ::getrusage(RUSAGE_CHILDREN, &usage);
    return seconds(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           microseconds(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

/// Returns all that comes through the pipe, or nothing if that takes too long.
std::optional<std::string> read_within(int pipe, std::chrono::milliseconds limit) {
    const auto began = WallClock::now();
    std::string bytes;
    std::array<char, 65536> block{};
    while (std::chrono::duration_cast<std::chrono::milliseconds>(WallClock::now() - began) <
           limit) {
        pollfd waiting{pipe, POLLIN, 0};
        if (::poll(&waiting, 1, 50) <= 0) continue;
        const ssize_t count = ::read(pipe, block.data(), block.size());
        if (count == 0) return bytes;
        if (count > 0) bytes.append(block.data(), static_cast<std::size_t>(count));
    }
    return std::nullopt;
}

bool write_whole(int pipe, std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t count = ::write(pipe, bytes.data(), bytes.size());
        if (count < 0 && errno != EINTR) return false;
        if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
    }
    return true;
}

struct ChildAnswer {
    std::string bytes;
    std::string error = {};
    bool timed_out = false;
};

/// Under root, some servers run as another user.
void make_passable(const fs::path& folder) {
    fs::create_directory(folder);
    fs::permissions(folder, fs::perms::owner_all | fs::perms::group_exec | fs::perms::others_exec);
}

/// Calls the function in a new process.
ChildAnswer call_in_child(const std::function<std::string()>& body,
                          std::chrono::milliseconds limit) {
    constexpr int refused = 2;
    posix::Pipe pipe;
    posix::Child child = posix::Child::function([&] {
        try {
            return write_whole(pipe.writer.get(), body()) ? 0 : 1;
        } catch (const std::exception& error) {
            return write_whole(pipe.writer.get(), error.what()) ? refused : 1;
        }
    });
    if (child.id() == 0) return {"", "cannot start another process; use fewer --jobs"};
    pipe.writer.close();
    const auto bytes = read_within(pipe.reader.get(), limit);
    if (!bytes) return {"", "", true};
    const int status = child.wait();
    if (status == 0) return {*bytes};
    if (WIFEXITED(status) && WEXITSTATUS(status) == refused && !bytes->empty()) return {"", *bytes};
    return {"", "the process that ran the programs ended with " + harness::status_text(status)};
}

/// Calls the function in a new process, with a folder that is removed afterwards.
ChildAnswer call_apart(const Runner& runner,
                       const std::function<std::string(const Subject&, EpisodeFiles)>& body) {
    const fs::path own = runner.folder / "runs" / fmt::format("{:07}", ::getpid());
    const EpisodeFiles files{own / "world", own / "run"};
    make_passable(own);
    make_passable(files.folder);
    fs::permissions(files.folder, fs::perms::group_read | fs::perms::others_read,
                    fs::perm_options::add);
    Subject subject = runner.subject;
    subject.setup.store = runner.folder / "store";
    ChildAnswer answer = call_in_child([&] { return body(subject, files); }, runner.watchdog);
    // The next run of this worker must not find these files, even if some cannot be removed.
    std::error_code error;
    fs::remove_all(own, error);
    if (error)
        fs::rename(own,
                   fmt::format("{}-{}", own.string(), WallClock::now().time_since_epoch().count()));
    return answer;
}

/// The workers pass on a harness::Outcome. Its text carries our results.
harness::Outcome carrying(std::string bytes) {
    harness::Outcome outcome;
    outcome.end_detail = std::move(bytes);
    return outcome;
}

/// The members of a subject that surveyed() may change.
std::array<Duration*, 3> measures_of(Subject& subject) {
    return {&subject.setup.lease, &subject.setup.hand_over, &subject.setup.patience};
}

}  // namespace

bool is_same_run(const Played& one, const Played& other) {
    return one.has_verdict() && other.has_verdict() && one.result.digest == other.result.digest &&
           one.result.kind == other.result.kind;
}

Result<live::WorkFolder> Runner::make_folder() {
    auto work = live::WorkFolder::make();
    if (!work) return work;
    folder = fs::absolute(work.value().path());
    if (::geteuid() == 0) make_passable(folder);
    make_passable(folder / "runs");
    return work;
}

Played Runner::play_in_worker(const Take& take) const {
    const Duration before = processor_time_of_children();
    const ChildAnswer answer = call_apart(*this, [&](const Subject& tested, EpisodeFiles files) {
        if (!take.stem.empty()) files.stem = take.stem;
        files.has_timeline = !take.stem.empty();
        files.trace = take.trace;
        return encoded({play_episode(tested, take.episode, files)});
    });
    Played played = answer.bytes.empty() ? played_with_error(answer.error) : decoded(answer.bytes);
    played.timed_out = answer.timed_out;
    played.processor = processor_time_of_children() - before;
    return played;
}

harness::Exploration Runner::play_all(
    harness::ExplorePlan plan, const std::function<Played(std::uint64_t)>& in_worker,
    const std::function<void(std::uint64_t, Played)>& on_played,
    const std::function<void(const harness::ExploreProgress&)>& on_progress) const {
    plan.jobs = jobs;
    // Each run has its own watchdog, and a seed may be run twice.
    plan.watchdog = watchdog * 2 + std::chrono::minutes(1);
    harness::Exploration exploration = harness::explore(
        plan, [&](std::size_t, std::uint64_t seed) { return carrying(encoded(in_worker(seed))); },
        [&](std::size_t, const harness::Outcome& outcome) {
            on_played(outcome.seed, outcome.end == harness::End::Finished
                                        ? decoded(outcome.end_detail)
                                        : played_with_error(outcome.end_detail));
        },
        on_progress);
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
    harness::IsolatedJobs worker([&](std::size_t) {
        const ChildAnswer answer =
            call_apart(*this, [&](const Subject& tested, const EpisodeFiles& files) {
                Subject measured = surveyed(tested, files);
                Writer out;
                for (const Duration* measure : measures_of(measured)) out.duration(*measure);
                return bytes_text(out);
            });
        if (!answer.bytes.empty()) return carrying(answer.bytes);
        harness::Outcome outcome = carrying(
            answer.timed_out ? "the first run, which measures the lease, did not end in time; "
                               "raise --watchdog"
                             : answer.error);
        outcome.end = harness::End::Stuck;
        return outcome;
    });
    const harness::Outcome outcome = worker.run(0, harness::StopSignals::caught);
    if (outcome.end == harness::End::OutOfTime) return Error{"interrupted", {}};
    if (outcome.end != harness::End::Finished) return Error{outcome.end_detail, {}};
    Reader in = reader_of(outcome.end_detail);
    for (Duration* measure : measures_of(subject)) *measure = in.duration();
    return std::nullopt;
}

std::string Runner::difference_in(const Episode& episode) const {
    constexpr int most_runs = 4;
    const fs::path first = folder / "first.trace";
    const fs::path later = folder / "later.trace";
    for (int run = 0; run < most_runs; ++run) {
        fs::remove(run == 0 ? first : later);
        if (!play({episode, "", run == 0 ? first : later})) return "The search was interrupted.";
        if (run == 0) continue;
        std::string difference = sandbox::first_difference(first, later);
        if (!difference.empty()) return difference;
    }
    return fmt::format(
        "{} more runs were all alike. So the source is rare, or an earlier run has left a file "
        "that the programs read.",
        most_runs);
}

}  // namespace lockstep::adapter
