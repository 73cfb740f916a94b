#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/logs/series/series.hpp"
#include "extras/advisor/model/input.hpp"
#include "tools/lease/settings/setting.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

/// The lease explorer. It computes what each choice of lease, renewal and deadline costs, in a
/// world that behaves as the logs say.
namespace lockstep::advisor {

/// How often a kind of event happens, and how long it takes. The numbers come from a log or from
/// the user.
struct Source {
    logs::Series series;  ///< used if it has points or buckets
    double per_day = 0;   ///< otherwise, how many events happen per day
    Duration shortest{};  ///< shortest event; all lengths up to `longest` have equal chances
    Duration longest{};
    /// The lengths were measured, but the user assumes how often the events come.
    bool rate_assumed = false;
    std::string said;  ///< as the user gave it: files, or "2/month x 5s..90s"
    /// Further assumed rates, whose events come on top. Of the other members, only happens()
    /// counts them.
    std::vector<Source> added = {};

    bool from_series() const { return !series.points.empty() || !series.buckets.empty(); }
    /// True if the event ever happens.
    bool happens() const { return from_series() || per_day > 0 || !added.empty(); }
    /// True if it comes from a log, which may show that nothing happened.
    bool logged() const { return from_series() || series.observed.ns > 0; }
    /// True if at least its lengths are known.
    bool any() const { return from_series() || per_day > 0 || longest.ns > 0; }
};

/// Returns the source itself, and then each of Source::added.
std::vector<const Source*> parts_of(const Source& source);
/// Return how often the events of one such part come, and those of all parts.
double a_month(const Source& source);
double all_in_a_month(const Source& source);

/// The world around the lock service, measured or assumed.
struct Conditions {
    Source pauses;      ///< of the lock holder: nothing of its process runs
    Source round_trip;  ///< from the holder to the service and back; default: 0.4 to 4 ms
    Source disk;        ///< syncs of the service's disk; default: they take no time
    Source outages;     ///< nobody can reach the service
    Source partitions;  ///< only the holder cannot reach the service; another may take over
    Source failovers;   ///< the service changes its leader, usually a short outage
    Source crashes;     ///< of the holder; the length is the time until the process is back
    Source deploys;     ///< graceful releases; the length is the time until it asks again
    Ppm drift{0};       ///< how much slower the holder's clock runs than the service's
    /// The length of one step of the holder's work. In each step, the holder checks that it still
    /// holds the lock, works for this time, and writes.
    Duration work = milliseconds(100);
    Source disk_stalls = {};  ///< sweep() takes them from a log in `disk`
    /// The slowest round trip in the user's log. It is stored separately, because very slow answers
    /// may have been removed from `round_trip` and modelled as outages instead.
    Duration slowest_answer = {};
};
lease::RoundTrips round_trips_of(const Conditions& world);

/// How much of the lock service is simulated.
enum class Fidelity : std::uint8_t {
    Lease,  ///< only its leases
    Full,   ///< the whole cluster (full.hpp)
};

struct SweepPlan {
    std::vector<lease::Setting> settings;
    /// The defaults of known systems. Reports mark them beside the settings, but never recommend
    /// them.
    std::vector<lease::Setting> marked;
    std::optional<lease::Setting> now;  ///< the setting in use today
    std::vector<std::string> axes;      ///< the swept parameters: "lease", "renew", ...
    Conditions world;
    Duration span = seconds(90 * 86'400);  ///< simulated time for each setting
    std::uint64_t seed = 1;
    unsigned jobs = 1;  ///< does not change the results
    /// The shard to simulate. It has every `shards`th setting of the plan, in the order of
    /// SettingResult::position.
    std::uint64_t shard = 0;
    std::uint64_t shards = 1;
    /// Limit of wall-clock time. After it, each setting ends with its current bin, which has at
    /// most one hour of simulated time. Zero: no limit.
    std::chrono::milliseconds budget{0};
    /// Called after each bin, from any thread. If it returns true, the sweep ends as if the budget
    /// were used up.
    std::function<bool()> stop = nullptr;
    /// Receives the share of the work that is done. Called from the calling thread. May be empty.
    std::function<void(double done)> progress = nullptr;
    Fidelity fidelity = Fidelity::Lease;
    /// Simulates even the renewals that cannot fail (fast_forward.hpp). Spans of up to a week
    /// always do.
    bool every_renewal = false;
    /// What a search finds beside the user's list. Reports name one if it is clearly better, but
    /// never recommend it. They come after all others, and do not change Sweep::total or the
    /// identity.
    std::vector<lease::Setting> unlisted = {};
    /// The user did not give these rates. Such deploys do not count in the choice.
    bool crashes_by_default = false;
    bool deploys_by_default = false;
    /// A search found the settings (search.hpp). They are many, so their simulation hurries
    /// (Model::hurry()).
    bool searched = false;
    /// Lets the incident of a short log come once a month, not again and again (excerpts.hpp).
    bool spreads_excerpts = false;
    /// A setting that takes long to simulate may get only a part of the span.
    bool may_shorten_span = false;
    /// The user gave only the lease of `now`. Its other times are in proportion to the preset's.
    bool now_is_scaled = false;
    /// The user has fixed the room for a reply: by one whole setting, or by --deadline lease-3s.
    bool room_is_given = false;
    bool is_list = false;  ///< the user has named each lease, and expects a row for it
    /// The limit of a target for takeovers after a release; zero: none. A setting that may meet it
    /// gets as many simulated releases as its p99 needs.
    double release_limit_s = 0;
};

/// True if the plan allows computing the renewals that cannot fail.
bool computes_renewals(const SweepPlan& plan);

/// A number with two intervals, each with 95% confidence.
///
/// `simulation`: how far chance may have moved the value in the simulation, if the logs were the
/// whole truth. A longer span makes this interval narrower.
///
/// `data`: how far the truth may be from what the logs saw. A longer simulation does not make this
/// interval narrower. Both of its ends equal the value if no measured source affects the figure,
/// because assumed rates have no data interval. The same holds for figures that are not counts if
/// there is no log of pauses, because only pauses are resampled.
struct Figure {
    double value = 0;
    lease::Interval simulation;
    lease::Interval data;
    double assumed = 0;  ///< for counts, the part that comes from assumed sources
};

/// What a setting costs. A month has 30 days, a year has 365.
struct Figures {
    /// Losses per month: the holder lost its lease although its process was alive. In `stood_down`,
    /// its own deadline passed. In `taken_over`, the session expired and another client became the
    /// holder. One loss may count in both.
    Figure losses;
    Figure stood_down;
    Figure taken_over;
    /// Refused writes per month. The writer began them in good faith, but another client had the
    /// lock when they arrived.
    Figure refused_writes;
    /// Seconds per year in which another client had the lock, and the old holder did not know it
    /// yet. Without fencing, both could have written.
    Figure double_belief;
    /// Seconds from a crash of the holder until another client learns that it holds the lock.
    Figure crash_mean;
    Figure crash_p50;
    Figure crash_p99;
    Figure crash_worst;  ///< both intervals begin at this value and have no upper bound
    /// Seconds from the call of a release until another client learns that it holds the lock.
    Figure release_p50;
    Figure release_p99;
    Figure release_worst;
    /// Share of the time in which no running client held the lock with a valid deadline.
    Figure without_holder;
    /// Renewals per second of 1,000 sessions.
    Figure renewals;
    /// Seconds that a failover of the service adds to the time from a crash to the next holder, if
    /// the failover happens in this time.
    Figure failover_adds;

