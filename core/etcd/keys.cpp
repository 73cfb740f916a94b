#include "core/etcd/keys.hpp"

#include "core/base/format.hpp"
#include "core/etcd/gateway.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>

namespace lockstep::etcd {
namespace {

constexpr std::size_t longest_text = 1'024;

std::string complaint_about_text(std::string_view what, const std::string& text,
                                 std::size_t shortest) {
    if (text.size() >= shortest && text.size() <= longest_text && is_plain_text(text)) return {};
    return fmt::format(
        "{} is invalid; expected {} to {} bytes, in UTF-8 and without control characters", what,
        shortest, longest_text);
}

}  // namespace

/// If a slash stayed, the keys of `jobs/nightly` would stand in the queue of `jobs`.
std::string queue_of(const std::string& prefix, const std::string& lock) {
    std::string queue = prefix;
    for (const char c : lock) queue += c == '/' ? "%2F" : c == '%' ? "%25" : std::string(1, c);
    return queue + '/';
}

std::string key_in(const std::string& queue, LeaseId lease, std::uint64_t counter,
                   const std::string& client) {
    return fmt::format("{}{:x}-{}-{}", queue, static_cast<std::uint64_t>(lease), counter, client);
}

std::string marker_in(const std::string& prefix) {
    return prefix + "~cluster%";
}

std::string records_in(const std::string& prefix) {
    return prefix + "~records%/";
}

std::string record_of(const std::string& prefix, const std::string& key) {
    return records_in(prefix) + key.substr(prefix.size());
}

std::string key_of(const std::string& prefix, const std::string& record) {
    return prefix + record.substr(records_in(prefix).size());
}

std::string record_value(Duration lease) {
    return std::to_string((lease.ns - 1) / milliseconds(1).ns + 1);
}

Duration length_in(const Entry& record, Duration fallback) {
    constexpr std::int64_t longest = std::int64_t{366} * 86'400'000;
    std::int64_t count = 0;
    std::from_chars(record.value.data(), record.value.data() + record.value.size(), count);
    return count > 0 && count <= longest ? milliseconds(count) : fallback;
}

Request grant_of(Duration length) {
    const std::int64_t whole = (length.ns - 1) / seconds(1).ns + 1;
    return {.kind = Request::Kind::Grant, .seconds = whole};
}

std::vector<Entry> entries_under(const std::string& prefix, const Response& response) {
    std::vector<Entry> entries;
    for (const Entry& entry : response.entries)
        if (entry.key.starts_with(prefix)) entries.push_back(entry);
    return entries;
}

const Entry* entry_of(const std::string& key, const Response& response) {
    const auto found = std::ranges::find(response.entries, key, &Entry::key);
    return found == response.entries.end() ? nullptr : &*found;
}

std::string client_of(const std::string& queue, const std::string& key) {
    std::string own = key.substr(std::min(queue.size(), key.size()));
    const std::size_t first = own.find_first_not_of("0123456789abcdef");
    if (first == std::string::npos || own[first] != '-') return own;
    const std::size_t second = own.find_first_not_of("0123456789", first + 1);
    return second == std::string::npos || own[second] != '-' ? own : own.substr(second + 1);
}

LeaseId lease_in(const std::string& session) {
    LeaseId lease = 0;
    std::from_chars(session.data(), session.data() + session.size(), lease);
    return lease;
}

std::string complaint_about(const holder::Call& call, const std::string& client) {
    using Verb = holder::Call::Verb;
    if (call.verb == Verb::OpenSession)
        return call.lease < milliseconds(100) ? "the lease is too short; expected at least 100ms"
                                              : complaint_about_text("clientId", client, 1);
    if (call.verb != Verb::Acquire && call.verb != Verb::Watch) return {};
    if (call.verb == Verb::Acquire && (call.lock == "." || call.lock == ".."))
        return "a lock cannot be called . or ..; choose another name";
    const std::string complaint = complaint_about_text("the lock's name", call.lock, 1);
    return complaint.empty() ? complaint_about_text("value", call.value, 0) : complaint;
}

}  // namespace lockstep::etcd
