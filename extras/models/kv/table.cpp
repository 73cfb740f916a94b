#include "extras/models/kv/table.hpp"

#include "core/base/format.hpp"
#include "sim/fault.hpp"

#include <algorithm>
#include <array>

namespace lockstep::kv {
namespace {

std::string to_string(const Condition& condition) {
    constexpr std::array<const char*, 5> names{"absent", "present", "value", "created", "modified"};
    std::string text =
        fmt::format("{}({}", names.at(static_cast<std::size_t>(condition.is)), condition.key);
    if (condition.is == Condition::Is::Value) text += " = " + condition.value;
    if (condition.revision > 0) text += fmt::format(" = {}", condition.revision);
    return text + ")";
}

std::string to_string(const Operation& operation) {
    constexpr std::array names{"put",  "put-next",   "refresh", "erase", "get",
                               "list", "list-owned", "rewind",  "put",   "local"};
    std::string text =
        fmt::format("{}({}", names.at(static_cast<std::size_t>(operation.what)), operation.key);
    if (!operation.value.empty()) text += " = " + operation.value;
    if (operation.ttl > Duration{}) text += ", ttl " + sim::to_string(operation.ttl);
    if (!operation.owner.empty()) text += ", owner " + operation.owner;
    return text + ")";
}

template <class T>
std::string all_of(const char* word, const std::vector<T>& parts) {
    std::string text;
    for (const T& part : parts)
        text += (text.empty() ? fmt::format(" {} ", word) : ", ") + to_string(part);
    return text;
}

}  // namespace

std::string to_string(const Transaction& transaction) {
    return (all_of("if", transaction.when) +
            all_of(transaction.when.empty() ? "do" : "then", transaction.then) +
            all_of("else", transaction.otherwise))
        .substr(1);
}

Condition absent(std::string key) {
    return {std::move(key), Condition::Is::Absent, {}, 0};
}
Condition present(std::string key) {
    return {std::move(key), Condition::Is::Present, {}, 0};
}
Condition value_is(std::string key, std::string value) {
    return {std::move(key), Condition::Is::Value, std::move(value), 0};
}
Condition created_at(std::string key, std::uint64_t revision) {
    return {std::move(key), Condition::Is::Created, {}, revision};
}
Condition modified_at(std::string key, std::uint64_t revision) {
    return {std::move(key), Condition::Is::Modified, {}, revision};
}

Operation put(std::string key, std::string value, Duration ttl, std::string owner, Duration delay) {
    return {Operation::Do::Put, std::move(key), std::move(value), ttl, std::move(owner), delay};
}
Operation put_next(std::string prefix, std::string value, std::string owner) {
    return {Operation::Do::PutNext, std::move(prefix), std::move(value), {}, std::move(owner), {}};
}
Operation refresh(std::string key) {
    return {Operation::Do::Refresh, std::move(key), {}, {}, {}, {}};
}
Operation erase(std::string key) {
    return {Operation::Do::Erase, std::move(key), {}, {}, {}, {}};
}
Operation get(std::string key) {
    return {Operation::Do::Get, std::move(key), {}, {}, {}, {}};
}
Operation list(std::string prefix) {
    return {Operation::Do::List, std::move(prefix), {}, {}, {}, {}};
}
Operation list_owned(std::string owner) {
    return {Operation::Do::ListOwned, std::move(owner), {}, {}, {}, {}};
}
Operation rewind(std::uint64_t backup, std::uint64_t revision) {
    return {Operation::Do::Rewind, std::to_string(backup), std::to_string(revision), {}, {}, {}};
}

bool Transaction::writes() const {
    const auto write = [](const Operation& operation) {
        return operation.what == Operation::Do::Put || operation.what == Operation::Do::PutNext ||
               operation.what == Operation::Do::Erase || operation.what == Operation::Do::Rewind;
    };
    return std::ranges::any_of(then, write) || std::ranges::any_of(otherwise, write);
}

bool Transaction::refreshes() const {
    const auto refresh = [](const Operation& operation) {
        return operation.what == Operation::Do::Refresh;
    };
    return std::ranges::any_of(then, refresh) || std::ranges::any_of(otherwise, refresh);
}

Table::Table(const Image& image) : revision_(image.revision) {
    for (const Item& item : image.items) store(item.key, item.record);
}

Image Table::image() const {
    Image image{revision_, {}};
    for (const auto& [key, record] : records_) image.items.push_back({key, record});
    return image;
}

Result Table::apply(const Transaction& transaction, ServerTime now, std::vector<Change>& changes) {
    expire(now, changes);
    return execute(transaction, now, changes);
}

Result Table::execute(const Transaction& transaction, ServerTime now,
                      std::vector<Change>& changes) {
    const auto is_met = [this](const Condition& condition) { return met(condition); };
    const auto owned = [this](const Operation& operation) { return has_owner(operation); };
    Result result;
    result.met = std::ranges::all_of(transaction.when, is_met) &&
                 std::ranges::all_of(transaction.then, owned);
    for (const Operation& one : result.met ? transaction.then : transaction.otherwise)
        run(one, now, result, changes);
    result.revision = revision_;
    return result;
}

bool Table::met(const Condition& condition) const {
    const auto found = records_.find(condition.key);
    if (condition.is == Condition::Is::Absent) return found == records_.end();
    if (found == records_.end()) return false;
    switch (condition.is) {
        case Condition::Is::Value:
            return found->second.value == condition.value;
        case Condition::Is::Created:
            return found->second.created == condition.revision;
        case Condition::Is::Modified:
            return found->second.modified == condition.revision;
        case Condition::Is::Absent:
        case Condition::Is::Present:
            break;
    }
    return true;
}

bool Table::has_owner(const Operation& operation) const {
    return operation.owner.empty() || records_.contains(operation.owner);
}

void Table::run(const Operation& operation, ServerTime now, Result& result,
                std::vector<Change>& changes) {
    const std::string& key = operation.key;
    if (!has_owner(operation)) return;
    switch (operation.what) {
        case Operation::Do::Local:
            return;
        case Operation::Do::Put:
        case Operation::Do::PutAlong:
            return write(key, operation, now, result, changes);
        case Operation::Do::PutNext:
            return write(fmt::format("{}{:010}", key, revision_ + 1), operation, now, result,
                         changes);
        case Operation::Do::Refresh:
            if (const auto found = records_.find(key); found != records_.end()) {
                Record record = found->second;
                record.expires = now + record.ttl;
                store(key, record);
                result.items.push_back({key, record});
                changes.push_back({Change::How::Refreshed, revision_, {key, std::move(record)}});
            }
            return;
        case Operation::Do::Erase:
            if (records_.contains(key)) {
                ++revision_;
                remove(key, Change::How::Erased, now, changes);
            }
            return;
        case Operation::Do::Get:
            if (const auto found = records_.find(key); found != records_.end())
                result.items.push_back({key, found->second});
            return;
        case Operation::Do::List:
            for (auto it = records_.lower_bound(key);
                 it != records_.end() && it->first.starts_with(key); ++it)
                result.items.push_back({it->first, it->second});
            return;
        case Operation::Do::ListOwned:
            for (auto it = owned_.lower_bound({key, {}}); it != owned_.end() && it->first == key;
                 ++it)
                result.items.push_back({it->second, records_.at(it->second)});
            return;
        case Operation::Do::Rewind:
            rewind_to(std::stoull(key), now, changes);
            revision_ = std::stoull(operation.value);
    }
}

/// The newest record goes first, so that no waiter seems to get a lock on the way.
void Table::rewind_to(std::uint64_t backup, ServerTime now, std::vector<Change>& changes) {
    std::multimap<std::uint64_t, std::string> newer;
    for (const auto& [key, record] : records_)
        if (record.created > backup) newer.emplace(record.created, key);
    for (auto it = newer.rbegin(); it != newer.rend(); ++it)
        remove(it->second, Change::How::Erased, now, changes);
}

void Table::write(const std::string& key, const Operation& operation, ServerTime now,
                  Result& result, std::vector<Change>& changes) {
    if (operation.what != Operation::Do::PutAlong) ++revision_;
    const auto before = records_.find(key);
    Record record;
    record.created = before == records_.end() ? revision_ : before->second.created;
    record.version = before == records_.end() ? 1 : before->second.version + 1;
    record.modified = revision_;
    record.value = operation.value;
    record.owner = operation.owner;
    record.ttl = operation.ttl;
    record.delay = operation.delay;
    if (record.ttl > Duration{}) record.expires = now + record.ttl;
    store(key, record);
    result.items.push_back({key, record});
    changes.push_back({Change::How::Written, revision_, {key, std::move(record)}});
}

void Table::remove(const std::string& key, Change::How how, ServerTime now,
                   std::vector<Change>& changes) {
    const auto found = records_.find(key);
    if (found == records_.end()) return;
    Record record = found->second;
    drop(key);
    changes.push_back({how, revision_, {key, std::move(record)}});
    for (;;) {
        const auto owned = owned_.lower_bound({key, {}});
        if (owned == owned_.end() || owned->first != key) return;
        const std::string next = owned->second;
        const Duration blocked = records_.at(next).delay;
        remove(next, how, now, changes);
        if (blocked > Duration{}) delay(next, blocked, now, changes);
    }
}

void Table::delay(const std::string& key, Duration delay, ServerTime now,
                  std::vector<Change>& changes) {
    Record record;
    record.created = record.modified = revision_;
    record.version = 1;
    record.ttl = delay;
    record.expires = now + delay;
    store(key, record);
    changes.push_back({Change::How::Written, revision_, {key, std::move(record)}});
}

void Table::expire(ServerTime now, std::vector<Change>& changes) {
    while (!expiries_.empty() && expiries_.begin()->first <= now) {
        ++revision_;
        const std::string key = expiries_.begin()->second;
        remove(key, Change::How::Expired, now, changes);
    }
}

std::vector<Item> Table::expired(ServerTime now) const {
    std::vector<Item> items;
    for (const auto& [expires, key] : expiries_) {
        if (expires > now) break;
        items.push_back({key, records_.at(key)});
    }
    return items;
}

void Table::expire(const std::string& key, std::uint64_t written, ServerTime now,
                   std::vector<Change>& changes) {
    const auto found = records_.find(key);
    if (found == records_.end() || found->second.modified != written) return;
    ++revision_;
    remove(key, Change::How::Expired, now, changes);
}

ServerTime Table::next_expiry() const {
    return expiries_.empty() ? ServerTime::never() : expiries_.begin()->first;
}

void Table::take(const Change& change) {
    revision_ = change.revision;
    if (change.removes())
        drop(change.item.key);
    else
        store(change.item.key, change.item.record);
}

void Table::restart_clock(ServerTime now) {
    std::vector<std::string> keys;
    for (const auto& [expires, key] : expiries_) keys.push_back(key);
    for (const std::string& key : keys) {
        Record record = records_.at(key);
        record.expires = now + record.ttl;
        store(key, std::move(record));
    }
}

void Table::store(const std::string& key, Record record) {
    drop(key);
    if (record.expires != ServerTime::never()) expiries_.emplace(record.expires, key);
    if (!record.owner.empty()) owned_.emplace(record.owner, key);
    records_[key] = std::move(record);
}

void Table::drop(const std::string& key) {
    const auto found = records_.find(key);
    if (found == records_.end()) return;
    expiries_.erase({found->second.expires, key});
    owned_.erase({found->second.owner, key});
    records_.erase(found);
}

}  // namespace lockstep::kv
