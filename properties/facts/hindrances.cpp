#include "properties/facts/hindrances.hpp"

#include "core/base/overloaded.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::properties {
namespace {

/// All strands from number 63 on share the last bit.
std::uint64_t bit_of_strand(std::uint32_t strand) {
    return std::uint64_t{1} << std::min<std::uint32_t>(strand, 63);
}

}  // namespace

Hindrances::Hindrances(const Setup& setup)
    : heartbeat_(stretch(setup.heartbeat, setup.drift_bound) + setup.timer_tick),
      shortest_timeout_(shrink(setup.election_timeout_min, setup.drift_bound)),
      election_(stretch(setup.election_timeout_max + setup.heartbeat, setup.drift_bound)),
      retry_every_(setup.retry_every + setup.timer_tick),
      renew_every_(setup.renew_every + setup.timer_tick),
      hiccups_unknown_(setup.lossy) {
    for (const Setup::Process& process : setup.roster)
        if (process.kind == sim::ProcessKind::Server) servers_.push_back(process.id);
}

Hindrances::Process& Hindrances::change(const Stamp& stamp) {
    Process& process = processes_[stamp.process];
    process.changed = stamp.at;
    return process;
}

void Hindrances::on(const Stamp& stamp, const sim::WorldEvent& event) {
    std::visit(
        Overloaded{
            [&](const sim::ProcessStarted&) {
                change(stamp).up = true;
                for (const sim::ProcessId server : servers_) returned({server, stamp.process});
            },
            [&](const sim::ProcessStopped&) { change(stamp).up = false; },
            [&](const sim::Paused& e) { change(stamp).stalled |= bit_of_strand(e.strand); },
            [&](const sim::Resumed& e) { change(stamp).stalled &= ~bit_of_strand(e.strand); },
            [&](const sim::DiskStalled& e) { change(stamp).disk_stalled = e.on; },
            [&](const sim::DiskTroubled& e) {
                if (std::exchange(change(stamp).disk_troubled, e.on) == e.on) return;
                faulty_disks_ = e.on ? faulty_disks_ + 1 : faulty_disks_ - 1;
            },
            [&](const sim::FaultStarted&) {
                ++change(stamp).faults;
                ++faults_;
            },
            [&](const sim::FaultEnded&) {
                Process& process = change(stamp);
                if (process.faults == 0) return;
                --process.faults;
                --faults_;
            },
            [&](const sim::LinkTroubled& e) { on_link(stamp, e); },
            [&](const sim::LinkHiccup& e) { on_hiccup(stamp, e); },
            [](const auto&) {},
        },
        event);
}

void Hindrances::on_useless(const Stamp& stamp) {
    change(stamp).up = false;
}

void Hindrances::on_link(const Stamp& stamp, const sim::LinkTroubled& event) {
    const Link link{stamp.process, event.peer};
    if (event.on) {
        LinkFaults& link_fault = link_faults_.try_emplace(link, stamp.at).first->second;
        link_fault.cut = event.cut;
        link_fault.slow |= !event.cut;
        return;
    }
    link_faults_.erase(link);
    recovered_[link] = stamp.at;
    returned({event.peer, stamp.process});
}

void Hindrances::returned(const Link& link) {
    if (const auto found = link_faults_.find(link); found != link_faults_.end())
        found->second.receiver_returned = true;
}

void Hindrances::on_hiccup(const Stamp& stamp, const sim::LinkHiccup& event) {
    const bool between_servers = std::ranges::contains(servers_, stamp.process) &&
                                 std::ranges::contains(servers_, event.peer);
    const sim::SimTime until = later(stamp.at, event.lasts);
    // How long after its end the hiccup may still hold up the service: usually, and at worst.
    Duration usual;
    Duration worst;
    if (event.lasts.ns == 0) {
        usual = between_servers ? heartbeat_ : retry_every_;
        worst = between_servers ? election_ : election_ + renew_every_;
    } else if (between_servers) {
        const Duration silence = event.lasts + heartbeat_ + sim::LinkHiccup::noticeable;
        usual = worst = silence >= shortest_timeout_ ? election_ : Duration();
    } else {
        worst = election_;  // the client may have turned to another server
    }
    Hiccup hiccup{{stamp.process, event.peer},          stamp.at,      until, later(until, usual),
                  later(until, std::max(usual, worst)), event.by_load, {}};
    hiccup.reach = std::max(hiccup.at_worst, hiccups_.empty() ? until : hiccups_.back().reach);
    hiccups_.push_back(hiccup);
    delayed_until_ = std::max(delayed_until_, until);
}

sim::SimTime Hindrances::works_since(sim::ProcessId id) {
    const Process& process = processes_[id];
    return process.fit() ? process.changed : sim::SimTime::never();
}

sim::SimTime Hindrances::works_since(sim::ProcessId a, sim::ProcessId b) const {
    sim::SimTime since;
    for (const Link& link : {Link(a, b), Link(b, a)}) {
        if (link_faults_.contains(link)) return sim::SimTime::never();
        if (const auto recovered = recovered_.find(link); recovered != recovered_.end())
            since = std::max(since, recovered->second);
    }
    return since;
}

std::span<const Hindrances::Hiccup> Hindrances::hiccups_since(sim::SimTime time) const {
    return {std::ranges::upper_bound(hiccups_, time, {}, &Hiccup::reach), hiccups_.end()};
}

sim::SimTime Hindrances::after(sim::SimTime from, Duration span, const Concerns& which) const {
    for (const Hiccup& hiccup : hiccups_since(from)) {
        if (hiccup.at > later(from, span)) break;
        if (!which(hiccup)) continue;
        if (hiccup.at > from) span = span - (hiccup.at - from);
        from = std::max(from, hiccup.made_up);
    }
    return later(from, span);
}

Duration Hindrances::withheld(sim::SimTime from, sim::SimTime to, const Concerns& which,
                              sim::SimTime Hiccup::* end_of) const {
    Duration sum;
    for (const Hiccup& hiccup : hiccups_since(from)) {
        const sim::SimTime begin = std::max(from, hiccup.at);
        const sim::SimTime end = std::min(to, hiccup.*end_of);
        if (end <= begin || !which(hiccup)) continue;
        sum += end - begin;
        from = end;
    }
    return sum;
}

bool Hindrances::hiccuped_since(sim::SimTime time, const Concerns& which) const {
    return hiccups_unknown_ || std::ranges::any_of(hiccups_since(time), [&](const Hiccup& hiccup) {
               return hiccup.at_worst > time && which(hiccup);
           });
}

}  // namespace lockstep::properties
