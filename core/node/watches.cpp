#include "core/node/watches.hpp"

#include <variant>

namespace lockstep::node {

void Watches::add(CallId call, Topic topic, const lock::Table& table) {
    remove(call);
    applied_ = table.applied();
    topics_[call] = topic;
    calls_.emplace(topic, call);
}

void Watches::await_entry(CallId call, LogIndex index, const lock::Table& table) {
    add(call, {By::Index, index.value, {}}, table);
}

void Watches::await_new_holder(CallId call, const Blob& name, const lock::Table& table) {
    const LockId lock = table.number_of(name);
    const SessionId holder = table.holder(lock);
    add(call,
        holder ? Topic(By::Session, holder.value, lock) : Topic(By::NameHash, name.hash(), {}),
        table);
}

void Watches::remove(CallId call) {
    if (const auto known = topics_.extract(call)) calls_.erase({known.mapped(), call});
}

std::vector<CallId> Watches::take_due(std::span<const events::Event> events,
                                      const lock::Table& table) {
    std::vector<CallId> due;
    if (applied_ == table.applied()) return due;
    const auto take = [&](By by, std::uint64_t number, LockId only = {}) {
        const Topic last(by, number, only ? only : LockId(UINT32_MAX));
        for (auto next = calls_.lower_bound({{by, number, only}, CallId()});
             next != calls_.end() && next->first <= last;)
            remove(due.emplace_back((next++)->second));
    };
    for (const events::Event& event : events) {
        if (const auto* applied = std::get_if<events::Applied>(&event)) {
            applied_ = applied_.next();
            take(By::Index, applied->index.value);
        } else if (const auto* granted = std::get_if<events::Granted>(&event)) {
            take(By::NameHash, table.name_of(granted->lock).hash());
        } else if (const auto* released = std::get_if<events::Released>(&event)) {
            take(By::Session, released->session.value, released->lock);
        } else if (const auto* cancelled = std::get_if<events::Cancelled>(&event)) {
            take(By::Session, cancelled->session.value, cancelled->lock);
        } else if (const auto* ended = std::get_if<events::SessionEnded>(&event)) {
            take(By::Session, ended->session.value);
        }
    }
    // A snapshot changes the table without events.
    while (applied_ != table.applied() && !empty())
        remove(due.emplace_back(topics_.begin()->first));
    return due;
}

}  // namespace lockstep::node
