#include "harness/meters/effect_meter.hpp"

#include "harness/meters/marks.hpp"
#include "harness/services.hpp"
#include "sim/fault_parts.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <set>
#include <variant>

namespace lockstep::harness {
namespace {

void count_once(Effects& effects, Effect effect) {
    if (effects[effect] == 0) effects.add(effect);
}

void count_broken(Effects& effects, sim::Assumption assumption) {
    using enum sim::Assumption;
    if (assumption == ClockRate || assumption == ClockRuns)
        count_once(effects, Effect::RunsBeyondDriftBound);
    if (assumption == DiskHonest) count_once(effects, Effect::RunsWithDamagedDisk);
}

}  // namespace

EffectMeter::EffectMeter(const scenario::Resolved& settings)
    : settings_(settings),
      has_locks_(find_service(settings.service)->face.excludes),
      fired_(settings.plan.size()),
      missed_(settings.plan.size()) {
    effects_.add(Effect::Runs);
    effects_.add(Effect::RunsWithRiskCounts);
    if (!is_own_service(settings.service)) effects_.add(Effect::RunsOfOtherService);
}

bool EffectMeter::is_worker(sim::ProcessId process) const {
    return process.value > settings_.servers.size() &&
           process.value <= settings_.servers.size() + settings_.clients.size();
}

void EffectMeter::on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) {
    if (Crash* crash = crashed_holders_.find(wait.call.lock);
        crash != nullptr && !crash->first_to_ask)
        *crash = {crash->at, wait.call.session, stamp.at};
}

void EffectMeter::on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) {
    effects_.add(Effect::Grants);
    const Crash* crash = crashed_holders_.find(hold.lock);
    if (crash == nullptr || stopping_) return;
    takeovers_.push_back(stamp.at - crash->at);
    if (crash->first_to_ask == hold.session &&
        (stamp.at - crash->asked_at) * 10 < takeovers_.back())
        effects_.add(Effect::UnwantedTakeovers);
    crashed_holders_.erase(hold.lock);
}

void EffectMeter::on_holder_gone(const properties::Stamp& stamp, const RunState::Hold& hold,
                                 RunState::Reason why) {
    const bool is_crash = why == RunState::Reason::Crash;
    if ((why != RunState::Reason::Lost && !is_crash) || !has_locks_ || !is_worker(hold.client))
        return;
    std::uint64_t& last_loss = losses_[{hold.group, hold.session}];
    if (hold.began().ordinal < last_loss) return;
    if (is_crash) {
        if (crashed_holders_.contains(hold.lock)) return;  // the last takeover goes on
        effects_.add(Effect::HolderCrashes);
        crashed_holders_[hold.lock] = {stamp.at};
        return;
    }
    last_loss = stamp.ordinal;
    sim::SimTime since = hold.began().at;
    for (const RunState::Hold* other : state().holds_of(hold.session, hold.group))
        if (state().holder(other->lock) == other) since = std::min(since, other->began().at);
    effects_.add(Effect::LeasesLost);
    if (since.ns <= settings_.faults_for.ns) effects_.add(Effect::LeasesLostOfFaultTime);
}

void EffectMeter::on_failover(const properties::Stamp& /*stamp*/, sim::ProcessId old_leader) {
    effects_.add(Effect::Failovers);
    if (const std::size_t* crash = crashes_of_leaders_.find(old_leader))
        failovers_.push_back(*crash);
}

/// Counts a write as late if the store has already seen a higher token. Whether the store accepted
/// the write does not matter, because a broken store may accept late writes.
void EffectMeter::on_write(sim::ProcessId store, FencingToken token) {
    if (token < highest_tokens_[store]) count_once(effects_, Effect::RunsWithLateWrite);
    on_token(store, token);
}

void EffectMeter::on_token(sim::ProcessId store, FencingToken token) {
    FencingToken& highest = highest_tokens_[store];
    highest = std::max(highest, token);
}

bool EffectMeter::was_accepted(const Write& write) const {
    const auto block = accepted_.find({write.first, write.second / block_size});
    return block != accepted_.end() && block->second[write.second % block_size];
}

std::uint64_t EffectMeter::late_writes() const {
    std::set<Write> late(refused_.begin(), refused_.end());
    std::erase_if(late, [this](const Write& write) { return was_accepted(write); });
    return late.size();
}

bool EffectMeter::ignores_kind(std::size_t kind) const {
    return [kind](auto... counted) { return ((events::Event(counted).index() != kind) && ...); }(
               events::RenewalSent{}, events::BecameLeader{}, events::WriteAccepted{},
               events::WriteRejected{}, events::ReadAccepted{}, events::MarkRecovered{});
}

