#include "extras/advisor/model/identity.hpp"

#include "core/base/hash.hpp"
#include "extras/advisor/model/disk_stalls.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "extras/advisor/model/occurrences.hpp"

#include <bit>

namespace lockstep::advisor {
namespace {

constexpr std::uint64_t model_epoch = 2;

/// The inverse of spread().
constexpr std::uint64_t unspread(std::uint64_t x) {
    x = (x ^ (x >> 31) ^ (x >> 62)) * 0x319642b2d24d8ec3ULL;
    x = (x ^ (x >> 27) ^ (x >> 54)) * 0x96de1b173f119089ULL;
    return (x ^ (x >> 30) ^ (x >> 60)) - 0x9e3779b97f4a7c15ULL;
}
static_assert(unspread(spread(model_epoch)) == model_epoch);

class Hash {
public:
    void add(std::uint64_t word) { hash_ = fold(hash_, word); }
    void add(Duration d) { add(static_cast<std::uint64_t>(d.ns)); }
    void add(double value) { add(std::bit_cast<std::uint64_t>(value)); }
    void add(const std::string& text) {
        add(static_cast<std::uint64_t>(text.size()));
        add(hash_bytes(std::as_bytes(std::span(text))));
    }
    std::uint64_t value() const { return spread(hash_); }

private:
    std::uint64_t hash_ = spread(model_epoch);
};

void add(Hash& hash, const lease::Setting& setting) {
    hash.add(setting.name);
    for (const Duration d : {setting.lease, setting.renew_every, setting.deadline,
                             setting.retry_every, setting.lock_delay, setting.margin,
                             setting.poll_every, setting.deadline_grace, setting.expires_late})
        hash.add(d);
    for (const std::int64_t n :
         {std::int64_t{setting.drift_bound.value}, setting.jitter_percent,
          setting.poll_jitter_percent, std::int64_t{setting.waiters_count_lease},
          std::int64_t{setting.renewals_write}, std::int64_t{setting.failover_extends}})
        hash.add(static_cast<std::uint64_t>(n));
    if (setting.release_on_cancel) hash.add(std::string("releases"));
}

void add(Hash& hash, const Source& source) {
    hash.add(source.per_day);
    hash.add(source.shortest);
    hash.add(source.longest);
    hash.add(std::uint64_t{source.rate_assumed});
    const logs::Series& series = source.series;
    hash.add(static_cast<std::uint64_t>(series.buckets.size()));
    hash.add(series.observed);
    hash.add(std::uint64_t{series.timed});
    hash.add(static_cast<std::uint64_t>(series.points.size()));
    for (const logs::Point& point : series.points) {
        hash.add(point.at);
        hash.add(point.length);
    }
    for (const logs::Bucket& bucket : series.buckets) {
        hash.add(bucket.above);
        hash.add(bucket.up_to);
        hash.add(bucket.count);
    }
    for (const Source& part : source.added) add(hash, part);
}

void add_summed_up(Hash& hash, const Source& pauses, const lease::Setting& setting) {
    for (const Source* part : parts_of(pauses))
        if (is_summed_up(*part, shortest_pause(setting))) hash.add(part->longest);
}

}  // namespace

std::uint64_t identity_of(const SweepPlan& plan) {
    Hash hash;
    hash.add(static_cast<std::uint64_t>(plan.settings.size()));
    for (const lease::Setting& setting : plan.settings) add(hash, setting);
    hash.add(static_cast<std::uint64_t>(plan.marked.size()));
    for (const lease::Setting& setting : plan.marked) add(hash, setting);
    hash.add(std::uint64_t{plan.now.has_value()});
    if (plan.now) add(hash, *plan.now);
    hash.add(static_cast<std::uint64_t>(plan.axes.size()));
    for (const std::string& axis : plan.axes) hash.add(axis);
    const Conditions& world = plan.world;
    for (const Source* source :
         {&world.pauses, &world.round_trip, &world.disk, &world.outages, &world.partitions,
          &world.failovers, &world.crashes, &world.deploys})
        add(hash, *source);
    hash.add(static_cast<std::uint64_t>(world.drift.value));
    hash.add(world.work);
    hash.add(plan.span);
    hash.add(plan.seed);
    // Releases up to 0.3.0 took a stall for the length of all syncs around it.
    if (const std::uint64_t stalls = count_stalls(world.disk.series)) hash.add(stalls);
    // Releases up to 0.4.0 replayed the incident of an excerpt again and again.
    if (plan.spreads_excerpts && Excerpts(with_disk_stalls(world)).any()) hash.add(excerpt_recurs);
    // Releases up to 0.10.0 drew each of the tiny pauses of an assumed rate.
    for (const auto* settings : {&plan.settings, &plan.marked})
        for (const lease::Setting& setting : *settings) add_summed_up(hash, world.pauses, setting);
    if (plan.now) add_summed_up(hash, world.pauses, *plan.now);
    // Runs of the whole cluster may differ from release to release.
    if (plan.fidelity == Fidelity::Full) hash.add(std::string(LOCKSTEP_VERSION));
    return hash.value();
}

bool same_sweep(std::uint64_t a, std::uint64_t b) {
    // Release d62095c computed the same results, but added a zero to the hash at the end.
    const auto with_zero = [](std::uint64_t identity) {
        return spread(fold(unspread(identity), 0));
    };
    return a == b || with_zero(a) == b || a == with_zero(b);
}

}  // namespace lockstep::advisor
