#include "harness/explore/explore.hpp"

#include "core/base/assert.hpp"
#include "harness/explore/crash_log.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/explore/worker.hpp"

#include <algorithm>
#include <csignal>
#include <deque>
#include <iterator>
#include <map>
#include <memory>
#include <poll.h>
#include <unistd.h>
#include <utility>

namespace lockstep::harness {
namespace {

using Clock = std::chrono::steady_clock;
using OnResult = std::function<void(std::size_t, PackedResult)>;

/// Ignores SIGPIPE while it lives. A write to a worker that has died then returns an error instead
/// of ending this process.
class NoPipeSignal {
public:
    NoPipeSignal() {
        struct sigaction action{};
        action.sa_handler = SIG_IGN;
        sigemptyset(&action.sa_mask);
        ::sigaction(SIGPIPE, &action, &old_);
    }
    ~NoPipeSignal() { ::sigaction(SIGPIPE, &old_, nullptr); }
    NoPipeSignal(const NoPipeSignal&) = delete;
    NoPipeSignal& operator=(const NoPipeSignal&) = delete;

private:
    struct sigaction old_{};
};

/// Passes on each subject's outcomes in the order of their seeds. With ExplorePlan::enough, all
/// subjects share one order, and passing on stops as soon as `enough` returns true.
class InOrder {
public:
    InOrder(const ExplorePlan& plan, const OnResult& on_result)
        : plan_(plan), lanes_(plan.enough ? 1 : plan.subjects), on_result_(on_result) {}

    void add(std::size_t subject, PackedResult result) {
        const std::uint64_t place = place_of(subject, result.run.seed);
        Lane& lane = lane_of(subject);
        lane.waiting.emplace(place, std::pair(subject, std::move(result)));
        pass_on(lane, false);
    }
    /// Records that there will be no outcome for this seed.
    void skip(std::size_t subject, std::uint64_t seed) {
        Lane& lane = lane_of(subject);
        lane.skipped.push_back(place_of(subject, seed));
        pass_on(lane, false);
    }
    /// Passes on all outcomes that are still waiting, even if earlier seeds are missing.
    void finish() {
        for (Lane& lane : lanes_) pass_on(lane, true);
    }
    bool enough() const { return enough_; }

private:
    struct Lane {
        /// The key is the outcome's position in the order.
        std::map<std::uint64_t, std::pair<std::size_t, PackedResult>> waiting;
        std::vector<std::uint64_t> skipped;
        std::uint64_t next = 0;
    };
    Lane& lane_of(std::size_t subject) { return lanes_[plan_.enough ? 0 : subject]; }
    std::uint64_t place_of(std::size_t subject, std::uint64_t seed) const {
        const std::uint64_t turn = seed - plan_.first_seed;
        return plan_.enough ? turn * plan_.subjects + subject : turn;
    }

    void pass_on(Lane& lane, bool over_holes) {
        while (!enough_) {
            while (std::ranges::contains(lane.skipped, lane.next)) ++lane.next;
            const auto first = lane.waiting.begin();
            if (first == lane.waiting.end() || (first->first != lane.next && !over_holes)) return;
            auto& [subject, result] = first->second;
            on_result_(subject, std::move(result));
            lane.next = first->first + 1;
            lane.waiting.erase(first);
            enough_ = plan_.enough && plan_.enough();
        }
    }

