#include "tools/adversary/table_words.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "tools/adversary/stage.hpp"

#include <map>
#include <optional>
#include <string_view>

namespace lockstep::adversary {
namespace {

std::string order_text(const lock::Order& order) {
    using enum lock::Order::Kind;
    const std::string_view name = order.name.text();
    switch (order.kind) {
        case Open:
            return "open a session";
        case Close:
            return fmt::format("close session {}", cite(order.session));
        case CloseLater:
            return fmt::format("close session {} after its minimum times", cite(order.session));
        case Acquire:
            return fmt::format("{} {}", order.waits ? "acquire or wait for" : "acquire", name);
        case Withdraw:
            return fmt::format("leave the queue of {}", name);
        case Abandon:
            return fmt::format("give up the wait for {}, or its grant", name);
        case Release:
            return fmt::format("release {} with token {}", name, cite(order.token));
        case CountDown:
            return fmt::format("count the minimum time of {} with token {} down to {}", name,
                               cite(order.token), span_in_seconds(order.at_least));
    }
    return "";
}

/// The parts of a table that have a name, with their values.
using TableParts = std::map<std::string, std::string>;

void add_lock(TableParts& parts, const lock::Table& table, const lock::Hold& hold, Duration delay) {
    const Blob named = table.name_of(hold.lock);
    const std::string name =
        named.empty() ? fmt::format("lock {}", hold.lock.value) : std::string(named.text());
    parts["the grant of " + name] =
        fmt::format("token {} of session {}", cite(hold.token), table.holder(hold.lock).value);
    parts["the lock delay of " + name] = span_in_seconds(delay);
    parts["the number of " + name] = std::to_string(hold.lock.value);
    table.for_each_waiter(hold.lock, [&](const lock::Waiter& waiter) {
        std::string& queue = parts["the queue of " + name];
        queue += fmt::format("{}session {} (since entry {})", queue.empty() ? "" : ", ",
                             cite(waiter.session), waiter.since.value);
    });
    if (const lock::Extras* extras = table.extras_of(hold.lock)) {
        parts["the value of " + name] = fmt::format("\"{}\"", extras->value.text());
        parts["the minimum time of " + name] = span_in_seconds(extras->at_least);
    }
}

TableParts parts_of(const lock::Table& table) {
    TableParts parts;
    table.for_each_lock(
        [&](const lock::Hold& hold, Duration delay) { add_lock(parts, table, hold, delay); });
    table.for_each_session([&](SessionId id, Duration ttl, const std::optional<Duration>& left) {
        const auto part = [&](const char* what) -> std::string& {
            return parts[fmt::format("the {} of session {}", what, id.value)];
        };
        part("lease") = span_in_seconds(ttl);
        part("limit on holds") = span_in_seconds(table.hold_max_of(id));
        if (left) part("checkpoint") = span_in_seconds(*left);
        if (table.callers().is_closing(id)) part("state") = "closing";
    });
    return parts;
}

}  // namespace

std::string entry_text(const raft::Entry& entry, const CallOfKey& call_of) {
    const auto bytes = entry.command.bytes();
    if (bytes.empty() || entry.kind != raft::EntryKind::Command) return "";
    if (const auto order = lock::decode_order(bytes)) {
        const std::size_t call = call_of && order->key != 0 ? call_of(order->key) : 0;
        return order_text(*order) + (call > 0 ? fmt::format(", for call {}", cite_call(call)) : "");
    }
    lock::Command command;
    if (!lock::decode(bytes, command)) return "";
    properties::cite_fields(command);
    return lock::to_string(command);
}

std::string difference_text(const lock::Table& found, const lock::Table& right) {
    TableParts has = parts_of(found);
    TableParts expected = parts_of(right);
    for (const auto& [part, value] : has) expected.emplace(part, "none");
    for (const auto& [part, value] : expected)
        if (const std::string& own = has.emplace(part, "none").first->second; own != value)
            return fmt::format("There, {} is {}; the log gives {}.", part, own, value);
    return fmt::format("Its holders, queues and leases are right. It differs in {}.",
                       found.callers().hash() != right.callers().hash()
                           ? "the names, keys or values of callers"
                           : "its limits, or in the requests and ended sessions that it remembers");
}

}  // namespace lockstep::adversary
