#include "scenarios/services/lockstepd/weather.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::services::lockstepd {
namespace {

template <class... Kinds, class Variant>
bool holds_any(const Variant& event) {
    return (std::holds_alternative<Kinds>(event) || ...);
}

}  // namespace

void Weather::on(const world::Stamp& stamp, const events::Event& event) {
    const std::uint32_t group = stamp.group == world::no_group ? 0 : stamp.group;
    pieces_.on({stamp.at, stamp.process, stamp.ordinal}, group, event);
    if (!holds_any<events::BecameLeader, events::SteppedDown, events::TransferBegan,
                   events::TransferAborted, events::MembersChanged, events::SnapshotSent>(event))
        return;
    disturb(stamp.at);
    Leader& leader = leaders_[group];
    if (const auto* became = std::get_if<events::BecameLeader>(&event)) {
        if (became->term > leader.term) leader = {stamp.process, became->term};
    } else if (holds_any<events::SteppedDown>(event) && stamp.process == leader.server) {
        leader.server = {};
    }
}

void Weather::on(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (holds_any<sim::DeadlinePassed, sim::Stopping, sim::Probing, sim::MessagesCounted>(event))
        return;
    if (const auto* hiccup = std::get_if<sim::LinkHiccup>(&event)) {
        longest_hiccup_ = std::max(longest_hiccup_, hiccup->lasts);
        end_calm(stamp.at);
    } else {
        disturb(stamp.at);
    }
    hindrances_.on({stamp.at, stamp.process, stamp.ordinal}, event);
    pieces_.on(event);
    healed_ = healed_ || holds_any<sim::Healed>(event);
    if (holds_any<sim::ProcessStarted, sim::ProcessStopped>(event)) {
        down_[stamp.process] = holds_any<sim::ProcessStopped>(event);
        for (Leader& leader : leaders_)
            if (leader.server == stamp.process) leader.server = {};
    }
    const auto* broken = std::get_if<sim::AssumptionBroken>(&event);
    if (broken == nullptr) return;
    if (broken->assumption == sim::Assumption::ClockRate) all_clocks_sound_ = false;
    if (broken->kind != sim::ProcessKind::Server) return;
    if (broken->assumption == sim::Assumption::DiskHonest) disks_honest_ = false;
    if (broken->assumption == sim::Assumption::ClockRate) clocks_sound_ = false;
}

void Weather::disturb(sim::SimTime now) {
    flushed_ = flushed_until(now);
    disturbed_by_fault_ = now;
    end_calm(now);
}

sim::SimTime Weather::flushed_until(sim::SimTime now) const {
    const sim::SimTime sent = now - longest_hiccup_ - settings_.election_max * 3;
    const bool is_flushed = disks_honest_ && !has_trouble() && disturbed_by_fault_ < sent;
    return is_flushed ? sent : flushed_;
}

bool Weather::has_trouble() const {
    return hindrances_.any_fault() ||
           std::ranges::any_of(leaders_, [](const Leader& leader) { return !leader.server; });
}

void Weather::end_calm(sim::SimTime now) {
    if (const sim::SimTime from = calm_from(); from < now) calm_.push_back({from, now});
    disturbed_ = now;
}

sim::SimTime Weather::calm_from() const {
    if (has_trouble()) return sim::SimTime::never();
    return std::max(disturbed_, hindrances_.delayed_until()) + settings_.election_max * 3;
}

sim::SimTime Weather::after_calm(sim::SimTime from, Duration span, Duration lost) const {
    std::vector<Stretch> stretches = calm_;
    stretches.push_back({calm_from(), sim::SimTime::never()});
    for (const Stretch& calm : stretches) {
        const sim::SimTime begin = std::max(from, calm.from);
        if (begin >= calm.until - lost) continue;
        if (calm.until - begin >= lost + span) return begin + lost + span;
        span = span - (calm.until - begin - lost);
    }
    return sim::SimTime::never();
}

bool Weather::down(sim::ProcessId server) const {
    const bool* down = down_.find(server);
    return down != nullptr && *down;
}

bool Weather::healthy_since(sim::SimTime time) const {
    return disks_honest_ && calm_from() < time;
}

}  // namespace lockstep::services::lockstepd