    // These depend only on the setting.
    /// See skew_survived(). The holder's clock may run slower than the service's by this factor.
    double skew_ratio = 1;
    /// The clocks may drift apart by this much within one lease.
    Duration skew;
    /// An outage up to this long costs no lease, whenever it comes.
    Duration outage_borne;
    double pause_borne_s = 0;  ///< the same for a pause
};

/// An event of a log, or a kind of assumed event, that cost leases.
struct Harm {
    enum class Kind : std::uint8_t {
        Pause,
        Outage,
        Partition,
        Failover,
        RoundTrip,
        DiskStall
    } kind;
    std::string where;         ///< "gc.log:812, 2026-03-01 12:00:00"; empty: not in a log
    Duration length;           ///< for an assumed source, the shortest that cost a lease
    std::uint64_t times = 0;   ///< how often it happened in the simulated span
    std::uint64_t losses = 0;  ///< how often it cost the lease
};

/// The sources of the events that stop the holder or its renewals.
std::array<std::pair<Harm::Kind, const Source*>, 5> stop_sources(const Conditions& world);
/// The same, with an entry for each of their parts.
std::vector<std::pair<Harm::Kind, const Source*>> stop_parts(const Conditions& world);

/// All losses that one kind of event caused.
struct Cause {
    Harm::Kind kind = Harm::Kind::Pause;
    Duration shortest;  ///< the shortest event that cost a lease
    std::uint64_t losses = 0;
};

struct Counts {
    std::uint64_t losses = 0;
    std::uint64_t stood_down = 0;
    std::uint64_t taken_over = 0;
    std::uint64_t refused_writes = 0;
    std::uint64_t crashes = 0;
    std::uint64_t releases = 0;
    std::uint64_t renewals = 0;
    bool operator==(const Counts&) const = default;
};

/// What the choice needs to know about a setting, in closed form (expectation.hpp).
struct Expected {
    double losses = 0;              ///< a month, by pauses and outages
    double losses_with_margin = 0;  ///< the same, if each stop is stop_margin times as long
    double crash_wait_s = 0;        ///< the mean time until the next holder
    double deploy_wait_s = 0;
    double pause_borne_s = 0;  ///< a pause up to this long costs no lease, whenever it comes
};

struct SettingResult {
    lease::Setting setting;
    std::uint64_t position = 0;  ///< in the plan: first its settings, marked, now, unlisted
    Duration simulated;          ///< less than the span if the budget ended the simulation
    Counts counts;               ///< in the simulated time
    Figures figures;
    std::vector<Harm> harms;    ///< the ten events that cost the most leases, worst first
    std::vector<Cause> causes;  ///< all losses by kind of event, worst first
    std::uint64_t steps = 0;
    std::uint64_t digest = 0;
    /// The losses as the simulation counted them, while Figures::losses has their expected number.
    /// Empty for the whole cluster and in reports up to release 0.3.0, which only count.
    std::optional<Figure> counted_losses = {};
    /// Empty for the whole cluster and in reports up to release 0.4.0.
    std::optional<Expected> expected = {};
};

/// The results of a plan, or of one shard.
struct Sweep {
    std::vector<SettingResult> results;  ///< for the settings of the plan, in the same order
    std::vector<SettingResult> marked;
    std::optional<SettingResult> now;
    bool whole = true;  ///< false: the budget ended some settings early

