// Offers the same faults, but weaker, shorter, and at rounder times.
#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "sim/fault_parts.hpp"
#include "sim/fault_traits.hpp"
#include "tools/repro/as_kind.hpp"
#include "tools/repro/shrink/candidates.hpp"

#include <algorithm>
#include <ranges>
#include <string_view>
#include <utility>

namespace lockstep::repro {
namespace {

using sim::Fault;
using sim::FaultKind;

constexpr std::int64_t shortest = milliseconds(1).ns;

/// Proposes milder versions of one fault to the shrinker. If a network partition consists of
/// several entries in the fault list, they all get the same change.
class Weaker {
public:
    Weaker(Candidates& to, std::size_t position)
        : to_(to), position_(position), fault_(to.origin().faults[position]) {}

    void offer(Fault changed, std::string_view what) {
        Scenario scenario = to_.origin();
        const sim::FaultParts parts = sim::parts_of(scenario.faults, position_);
        for (std::size_t i = position_ + 1; i < parts.end; ++i) {
            Fault part = changed;
            part.aim = scenario.faults[i].aim;
            if (!std::ranges::contains(part.peers, "!" + changed.aim.name))
                std::ranges::replace(part.peers, "!" + part.aim.name, "!" + changed.aim.name);
            scenario.faults[i] = std::move(part);
        }
        scenario.faults[position_] = std::move(changed);
        to_.offer(std::move(scenario), fmt::format("fault {}: {}", position_ + 1, what));
    }
    const Fault& fault() const { return fault_; }

    /// Offers smaller values for a number of the fault. A negative number stays negative.
    template <class Get>
    void number(Get get, std::int64_t least, std::string (*text)(std::int64_t),
                std::string_view what) {
        Fault probe = fault_;
        const std::int64_t now = get(probe);
        const bool negative = now < 0;
        for (const std::int64_t n : smaller(negative ? -now : now, least)) {
            Fault changed = fault_;
            get(changed) = negative ? -n : n;
            offer(std::move(changed), fmt::format("{} {}", what, text(negative ? -n : n)));
        }
    }

private:
    Candidates& to_;
    std::size_t position_;
    const Fault& fault_;
};

/// Offers a fault on one member in place of a fault on the whole group.
void on_one_alone(Weaker& weaker, const Scenario& scenario, FaultKind kind) {
    const Fault& fault = weaker.fault();
    std::vector<std::string> members;
    if (fault.aim.name == "servers" || fault.aim.name == sim::zone_of_leader)
        members = harness::servers_of(scenario);
    if (fault.aim.name == "clients") members = scenario::client_names(scenario);
    if (fault.aim.name == "resources") members = scenario::resource_names(scenario);
    const auto zones = scenario::zone_members(scenario);
    for (std::size_t z = 0; z < zones.size(); ++z)
        if (fault.aim.name == fmt::format("zone-{}", z + 1)) members = zones[z];
    for (const std::string& name : members | std::views::take(scenario::limits::all_servers)) {
        Fault changed = as_kind(fault, kind);
        changed.aim = {sim::Aim::By::Process, name};
        weaker.offer(std::move(changed), fmt::format("{} of {}", sim::to_string(kind), name));
    }
}

void weaker_kinds(Weaker& weaker, const Scenario& scenario) {
    const Fault& fault = weaker.fault();
    if (const auto kind = sim::traits_of(fault.kind).milder) {
        if (sim::fields_of(fault.kind).group)
            on_one_alone(weaker, scenario, *kind);
        else
            weaker.offer(as_kind(fault, *kind), sim::to_string(*kind));
    }
    if (fault.kind == FaultKind::Pause && fault.clock == sim::ClockMode::Frozen) {
        Fault changed = fault;
        changed.clock = sim::ClockMode::Runs;
        weaker.offer(std::move(changed), "the clock runs on");
    }
}

void fewer_peers(Weaker& weaker) {
    const auto& peers = weaker.fault().peers;
    if (peers.size() < 2) return;
    for (std::size_t i = 0; i < peers.size(); ++i) {
        if (peers[i].starts_with('!')) continue;
        Fault changed = weaker.fault();
        changed.peers.erase(changed.peers.begin() + static_cast<std::ptrdiff_t>(i));
        // With only exceptions left, the list would mean: all but these.
        if (changed.peers.front().starts_with('!')) continue;
        weaker.offer(std::move(changed), fmt::format("not with {}", peers[i]));
    }
}

std::string span_of(std::int64_t ns) {
    return sim::to_string(Duration{ns});
}
std::string share_of(std::int64_t ppm) {
    return scenario::text_of(Ppm{ppm});
}
std::string count_text(std::int64_t n) {
    return fmt::format("{}", n);
}

void smaller_numbers(Weaker& weaker) {
    const Fault& fault = weaker.fault();
    const sim::FaultFields has = sim::fields_of(fault.kind);
    if (has.lasts)
        weaker.number([](Fault& f) -> std::int64_t& { return f.duration.ns; }, shortest, span_of,
                      "for");
    weaker.number([](Fault& f) -> std::int64_t& { return f.start.ns; }, 0, span_of, "at");
    if (has.amount)
        weaker.number([](Fault& f) -> std::int64_t& { return f.amount.ns; }, shortest, span_of,
                      "by");
    if (has.ppm) weaker.number([](Fault& f) -> std::int64_t& { return f.ppm; }, 1, share_of, "of");
    // Only rounds the period. A fault that comes less often would be simpler, but needs a larger
    // number.
    if (has.period)
        for (const std::int64_t ns : rounder(fault.period.ns, shortest)) {
            Fault changed = fault;
            changed.period = {ns};
            weaker.offer(std::move(changed), fmt::format("every {}", span_of(ns)));
        }
    if (has.count)
        for (const std::int64_t n : smaller(fault.count, 1)) {
            Fault changed = fault;
            changed.count = static_cast<std::uint32_t>(n);
            weaker.offer(std::move(changed), fmt::format("count {}", count_text(n)));
        }
    if (!fault.trigger) return;
    for (const std::int64_t n : smaller(fault.trigger->nth, 1)) {
        Fault changed = fault;
        changed.trigger->nth = static_cast<std::uint32_t>(n);
        weaker.offer(std::move(changed), fmt::format("the {}. time", n));
    }
}

}  // namespace

void with_simpler_faults(Candidates& to) {
    const sim::FaultPlan& faults = to.origin().faults;
    for (std::size_t i = 0; i < faults.size(); i = sim::parts_of(faults, i).end) {
        Weaker weaker(to, i);
        weaker_kinds(weaker, to.origin());
        fewer_peers(weaker);
        smaller_numbers(weaker);
    }
}

}  // namespace lockstep::repro
