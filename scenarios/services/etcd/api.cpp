#include "scenarios/services/etcd/api.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <span>
#include <string_view>

namespace lockstep::services::etcd_model {
namespace {

using Kind = etcd::Request::Kind;

constexpr std::string_view leases = "lease/";

etcd::Entry entry_of(const kv::Item& item) {
    const std::string& owner = item.record.owner;
    return {item.key, item.record.value, item.record.created,
            owner.empty() ? 0 : std::stoll(owner.substr(leases.size()))};
}

std::vector<etcd::Entry> entries_in(std::span<const kv::Item> items, const etcd::Range& range) {
    std::vector<etcd::Entry> entries;
    for (const kv::Item& item : items)
        if (range.created_by == 0 || item.record.created <= range.created_by)
            entries.push_back(entry_of(item));
    std::ranges::stable_sort(entries, {}, &etcd::Entry::created);
    if (range.newest_first) std::ranges::reverse(entries);
    if (entries.size() > range.limit) entries.resize(range.limit);
    return entries;
}

}  // namespace

/// As kv::put_next names it.
std::string record_of(etcd::LeaseId lease) {
    return fmt::format("{}{:010}", leases, lease);
}

Duration granted_ttl(Duration asked, Duration election_timeout) {
    return seconds((std::max(asked, election_timeout * 3 / 2).ns - 1) / seconds(1).ns + 1);
}

kv::Transaction transaction_for(const etcd::Request& request, Duration election_timeout) {
    const std::string lease = record_of(request.lease);
    kv::Transaction transaction;
    switch (request.kind) {
        case Kind::Grant:
            transaction.then = {kv::put_next(std::string(leases), {})};
            transaction.then[0].ttl = granted_ttl(seconds(request.seconds), election_timeout);
            return transaction;
        case Kind::KeepAlive:
            return {{kv::present(lease)}, {kv::refresh(lease)}, {}};
        case Kind::ListKeys:
            return {{}, {kv::list_owned(lease)}, {}};
        case Kind::Revoke:
            return {{kv::present(lease)}, {kv::erase(lease)}, {}};
        case Kind::Create:
            return {{kv::absent(request.key)},
                    {kv::put(request.key, request.value, {}, request.lease == 0 ? "" : lease),
                     kv::list(request.range.prefix)},
                    {kv::get(request.key)}};
        case Kind::Read:
            return {{}, {kv::list(request.range.prefix)}, {}};
        case Kind::Delete:
            for (const std::string& key : request.keys) transaction.then.push_back(kv::erase(key));
            return transaction;
        default:
            return {{}, {kv::get(request.key)}, {}};
    }
}

etcd::Response response_to(const etcd::Request& request, const kv::Reply& reply) {
    const kv::Result& result = reply.result;
    if (reply.refused) return {etcd::Problem::Unavailable, "no leader, or a timeout"};
    if (!result.met && result.items.empty() && request.kind != Kind::KeepAlive)
        return {etcd::Problem::NoLease, "no such lease"};
    etcd::Response response{.cluster = "1", .revision = result.revision, .term = reply.term.value};
    response.has_lease = request.kind == Kind::KeepAlive && result.met;
    response.has_created = request.kind == Kind::Create && result.met;
    if (request.kind == Kind::Grant)
        response.lease = static_cast<etcd::LeaseId>(result.items.front().record.created);
    else if (request.kind == Kind::ListKeys)
        for (const kv::Item& item : result.items) response.keys.push_back(item.key);
    else if (response.has_created)  // the first item is the one that was written
        response.entries = entries_in(std::span(result.items).subspan(1), request.range);
    else if (request.is_linearizable())
        response.entries =
            entries_in(result.items, request.kind == Kind::Read ? request.range : etcd::Range());
    return response;
}

}  // namespace lockstep::services::etcd_model