    // From the plan.
    std::vector<std::string> axes;
    std::vector<Input> inputs;  ///< one for each source, measured or assumed
    /// The shortest observation time of the logs of events that cost leases. Zero: there are no
    /// such logs, and everything is assumed.
    Duration observed;
    double crashes_a_month = 0;
    Duration span;
    std::uint64_t seed = 1;
    std::uint64_t shard = 0;
    std::uint64_t shards = 1;
    std::uint64_t total = 0;     ///< number of settings in all shards, including marked and now
    std::uint64_t identity = 0;  ///< equal for all shards of one plan, even of different builds
    Fidelity fidelity = Fidelity::Lease;
    std::string release = {};      ///< of the program that simulated it: "0.2.0"
    bool skip_unreadable = false;  ///< the user wants an answer in spite of unreadable lines
    double deploys_a_month = 0;
    Ppm drift{0};
    std::vector<SettingResult> unlisted = {};  ///< see SweepPlan::unlisted
    std::uint64_t unlisted_total = 0;          ///< in all shards
    bool crashes_by_default = false;
    bool deploys_by_default = false;
    bool searched = false;
    /// The targets for which the search ran, as the user wrote them.
    std::vector<std::string> searched_for = {};
    bool now_is_scaled = false;
    bool is_list = false;
    lease::RoundTrips round_trips = {};
    bool room_is_given = false;  ///< see SweepPlan
};

/// True if the budget ended the simulation of this setting early.
bool was_cut_short(const SettingResult& result, const Sweep& sweep);

/// Returns 90 days, or more for long logs, up to 1,000 days. Each stop of a log should happen three
/// times. A stop would have no weight if it never happened, or if it cost no lease by luck.
Duration default_span(const Conditions& world);

/// Returns the world as sweep() simulates it.
Conditions simulated_world(const SweepPlan& plan);
/// Returns what a sweep of the plan says about its inputs, without any results. Fails like sweep()
/// if the inputs make no sense.
Result<Sweep> sweep_without_results(const SweepPlan& plan);

/// Simulates all settings. Fails if the plan makes no sense, for example if it has no setting, or
/// if a series does not say how long it was observed.
Result<Sweep> sweep(const SweepPlan& plan);

}  // namespace lockstep::advisor
