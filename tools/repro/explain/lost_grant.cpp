#include "tools/repro/explain/lost_grant.hpp"

#include "core/base/format.hpp"
#include "properties/facts/property_traits.hpp"
#include "sim/fault_traits.hpp"
#include "tools/repro/explain/one_group.hpp"
#include "tools/repro/explain/replicas.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::repro {
namespace {

struct LostGrant {
    const HoldTale* hold = nullptr;
    const events::Applied* entry = nullptr;  ///< that made the grant
    bool is_held = false;                    ///< at the election
};

/// Of the grants that the new leader lacks, prefers one that is still held, then one of a lock in
/// focus, then the latest.
LostGrant worst_lost_grant(const Telling& t, const LostCommit& lost) {
    const auto* elected = t.log.event<events::BecameLeader>(lost.elected);
    if (elected == nullptr) return {};
    Replicas replicas(t);
    replicas.advance_to(lost.elected);
    const auto rank = [&](const LostGrant& grant) {
        return std::pair(grant.is_held, t.focus.locks.contains(grant.hold->lock));
    };
    LostGrant worst;
    for (const HoldTale& hold : t.log.holds()) {
        if (hold.granted > t.at || t.log.time(hold.granted) < t.log.time(lost.committed)) continue;
        const auto* entry = t.log.event<events::Applied>(
            last_of<events::Applied>(t, t.log.process(hold.granted), hold.granted));
        if (entry == nullptr || entry->term >= elected->term) continue;
        const Replicas::Copy* own = replicas.copy(t.log.process(lost.elected), entry->index);
        if (own != nullptr ? own->term == entry->term : entry->index <= elected->last_index)
            continue;
        const LostGrant grant{&hold, entry, hold.told <= t.at && hold.freed > lost.elected};
        if (worst.hold == nullptr || rank(grant) >= rank(worst)) worst = grant;
    }
    return worst;
}

/// False if the violation has a cause of its own, such as a store that checks no tokens.
bool can_follow_from_loss(const Telling& t) {
    using enum properties::Topic;
    const properties::Topic topic = properties::traits_of(t.violation.id).topic;
    if (topic == Logs || topic == Grants || topic == Answers) return true;
    if (topic == Beliefs || topic == EarlyEnd) return !t.violation.excused_by;
    return topic == Resource && t.looks_like.empty();
}

/// Starts the story anew with the bug that lost the entry. If events do not show that bug, keeps
/// the cause that the story had.
void restart_with_cause(Telling& t, const LostCommit& lost, LogIndex index) {
    const auto steps = std::exchange(t.steps, {});
    const std::string pivot = std::exchange(t.pivot, "");
    if (blame_loss_of(t, lost, index)) return;
    t.pivot = pivot;
    if (const auto step = steps.find(t.decisive); step != steps.end()) t.steps.insert(*step);
}

/// Shows the grant, and which servers had its entry.
void show_lost_entry(Telling& t, const LostGrant& grant, sim::ProcessId successor) {
    const Place granted = grant.hold->granted;
    Replicas replicas(t);
    replicas.advance_to(granted);
    const auto has_entry = [&](sim::ProcessId server) {
        const Replicas::Copy* copy = replicas.copy(server, grant.entry->index);
        return copy != nullptr && copy->term == grant.entry->term;
    };
    std::vector<std::string> reached;
    for (const sim::ProcessId voter : voters_of(t, t.log.process(granted), granted))
        if (has_entry(voter)) reached.push_back(t.name(voter));
    std::string text = t.words.text(granted);
    if (!reached.empty())
        text += fmt::format("; log entry {} reaches {}{}", grant.entry->index.value,
                            Phrases::listed(reached),
                            has_entry(successor) ? "" : ", but not " + t.name(successor));
    t.step(granted, Rank::Needed, text);
    t.step(grant.hold->told, Rank::Linked);
}

}  // namespace

LostInFailover lost_in_failover(const harness::Outcome& outcome, const scenario::Resolved& settings,
                                const properties::Violation& violation) {
    std::optional<harness::Outcome> of_group;
    if (violation.group) of_group = seen_by_group(outcome, *violation.group);
    const Chronicle log(of_group ? *of_group : outcome);
    if (log.size() == 0) return LostInFailover::NoGrant;
    const Phrases words(log, settings);
    const Telling t(log, settings, words, violation);
    const LostGrant grant = worst_lost_grant(t, first_lost_commit(t));
    if (grant.hold == nullptr) return LostInFailover::NoGrant;
    return grant.is_held ? LostInFailover::HeldGrant : LostInFailover::EndedGrant;
}

bool tell_lost_grant(Telling& t) {
    // Without a group, the log mixes the entries of all shards.
    if (!can_follow_from_loss(t) || (t.settings.shards > 1 && !t.violation.group)) return false;
    const LostCommit lost = first_lost_commit(t);
    const LostGrant grant = worst_lost_grant(t, lost);
    if (grant.hold == nullptr) return false;
    const HoldTale& hold = *grant.hold;
    const sim::ProcessId old_leader = t.log.process(hold.granted);
    const sim::ProcessId successor = t.log.process(lost.elected);

    restart_with_cause(t, lost, grant.entry->index);
    t.about(hold);
    t.about(successor);
    t.about(old_leader);
    t.troubles({successor}, hold.granted, hold.granted, Rank::Linked);
    show_lost_entry(t, grant, successor);
    if (hold.freed < lost.elected) t.step(hold.freed, Rank::Linked);
    t.troubles({old_leader}, hold.granted, lost.elected, Rank::Linked);
    // A drifting clock loses no entry. If the failure needs one, the report adds it again.
    for (const SpanTale& fault : t.log.faults())
        if (fault.fault < t.settings.plan.size() &&
            sim::effect_of(t.settings.plan[fault.fault].kind) == sim::FaultEffect::ClockRate)
            t.steps.erase(fault.from);
    t.steps[lost.elected] = {
        Rank::Needed,
        fmt::format("{}; {}'s grant is LOST", t.words.text(lost.elected), t.name(hold.worker))};

    t.harm = fmt::format("{}'s grant of {}{} is lost: the new leader {} does not have it{}",
                         t.name(hold.worker), t.words.lock(hold.lock),
                         t.words.in_brackets(hold.token), t.name(successor),
                         hold.freed < lost.elected ? ", and can use its token again" : "");
    t.broke = t.at == lost.elected && !t.pivot.empty() ? t.harm : t.violation.evidence;
    // What fencing would have refused is unknown if a token can be granted twice.
    t.fencing.clear();
    return true;
}

}  // namespace lockstep::repro