void EffectMeter::on_event(const world::Stamp& stamp, const events::Event& event) {
    if (const auto* write = std::get_if<events::WriteAccepted>(&event)) {
        accepted_[{stamp.process, write->op / block_size}].set(write->op % block_size);
        if (settings_.resource == scenario::ResourceKind::Store &&
            write->token < highest_tokens_[stamp.process])
            count_once(effects_, Effect::RunsWithAcceptedLateWrite);
        on_write(stamp.process, write->token);
    } else if (const auto* read = std::get_if<events::ReadAccepted>(&event)) {
        on_token(stamp.process, read->token);
    } else if (const auto* refusal = std::get_if<events::WriteRejected>(&event)) {
        if (refusal->token < refusal->held_token) refused_.emplace_back(stamp.process, refusal->op);
        on_write(stamp.process, refusal->token);
        // on_write() detects a late write by its lower token, but a broken lock may give two
        // holders the same token. So also count a refused write as late, unless it is a duplicate
        // of an accepted write.
        if (settings_.resource == scenario::ResourceKind::Store &&
            !was_accepted({stamp.process, refusal->op}))
            count_once(effects_, Effect::RunsWithLateWrite);
    } else if (std::holds_alternative<events::RenewalSent>(event)) {
        if (!stopping_ && is_worker(stamp.process)) effects_.add(Effect::Renewals);
    } else if (std::holds_alternative<events::BecameLeader>(event)) {
        crashes_of_leaders_.erase(stamp.process);
    } else if (const auto* mark = std::get_if<events::MarkRecovered>(&event)) {
        // Record the token that the store recovered from disk. It may be new to this meter, if the
        // store crashed after saving the token but before reporting the request.
        on_token(stamp.process, mark->token);
    }
}

void EffectMeter::on_fault(sim::ProcessId target, std::size_t fault) {
    fired_.at(fault) = true;
    if (fault < settings_.listed_positions.size() &&
        sim::effect_of(settings_.plan[fault].kind) == sim::FaultEffect::Crash)
        crashes_of_leaders_[target] = fault;
}

void EffectMeter::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    breaks_.on(stamp, event);
    if (const auto* started = std::get_if<sim::FaultStarted>(&event))
        on_fault(stamp.process, started->fault);
    else if (std::holds_alternative<sim::FaultEnded>(event) &&
             (settings_.group_size > 0 ? settings_.group_size : settings_.servers.size()) < 3)
        crashes_of_leaders_.erase(stamp.process);  // a later election needs the old leader's vote
    else if (const auto* missed = std::get_if<sim::FaultMissed>(&event))
        missed_.at(missed->fault) = true;
    else if (const auto* broken = std::get_if<sim::AssumptionBroken>(&event))
        count_broken(effects_, broken->assumption);
    else if (std::holds_alternative<sim::Stopping>(event))
        stopping_ = true;
}

/// Corrects `counts` so that a network partition counts as one fault. Cutting off three processes
/// takes three entries in the fault plan, and `counts` initially includes all three.
void EffectMeter::count_partitions_once(std::vector<FaultCount>& counts) const {
    for (std::size_t next = 0; next < settings_.plan.size();) {
        const sim::FaultParts parts = sim::parts_of(settings_.plan, next);
        next = parts.end;
        if (parts.size() == 1) continue;
        const auto count = std::ranges::find(
            counts, sim::to_string(settings_.plan[parts.begin].kind), &FaultCount::kind);
        std::uint64_t fired = 0;
        std::uint64_t missed = 0;
        for (std::size_t i = parts.begin; i < parts.end; ++i) {
            fired += fired_[i] ? 1U : 0U;
            missed += missed_[i] ? 1U : 0U;
        }
        count->planned -= parts.size() - 1;
        count->started -= fired > 0 ? fired - 1 : 0;
        count->missed -= missed == parts.size() ? missed - 1 : missed;
    }
}

void EffectMeter::report(const scenario::Scenario& scenario, Outcome& outcome) const {
    outcome.effects += effects_;
    outcome.takeovers = takeovers_;
    outcome.breaks = breaks_.breaks();
    count_partitions_once(outcome.faults);
    if (run_reached(outcome, Mark::GrantAtRisk)) outcome.effects.add(Effect::RunsWithGrantAtRisk);
    outcome.effects.add(Effect::LateWritesRefused, late_writes());
    if (settings_.resource != scenario::ResourceKind::Store ||
        settings_.fencing != scenario::Fencing::Fenced)
        count_once(outcome.effects, Effect::RunsWithoutFencing);

    for (const sim::Fault& fault : scenario.faults)
        outcome.written_faults.push_back({std::string(sim::to_string(fault.kind)), 1, 0, 1});
    const std::vector<std::size_t>& listed = settings_.listed_positions;
    for (std::size_t i = 0; i < std::min(listed.size(), fired_.size()); ++i) {
        if (!fired_[i]) continue;
        outcome.written_faults[listed[i]].started = 1;
        outcome.written_faults[listed[i]].missed = 0;
    }
    for (const std::size_t crash : failovers_) outcome.written_faults[listed[crash]].successors = 1;
}

}  // namespace lockstep::harness
