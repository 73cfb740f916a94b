#include "core/node/gateway.hpp"
#include "core/node/views.hpp"

#include <algorithm>

/// A watch asks the confirmed leader once how far it has applied the log. From that entry on, this
/// member's own table is at least as new as any earlier answer of any server. So the watch waits
/// there, and costs the leader nothing more.
namespace lockstep::node {

void Gateway::on_watch_reply(Call& call, Part& part, LocalTime now) {
    next_ask(part, part.ask.kind, LocalTime::never());
    call.watches_from = LogIndex(part.last.token.value);
    leave_lane(call, now);
}

void Gateway::on_events(std::uint32_t group, std::span<const events::Event> events, LocalTime now) {
    for (const CallId id : watches_[group].take_due(events, *views_[group].table))
        advance(calls_.at(id), now);
}

/// A quarter of the places is only for acquires. The new watch is among the waiters already.
bool Gateway::has_room_to_watch() const {
    std::size_t watching = 0;
    for (const Watches& group : watches_) watching += group.size();
    return waiting() <= config_.waiting_max && watching * 4 < config_.waiting_max * 3;
}

/// Takes the place of advance(), once the leader has replied.
void Gateway::watch(Call& call, LocalTime now) {
    Part& part = call.parts.front();
    const View& view = views_[part.group];
    const lock::Table& table = *view.table;
    const Blob& name = call.intent.name;
    if (table.applied() < call.watches_from) {
        if (call.deadline <= now) return finish(call, Ending::Kind::NoLeader, now);
        watches_[part.group].await_entry(call.id, call.watches_from, table);
        return set_alarm(call, call.deadline);
    }
    const bool changed = table.token_of(table.number_of(name)) != call.intent.token;
    // Without a leader, this member would not hear of a change.
    if (!changed && !view.leader) return finish(call, Ending::Kind::NoLeader, now);
    const LocalTime end = call.received + call.intent.wait;
    if (changed || end <= now) {
        part.last = {.status = Reply::Status::Done, .locks = {show_holder(table, name.text())}};
        return finish(call, Ending::Kind::Answered, now);
    }
    if (waiters_.emplace(call.key, call.id).second && !has_room_to_watch())
        return finish(call, Ending::Kind::Overloaded, now);
    leave_crowd(call);
    watches_[part.group].await_new_holder(call.id, name, table);
    set_alarm(call, end);
}

}  // namespace lockstep::node
