#include "properties/progress/steady_majority.hpp"

#include "properties/facts/design.hpp"
#include "properties/facts/transfers.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::kinds {
const ViolationKind healthy_leader_replaced{
    Avail2, "healthy-leader-replaced", {.fits_topic = true, .rule = properties::Rule::LeadersStay}};
const ViolationKind elections_too_long{Avail3, "elections-too-long", {.fits_topic = true}};
const ViolationKind follower_not_repaired{
    Avail4, "follower-not-repaired", {.fits_topic = true, .despite_disks = true}};
const ViolationKind follower_lags{Avail4, "follower-lags", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {
namespace {

/// How many election timeouts all elections of a run may take together, beyond one and a half for
/// each.
constexpr int spare_timeouts = 3;
/// A majority that has just formed may still have to settle who leads it.
constexpr int timeouts_to_settle = 2;
/// A leader resends a lost append after half a timeout, and a snapshot after a whole one.
constexpr int timeouts_to_catch_up = 3;

}  // namespace

void SteadyMajority::on(const Stamp& stamp, const events::VoteCast& e) {
    if (voted_in_ <= term_) {
        overtaken_at_ = stamp.at;
        // The candidate may count on a pre-vote that has been on a slow link for long.
        Majority& majority = context_.majority;
        for (const sim::ProcessId from : majority.servers())
            if (const auto* trouble = majority.hindrances().link_fault(from, stamp.process);
                trouble != nullptr && from != leader_ && !trouble->cut)
                overtaken_at_ = std::min(overtaken_at_, trouble->since);
        for (const Hindrances::Hiccup& hiccup : majority.hindrances().hiccups_since(stamp.at))
            if (hiccup.link.second == stamp.process && hiccup.link.first != leader_ &&
                majority.is_server(hiccup.link.first))
                overtaken_at_ = std::min(overtaken_at_, hiccup.at);
    }
    voted_in_ = std::max(voted_in_, e.term);
    if (e.candidate == stamp.process) luck_.campaigns(stamp, vacant_since(), e.term);
}

void SteadyMajority::on(const Stamp& stamp, const sim::LinkTroubled& e) {
    pieces_.on(e);
    if (!context_.majority.is_server(e.peer) || !context_.majority.is_server(stamp.process)) return;
    changes(stamp, !e.on);
}

void SteadyMajority::on(const Stamp& stamp, const events::BecameLeader& e) {
    pieces_.on(stamp, 0, e);
    if (e.term < term_) return;
    office_ends(stamp, Office::Deposed);
    term_ = e.term;
    if (context_.majority.has(stamp.process)) vacancy_ends(stamp, true);
    leader_ = stamp.process;
    leads_since_ = stamp.at;
    company_ = 0;
    last_ = e.last_index;
}

void SteadyMajority::on(const Stamp& stamp, const events::SteppedDown& e) {
    if (stamp.process != leader_) return;
    office_ends(stamp,
                e.reason == events::StepDownReason::HigherTerm ? Office::Deposed : Office::GivenUp);
    leader_ = {};
    left_at_ = stamp.at;
}

void SteadyMajority::on(const Stamp& stamp, const sim::ProcessStopped&) {
    before_change(stamp);
    if (stamp.process != leader_) return;
    leader_ = {};
    left_at_ = stamp.at;
}

void SteadyMajority::before_change(const Stamp& stamp) {
    if (!last_ && !voted_in_) return;
    office_ends(stamp, Office::Kept);
    last_change_ = stamp.at;
    vacancy_ends(stamp, false);
    if (leads_majority())
        progress_.for_each_item(
            [&](sim::ProcessId id, const Progress&) { judge_follower(stamp, id); });
}

// AVAIL-2

void SteadyMajority::office_ends(const Stamp& stamp, Office office) {
    const bool lost = office != Office::Kept;
    if (!leader_ || !last_ || transferred_in_ == term_) return;
    // A leader that is no voter must step down.
    const auto members = context_.members.in_log_of(leader_);
    if (members && (members->voters.value & events::only(leader_).value) == 0) return;
    Majority& majority = context_.majority;
    const Majority::Set now = majority.in_good_touch(leader_);
    company_ &= now;
    if (!majority.is_majority(company_)) {
        company_ = now;
        company_since_ = last_change_;
    }
    if (!majority.is_majority(company_)) return;
    const Setup& setup = context_.setup;
    const Duration timeout = stretch(setup.election_timeout_max, setup.drift_bound);
    const sim::SimTime steady = std::max(company_since_, leads_since_);
    // A server that comes back may soon bring a higher term. Then the leader must step down.
    const sim::SimTime settled =
        std::max(later(steady, timeout * timeouts_to_settle), later(last_return_, timeout));
    // A slow disk may do the same: a candidate from long ago may have stored its vote only now.
    if (stamp.at < settled || majority.any_disk_troubled()) return;
    if (lost && !heard_by_majority(stamp)) return;
    // A slow link may deliver a higher term that began before the majority had settled.
    if (office == Office::Deposed && voted_in_ > term_ &&
        overtaken_at_ < later(steady, timeout * timeouts_to_settle))
        return;
    context_.ledger.checked(PropertyId::Avail2);
    if (!lost) return;
    context_.ledger.violated(kinds::healthy_leader_replaced, stamp, [&] {
        return fmt::format(
            "server {}, leader of term {}, was replaced or stepped down at {}, although it and a "
            "majority of servers had been up, connected and steady since {}",
            context_.name(leader_), term_.value, say(stamp.at), say(steady));
    });
}

bool SteadyMajority::missed_leader(const Stamp& stamp, sim::ProcessId server) {
    const Setup& setup = context_.setup;
    const Duration heartbeat = stretch(setup.heartbeat, setup.drift_bound) + setup.timer_tick;
    const Duration timeout = stretch(setup.election_timeout_max, setup.drift_bound);
    // News of a campaign can take long to reach the leader.
    const sim::SimTime ends = voted_in_ > term_ ? overtaken_at_ : stamp.at;
    const sim::SimTime lately = ends - timeout * timeouts_to_settle;
    sim::SimTime since;
    sim::SimTime until;
    for (const auto& hiccup : context_.majority.hindrances().hiccups_since(lately - timeout)) {
        if (!hiccup.joins(leader_, server)) continue;
        if (hiccup.at > later(until, prompt)) since = hiccup.at;
        until = std::max({until, hiccup.until, later(hiccup.at, heartbeat)});
        // The last message before the hiccup may have been sent a heartbeat earlier.
        const Duration felt = until - since + heartbeat + sim::LinkHiccup::noticeable;
        if (until > lately && felt >= shrink(setup.election_timeout_min, setup.drift_bound))
            return true;
    }
    return false;
}

bool SteadyMajority::heard_by_majority(const Stamp& stamp) {
    Majority::Set heard = company_;
    for (const Setup::Process& process : context_.setup.roster)
        if (context_.majority.is_server(process.id) && missed_leader(stamp, process.id))
            heard &= ~context_.majority.only(process.id);
    return context_.majority.is_majority(heard);
}

// AVAIL-3

sim::SimTime SteadyMajority::vacant_since() const {
    const Majority& majority = context_.majority;
    // A server that is not cut off may lead the majority, or keep it from electing another leader.
    if (!majority.stands() || !majority.others_cut_off() || leads_majority())
        return sim::SimTime::never();
    return std::max(majority.since(), left_at_);
}

void SteadyMajority::vacancy_ends(const Stamp& stamp, bool elected) {
    const sim::SimTime since = vacant_since();
    if (since == sim::SimTime::never()) return;
    const Setup& setup = context_.setup;
    // Only random timeouts keep candidates apart. If they differ by little more than a vote takes,
    // votes are often split. If they differ by less, no number of attempts is sure to be enough.
    const Duration spread = setup.timeout_spread();
    if (spread < setup.vote_time) return;
    Duration timeout = stretch(setup.election_timeout_max, setup.drift_bound);
    if (spread < setup.vote_time * 4) timeout = (timeout + setup.vote_time * 2) * 2;
    const Duration left = timeout * (elections_ + 1) * 3 / 2 + timeout * spare_timeouts - spent_;
    Majority& majority = context_.majority;
    const auto of_majority = [&](const Hindrances::Hiccup& hiccup) {
        return majority.has(hiccup.link.first) && majority.has(hiccup.link.second) &&
               !hiccup.by_load;
    };
    const Duration withheld =
        majority.hindrances().withheld(since, stamp.at, of_majority, &Hindrances::Hiccup::at_worst);
    const Duration forgiven =
        std::min(luck_.forgiven(since, stamp.at) + withheld, stamp.at - since);
    const Duration took = stamp.at - since - forgiven;
    Margins::note("AVAIL-3 elections", took, left);
    if (took <= left) luck_.vacancy_ends(since, stamp.at, elected);
    if (!elected && took <= left) return;
    context_.ledger.checked(PropertyId::Avail3);
    ++elections_;
    spent_ += took;
    if (took <= left) return;
    const auto evidence = [&] {
        std::string text = fmt::format(
            "a majority of servers had no leader from {} to {}, although it was up, connected and "
            "steady; its elections so far ({}) took {} together, with an election timeout of at "
            "most {}",
            say(since), say(stamp.at), elections_, say(spent_), say(setup.election_timeout_max));
        if (forgiven.ns > 0) text += fmt::format("; bad luck explains another {}", say(forgiven));
        if (const int rounds = luck_.implausible_rounds(); rounds > 0)
            text += fmt::format("; {} rounds failed, too many for random timeouts", rounds);
        return text;
    };
    context_.ledger.violated(kinds::elections_too_long,
                             {later(since, left + forgiven), {}, stamp.ordinal}, evidence);
    elections_ = 0;
    spent_ = {};
}

// AVAIL-4

void SteadyMajority::on(const Stamp& stamp, const events::Appended& e) {
    luck_.log_ends(stamp.process, e.term, e.index);
    if (stamp.process == leader_ && e.term == term_) last_ = e.index;
}

void SteadyMajority::on(const Stamp& stamp, const events::LogDurable& e) {
    if (leads_majority() && stamp.process != leader_ && context_.majority.has(stamp.process)) {
        context_.ledger.checked(PropertyId::Avail4);
        judge_follower(stamp, stamp.process);
    }
    Progress& progress = progress_[stamp.process];
    progress.durable = e.index;
    progress.stored_at = stamp.at;
    if (e.index < last_) return;
    progress.backlog = 0;
    progress.pieces = 0;
}

void SteadyMajority::on(const Stamp& stamp, const events::SnapshotPieceTaken& e) {
    if (pieces_.on(stamp, 0, e) == 0) return;
    progress_[stamp.process].stored_at = stamp.at;
    ++progress_[stamp.process].pieces;
}

void SteadyMajority::on(const Stamp& stamp, const events::Truncated& e) {
    LogIndex& durable = progress_[stamp.process].durable;
    durable = std::min(durable, e.from.prev());
}

void SteadyMajority::on(const Stamp& stamp, const events::SnapshotInstalled& e) {
    pieces_.on(stamp, 0, e);
    luck_.log_ends(stamp.process, e.term, e.index);
    if (leads_majority()) judge_follower(stamp, stamp.process);
    progress_[stamp.process].stored_at = stamp.at;
    progress_[stamp.process].durable = e.index;
}

void SteadyMajority::on(const Stamp& stamp, const events::Recovered& e) {
    luck_.log_ends(stamp.process, e.last_term, e.last_index);
    if (e.last_index < progress_[stamp.process].durable) forgot_in_[stamp.process] = term_;
    progress_[stamp.process].durable = e.last_index;
}

void SteadyMajority::judge_follower(const Stamp& stamp, sim::ProcessId server) {
    Progress& progress = progress_[server];
    const LogIndex missing = progress.durable.next();
    if (missing > last_ || server == leader_ || !context_.majority.has(server)) return;
    // A leader owes nothing to a server that it has begun to remove.
    if (const auto members = context_.members.in_log_of(leader_))
        if (((members->voters.value | members->learners.value) & events::only(server).value) == 0)
            return;
    const Setup& setup = context_.setup;
    std::uint64_t& backlog = progress.backlog;
    backlog = std::max(backlog, last_.value - missing.value);
    const sim::SimTime appended = std::max(context_.leadership.appended_by(missing), leads_since_);
    if (stamp.at - appended <= setup.election_timeout_max) return;
    const Duration timeout = stretch(setup.election_timeout_max, setup.drift_bound);
    // After it lost messages, a connection may wait before it sends them again.
    const sim::SimTime begun = std::max(later(appended, timeout * timeouts_to_catch_up),
                                        later(context_.majority.since(), setup.live1_bound()));
    // A backlog may grow faster than time passes. So it excuses only a follower that advances.
    // A restored log begins at a huge index, and no run has that many entries.
    constexpr std::uint64_t most_entries = 10'000'000;
    const auto entries = static_cast<std::int64_t>(std::min(backlog, most_entries));
    const sim::SimTime next_step =
        std::max(begun, later(progress.stored_at, timeout * timeouts_to_catch_up)) +
        setup.vote_time * 4 + setup.entry_bytes_time * entries;
    const sim::SimTime from = std::max(appended, context_.majority.since());
    const Duration for_bytes = setup.transfers ? setup.transfers->needed(server, from) : Duration();
    const Duration for_backlog =
        setup.entry_time * entries + setup.vote_time * progress.pieces + for_bytes;
    const Duration allowed = std::min(begun + for_backlog, next_step) - from;
    const Hindrances::Concerns of_follower = [&](const Hindrances::Hiccup& hiccup) {
        return hiccup.joins(leader_, server) && !hiccup.by_load;
    };
    const Hindrances& hindrances = context_.majority.hindrances();
    const Duration withheld =
        hindrances.withheld(from, stamp.at, of_follower, &Hindrances::Hiccup::at_worst);
    const sim::SimTime due = later(from, allowed + withheld);
    Margins::note("AVAIL-4 follower", stamp.at - from - withheld, allowed);
    if (stamp.at <= due) return;
    context_.ledger.checked(PropertyId::Avail4);
    const auto evidence = [&] {
        return fmt::format(
            "server {} did not have index {} on its disk by {}; server {} has led since {} and "
            "has index {}, and both have been up, connected and steady since {}",
            context_.name(server), cite(missing), say(due), context_.name(leader_),
            say(leads_since_), cite(last_), say(context_.majority.since()));
    };
    // A leader can restore what a follower's disk has lost, unless the logs contradict each other.
    using enum PropertyId;
    const bool repairable =
        forgot_in_[server] == term_ &&
        std::ranges::none_of(std::array{Raft1, Raft3, Raft4, Raft5},
                             [&](PropertyId id) { return context_.ledger.is_violated(id); });
    context_.ledger.violated(repairable ? kinds::follower_not_repaired : kinds::follower_lags,
                             {due, server, stamp.ordinal}, evidence);
}

}  // namespace lockstep::properties