    const ExplorePlan& plan_;
    std::vector<Lane> lanes_;
    bool enough_ = false;
    const OnResult& on_result_;
};

/// A set of seeds, stored as ranges. Adjacent ranges are joined.
class SeedSet {
public:
    /// Returns false if the set already contains the seed.
    bool add(std::uint64_t seed) {
        auto after = ranges_.upper_bound(seed);
        if (after != ranges_.begin()) {
            const auto before = std::prev(after);
            if (seed <= before->second) return false;
            if (before->second + 1 == seed) {
                before->second = seed;
                join(before, after);
                return true;
            }
        }
        join(ranges_.emplace_hint(after, seed, seed), after);
        return true;
    }
    /// Returns how many consecutive seeds, starting with `seed`, are in the set.
    std::uint64_t run_from(std::uint64_t seed) const {
        const auto after = ranges_.upper_bound(seed);
        if (after == ranges_.begin()) return 0;
        const auto& [first, last] = *std::prev(after);
        return seed <= last ? last - seed + 1 : 0;
    }
    /// Returns how many consecutive seeds, starting with `seed`, are not in the set. At most
    /// `most`.
    std::uint64_t gap_from(std::uint64_t seed, std::uint64_t most) const {
        const auto after = ranges_.lower_bound(seed);
        return after == ranges_.end() ? most : std::min(most, after->first - seed);
    }

private:
    using Ranges = std::map<std::uint64_t, std::uint64_t>;
    void join(Ranges::iterator range, Ranges::iterator after) {
        if (after == ranges_.end() || range->second + 1 != after->first) return;
        range->second = after->second;
        ranges_.erase(after);
    }
    Ranges ranges_;  ///< first seed of each range -> last seed
};

/// The seeds that have not been handed out yet. The subjects take turns with a few seeds each, so
/// that an exploration that ends early has run seeds of all of them.
class WorkList {
public:
    explicit WorkList(const ExplorePlan& plan)
        : plan_(plan), done_(plan.subjects), handed_(plan.subjects, 0) {
        const std::uint64_t share = plan.seeds * plan.subjects / (plan.jobs * 32ULL + 1);
        // Hand out one seed at a time if the exploration may end between any two seeds.
        const bool may_end = plan.budget.count() > 0 || plan.enough;
        size_ = may_end ? 1 : std::clamp<std::uint64_t>(share, 1, 64);
    }

    /// Marks a seed as already run. Call this only before the first `take`. Returns false if the
    /// seed was already marked.
    bool skip(std::size_t subject, std::uint64_t seed) { return done_[subject].add(seed); }

    bool empty() {
        while (returned_.empty() && out_ < plan_.subjects * plan_.seeds) {
            const std::uint64_t run = std::min(done_[turn_].run_from(next()), left());
            out_ += run;
            handed_[turn_] += run;
            if (left() > 0) return false;
            turn_ = (turn_ + 1) % handed_.size();
        }
        return returned_.empty();
    }

    /// Returns the next chunk. The list must not be empty.
    Chunk take() {
        LOCKSTEP_ASSERT(!empty(), "out={}", out_);
        if (!returned_.empty()) {
            const Chunk chunk = returned_.front();
            returned_.pop_front();
            return chunk;
        }
        const std::uint64_t count = done_[turn_].gap_from(next(), std::min(size_, left()));
        const Chunk chunk{turn_, next(), count};
        handed_[turn_] += count;
        out_ += count;
        turn_ = (turn_ + 1) % handed_.size();
        return chunk;
    }
    void give_back(const Chunk& chunk) {
        if (chunk.count > 0) returned_.push_back(chunk);
    }

private:
    std::uint64_t next() const { return plan_.first_seed + handed_[turn_]; }
    std::uint64_t left() const { return plan_.seeds - handed_[turn_]; }

    const ExplorePlan& plan_;
    std::vector<SeedSet> done_;
    std::vector<std::uint64_t> handed_;  ///< for each subject: seeds handed out or skipped
    std::uint64_t out_ = 0;
    std::uint64_t size_ = 1;
    std::size_t turn_ = 0;
    std::deque<Chunk> returned_;
};

class Explorer {
public:
    Explorer(const ExplorePlan& plan, const RunJob& run_seed, const OnResult& on_result,
             const std::function<void(const ExploreProgress&)>& on_progress)
        : plan_(plan),
          run_seed_(run_seed),
          on_progress_(on_progress),
          order_(plan, on_result),
          work_(plan),
          start_(Clock::now()) {
        result_.total = plan.subjects * plan.seeds;
    }

