#include "tools/repro/timeline/process_tracks.hpp"

#include <algorithm>

namespace lockstep::repro::timeline {
namespace {

/// Keys for the troubles that one process can have at the same time. They find the band that a
/// later event ends.
enum BandKey : std::uint64_t { DownKey, DiskKey, StrandKey, LinkKey = std::uint64_t{1} << 40 };

}  // namespace

ProcessTracks::ProcessTracks(Model& model, const scenario::Resolved& settings)
    : model_(model), settings_(settings), parts_(sim::parts_of_each(settings.plan)) {}

// Roles.

void ProcessTracks::end_role(SimTime at, ProcessId server) {
    const auto now = roles_.find(server);
    if (now == roles_.end()) return;
    model_.roles[now->second].to = at;
    roles_.erase(now);
}

void ProcessTracks::set_role(SimTime at, ProcessId server, Role::Kind kind, Term term) {
    const auto non_voter = non_voters_.find(server);
    if (kind == Role::Kind::Follower && non_voter != non_voters_.end()) kind = non_voter->second;
    const auto now = roles_.find(server);
    if (now != roles_.end()) {
        const Role& role = model_.roles[now->second];
        if (role.kind == kind && role.term == term) return;
        end_role(at, server);
    }
    roles_[server] = model_.roles.size();
    model_.roles.push_back({server, kind, term, at, open_end});
}

void ProcessTracks::on(SimTime at, ProcessId p, const events::BecameLeader& e) {
    set_role(at, p, Role::Kind::Leader, e.term);
}

void ProcessTracks::on(SimTime at, ProcessId p, const events::SteppedDown& e) {
    set_role(at, p, Role::Kind::Follower, e.term);
}

void ProcessTracks::on(SimTime at, ProcessId p, const events::VoteCast& e) {
    set_role(at, p, e.candidate == p ? Role::Kind::Candidate : Role::Kind::Follower, e.term);
}

void ProcessTracks::on(SimTime at, ProcessId p, const events::Recovered& e) {
    if (settings_.has_groups() && !e.last_index) non_voters_[p] = Role::Kind::Outsider;
    set_role(at, p, Role::Kind::Follower, e.term);
}

void ProcessTracks::on(SimTime at, ProcessId p, const events::MembersChanged& e) {
    const std::uint64_t bit = events::only(p).value;
    non_voters_[p] = (e.learners.value & bit) != 0 ? Role::Kind::Learner : Role::Kind::Outsider;
    if ((e.voters.value & bit) != 0) non_voters_.erase(p);
    const auto now = roles_.find(p);
    if (now == roles_.end()) return;
    const Role role = model_.roles[now->second];
    if (role.kind != Role::Kind::Leader) set_role(at, p, Role::Kind::Follower, role.term);
}

/// If a candidate appends entries or learns of a commit, it follows a leader. For a leader, these
/// events say nothing new.
void ProcessTracks::seen_following(SimTime at, ProcessId p, Term term) {
    const auto now = roles_.find(p);
    if (now == roles_.end()) return;
    const Role& role = model_.roles[now->second];
    if (role.kind == Role::Kind::Leader) return;
    if (role.kind == Role::Kind::Candidate ? term >= role.term : term > role.term)
        set_role(at, p, Role::Kind::Follower, term);
}

void ProcessTracks::on(SimTime at, ProcessId p, const events::Appended& e) {
    seen_following(at, p, e.term);
}

void ProcessTracks::on(SimTime at, ProcessId p, const events::CommitAdvanced& e) {
    if (!e.as_leader) seen_following(at, p, e.term);
    model_.commits.push_back({p, at, e.index});
}

// What the world does.

void ProcessTracks::begin_band(SimTime at, ProcessId p, Band::Kind kind, std::uint64_t key) {
    const auto now = bands_.find({p, key});
    if (now != bands_.end()) {
        if (model_.bands[now->second].kind == kind) return;
        end_band(at, p, key);
    }
    bands_[{p, key}] = model_.bands.size();
    model_.bands.push_back({p, kind, at, open_end});
}

void ProcessTracks::end_band(SimTime at, ProcessId p, std::uint64_t key) {
    const auto now = bands_.find({p, key});
    if (now == bands_.end()) return;
    model_.bands[now->second].to = at;
    bands_.erase(now);
}

void ProcessTracks::on(SimTime at, ProcessId p, const sim::ProcessStarted&) {
    end_band(at, p, DownKey);
}

void ProcessTracks::on(SimTime at, ProcessId p, const sim::ProcessStopped& e) {
    hit(at, p);
    end_role(at, p);
    begin_band(at, p, e.how == sim::CrashKind::Kill ? Band::Kind::Down : Band::Kind::DownPower,
               DownKey);
}

void ProcessTracks::on(SimTime at, ProcessId p, const sim::Paused& e) {
    hit(at, p);
    const auto kind = e.strand == 1                       ? Band::Kind::CallbacksStalled
                      : e.strand != 0                     ? Band::Kind::StrandStalled
                      : e.clock == sim::ClockMode::Frozen ? Band::Kind::PausedClockToo
                                                          : Band::Kind::Paused;
    begin_band(at, p, kind, StrandKey + e.strand);
}

void ProcessTracks::on(SimTime at, ProcessId p, const sim::Resumed& e) {
    end_band(at, p, StrandKey + e.strand);
}

/// The event comes once for each direction. The band is drawn at the sender.
void ProcessTracks::on(SimTime at, ProcessId p, const sim::LinkTroubled& e) {
    const std::uint64_t key = LinkKey + e.peer.value;
    if (!e.on) return end_band(at, p, key);
    // If the plan names no peers, the fault separates a process from all others. Then only that
    // process counts as hit.
    const std::uint32_t fault = fresh_ ? model_.faults[*fresh_].fault : 0;
    const bool all_named = !fresh_ || fault >= settings_.plan.size() ||
                           !settings_.plan[fault].peers.empty() ||
                           model_.faults[*fresh_].hits.empty();
    if (all_named) {
        hit(at, p);
        hit(at, e.peer);
    }
    begin_band(at, p, e.cut ? Band::Kind::LinkCut : Band::Kind::LinkTrouble, key);
}

void ProcessTracks::on(SimTime at, ProcessId p, const sim::DiskTroubled& e) {
    if (!e.on) return end_band(at, p, DiskKey);
    hit(at, p);
    begin_band(at, p, Band::Kind::DiskTrouble, DiskKey);
}

/// The next records in the log, at the same instant, are the effects of this fault.
void ProcessTracks::on(SimTime at, ProcessId target, const sim::FaultStarted& e) {
    const sim::FaultParts parts =
        e.fault < parts_.size() ? parts_[e.fault] : sim::FaultParts{e.fault, e.fault + 1};
    for (auto part = static_cast<std::uint32_t>(parts.begin); part < parts.end; ++part) {
        const auto other = faults_.find(part);
        if (parts.size() == 1 || other == faults_.end()) continue;
        fresh_ = other->second;  // draw a partition of several faults as one bar
        return hit(at, target);
    }
    faults_[e.fault] = model_.faults.size();
    fresh_ = model_.faults.size();
    model_.faults.push_back({e.fault, false, at, open_end, {}});
    hit(at, target);
}

void ProcessTracks::on(SimTime at, ProcessId, const sim::FaultEnded& e) {
    fresh_.reset();
    const auto started = faults_.find(e.fault);
    if (started != faults_.end()) model_.faults[started->second].to = at;
}

void ProcessTracks::on(SimTime at, ProcessId, const sim::FaultMissed& e) {
    fresh_.reset();
    SimTime planned = at;
    if (e.fault < settings_.plan.size())
        planned = std::min(at, SimTime{} + settings_.plan[e.fault].start);
    model_.faults.push_back({e.fault, true, planned, at, {}});
}

void ProcessTracks::on(SimTime at, ProcessId, const sim::Healed&) {
    model_.healed = std::min(model_.healed, at);
}

void ProcessTracks::hit(SimTime at, ProcessId p) {
    if (!fresh_ || !p || model_.faults[*fresh_].from != at) return;
    std::vector<ProcessId>& hits = model_.faults[*fresh_].hits;
    const auto place = std::lower_bound(hits.begin(), hits.end(), p);
    if (place == hits.end() || *place != p) hits.insert(place, p);
}

void ProcessTracks::finish() {
    close_open(model_.roles, model_.end);
    close_open(model_.bands, model_.end);
    close_open(model_.faults, model_.end);
    std::ranges::stable_sort(model_.faults, {}, &FaultSpan::from);
}

}  // namespace lockstep::repro::timeline
