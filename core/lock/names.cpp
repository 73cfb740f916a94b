#include "core/lock/table.hpp"

/// Locks with names. A name keeps its number only while its lock is in the table.
namespace lockstep::lock {

Table Table::after(LogIndex applied) {
    Table table;
    table.applied_ = applied;
    return table;
}

LockId Table::number_of(std::string_view name) const {
    const auto found = numbers_.find(name);
    return found == numbers_.end() ? LockId() : found->second;
}

// Nearly every lock of an order has its name's hash as its number.
LockId Table::number_of(const Blob& name) const {
    if (numbers_.size() < 16 || name.empty()) return number_of(name.text());
    const LockId likely(static_cast<std::uint32_t>(name.hash()));
    const Lock* lock = locks_.find(likely);
    return lock != nullptr && lock->name == name ? likely : number_of(name.text());
}

Blob Table::name_of(LockId id) const {
    const Lock* lock = locks_.find(id);
    return lock == nullptr ? Blob() : lock->name;
}

/// Returns the number that the name has, or else `wished` if it is free. Many clients wish for the
/// same few numbers, so the search for another one starts at the name's hash.
LockId Table::number_for(const Blob& name, LockId wished) const {
    if (const LockId known = number_of(name.text())) return known;
    if (!wished || locks_.contains(wished))
        wished = LockId(static_cast<std::uint32_t>(name.hash()));
    while (!wished || locks_.contains(wished)) wished = wished.next();
    return wished;
}

/// Returns false if another lock has this name.
bool Table::set_name(LockId id, Lock& lock, const Blob& name) {
    lock.name = name;
    name_bytes_ += name.size();
    return numbers_.emplace(lock.name.text(), id).second;
}

void Table::forget_name(const Lock& lock) {
    name_bytes_ -= lock.name.size();
    numbers_.erase(lock.name.text());
}

}  // namespace lockstep::lock
