#pragma once

#include "core/etcd/gateway.hpp"
#include "extras/models/kv/messages.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

/// etcd's JSON gateway on the store in kv. A lease is a record that owns its keys. Unlike in etcd,
/// a lease and each deleted key take a revision of their own, so only the order of revisions is the
/// same. Source: etcd 3.4.23, etcdserver/etcdserverpb/rpc.proto.
namespace lockstep::models::etcd_model {

/// The key of the lease's record.
std::string record_of(etcd::LeaseId lease);

/// The TTL that a server grants for a request: at least one and a half election timeouts, in whole
/// seconds. etcd 3.4.23: minTTL in etcdserver/server.go.
Duration granted_ttl(Duration asked, Duration election_timeout);

struct GatewayAnswer {
    int status = 200;
    std::string body;
};

/// What a server knows apart from its store.
struct GatewayState {
    bool accepts_login = true;  ///< that the request has carried
    std::string new_login{};
    std::uint64_t compacted = 0;
};

/// What one request does to the store.
class GatewayCall {
public:
    GatewayCall(const etcd::Request& request, Duration election_timeout);
    /// Four times as slow. The model obeys each field, or refuses the request. It never ignores
    /// one, so no field can change a request's meaning unnoticed.
    GatewayCall(const etcd::RequestText& text, Duration election_timeout);

    /// Why the model refuses the request; empty if it does not.
    const std::string& complaint() const { return complaint_; }
    const std::optional<kv::Watch>& watch() const { return watch_; }
    /// Unless it is a watch.
    const kv::Transaction& transaction() const { return transaction_; }
    bool reads_history() const { return past_revision_ != 0; }
    etcd::Response response_to(const kv::Reply& reply, const GatewayState& state) const;
    GatewayAnswer text_of(const etcd::Response& response) const;

    /// A range request.
    struct Query {
        std::string first;
        std::string end{};  ///< empty: only the first key
        std::size_t limit = std::numeric_limits<std::size_t>::max();
        bool by_creation = false;
        bool descends = false;
        bool only_counts = false;
        std::uint64_t created_by = 0;
    };

private:
    class Parser;
    /// What the response has beside its header.
    enum class Shape : std::uint8_t {
        Login,
        Grant,
        KeepAlive,
        Keys,
        Revoke,
        Range,
        Transaction,
        Watch
    };

    void grant(std::int64_t asked, Duration election_timeout);
    void use_lease(Shape shape, etcd::LeaseId lease);
    void put(const std::string& key, const std::string& value, etcd::LeaseId lease);
    void require(const std::string& key, std::optional<std::uint64_t> modified,
                 const std::string& value);
    void read(Query query, const std::string& prefix, bool on_success);

    Shape shape_ = Shape::Transaction;
    std::string complaint_;
    std::optional<kv::Watch> watch_;
    kv::Transaction transaction_;
    std::uint64_t past_revision_ = 0;
    std::vector<Query> on_success_;
    std::vector<Query> on_failure_;
};

}  // namespace lockstep::models::etcd_model
