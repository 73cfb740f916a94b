#include "serve/daemon/metrics.hpp"

#include <cstdint>
#include <map>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>
#include <string_view>
#include <utility>

namespace lockstep::serve {
namespace {

prometheus::Histogram::BucketBoundaries time_buckets() {
    return {0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10};
}

double in_seconds(Duration duration) {
    return static_cast<double>(duration.ns) / 1e9;
}

}  // namespace

struct Metrics::Families {
    struct Call {
        prometheus::Counter* count = nullptr;
        prometheus::Histogram* time = nullptr;
    };

    prometheus::Family<prometheus::Counter>& counter(const char* name, const char* help) {
        return prometheus::BuildCounter().Name(name).Help(help).Register(registry);
    }
    prometheus::Family<prometheus::Histogram>& histogram(const char* name, const char* help) {
        return prometheus::BuildHistogram().Name(name).Help(help).Register(registry);
    }
    void set(const char* name, const char* help, std::uint64_t value,
             const std::map<std::string, std::string>& labels = {}) {
        auto& family = prometheus::BuildGauge().Name(name).Help(help).Register(registry);
        family.Add(labels).Set(static_cast<double>(value));
    }
    void set_shard(std::uint32_t group, const server::Server& server);

    prometheus::Registry registry;
    prometheus::Family<prometheus::Counter>& requests =
        counter("lockstep_requests_total", "Answered HTTP requests.");
    prometheus::Family<prometheus::Histogram>& request_time = histogram(
        "lockstep_request_seconds", "Time from a request to its answer, with any wait for a lock.");
    prometheus::Counter& failed_handshakes =
        counter("lockstep_tls_failures_total", "Callers that TLS has refused.").Add({});
    prometheus::Counter& leader_changes =
        counter("lockstep_leader_changes_total", "New leaders that this server has seen.").Add({});
    prometheus::Histogram& sync_time =
        histogram("lockstep_disk_sync_seconds", "Time to write and sync log records.")
            .Add({}, time_buckets());
    std::map<std::pair<std::string_view, int>, Call> calls;  ///< saves a lookup by labels
};

void Metrics::Families::set_shard(std::uint32_t group, const server::Server& server) {
    const std::map<std::string, std::string> shard{{"shard", std::to_string(group)}};
    const raft::Replica& replica = server.replica();
    const lock::Table& table = server.table();
    set("lockstep_has_leader", "1 if this server knows a leader.", replica.leader() ? 1 : 0, shard);
    set("lockstep_is_leader", "1 if this server leads.", replica.leads() ? 1 : 0, shard);
    set("lockstep_term", "The Raft term.", replica.term().value, shard);
    set("lockstep_commit_index", "The last committed entry.", replica.commit_index().value, shard);
    set("lockstep_voters", "Members that vote.", replica.voters().size(), shard);
    set("lockstep_locks", "Locks that are held.", table.size() - table.session_count(), shard);
    set("lockstep_sessions", "Leases, of single locks and of sessions.", table.session_count(),
        shard);
}

Metrics::Metrics() : families_(std::make_unique<Families>()) {}

Metrics::~Metrics() = default;

void Metrics::count_call(const node::Response& response, Duration took) {
    Families::Call& call = families_->calls[{response.call, response.status}];
    if (call.count == nullptr) {
        const std::string name(response.call.empty() ? "other" : response.call);
        call.count =
            &families_->requests.Add({{"call", name}, {"status", std::to_string(response.status)}});
        call.time = &families_->request_time.Add({{"call", name}}, time_buckets());
    }
    call.count->Increment();
    call.time->Observe(in_seconds(took));
}

void Metrics::count_refusal(int status) {
    families_->requests.Add({{"call", "other"}, {"status", std::to_string(status)}}).Increment();
}

void Metrics::count_failed_handshake() {
    families_->failed_handshakes.Increment();
}

void Metrics::count_sync(Duration took) {
    families_->sync_time.Observe(in_seconds(took));
}

void Metrics::count_leader_change() {
    families_->leader_changes.Increment();
}

std::string Metrics::text(const node::Node& node, std::size_t connections, std::size_t peers) {
    Families& all = *families_;
    all.set("lockstep_build_info", "The version of lockstepd.", 1, {{"version", LOCKSTEP_VERSION}});
    all.set("lockstep_connections", "Open HTTP connections.", connections);
    all.set("lockstep_connected_peers", "Members that this server is connected with.", peers);
    all.set("lockstep_open_calls", "Calls without an answer yet.", node.open_calls());
    all.set("lockstep_waiting_calls", "Acquires that wait for a lock.", node.waiting_calls());
    for (std::uint32_t group = 0; group < node.config().groups; ++group)
        all.set_shard(group, node.server(group));
    return prometheus::TextSerializer().Serialize(all.registry.Collect());
}

}  // namespace lockstep::serve
