#pragma once

#include "extras/models/kv/watched_lease.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_settings.hpp"
#include "sim/process.hpp"

#include <vector>

namespace lockstep::models {

/// The times in the configuration of a client of Kubernetes.
struct ElectionTimes {
    ElectionTimes(const scenario::Resolved& settings, Duration lease_length);

    Duration lease;           ///< how long others wait after the last renewal
    Duration renew_deadline;  ///< how long the leader tries to renew before it stops
    Duration retry_period;    ///< between two attempts
    Duration request_timeout;
};

/// The requests of a candidate and of a leader: what client-go's LeaderElector sends to the API
/// server. All calls block.
///
/// The session is the identity of the candidate. It is a new one for each acquire, because a real
/// process exits when it has lost its lease, and comes back with a new identity.
class Elector {
public:
    Elector(sim::Process& process, world::Reporter& reporter, kv::Client& api, LockId lock,
            const ElectionTimes& times, bool uses_length_of_record)
        : process_(process),
          lease_(process, reporter, api, lock),
          times_(times),
          uses_length_of_record_(uses_length_of_record) {}

    /// See the service's settings with these names.
    struct Rules {
        bool whole_seconds = false;
        bool renewal_compares = false;
        bool release_compares = true;
    };
    /// Call this before the first request.
    void follow(Rules rules);

    /// Reads the record, and writes it if nobody has the lease. Returns true if this session leads.
    bool acquire(SessionId session);
    /// Makes one attempt. Returns true if the lease is renewed.
    bool renew(SessionId session, LocalTime until);
    /// Frees the lease. Returns false if the session does not have it, or if no answer came.
    bool release(SessionId session, LocalTime until);
    void release_without_answer(SessionId session);

private:
    bool is_open_to(SessionId session) const;
    bool write(SessionId session, LocalTime until);
    LocalTime soon() const { return process_.now() + times_.request_timeout; }

    sim::Process& process_;
    kv::WatchedLease lease_;
    const ElectionTimes times_;
    const bool uses_length_of_record_;
    Rules rules_;
    SessionId newest_;    ///< of the last acquire
    SessionId released_;  ///< of the last release, which cancels its renewal
};

/// The settings of ElectionTimes, for the service's face.
std::vector<world::SettingFace> election_time_settings();

}  // namespace lockstep::models