    Exploration go() {
        const StopSignals signals;
        const NoPipeSignal no_pipe_signal;
        resume();
        const std::uint64_t jobs = std::clamp<std::uint64_t>(plan_.jobs, 1, 256);
        workers_.resize(static_cast<std::size_t>(std::min(jobs, result_.total)));
        while (!StopSignals::caught() && !enough()) {
            hand_out_repeats();
            if (!out_of_time() && !hand_out()) continue;
            if (all_idle()) break;
            wait();
            collect();
            report_progress(false);
        }
        result_.interrupted = StopSignals::caught();
        result_.ended_early = !result_.interrupted && enough();
        result_.out_of_time = !result_.interrupted && !result_.ended_early && !work_.empty();
        if (result_.interrupted) collect();  // outcomes that the workers had already sent
        workers_.clear();
        order_.finish();
        result_.elapsed = elapsed();
        if (plan_.store != nullptr) plan_.store->finish(ending(), result_.elapsed);
        report_progress(true);
        return result_;
    }

private:
    /// Takes the outcomes of an earlier exploration from the store.
    void resume() {
        if (plan_.store == nullptr) return;
        plan_.store->replay([this](std::size_t subject, Outcome outcome) {
            const bool ours =
                outcome.seed >= plan_.first_seed && outcome.seed - plan_.first_seed < plan_.seeds;
            if (!ours || !work_.skip(subject, outcome.seed)) return;
            ++result_.done;
            ++result_.resumed;
            result_.resumed_steps += outcome.steps;
            order_.add(subject, {std::nullopt, std::move(outcome)});
        });
        start_ = Clock::now();
    }

    void finished(std::size_t subject, PackedResult result) {
        Outcome& outcome = result.run;
        const auto first = first_crashes_.extract({subject, outcome.seed});
        if (first.empty() && plan_.repeat_crashes && outcome.end == End::Crashed) {
            first_crashes_[{subject, outcome.seed}] = outcome.end_detail;
            to_repeat_.push_back({subject, outcome.seed, 1});
            return;
        }
        if (!first.empty() && outcome.end == End::Finished) outcome.stray_crash = first.mapped();
        if (plan_.store != nullptr) plan_.store->keep(subject, outcome);
        ++result_.done;
        order_.add(subject, std::move(result));
    }

    ExploreStore::Ending ending() const {
        using Ending = ExploreStore::Ending;
        if (result_.done == result_.total && result_.given_up.empty()) return Ending::Complete;
        return result_.out_of_time ? Ending::OutOfTime : Ending::Stopped;
    }

    std::chrono::milliseconds elapsed() const { return time_since(start_); }
    bool enough() const { return order_.enough() || (plan_.enough && !result_.given_up.empty()); }
    bool out_of_time() const { return plan_.budget.count() > 0 && elapsed() >= plan_.budget; }
    bool all_idle() const {
        return std::ranges::all_of(workers_,
                                   [](const auto& w) { return w == nullptr || w->idle(); });
    }

    /// Runs in a fresh worker. The run gets a child, so that the worker survives a crash and can
    /// find out what the run had violated until then.
    PackedResult repeat(std::size_t subject, std::uint64_t seed) const {
        // The crash must reach the parent before the watchdog gives the seed up.
        const auto deadline = Clock::now() + plan_.watchdog * 3 / 4;
        const auto job = [&] { return run_seed_(subject, seed); };
        PackedResult result = IsolatedWorker([&](std::size_t) { return job(); }).run(0, nullptr);
        add_last_results(
            result.run, [&] { return job().run; }, [&] { return Clock::now() > deadline; });
        return result;
    }

    /// Replaces idle workers by fresh ones that repeat crashed runs, even after the budget.
    void hand_out_repeats() {
        for (auto& worker : workers_) {
            if (to_repeat_.empty()) return;
            if (worker != nullptr && !worker->idle()) continue;
            worker.reset();
            const RunJob repeat_first = [this, first = true](std::size_t subject,
                                                             std::uint64_t seed) mutable {
                return std::exchange(first, false) ? repeat(subject, seed)
                                                   : run_seed_(subject, seed);
            };
            worker = std::make_unique<Worker>(repeat_first, open_fds());
            // If the worker has died already, collect() notices.
            worker->give(to_repeat_.front());
            to_repeat_.pop_front();
        }
    }

