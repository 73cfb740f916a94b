#include "core/node/views.hpp"

#include <algorithm>
#include <string>

namespace lockstep::node {
namespace {

constexpr std::size_t bytes_beside_names = 64;  ///< of a lock or waiter

std::string label_of(const lock::Table& table, SessionId session) {
    const auto* caller = table.callers().find(session);
    return caller == nullptr ? std::string() : std::string(caller->label.text());
}

LockView summary(const lock::Table& table, std::string_view name, LockId lock) {
    const SessionId holder = table.holder(lock);
    LockView view{std::string(name), label_of(table, holder), table.token_of(lock),
                  table.ttl_of(holder), table.waiters(lock)};
    if (const lock::Extras* extras = table.extras_of(lock)) view.value = extras->value.text();
    return view;
}

}  // namespace

LockView show_holder(const lock::Table& table, std::string_view name) {
    return summary(table, name, table.number_of(name));
}

LockView show_lock(const lock::Table& table, std::string_view name) {
    const LockId lock = table.number_of(name);
    LockView view = summary(table, name, lock);
    table.for_each_waiter(lock, [&](const lock::Waiter& waiter) {
        if (view.waiters.size() < max_listed)
            view.waiters.push_back(label_of(table, waiter.session));
    });
    return view;
}

std::vector<LockView> list_locks(const lock::Table& table, std::string_view prefix,
                                 std::string_view after, std::size_t limit) {
    std::vector<LockView> views;
    table.for_each_name(std::max(prefix, after), [&](std::string_view name, LockId lock) {
        if (views.size() >= limit || !name.starts_with(prefix)) return false;
        if (name != after && name != quiet_lock) views.push_back(summary(table, name, lock));
        return true;
    });
    return views;
}

std::vector<LockView> locks_of(const lock::Table& table, SessionId session) {
    std::vector<wire::HeldGrant> grants;
    table.grants(session, grants);
    std::vector<LockView> views;
    views.reserve(grants.size());
    for (const wire::HeldGrant& grant : grants)
        views.push_back({std::string(table.name_of(grant.lock).text()), {}, grant.token});
    return views;
}

std::size_t bytes_of(const std::vector<LockView>& locks) {
    std::size_t bytes = 0;
    for (const LockView& lock : locks) {
        bytes += bytes_beside_names + lock.name.size() + lock.holder.size() + lock.value.size();
        for (const std::string& waiter : lock.waiters) bytes += bytes_beside_names + waiter.size();
    }
    return bytes;
}

std::size_t bytes_of(const lock::Table& table, SessionId session) {
    std::vector<wire::HeldGrant> grants;
    table.grants(session, grants);
    std::size_t bytes = 0;
    for (const wire::HeldGrant& grant : grants)
        bytes += bytes_beside_names + table.name_of(grant.lock).size();
    return bytes;
}

}  // namespace lockstep::node
