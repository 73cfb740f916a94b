#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <span>
#include <string_view>

/// Facts about real lock services and their client libraries. The comment above each system names
/// the files that they come from. Limits are those of a server with its default configuration.
namespace lockstep::systems {

/// When a client library ends a hold if the service does not answer.
enum class Deadline : std::uint8_t {
    None,         ///< never: the holder works until the service answers again
    FromSending,  ///< one lease after it sent the last renewal that succeeded
    FromAnswer,   ///< one lease after it received the answer to that renewal
    /// System::renew_deadline after it began the next renewal. A holder that was paused between two
    /// renewals still has all of this time after the pause.
    FromNextRenewal,
};

/// A time in proportion to the lease.
struct Share {
    std::int64_t times = 0;
    std::int64_t over = 1;

    constexpr Duration of(Duration lease) const { return lease * times / over; }
};

struct System {
    std::string_view name;     ///< of the service that models it
    std::string_view title;    ///< for messages
    std::string_view client;   ///< the library
    std::string_view version;  ///< of the library

    // Defaults.
    Duration lease;  ///< what the client asks for; see granted()
    Share renew_every;
    Share renew_deadline = {};  ///< zero: the library has no such setting
    Duration lock_delay = {};
    std::string_view server_defaults = {};

    // Limits.
    Duration shortest_lease = milliseconds(1);
    Duration longest_lease = Duration::max();
    Duration longest_lock_delay = {};  ///< zero: the system has no lock delay
    bool whole_seconds = false;        ///< a lease has no fraction of a second
    bool renewal_is_setting = false;   ///< false: the library always uses `renew_every`
    Share rarest_renewal = {1, 1};

    // The holder.
    Deadline deadline = Deadline::None;
    Duration checks_deadline_every = {};  ///< zero: it notices its deadline at once
    Duration retry_every = {};            ///< after a failed renewal; zero: the renewal interval
    bool releases_at_exit = true;         ///< false: after a deploy, the lease has to expire

    // The servers.
    std::int64_t keeps_leases = 1;  ///< a session lasts for this many leases without a renewal
    Duration expiry_tick = {};      ///< sessions expire only at multiples of this time
    bool renewals_write = false;
    bool failover_extends = false;  ///< a new leader gives each session its full lease again

    // The waiters.
    /// They poll, and take a lock that has not changed for one lease. False: they are notified.
    bool waiters_count_lease = false;
    Duration poll_every = {};              ///< zero: the renewal interval
    std::int64_t poll_jitter_percent = 0;  ///< a poll comes up to this much later
    Duration renewal_resolution = {};      ///< renewals within one such tick look the same to them
    Duration lock_delay_retry = {};        ///< time between two attempts during a lock delay

    // Advice.
    std::string_view token = {};        ///< the number that can fence; empty: there is none
    std::string_view false_token = {};  ///< looks like a fencing token, but can start again
    std::string_view warning = {};      ///< what a holder must know about losing the lock

