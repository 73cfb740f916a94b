#include "properties/raft/lone_leaders.hpp"

#include "properties/facts/design.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind leads_without_majority{
    Time8,
    "leads-without-majority",
    {.fits_topic = true, .rule = properties::Rule::LeadersKeepBeating}};
const ViolationKind leads_without_disk{Time8, "leads-without-disk", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

void LoneLeaders::on(const Stamp& stamp, const events::BecameLeader& e) {
    over(stamp, stamp.process);
    leaders_.push_back({stamp.process, e.term});
    look(stamp);
}

void LoneLeaders::over(const Stamp& stamp, sim::ProcessId process) {
    std::erase_if(leaders_, [&](const Leader& leader) {
        if (leader.process != process) return false;
        stopped_in_time(stamp, leader);
        return true;
    });
}

void LoneLeaders::on(const Stamp& stamp, const sim::ProcessStopped&) {
    over(stamp, stamp.process);
    look(stamp);
}

/// A paused leader can do nothing, and its clock may stand still, too.
void LoneLeaders::on(const Stamp& stamp, const sim::Paused&) {
    for (Leader& leader : leaders_) {
        if (leader.process != stamp.process) continue;
        stopped_in_time(stamp, leader);
        leader.alone_since = sim::SimTime::never();
        leader.stuck_since = sim::SimTime::never();
    }
    look(stamp);
}

void LoneLeaders::on(const Stamp& stamp, const sim::Resumed&) {
    may_answer_late(stamp);
    look(stamp);
}

/// After a pause or a hanging disk, a server answers old messages. A leader that can receive but
/// not send may then hear a majority once more, so its two timeouts begin again.
void LoneLeaders::may_answer_late(const Stamp& stamp) {
    Majority& majority = context_.majority;
    if (!majority.is_server(stamp.process)) return;
    for (Leader& leader : leaders_) {
        if (leader.process == stamp.process || leader.alone_since == sim::SimTime::never())
            continue;
        const Majority::Set heard = majority.heard_by(leader.process);
        if ((heard & majority.only(stamp.process)) == 0 || !majority.is_majority(heard)) continue;
        stopped_in_time(stamp, leader);
        leader.alone_since = stamp.at;
    }
}

void LoneLeaders::on(const Stamp& stamp, const sim::DiskStalled& e) {
    if (!e.on) may_answer_late(stamp);
    for (Leader& leader : leaders_) {
        if (leader.process != stamp.process) continue;
        stopped_in_time(stamp, leader);
        leader.stuck_since = sim::SimTime::never();
    }
}

/// The leader's time to stop begins with the first entry that it appends while its disk hangs.
/// Whether it still waits for earlier entries is unknown.
void LoneLeaders::on(const Stamp& stamp, const events::Appended&) {
    if (!context_.majority.hindrances().process(stamp.process).disk_stalled) return;
    for (Leader& leader : leaders_)
        if (leader.process == stamp.process && !context_.stalls.stalled(stamp.process))
            leader.stuck_since = std::min(leader.stuck_since, stamp.at);
}

void LoneLeaders::look(const Stamp& stamp) {
    for (Leader& leader : leaders_) {
        if (context_.stalls.stalled(leader.process)) continue;
        const auto members = context_.members.in_log_of(leader.process);
        const bool alone = members ? !context_.majority.in_touch(leader.process, members->voters)
                                   : !context_.majority.in_touch(leader.process);
        const bool was_alone = leader.alone_since != sim::SimTime::never();
        if (alone == was_alone) continue;
        if (was_alone) stopped_in_time(stamp, leader);
        leader.alone_since = alone ? stamp.at : sim::SimTime::never();
    }
}

void LoneLeaders::finish(const Stamp& stamp) {
    for (const Leader& leader : leaders_) stopped_in_time(stamp, leader);
}

/// After a leader lost contact with the others, messages that were on their way may still arrive.
/// It may also look at its contacts only once in an election timeout. Therefore it gets three to
/// stop leading. A disk may be slow for a while, so a leader with a hanging disk gets five.
void LoneLeaders::stopped_in_time(const Stamp& stamp, const Leader& leader) {
    stopped_within(stamp, leader, leader.alone_since, 1, 3, kinds::leads_without_majority,
                   "no majority had been able to answer it");
    stopped_within(stamp, leader, leader.stuck_since, 2, 5, kinds::leads_without_disk,
                   "its disk had stored nothing");
}

void LoneLeaders::stopped_within(const Stamp& stamp, const Leader& leader, sim::SimTime since,
                                 int judged_after, int timeouts, const ViolationKind& kind,
                                 std::string_view why) {
    if (since == sim::SimTime::never()) return;
    const Setup& setup = context_.setup;
    const Duration timeout = stretch(setup.election_timeout_max, setup.drift_bound);
    if (stamp.at < later(since, timeout * judged_after)) return;
    context_.ledger.checked(PropertyId::Time8);
    const sim::SimTime due =
        context_.due("TIME-8 leader stops", since, timeout * timeouts, stamp.at);
    if (stamp.at <= due) return;
    context_.ledger.violated(kind, {due, leader.process, stamp.ordinal}, [&] {
        return fmt::format(
            "server {} still led term {} at {}, although {} since {}; it should stop within {} "
            "election timeouts of at most {}",
            context_.name(leader.process), leader.term.value, say(due), why, say(since), timeouts,
            say(setup.election_timeout_max));
    });
}

}  // namespace lockstep::properties
