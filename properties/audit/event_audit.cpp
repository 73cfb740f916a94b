#include "properties/audit/event_audit.hpp"

#include "properties/audit/audit_violation.hpp"

namespace lockstep::audit {
namespace {

template <class Event>
void demand(const server::Effects& effects) {
    const auto is_it = [](const events::Event& event) {
        return std::holds_alternative<Event>(event);
    };
    LOCKSTEP_DEMAND(kinds::events_tell_all, std::ranges::any_of(effects.events, is_it),
                    "it does not report the event {}",
                    events::kind_name(events::Event(Event{}).index()));
}

}  // namespace

EventAudit::EventAudit(const server::Server& server)
    : server_(server), reported_(real_state()), durable_(server.replica().durable_index()) {}

EventAudit::State EventAudit::real_state() const {
    const raft::Replica& replica = server_.replica();
    return {replica.leads(), replica.log().base_index(), replica.commit_index(),
            server_.table().applied(), replica.last_index()};
}

void EventAudit::after(const server::Effects& effects) {
    for (const events::Event& event : effects.events) take(event);
    LOCKSTEP_DEMAND(kinds::events_tell_all, reported_ == real_state(),
                    "its role or log has changed without an event, after entry {}",
                    reported_.last.value);
    const LogIndex durable = server_.replica().durable_index();
    if (durable > std::exchange(durable_, durable) && durable >= reported_.base)
        demand<events::LogDurable>(effects);
    check_messages(effects);
}

void EventAudit::take(const events::Event& event) {
    if (std::holds_alternative<events::Appended>(event))
        reported_.last = reported_.last.next();
    else if (const auto* applied = std::get_if<events::Applied>(&event))
        reported_.applied = applied->index;
    else if (const auto* commit = std::get_if<events::CommitAdvanced>(&event))
        reported_.commit = commit->index;
    else if (const auto* cut = std::get_if<events::Truncated>(&event))
        reported_.last = cut->from.prev();
    else if (const auto* compacted = std::get_if<events::Compacted>(&event))
        reported_.base = compacted->index;
    else if (const auto* taken = std::get_if<events::SnapshotInstalled>(&event))
        reported_ = {reported_.leads, taken->index, taken->index, taken->index, taken->index};
    else if (std::holds_alternative<events::BecameLeader>(event))
        reported_.leads = true;
    else if (std::holds_alternative<events::SteppedDown>(event))
        reported_.leads = false;
}

void EventAudit::check_messages(const server::Effects& effects) const {
    for (const auto& [to, reply] : effects.replies) {
        const auto* opened = std::get_if<wire::OpenReply>(&reply);
        const auto* renewed = std::get_if<wire::KeepAliveReply>(&reply);
        const auto says = [&](events::AnswerStatus status) {
            return (opened != nullptr && opened->status == status) ||
                   (renewed != nullptr && renewed->status == status);
        };
        if (std::holds_alternative<wire::RequestReply>(reply)) demand<events::Answered>(effects);
        if (says(events::AnswerStatus::Ok)) demand<events::RenewalAnswered>(effects);
    }
}

}  // namespace lockstep::audit
