#include "extras/models/etcd/api.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace lockstep::models::etcd_model {
namespace gateway_call {
namespace {

using Found = std::map<std::string_view, const kv::Record*>;

void add_entries(const GatewayCall::Query& query, const Found& found,
                 std::vector<etcd::Entry>& entries) {
    std::vector<const Found::value_type*> matches;
    for (auto it = found.lower_bound(query.first); it != found.end() && !query.only_counts; ++it) {
        if (query.end.empty() ? it->first != query.first : it->first >= query.end) break;
        if (query.created_by == 0 || it->second->created <= query.created_by)
            matches.push_back(&*it);
    }
    if (query.by_creation)
        std::ranges::stable_sort(matches, {}, [](const auto* one) { return one->second->created; });
    if (query.descends) std::ranges::reverse(matches);
    matches.resize(std::min(matches.size(), query.limit));
    for (const auto* match : matches) {
        const kv::Record& record = *match->second;
        const std::string& owner = record.owner;
        entries.push_back({std::string(match->first), record.value, record.created,
                           owner.empty() ? 0 : std::stoll(owner.substr(owner.find('/') + 1)),
                           record.modified});
    }
}

bool has_failed_only_for_lease(const kv::Transaction& transaction, const kv::Result& result) {
    std::vector<kv::Change> none;
    return kv::Table({0, result.items}).execute({transaction.when, {}, {}}, {}, none).met;
}

GatewayCall::Query query_for(const etcd::Range& range) {
    GatewayCall::Query query{std::max(range.prefix, range.page_from), range.prefix, range.limit};
    ++query.end.back();
    query.only_counts = range.remembered != 0;
    if (!range.page_from.empty()) return query;
    query.by_creation = true;
    query.descends = range.newest_first;
    query.created_by = range.created_by;
    return query;
}

}  // namespace
}  // namespace gateway_call

/// As kv::put_next names it.
std::string record_of(etcd::LeaseId lease) {
    return fmt::format("lease/{:010}", lease);
}

Duration granted_ttl(Duration asked, Duration election_timeout) {
    return seconds((std::max(asked, election_timeout * 3 / 2).ns - 1) / seconds(1).ns + 1);
}

GatewayCall::GatewayCall(const etcd::Request& request, Duration election_timeout) {
    using Kind = etcd::Request::Kind;
    switch (request.kind) {
        case Kind::Login:
            shape_ = Shape::Login;
            transaction_.then = {kv::get("login")};
            return;
        case Kind::Grant:
            grant(request.seconds, election_timeout);
            return;
        case Kind::KeepAlive:
            use_lease(Shape::KeepAlive, request.lease);
            return;
        case Kind::ListKeys:
            use_lease(Shape::Keys, request.lease);
            return;
        case Kind::Revoke:
            use_lease(Shape::Revoke, request.lease);
            return;
        case Kind::Get:
            read({request.key}, request.key, true);
            return;
        case Kind::WatchDelete:
        case Kind::WatchPrefix:
            shape_ = Shape::Watch;
            watch_ = {0, request.key, request.from - 1};
            return;
        default:
            break;
    }
    const bool may_fail = !request.puts.empty();
    for (const etcd::Put& one : request.puts) {
        require(one.key, one.if_modified, one.value);
        put(one.key, one.value, one.lease);
    }
    for (const std::string& key : request.keys) transaction_.then.push_back(kv::erase(key));
    for (const etcd::Range& range : request.ranges) {
        read(gateway_call::query_for(range), range.prefix, true);
        past_revision_ = std::max(past_revision_, range.remembered);
    }
    for (const std::string& key : request.gets) read({key}, key, !may_fail);
    if (request.marker.empty()) return;
    read({request.marker}, request.marker, true);
    if (may_fail) read({request.marker}, request.marker, false);
}

void GatewayCall::grant(std::int64_t asked, Duration election_timeout) {
    shape_ = Shape::Grant;
    transaction_.then = {kv::put_next("lease/", {})};
    transaction_.then[0].ttl = granted_ttl(seconds(asked), election_timeout);
}

void GatewayCall::use_lease(Shape shape, etcd::LeaseId lease) {
    const std::string key = record_of(lease);
    shape_ = shape;
    if (shape == Shape::Keys)
        transaction_.then = {kv::list_owned(key)};
    else
        transaction_ = {
            {kv::present(key)}, {shape == Shape::Revoke ? kv::erase(key) : kv::refresh(key)}, {}};
}

/// All puts of a transaction share one revision.
void GatewayCall::put(const std::string& key, const std::string& value, etcd::LeaseId lease) {
    std::vector<kv::Operation>& steps = transaction_.then;
    steps.push_back(kv::put(key, value, {}, lease == 0 ? "" : record_of(lease)));
    if (steps.size() > 1 && steps.front().what == kv::Operation::Do::Put)
        steps.back().what = kv::Operation::Do::PutAlong;
}

/// As in etcd::Put. The key is also read, to tell a failed condition from a missing lease.
void GatewayCall::require(const std::string& key, std::optional<std::uint64_t> modified,
                          const std::string& value) {
    transaction_.when.push_back(!modified        ? kv::value_is(key, value)
                                : *modified == 0 ? kv::absent(key)
                                                 : kv::modified_at(key, *modified));
    transaction_.otherwise.push_back(kv::get(key));
}

/// The store can list only by prefix. All reads come after all writes, so each can be answered from
/// the keys that any has found.
void GatewayCall::read(Query query, const std::string& prefix, bool on_success) {
    (on_success ? transaction_.then : transaction_.otherwise)
        .push_back(query.end.empty() ? kv::get(query.first) : kv::list(prefix));
    (on_success ? on_success_ : on_failure_).push_back(std::move(query));
}

etcd::Response GatewayCall::response_to(const kv::Reply& reply, const GatewayState& state) const {
    using etcd::Problem;
    const kv::Result& result = reply.result;
    if (reply.refused) return {Problem::Unavailable, "no leader, or a timeout"};
    if (!complaint_.empty()) return {Problem::Invalid, "the model cannot obey this request"};
    if (!state.accepts_login) return {Problem::NeedsLogin, "invalid auth token"};
    if (!result.met && shape_ != Shape::KeepAlive &&
        (shape_ == Shape::Revoke || gateway_call::has_failed_only_for_lease(transaction_, result)))
        return {Problem::NoLease, "requested lease not found"};
    if (reads_history() && past_revision_ < state.compacted)
        return {Problem::Compacted, "mvcc: required revision has been compacted"};
    if (past_revision_ > result.revision)
        return {Problem::Compacted, "mvcc: required revision is a future revision"};

    // An empty etcd has revision 1.
    etcd::Response response{.cluster = "1",
                            .revision = std::max<std::uint64_t>(result.revision, 1),
                            .term = reply.term.value};
    if (shape_ == Shape::Login) response.login = state.new_login;
    response.has_lease = result.met && (shape_ == Shape::Grant || shape_ == Shape::KeepAlive);
    if (response.has_lease)
        response.lease = static_cast<etcd::LeaseId>(result.items.front().record.created);
    response.has_created = result.met && shape_ == Shape::Transaction;
    if (shape_ == Shape::Keys)
        for (const kv::Item& item : result.items) response.keys.push_back(item.key);
    gateway_call::Found found;
    for (const kv::Item& item : result.items) found[item.key] = &item.record;
    for (const Query& query : result.met ? on_success_ : on_failure_)
        gateway_call::add_entries(query, found, response.entries);
    return response;
}

}  // namespace lockstep::models::etcd_model