    /// Returns the nearest lease within the limits. Rounds fractions of a second up.
    Duration granted(Duration asked) const;
};

/// etcd 3.7.1: client/v3/lease.go, client/v3/concurrency/session.go and mutex.go,
/// server/etcdserver/server.go (shortest TTL), server/lease/lessor.go.
inline constexpr System etcd{
    .name = "etcd",
    .title = "etcd",
    .client = "clientv3/concurrency",
    .version = "3.7.1",
    .lease = seconds(60),
    .renew_every = {1, 3},
    .server_defaults = "an election timeout of 1 s",
    .shortest_lease = seconds(2),
    .whole_seconds = true,
    .deadline = Deadline::FromAnswer,
    .checks_deadline_every = seconds(1),
    .retry_every = milliseconds(500),
    .expiry_tick = milliseconds(500),
    .failover_extends = true,
    .token = "the CreateRevision of the lock's key",
    .warning =
        "A cut-off holder learns of its loss up to 1 s and a round trip after the next holder got "
        "the lock, with any TTL.",
};

/// client-go 0.36.3: tools/leaderelection/leaderelection.go and resourcelock/leaselock.go. Waiters
/// compare the record as JSON, in which the time of the renewal has whole seconds.
inline constexpr System kubernetes{
    .name = "kubernetes",
    .title = "Kubernetes",
    .client = "client-go",
    .version = "0.36.3",
    .lease = seconds(15),
    .renew_every = {2, 15},
    .renew_deadline = {2, 3},
    .whole_seconds = true,
    .renewal_is_setting = true,
    .deadline = Deadline::FromNextRenewal,
    .releases_at_exit = false,
    .renewals_write = true,
    .waiters_count_lease = true,
    .poll_jitter_percent = 120,
    .renewal_resolution = seconds(1),
    .warning =
        "After a pause, a leader works for another renewDeadline, even if it has been replaced.",
};

/// client-go pings after 30 s without a frame, and closes the connection 15 s later.
inline constexpr Duration kubernetes_health_check = seconds(45);

/// Limits, times and tokens were measured with Consul 1.7.3. The client's waits are from
/// api/lock.go (commit 89ef229a) and api/session.go (commit 0f017e52).
inline constexpr System consul{
    .name = "consul",
    .title = "Consul",
    .client = "consul/api",
    .version = "1.7.3",
    .lease = seconds(15),
    .renew_every = {1, 2},
    .lock_delay = seconds(15),
    .shortest_lease = seconds(10),
    .longest_lease = seconds(86'400),
    .longest_lock_delay = seconds(60),
    .retry_every = seconds(1),
    .keeps_leases = 2,
    .failover_extends = true,
    .lock_delay_retry = seconds(5),
    .token = "the key's ModifyIndex at the grant",
    .false_token = "LockIndex",
    .warning =
        "A cut-off holder has no deadline, and works beside the next holder. An error from the "
        "agent or a failed health check can end a hold before its TTL.",
};

/// Curator 5.9.0: CuratorFrameworkFactory.java, InterProcessMutex.java, and
/// StandardLockInternalsDriver.java (the parent node is a container, which goes away when empty).
/// ZooKeeper 3.9.5: ClientCnxn.java, ZooKeeperServer.java, ExpiryQueue.java, conf/zoo_sample.cfg.
inline constexpr System zookeeper{
    .name = "zookeeper",
    .title = "ZooKeeper",
    .client = "Curator",
    .version = "5.9.0",
    .lease = seconds(60),
    .renew_every = {1, 3},
    .server_defaults = "tickTime=2000",
    .shortest_lease = seconds(4),
    .longest_lease = seconds(40),
    .retry_every = seconds(1),
    .expiry_tick = seconds(2),
    .failover_extends = true,
    .token = "the czxid of the lock's node",
    .false_token = "the number in the node's name",
    .warning =
        "The mutex does not watch the connection. A cut-off holder works beside the next holder, "
        "unless your ConnectionStateListener stops it at SUSPENDED.",
};
/// ZooKeeper's client reports a lost connection after this time without an answer.
inline constexpr Share zookeeper_read_timeout{2, 3};
/// It then sleeps for 100 ms (ClientCnxnSocketNIO.java, cleanup), and for up to 1 s more
/// (ClientCnxn.java, startConnect), before it reconnects.
inline constexpr Duration zookeeper_reconnects_within = milliseconds(1'100);

/// amazon-dynamodb-lock-client 1.4.0 (commit 601eab1): AmazonDynamoDBLockClient.java,
/// AmazonDynamoDBLockClientOptions.java, LockItem.java.
inline constexpr System dynamodb{
    .name = "dynamodb",
    .title = "DynamoDB",
    .client = "amazon-dynamodb-lock-client",
    .version = "1.4.0",
    .lease = seconds(20),
    .renew_every = {1, 4},
    .renewal_is_setting = true,
    .rarest_renewal = {1, 2},
    .deadline = Deadline::FromSending,
    .renewals_write = true,
    .waiters_count_lease = true,
    .poll_every = seconds(1),
    .warning = "The figures assume that the holder calls isExpired() before each write.",
};

/// By default, the AWS SDK for Java 2 waits so long for an answer, and then tries again.
inline constexpr Duration dynamodb_timeout = seconds(30);

/// Redisson 4.7.0: config/Config.java, renewal/RenewalTask.java, RedissonFencedLock.java.
/// Redis 7.0.15: redis.conf. The counter of RFencedLock is a key, which Redis can lose.
inline constexpr System redis{
    .name = "redis",
    .title = "Redis",
    .client = "Redisson",
    .version = "4.7.0",
    .lease = seconds(30),
    .renew_every = {1, 3},
    .server_defaults = "appendonly no",
    .renewals_write = true,
    .warning =
        "The watchdog only logs a failed renewal. A holder works beside the next holder until it "
        "asks Redis whether it still has the lock.",
};

std::span<const System* const> all();
/// Returns the system with this System::name, or null.
const System* find(std::string_view name);

}  // namespace lockstep::systems
