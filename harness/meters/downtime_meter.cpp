#include "harness/meters/downtime_meter.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::harness {

DowntimeMeter::DowntimeMeter(const scenario::Resolved& settings) : settings_(settings) {
    longest_.seed = settings.seed;
}

bool DowntimeMeter::ignores_kind(std::size_t kind) const {
    const auto is_any = [kind](auto... one) {
        return ((events::Event(one).index() == kind) || ...);
    };
    return !is_any(events::BecameLeader{}, events::SteppedDown{}, events::MembersChanged{});
}

void DowntimeMeter::on_event(const world::Stamp& stamp, const events::Event& event) {
    Group& group = groups_[stamp.group];
    if (const auto* members = std::get_if<events::MembersChanged>(&event)) {
        group.voters[stamp.process] = members->voters;
    } else if (std::holds_alternative<events::BecameLeader>(event)) {
        group.has_led = true;
        last_election_ = stamp.at;
    }
    follow(stamp.at);
}

void DowntimeMeter::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    const sim::ProcessId server = stamp.process;
    if (std::holds_alternative<sim::Stopping>(event)) (void)finish(stamp.at);
    if (!server || server.value > settings_.servers.size()) return;
    if (const auto* link = std::get_if<sim::LinkTroubled>(&event)) {
        if (link->on && link->cut)
            cuts_.emplace(server, link->peer);
        else
            cuts_.erase({server, link->peer});
    } else if (const auto* disk = std::get_if<sim::DiskStalled>(&event)) {
        set_absent(server, Absence::DiskHangs, disk->on);
    } else if (std::holds_alternative<sim::ProcessStarted>(event)) {
        set_absent(server, Absence::Down, false);
    } else if (std::holds_alternative<sim::ProcessStopped>(event)) {
        set_absent(server, Absence::Down, true);
    } else if (!std::holds_alternative<sim::Paused>(event) &&
               !std::holds_alternative<sim::Resumed>(event)) {
        return;
    }
    follow(stamp.at);
}

void DowntimeMeter::set_absent(sim::ProcessId server, Absence why, bool is_absent) {
    if (is_absent)
        absences_.emplace(server, why);
    else
        absences_.erase({server, why});
}

bool DowntimeMeter::is_absent(sim::ProcessId server) const {
    const auto first = absences_.lower_bound({server, Absence{}});
    return state().stalls().stalled(server) || (first != absences_.end() && first->first == server);
}

bool DowntimeMeter::can_commit(sim::ProcessId leader, const Group& group) const {
    if (!leader || is_absent(leader)) return false;
    const auto known = group.voters.find(leader);
    std::size_t voters = 0;
    std::size_t reached = 0;
    for (sim::ProcessId server(1); server.value <= settings_.servers.size();
         server = server.next()) {
        if (known == group.voters.end() ? server.value > settings_.first_servers()
                                        : (known->second.value & events::only(server).value) == 0)
            continue;
        ++voters;
        if (!is_absent(server) && !cuts_.contains({leader, server}) &&
            !cuts_.contains({server, leader}))
            ++reached;
    }
    return reached * 2 > voters;
}

void DowntimeMeter::follow(sim::SimTime now) {
    if (is_over_) return;
    for (auto& [number, group] : groups_) {
        if (can_commit(state().leader(number), group))
            end_downtime(group, now);
        else if (group.has_led && !group.down_since)
            group.down_since = now;
    }
}

void DowntimeMeter::end_downtime(Group& group, sim::SimTime now) {
    const std::optional<sim::SimTime> since = std::exchange(group.down_since, std::nullopt);
    if (!since || now - *since <= longest_.length) return;
    longest_.length = now - *since;
    longest_.from = Duration{since->ns};
}

TimeWithoutService DowntimeMeter::finish(sim::SimTime now) {
    for (auto& [number, group] : groups_) end_downtime(group, now);
    is_over_ = true;
    return longest_;
}

bool DowntimeMeter::has_kept_first_leaders() const {
    const auto led =
        std::ranges::count_if(groups_, [](const auto& one) { return one.second.has_led; });
    return std::cmp_equal(led, settings_.shards) && longest_.length == Duration() &&
           last_election_ < sim::SimTime() + settings_.election_min * 2;
}

}  // namespace lockstep::harness
