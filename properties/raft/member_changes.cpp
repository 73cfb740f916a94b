#include "properties/raft/member_changes.hpp"

#include <algorithm>
#include <bit>

namespace lockstep::kinds {
const ViolationKind removed_server_returns{Raft9, "removed-server-returns"};
const ViolationKind change_without_majority{Raft9, "change-without-majority"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

std::string MemberChanges::names(events::ServerSet servers) const {
    std::string text;
    for (const Setup::Process& process : context_.setup.roster)
        if (process.kind == sim::ProcessKind::Server &&
            (servers.value & events::only(process.id).value) != 0)
            text += (text.empty() ? "" : ", ") + process.name;
    return text.empty() ? "nobody" : text;
}

void MemberChanges::silent(const Stamp& stamp) {
    sim::SimTime& since = servers_[stamp.process].silent_since;
    since = std::min(since, stamp.at);
}

void MemberChanges::on(const Stamp& stamp, const events::BecameLeader& /*e*/) {
    if (!context_.members.can_change()) return;
    servers_[stamp.process].committed = {};
    follows_log(stamp);
}

void MemberChanges::on(const Stamp& stamp, const events::MembersChanged& e) {
    servers_[stamp.process].counts_on = e;
    if (const auto& before = context_.members.replaced()) check_change(stamp, *before, e);
}

void MemberChanges::follows_log(const Stamp& stamp) {
    const auto in_log = context_.members.in_log_of(stamp.process);
    if (!in_log) return;
    context_.ledger.checked(PropertyId::Raft9);
    const Members::View& used = servers_[stamp.process].counts_on;
    if (used.voters == in_log->voters && used.learners == in_log->learners) return;
    context_.ledger.violated(kinds::members_not_in_log, stamp, [&] {
        return fmt::format(
            "server {} counts on the voters {} (learners: {}), but its log says that the voters "
            "are {} (learners: {})",
            context_.name(stamp.process), names(used.voters), names(used.learners),
            names(in_log->voters), names(in_log->learners));
    });
}

void MemberChanges::check_change(const Stamp& stamp, const Members::View& before,
                                 const Members::View& now) {
    context_.ledger.checked(PropertyId::Raft9);
    const auto object = [&](const ViolationKind& kind, const char* why) {
        context_.ledger.violated(kind, stamp, [&] {
            return fmt::format(
                "server {} changed the voters from {} to {} (learners: {}) at index {}, {}",
                context_.name(stamp.process), names(before.voters), names(now.voters),
                names(now.learners), cite(now.index), why);
        });
    };
    const LogIndex committed = servers_[stamp.process].committed;
    const std::uint64_t new_voters = now.voters.value & ~before.voters.value;
    if (!committed)
        object(kinds::change_before_own_commit, "before it had committed an entry of its own term");
    else if (committed < before.index)
        object(kinds::two_changes_at_once, "before the previous change was committed");
    else if (std::popcount(now.voters.value ^ before.voters.value) > 1 ||
             (new_voters & ~before.learners.value) != 0)
        object(kinds::voters_jump, "although only one voter may leave, or one learner be promoted");
    // These hold even if the rule above is waived.
    if (((now.voters.value | now.learners.value) & context_.members.removed_by(committed).value) !=
        0)
        object(kinds::removed_server_returns, "although one of them had been removed before");
    else if (leaves_no_majority(stamp, now.voters))
        object(kinds::change_without_majority, "although no majority of them was running");
}

bool MemberChanges::leaves_no_majority(const Stamp& stamp, events::ServerSet voters) {
    const Setup& setup = context_.setup;
    // After a pause, a leader reads old answers as new ones.
    const Duration known_after = stretch(setup.election_timeout_max, setup.drift_bound) * 2;
    const sim::SimTime lately = stamp.at - known_after;
    const Hindrances& hindrances = context_.majority.hindrances();
    if (!servers_sound_ || hindrances.hiccuped_since(lately) ||
        stamp.at < later(context_.stalls.resumed(stamp.process), known_after))
        return false;
    events::ServerSet alive;
    for (const Setup::Process& process : setup.roster)
        if (process.kind == sim::ProcessKind::Server &&
            (servers_[process.id].silent_since > lately ||
             hindrances.works_since(stamp.process, process.id) > lately))
            alive.value |= events::only(process.id).value;
    return !Members::is_majority(alive, voters);
}

}  // namespace lockstep::properties
