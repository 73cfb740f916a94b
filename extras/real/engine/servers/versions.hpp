#pragma once

#include <string>

namespace lockstep::real {

/// What a version of etcd does. `version` is a text such as "etcd 3.4.23". An unknown version has
/// no known bugs.
struct EtcdVersion {
    explicit EtcdVersion(const std::string& version);

    /// Names the known bug that gives the lock to two clients. Empty: none.
    std::string known_bug(bool old_leader_is_back) const;

    /// After it has waited, Mutex.Lock looks whether its key still exists. Source:
    /// client/v3/concurrency/mutex.go of 3.5.0; clientv3/concurrency/mutex.go of 3.4.37 does not.
    bool checks_own_key = true;
    /// etcd issue 15247. Source of the fixed versions: CHANGELOG-3.4.md and CHANGELOG-3.5.md.
    bool old_leader_revokes = false;
    /// The fix skips its check for 300 ms after each tick, and a leader's first tick after a pause
    /// can come before it learns of its successor. Source: ensureLeadership in
    /// server/etcdserver/server.go, the same in 3.5.16 and 3.6.0.
    bool old_leader_may_revoke = false;
    /// Leases wait for their end in the order of the wall clock, so a jump can delay it. Source:
    /// UnixNano() in lease/lessor.go of 3.4.0 to 3.4.37; 3.3.27 and 3.5.0 have none.
    bool expiry_waits_for_wall_clock = false;
};

/// Returns what stands after this name in Redis's answer to INFO, or an empty string.
std::string info_value(const std::string& info, const std::string& name);
/// Returns product and version from the answer to INFO, such as "Redis 7.0.15".
std::string redis_product(const std::string& info);

}  // namespace lockstep::real
