#include "extras/history/server_events/group_judge.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::history {
namespace {

constexpr NodeId imagined_caller{64};  // no member has this number

properties::Setup setup_for(const std::vector<NodeId>& members) {
    properties::Setup setup;
    for (const NodeId member : members)
        setup.roster.push_back(
            {member, sim::ProcessKind::Server, fmt::format("n{}", member.value)});
    setup.roster.push_back({imagined_caller, sim::ProcessKind::Client, "a caller"});
    setup.first_voters = events::only(NodeId(1));
    setup.drift_bound = {};  // all servers read the same clock
    setup.lossy = true;      // the faults are not known
    setup.recoverable = false;
    setup.judges_ends = false;  // the events of callers are missing
    return setup;
}

template <class... Kinds>
bool is_one_of(const events::Event& event) {
    return (std::holds_alternative<Kinds>(event) || ...);
}

/// Every replica reports these events for an entry, each time that it applies the entry.
bool is_effect_of_entry(const events::Event& event) {
    return is_one_of<events::SessionOpened, events::Granted, events::Queued, events::Refused,
                     events::Released, events::Cancelled, events::SessionEnded, events::HoldEnded,
                     events::DelayStarted, events::DelayEnded, events::LeasesCheckpointed,
                     events::CheckpointCleared>(event);
}

}  // namespace

GroupJudge::GroupJudge(const std::vector<NodeId>& members, LocalTime first,
                       properties::Ledger& ledger)
    : suite_(setup_for(members), ledger, {.comes_last = true}), first_(first) {}

void GroupJudge::on(const ServerEvent& reported) {
    now_ = {(reported.at - first_).ns};
    member_ = reported.life.member;
    note_life(reported.life);
    if (is_repeated(reported.event)) return;
    std::visit([this](const auto& event) { translate(event); }, reported.event);
}

void GroupJudge::note_life(const events::Life& life) {
    Member& member = members_[member_];
    if (member.lives > 0 && member.life == life.began) return;
    if (member.lives > 0)
        suite_.on({now_, member_, ++ordinal_}, sim::ProcessStopped{sim::CrashKind::Kill});
    member.life = life.began;
    member.leads = {};
    suite_.on({now_, member_, ++ordinal_}, sim::ProcessStarted{++member.lives});
}

/// Counts events, not entries: the first server may die when it has reported only some of them.
bool GroupJudge::is_repeated(const events::Event& event) {
    if (!is_effect_of_entry(event)) return false;
    Member& member = members_[member_];
    Entry& entry = entries_[member.applying];
    if (++member.effects <= entry.effects) return true;
    entry.effects = member.effects;
    return false;
}

void GroupJudge::pass(NodeId process, const events::Event& event) {
    suite_.on({now_, process, ++ordinal_}, event);
}

void GroupJudge::translate(const events::BecameLeader& event) {
    members_[member_].leads = event.term;
    members_[member_].renewals.clear();
    pass(member_, event);
}

void GroupJudge::translate(const events::SteppedDown& event) {
    members_[member_].leads = {};
    pass(member_, event);
}

void GroupJudge::translate(const events::Appended& event) {
    Entry& entry = entries_[event.index];
    if (entry.term != event.term && entry.state == 0) entry = {event.term, now_};
    pass(member_, event);
}

void GroupJudge::translate(const events::Applied& event) {
    Member& member = members_[member_];
    member.applying = event.index;
    member.effects = 0;
    Entry& entry = entries_[event.index];
    if (entry.state != event.state_hash) entry.effects = 0;  // servers have lost the old entry
    entry.state = event.state_hash;
    pass(member_, event);
}

void GroupJudge::translate(events::SessionOpened event) {
    event.client = imagined_caller;
    event.nonce = Nonce(event.session.value);
    sendings_ = sendings_.next();
    suite_.on({entries_[LogIndex(event.session.value)].appended, imagined_caller, ++ordinal_},
              events::OpenSent{event.nonce, sendings_, true});
    pass(member_, event);
}

/// Each copy of a renewal gets a number of its own, because only the answered copy renews.
void GroupJudge::translate(events::RenewalReceived event) {
    sendings_ = sendings_.next();
    members_[member_].renewals.insert({{event.session, event.client, event.sending}, sendings_});
    event.client = imagined_caller;
    event.sending = sendings_;
    pass(imagined_caller, events::RenewalSent{event.session, event.sending});
    pass(member_, event);
}

void GroupJudge::translate(events::RenewalAnswered event) {
    auto& renewals = members_[member_].renewals;
    const auto [first, end] = renewals.equal_range({event.session, event.client, event.sending});
    sendings_ = sendings_.next();
    event.client = imagined_caller;
    event.sending = first == end ? sendings_ : first->second;
    if (first != end) renewals.erase(first);
    pass(member_, event);
}

void GroupJudge::translate(const events::Granted& event) {
    pass(member_, event);
    const Member& member = members_[member_];
    if (!member.leads || member.leads != entries_[member.applying].term) return;
    pass(member_, events::Answered{event.session, event.seq, event.token, member.applying,
                                   event.lock, imagined_caller, events::Operation::Acquire,
                                   events::AnswerStatus::Granted});
    pass(imagined_caller,
         events::GrantTold{event.lock, event.session, event.seq, event.token, LocalTime::never()});
}

}  // namespace lockstep::history