    /// Gives work to every idle worker. Returns false if a worker has died.
    bool hand_out() {
        for (auto& worker : workers_) {
            if (work_.empty()) return true;
            if (worker != nullptr && !worker->idle()) continue;
            if (worker == nullptr) worker = std::make_unique<Worker>(run_seed_, open_fds());
            const Chunk chunk = work_.take();
            if (worker->give(chunk)) continue;
            work_.give_back(chunk);
            worker.reset();
            return false;
        }
        return true;
    }

    std::vector<int> open_fds() const {
        std::vector<int> fds;
        for (const auto& worker : workers_) {
            if (worker == nullptr) continue;
            for (const int fd : worker->fds()) fds.push_back(fd);
        }
        return fds;
    }

    void wait() const {
        std::vector<pollfd> fds;
        for (const auto& worker : workers_)
            if (worker != nullptr) fds.push_back({worker->result_fd(), POLLIN, 0});
        ::poll(fds.data(), fds.size(), 100);
    }

    void collect() {
        for (auto& worker : workers_) {
            if (worker == nullptr) continue;
            const std::size_t subject = worker->rest().subject;
            std::vector<PackedResult> results;
            const bool alive = worker->receive(results);
            for (PackedResult& result : results) finished(subject, std::move(result));
            if (!alive) {
                bury(worker, false);
            } else if (!worker->idle() && Clock::now() - worker->last_heard() > plan_.watchdog) {
                bury(worker, true);
            }
        }
    }

    /// Ends a worker that has died or exceeded the watchdog time. The seed that it was running
    /// counts as crashed or given up. Other workers run its remaining seeds.
    void bury(std::unique_ptr<Worker>& worker, bool given_up) {
        Chunk rest = worker->rest();
        Outcome crashed = given_up || rest.count == 0 ? Outcome() : worker->end_crashed();
        worker.reset();
        if (rest.count == 0) return;
        if (given_up) {
            result_.given_up.push_back({rest.subject, rest.first});
            order_.skip(rest.subject, rest.first);
            ++result_.done;
        } else {
            crashed.seed = rest.first;
            finished(rest.subject, {std::nullopt, std::move(crashed)});
        }
        ++rest.first;
        --rest.count;
        work_.give_back(rest);
    }

    void report_progress(bool last) {
        if (!on_progress_) return;
        const auto now = Clock::now();
        if (!last && now - last_report_ < std::chrono::milliseconds(200)) return;
        last_report_ = now;
        on_progress_({result_.done, result_.total, result_.resumed, elapsed(), plan_.budget});
    }

    const ExplorePlan& plan_;
    const RunJob& run_seed_;
    const std::function<void(const ExploreProgress&)>& on_progress_;
    InOrder order_;
    WorkList work_;
    Clock::time_point start_;
    Clock::time_point last_report_{};
    std::vector<std::unique_ptr<Worker>> workers_;
    std::deque<Chunk> to_repeat_;
    /// The details of crashes whose second run has no outcome yet, by subject and seed.
    std::map<std::pair<std::size_t, std::uint64_t>, std::string> first_crashes_;
    Exploration result_;
};

}  // namespace

Exploration explore(const ExplorePlan& plan, const RunSeed& run_seed,
                    const std::function<void(std::size_t, const Outcome&)>& on_outcome,
                    const std::function<void(const ExploreProgress&)>& on_progress) {
    return run_packed_jobs(
        plan,
        [&](std::size_t subject, std::uint64_t seed) {
            return PackedResult{std::nullopt, run_seed(subject, seed)};
        },
        [&](std::size_t subject, const PackedResult& result) { on_outcome(subject, result.run); },
        on_progress);
}

Exploration run_packed_jobs(const ExplorePlan& plan, const RunJob& in_worker,
                            const OnResult& in_order,
                            const std::function<void(const ExploreProgress&)>& on_progress) {
    return Explorer(plan, in_worker, in_order, on_progress).go();
}

}  // namespace lockstep::harness
