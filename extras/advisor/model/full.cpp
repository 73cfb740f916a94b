#include "extras/advisor/model/full.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "extras/advisor/model/failovers.hpp"
#include "extras/advisor/model/full_books.hpp"
#include "extras/advisor/model/occurrences.hpp"
#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace lockstep::advisor {
namespace {

constexpr Duration one_run = seconds(3'600);

/// The events of one source. Each run takes those of its own hour.
struct Stream {
    Occurrences occurrences;
    sim::FaultKind kind;
    const char* role;
    std::optional<Occurrence> next = std::nullopt;
};

std::vector<Occurrence> add_faults(Stream& stream, sim::SimTime begins, scenario::Scenario& s) {
    std::vector<Occurrence> added;
    while (true) {
        if (!stream.next) stream.next = stream.occurrences.next();
        if (stream.next->at >= begins + one_run) return added;
        const Occurrence one = *std::exchange(stream.next, std::nullopt);
        const sim::SimTime start = sim::SimTime{} + (one.at - begins);
        if (one.length.ns == 0 || start + one.length >= sim::SimTime{} + one_run) continue;
        s.faults.push_back(fault_at(stream.kind, stream.role, start, one.length));
        added.push_back(one);
    }
}

/// Sets the cause of each new loss: the longest recent stop. The new losses begin at position
/// `from`.
void set_causes(RawResult& raw, std::size_t from, const std::vector<Occurrence>& pauses,
                const lease::Setting& setting) {
    auto& happened = raw.happened[static_cast<std::size_t>(Harm::Kind::Pause)];
    for (const Occurrence& pause : pauses) {
        if (happened.size() <= pause.index) happened.resize(pause.index + 1);
        ++happened[pause.index];
    }
    for (std::size_t i = from; i < raw.losses.size(); ++i) {
        Loss& loss = raw.losses[i];
        loss.kind = Harm::Kind::RoundTrip;
        for (const Occurrence& pause : pauses) {
            const bool late =
                pause.at <= loss.at && pause.at + pause.length + setting.lease > loss.at;
            if (!late || pause.length < loss.length) continue;
            loss.kind = Harm::Kind::Pause;
            loss.index = pause.index;
            loss.length = pause.length;
        }
    }
}

}  // namespace

std::string why_not_full(const lease::Setting& setting, const Conditions& conditions) {
    const lease::Setting usual;
    if (setting.retry_every != usual.retry_every || setting.jitter_percent != usual.jitter_percent)
        return "the whole cluster retries every 500 ms, with a jitter of 10%";
    if (setting.poll_every.ns > 0) return "the whole cluster tells its waiters";
    if (setting.renewals_write) return "the whole cluster's renewals are no writes";
    if (!setting.failover_extends) return "the whole cluster extends leases at a failover";
    if (conditions.outages.happens() || conditions.partitions.happens() ||
        conditions.deploys.happens())
        return "the whole cluster runs with pauses, crashes and failovers alone";
    if (conditions.drift.value != 0) return "the whole cluster's clocks do not drift";
    if (conditions.round_trip.from_series() || conditions.disk.from_series())
        return "the whole cluster has round trips and syncs from one length to another";
    const scenario::Scenario s = whole_cluster(setting, conditions);
    if (const auto checked = scenario::check(s); !checked) return checked.error().message;
    return "";
}

RawResult simulate_full(const lease::Setting& setting, const Conditions& conditions,
                        std::uint64_t seed, Duration span, const std::function<bool()>& go_on) {
    const auto stream = [seed](const char* name) { return hash_words(seed, hash_name(name)); };
    Stream streams[] = {
        {{conditions.pauses, stream("pauses"), setting.lease / 1'000},
         sim::FaultKind::Pause,
         "holder"},
        {{conditions.crashes, stream("crashes")}, sim::FaultKind::CrashKill, "holder"},
        {{conditions.failovers, stream("failovers")}, sim::FaultKind::CrashKill, "leader"}};
    RawResult raw;
    raw.bin = one_run;
    const scenario::Scenario base = whole_cluster(setting, conditions);
    for (std::int64_t i = 0; i < span.ns / one_run.ns; ++i) {
        const sim::SimTime begins = sim::SimTime{} + one_run * i;
        scenario::Scenario s = base;
        const auto pauses = add_faults(streams[0], begins, s);
        add_faults(streams[1], begins, s);
        add_faults(streams[2], begins, s);
        const std::size_t losses = raw.losses.size();
        const auto by_start = [](const sim::Fault& f) { return f.start; };
        std::ranges::stable_sort(s.faults, {}, by_start);
        const harness::Outcome run =
            run_cluster(s, hash_words(seed, static_cast<std::uint64_t>(i)));
        Bin bin;
        FullBooks books(run, begins, raw, bin);
        books.keep();
        raw.bins.push_back(bin);
        raw.steps += run.steps;
        raw.digest = fold(raw.digest, run.digest);
        set_causes(raw, losses, pauses, setting);
        if (!go_on()) break;
    }
    return raw;
}

}  // namespace lockstep::advisor
