#include "extras/advisor/model/sweep.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/model/disk_stalls.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "extras/advisor/model/expectation.hpp"
#include "extras/advisor/model/expected_losses.hpp"
#include "extras/advisor/model/figures.hpp"
#include "extras/advisor/model/full.hpp"
#include "extras/advisor/model/identity.hpp"
#include "extras/advisor/model/model.hpp"
#include "extras/advisor/model/rate.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <new>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <utility>

namespace lockstep::advisor {
namespace {

using Clock = std::chrono::steady_clock;

/// With fewer takeovers, the confidence interval of their p99 has no upper end.
constexpr std::size_t enough_releases = 600;

/// Returns the length of a bin: one hour, or less for a short log, so that a bin is not longer than
/// a 24th of the log.
Duration bin_of(const Conditions& conditions) {
    const logs::Series& series = conditions.pauses.series;
    const Duration block = series.observed / 24;
    for (const Duration bin : {seconds(3'600), seconds(900), seconds(300)})
        if (!series.timed || block >= bin) return bin;
    return seconds(60);
}

Error bad(std::string message) {
    return {std::move(message), "", 0, 0};
}

std::string why_not(const Source& source, const char* name, bool has_rate) {
    const logs::Series& series = source.series;
    if (!source.from_series()) {
        if (!(source.per_day >= 0) || source.per_day > 1e6)
            return fmt::format("{}: found {} events a day; expected 0 to 1,000,000", name,
                               source.per_day);
        if (source.shortest.ns < 0 || source.longest < source.shortest)
            return fmt::format("{}: found lengths from {} to {}; expected the shorter length first",
                               name, text::span_text(source.shortest),
                               text::span_text(source.longest));
        return "";
    }
    if (has_rate && series.observed.ns <= 0)
        return fmt::format(
            "{}: the log does not say how long it covers, so their rate is unknown; add the time, "
            "such as '{} in 90d'",
            name, source.said.empty() ? "FILE" : text::printable(source.said));
    std::uint64_t count = series.points.size();
    for (const logs::Point& point : series.points)
        if (point.length.ns < 0 || (series.timed && point.at.ns < 0))
            return fmt::format("{}: line {} has a negative time or length", name, point.line);
    for (const logs::Bucket& bucket : series.buckets) {
        count += bucket.count;
        if (bucket.above.ns < 0 || bucket.up_to < bucket.above)
            return fmt::format("{}: found a bucket from {} to {}; expected the lower bound first",
                               name, text::span_text(bucket.above), text::span_text(bucket.up_to));
    }
    constexpr double most = 1'000;  // events per second
    const double observed = static_cast<double>(series.observed.ns) / 1e9;
    if (has_rate && static_cast<double>(count) > most * observed)
        return fmt::format("{}: found {} events in {}; expected at most 1,000 a second", name,
                           count, text::span_text(series.observed));
    if (count == 0) return fmt::format("{}: the histogram is empty", name);
    if (series.timed && !series.points.empty()) {
        if (series.observed < series.points.back().at)
            return fmt::format("{}: the last event comes after the end of the observation", name);
        if (!std::ranges::is_sorted(series.points, {}, &logs::Point::at))
            return fmt::format("{}: the events are not in the order of their times", name);
    }
    return "";
}

/// Returns the settings in the order of SettingResult::position.
std::vector<lease::Setting> all_settings(const SweepPlan& plan) {
    std::vector<lease::Setting> all = plan.settings;
    all.append_range(plan.marked);
    if (plan.now) all.push_back(*plan.now);
    all.append_range(plan.unlisted);
    return all;
}

std::string why_not(const SweepPlan& plan) {
    for (const lease::Setting& setting : all_settings(plan)) {
        const std::string why = lease::why_not(setting);
        if (!why.empty()) return why;
    }
    if (plan.fidelity == Fidelity::Full)
        for (const lease::Setting& setting : all_settings(plan))
            if (std::string why = why_not_full(setting, plan.world); !why.empty()) return why;
    if (plan.span < seconds(3'600)) return "--span: expected at least 1h; write 90d";
    if (plan.jobs == 0) return "jobs: expected at least 1";
    if (plan.shards == 0 || plan.shard >= plan.shards)
        return "shard: this number is too high for the number of parts";
    if (plan.world.work.ns <= 0) return "work: expected a length above 0";
    if (plan.world.drift.value >= 1'000'000) return "drift: expected less than 100%";
    const Conditions& world = plan.world;
    for (const auto& [source, name, has_rate] : {std::tuple{&world.pauses, "pauses", true},
                                                 {&world.round_trip, "round trips", false},
                                                 {&world.disk, "disk", false},
                                                 {&world.outages, "outages", true},
                                                 {&world.partitions, "partitions", true},
                                                 {&world.failovers, "failovers", true},
                                                 {&world.crashes, "crashes", true},
                                                 {&world.deploys, "deploys", true}}) {
        for (const Source* part : parts_of(*source))
            if (std::string why = why_not(*part, name, has_rate); !why.empty()) return why;
    }
    return "";
}

/// Returns the shortest observation time of the logs of events that cost leases.
Duration shortest_observed(const Conditions& world) {
    Duration shortest{};
    for (const auto& [kind, source] : stop_sources(world)) {
        if (!source->logged() || source->rate_assumed) continue;
        const Duration observed = source->series.observed;
        if (shortest.ns == 0 || observed < shortest) shortest = observed;
    }
    return shortest;
}

/// Joins its threads in the destructor, also after an exception.
struct Threads {
    std::vector<std::thread> all;
    void join() {
        for (std::thread& thread : all) thread.join();
        all.clear();
    }
    Threads() = default;
    ~Threads() { join(); }
    Threads(const Threads&) = delete;
    Threads& operator=(const Threads&) = delete;
};

/// The data that the worker threads share.
class Work {
public:
    Work(const SweepPlan& plan, Sweep& sweep)
        : plan_(plan),
          sweep_(sweep),
          expectation_(plan.world, plan.settings.front().retry_every),
          bin_(plan.fidelity == Fidelity::Full ? seconds(3'600) : bin_of(plan.world)),
          slow_answer_(sweep.round_trips.slow + seldom_exceeded(plan.world.disk)) {
        bins_ = static_cast<std::uint64_t>(plan.span.ns / bin_.ns);
        if (plan.budget.count() > 0) until_ = Clock::now() + plan.budget;
        const auto settings = all_settings(plan);
        for (std::uint64_t i = plan.shard; i < settings.size(); i += plan.shards) {
            results_.emplace_back().setting = settings[i];
            results_.back().position = i;
        }
        for (std::size_t i = 0; i < results_.size(); ++i) {
            same_as_.push_back(first_like(i));
            if (same_as_[i] == i) order_.push_back(i);
        }
        // Settings that renew most often take longest. They start first, so that all threads end at
        // about the same time. Unlisted settings get what is left of the budget.
        std::ranges::stable_sort(order_, {}, [&](std::size_t i) {
            return std::pair{is_unlisted(results_[i]), results_[i].setting.renew_every};
        });
    }

    void run() {
        Threads workers;
        running_ = plan_.jobs;
        for (unsigned i = 0; i < plan_.jobs; ++i) workers.all.emplace_back([this] { work(); });
        std::unique_lock lock(mutex_);
        while (running_ > 0) {
            changed_.wait_for(lock, std::chrono::milliseconds(100));
            if (!plan_.progress) continue;
            lock.unlock();
            plan_.progress(static_cast<double>(done_) /
                           static_cast<double>(std::max<std::uint64_t>(bins_ * order_.size(), 1)));
            lock.lock();
        }
        lock.unlock();
        workers.join();
        if (failed_) std::rethrow_exception(failed_);
        for (std::size_t i = 0; i < results_.size(); ++i) {
            if (same_as_[i] == i) continue;
            SettingResult copy = results_[same_as_[i]];
            copy.setting = results_[i].setting;
            copy.position = results_[i].position;
            results_[i] = std::move(copy);
        }
        for (SettingResult& result : results_) {
            if (result.position < plan_.settings.size())
                sweep_.results.push_back(std::move(result));
            else if (result.position < plan_.settings.size() + plan_.marked.size())
                sweep_.marked.push_back(std::move(result));
            else if (is_unlisted(result))
                sweep_.unlisted.push_back(std::move(result));
            else
                sweep_.now = std::move(result);
        }
    }

private:
    bool is_unlisted(const SettingResult& result) const { return result.position >= sweep_.total; }

    /// Nobody has asked for every renewal of the unlisted settings.
    bool skips_renewals(bool is_searched) const {
        return computes_renewals(plan_) || (is_searched && !plan_.searched);
    }

    /// Returns the first setting that is equal except for its name. Only that one is simulated.
    /// Today's setting is often the default of a known system.
    std::size_t first_like(std::size_t i) const {
        const auto nameless = [this](std::size_t k) {
            lease::Setting setting = results_[k].setting;
            setting.name.clear();
            return setting;
        };
        std::size_t first = 0;
        while (nameless(first) != nameless(i)) ++first;
        return first;
    }

    void work() {
        try {
            while (true) {
                const std::size_t i = next_++;
                if (i >= order_.size()) break;
                simulate(results_[order_[i]]);
            }
        } catch (const std::exception&) {
            const std::lock_guard lock(mutex_);
            failed_ = std::current_exception();
            next_ = order_.size();
        }
        const std::lock_guard lock(mutex_);
        --running_;
        changed_.notify_all();
    }

    /// Returns the number of bins to simulate. A simulated renewal takes about a microsecond, and
    /// all settings together get a few seconds.
    std::uint64_t bins_for(const lease::Setting& setting, bool is_searched) const {
        if (!plan_.may_shorten_span || !skips_renewals(is_searched) ||
            plan_.fidelity == Fidelity::Full)
            return bins_;
        if (FastForward(setting, plan_.world, plan_.seed, bin_).possible()) {
            // A holder that waits for a long lease to expire renews all that time.
            const bool is_far =
                is_searched && setting.lease > seconds(lease::round_leases_s.back());
            const auto of_a_month = static_cast<std::uint64_t>(seconds(30 * 86'400).ns / bin_.ns);
            return std::min(is_far ? of_a_month : bins_, bins_for_pauses());
        }
        constexpr std::uint64_t fewest = 40'000;
        const std::uint64_t shared = 2'000'000 / sweep_.total;
        const auto renewals = static_cast<double>(is_searched ? fewest : std::max(shared, fewest));
        // `gap` is the time between two renewal requests, normally the renewal interval. If answers
        // are slow, the holder retries before they arrive, which can shorten the gap.
        const Duration gap = slow_answer_ < setting.retry_every * 9 / 10
                                 ? setting.renew_every
                                 : std::min(setting.renew_every, setting.retry_every);
        // Simulate at least three times the lease's length, because a takeover can be measured only
        // after a lease expires.
        const double span_s =
            std::max(renewals * lease::in_seconds(gap), 3 * lease::in_seconds(setting.lease));
        const double bins = span_s / lease::in_seconds(bin_);
        return static_cast<std::uint64_t>(std::clamp(bins, 1.0, static_cast<double>(bins_)));
    }

    /// A short log is replayed again and again. After many of its pauses, more rounds add nothing.
    std::uint64_t bins_for_pauses() const {
        const Source& pauses = plan_.world.pauses;
        if (!pauses.from_series() || !covers_an_excerpt(pauses.series.observed)) return bins_;
        constexpr double enough = 100'000;
        double days = std::max(30 * enough / a_month(pauses), 1.0);
        // The time without a holder is only counted, so rarer stops must still come often enough.
        constexpr double enough_of_others = 20;
        for (const auto& [kind, part] : stop_parts(plan_.world))
            if (part != &pauses && part->happens() && a_month(*part) > 0)
                days = std::max(days, 30 * enough_of_others / a_month(*part));
        const double bins = days * 86'400 / lease::in_seconds(bin_);
        return static_cast<std::uint64_t>(std::min(bins, static_cast<double>(bins_)));
    }

    RawResult raw_result(const lease::Setting& setting, std::uint64_t bins, bool is_searched) {
        if (plan_.fidelity == Fidelity::Full)
            return simulate_full(setting, plan_.world, plan_.seed, plan_.span,
                                 [this] { return go_on(); });
        Model model(setting, plan_.world, plan_.seed, bin_);
        if (skips_renewals(is_searched)) model.use_fast_forward();
        if (skips_renewals(is_searched) && (is_searched || bins < bins_))
            model.hurry(bin_ * static_cast<std::int64_t>(bins));
        for (std::uint64_t bin = 0; bin < bins; ++bin) {
            model.run_bin();
            if (!go_on()) break;
        }
        done_ += bins_ - bins;
        return model.take();
    }

    void simulate(SettingResult& result) {
        const bool is_searched = plan_.searched || is_unlisted(result);
        // A long span is meant for the user's own settings.
        const auto usual = static_cast<std::uint64_t>(default_span(plan_.world).ns / bin_.ns);
        const lease::Setting simulated = lease::waiting_for_answers(result.setting, slow_answer_);
        const std::uint64_t bins =
            std::min(bins_for(simulated, is_searched), is_unlisted(result) ? usual : bins_);
        const RawResult raw = raw_result(simulated, bins, is_searched);
        if (raw.bins.size() < bins) {
            const std::lock_guard lock(mutex_);
            sweep_.whole = false;
        }
        fill_in(result, raw, plan_.world, plan_.seed);
        if (plan_.fidelity == Fidelity::Full) return;
        expect_losses(result, raw, plan_.world);
        result.expected = expectation_.of(result.setting);
        if (raw.releases.size() < enough_releases &&
            result.figures.release_p50.value < plan_.release_limit_s)
            time_releases(result);
    }

    /// Deploys disturb the other figures, so the additional ones get a simulation of their own.
    void time_releases(SettingResult& result) const {
        const lease::Setting setting = lease::waiting_for_answers(result.setting, slow_answer_);
        // Simulating the idle time between deploys is slow if FastForward cannot skip it. In that
        // case, put the deploys close together: leave only enough time to release the lock.
        const bool hurries = lease::releases_at_exit(setting) &&
                             !FastForward(setting, plan_.world, plan_.seed, bin_).possible();
        const Duration handover =
            usual_outage + (hurries ? slow_answer_ * 4
                                    : setting.lease + setting.expires_late + setting.lock_delay);
        // Up to half of the deploys may find the holder without the lock.
        constexpr std::int64_t deploys = 2 * enough_releases;
        const Duration span =
            std::max(result.simulated, std::min(handover, seconds(3'600)) * 2 * deploys);
        Conditions world = plan_.world;
        world.deploys = {};
        world.deploys.per_day = deploys * 86'400 / lease::in_seconds(span);
        world.deploys.shortest = world.deploys.longest = usual_outage;
        Model model(setting, world, plan_.seed, bin_);
        model.use_fast_forward();
        model.hurry(span);
        for (Duration done{}; done < span; done += bin_) {
            if (must_stop()) return;
            model.run_bin();
        }
        SettingResult timed = result;
        fill_in(timed, model.take(), world, plan_.seed);
        for (const auto figure :
             {&Figures::release_p50, &Figures::release_p99, &Figures::release_worst})
            result.figures.*figure = timed.figures.*figure;
    }

    /// Called after each bin. Returns false to end the simulation of the setting.
    bool go_on() {
        ++done_;
        return !must_stop();
    }
    bool must_stop() const {
        return (plan_.stop && plan_.stop()) || (until_ && Clock::now() >= *until_);
    }

    const SweepPlan& plan_;
    Sweep& sweep_;
    const Expectation expectation_;
    std::vector<SettingResult> results_;
    const Duration bin_;
    const Duration slow_answer_;
    std::uint64_t bins_ = 0;
    std::optional<Clock::time_point> until_;
    /// For each setting, the first that is equal except for its name.
    std::vector<std::size_t> same_as_;
    std::vector<std::size_t> order_;
    std::atomic<std::size_t> next_{0};
    std::atomic<std::uint64_t> done_{0};
    std::mutex mutex_;
    std::condition_variable changed_;
    unsigned running_ = 0;
    std::exception_ptr failed_;
};

}  // namespace

lease::RoundTrips round_trips_of(const Conditions& world) {
    return {seldom_exceeded(world.round_trip),
            std::max(longest_of(world.round_trip), world.slowest_answer)};
}

std::vector<const Source*> parts_of(const Source& source) {
    std::vector<const Source*> parts{&source};
    for (const Source& part : source.added) parts.push_back(&part);
    return parts;
}

double a_month(const Source& source) {
    if (!source.from_series()) return source.per_day * 30;
    std::uint64_t count = source.series.points.size();
    for (const logs::Bucket& bucket : source.series.buckets) count += bucket.count;
    const double days = static_cast<double>(source.series.observed.ns) / 86'400e9;
    return static_cast<double>(count) / days * 30;
}

double all_in_a_month(const Source& source) {
    double sum = 0;
    for (const Source* part : parts_of(source)) sum += a_month(*part);
    return sum;
}

std::array<std::pair<Harm::Kind, const Source*>, 5> stop_sources(const Conditions& world) {
    return {{{Harm::Kind::Pause, &world.pauses},
             {Harm::Kind::Outage, &world.outages},
             {Harm::Kind::Partition, &world.partitions},
             {Harm::Kind::Failover, &world.failovers},
             {Harm::Kind::DiskStall, &world.disk_stalls}}};
}

std::vector<std::pair<Harm::Kind, const Source*>> stop_parts(const Conditions& world) {
    std::vector<std::pair<Harm::Kind, const Source*>> all;
    for (const auto& [kind, source] : stop_sources(world))
        for (const Source* part : parts_of(*source)) all.emplace_back(kind, part);
    return all;
}

bool computes_renewals(const SweepPlan& plan) {
    return !plan.every_renewal && (plan.searched || plan.span > seconds(7 * 86'400));
}

bool was_cut_short(const SettingResult& result, const Sweep& sweep) {
    // A span is simulated in whole bins of at most an hour.
    return !sweep.whole && result.simulated + seconds(3'600) <= sweep.span;
}

Duration default_span(const Conditions& world) {
    Duration span = seconds(90 * 86'400);
    for (const Source* source :
         {&world.pauses, &world.outages, &world.partitions, &world.failovers})
        if (source->from_series() && !source->rate_assumed)
            span = std::max(span, std::min(source->series.observed, seconds(333 * 86'400)) * 3);
    // Round up to whole days.
    constexpr Duration day = seconds(86'400);
    return day * ((span.ns + day.ns - 1) / day.ns);
}

Conditions simulated_world(const SweepPlan& plan) {
    Conditions world = with_disk_stalls(plan.world);
    return plan.spreads_excerpts ? Excerpts(std::move(world)).world() : world;
}

Result<Sweep> sweep_without_results(const SweepPlan& plan) {
    const std::string why = why_not(plan);
    if (!why.empty()) return bad(why);
    const Conditions world = simulated_world(plan);
    Sweep result;
    result.axes = plan.axes;
    result.inputs = inputs_of(plan.world);
    for (Input& input : result.inputs)
        if (input.kind() == Input::Kind::Deploys && plan.deploys_by_default)
            input.about = "simulated only to time a release; not counted as lost time";
    result.observed = shortest_observed(with_disk_stalls(plan.world));
    result.crashes_by_default = plan.crashes_by_default;
    result.deploys_by_default = plan.deploys_by_default;
    result.crashes_a_month = all_in_a_month(world.crashes);
    result.deploys_a_month = all_in_a_month(world.deploys);
    result.searched = plan.searched;
    result.now_is_scaled = plan.now_is_scaled;
    result.is_list = plan.is_list;
    result.room_is_given = plan.room_is_given;
    result.round_trips = round_trips_of(plan.world);
    result.drift = plan.world.drift;
    result.span = plan.span;
    result.seed = plan.seed;
    result.shard = plan.shard;
    result.shards = plan.shards;
    result.total = all_settings(plan).size() - plan.unlisted.size();
    result.unlisted_total = plan.unlisted.size();
    result.identity = identity_of(plan);
    result.fidelity = plan.fidelity;
    result.release = LOCKSTEP_VERSION;
    return result;
}

Result<Sweep> sweep(const SweepPlan& plan) {
    if (plan.settings.empty()) return bad("no setting to try");
    auto made = sweep_without_results(plan);
    if (!made) return made;
    Sweep& result = made.value();
    SweepPlan simulated = plan;
    simulated.world = simulated_world(plan);
    try {
        Work(simulated, result).run();
    } catch (const std::system_error&) {
        throw std::bad_alloc();              // a thread got no stack
    } catch (const std::runtime_error& e) {  // from runs of the whole cluster
        return bad(e.what());
    }
    const Excerpts excerpts(plan.spreads_excerpts ? with_disk_stalls(plan.world) : Conditions{});
    const auto correct = [&excerpts](SettingResult& one) {
        excerpts.correct(one.figures);
        limit_to_possible(one);
    };
    for (auto* results : {&result.results, &result.marked, &result.unlisted})
        std::ranges::for_each(*results, correct);
    if (result.now) correct(*result.now);
    return made;
}

}  // namespace lockstep::advisor
