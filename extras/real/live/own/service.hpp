#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "extras/real/engine/common/system.hpp"
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/live/own/lock_client.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::real::live {

/// How the clients use a lock.
struct LockOptions {
    Duration ttl = seconds(2);
    bool careful = false;  ///< they apply the known repairs of the service's library
    /// About how long a client waits before it asks again.
    Duration poll_every = milliseconds(10);
    /// How long one request waits in the queue of lockstepd; at least a quarter of a lease.
    Duration longest_wait = {};
};

/// How to reach a lock service, and where to write there.
struct Access {
    std::vector<std::string> endpoints;    ///< such as "10.0.0.2:6379"
    std::string prefix = "lockstep-live";  ///< of the name of everything that the test writes
    std::string user;                      ///< empty: the service does not ask
    std::string password;
    std::string authority, certificate, key;  ///< files, for TLS with etcd
    /// The shortest timeout of a request. A distant server needs several round trips to connect.
    Duration least_timeout = seconds(3);
    std::string version;  ///< such as "etcd 3.4.23"; the clients behave like its library
};

/// A lock service that runs already, as its clients see it.
class Remote {
public:
    explicit Remote(Access access) : access_(std::move(access)) {}
    virtual ~Remote() = default;

    /// Returns when a server has carried out a request, or when `stop` returns true.
    Result<void> await_answer(const std::function<bool()>& stop, Duration patience = seconds(5));
    /// Known after an answer.
    const std::string& version() const { return access_.version; }
    /// Why the last question to the servers failed, in their or the library's words. May be empty.
    const std::string& problem() const { return problem_; }
    /// Called in the process of client number `client`, which counts from 0.
    virtual std::unique_ptr<LockClient> connect(const LockOptions& options, std::size_t client) = 0;

    /// Counts the entries of the service. Nothing: it does not say.
    virtual std::optional<std::uint64_t> entries() = 0;
    /// True if the service has entries below the prefix that belong to somebody else, or to a test
    /// that runs.
    virtual bool is_prefix_taken() = 0;
    /// Removes what a test has left in the service. Its sessions end at the latest after `ttl`.
    virtual void clean(Duration /*ttl*/) {}

protected:
    /// Asks the servers for their version. True if one has carried out a request.
    virtual bool answers() = 0;

    Access access_;
    std::string problem_;
};

/// Null: this build of Lockstep has no client for the service.
using RemoteFactory = std::unique_ptr<Remote> (*)(const Access& access);

/// `more` are further arguments of the constructor.
template <class One, auto... more>
RemoteFactory factory_of() {
    return [](const Access& access) -> std::unique_ptr<Remote> {
        return std::make_unique<One>(access, more...);
    };
}

/// A lock service that can be tested.
struct Service {
    const char* name;
    const ServerKind* servers;  ///< that a test starts
    const char* library;        ///< the package that a build with this client needs
    RemoteFactory reach;
    bool gives_tokens;
    const char* port;    ///< the usual one, for endpoints without a port
    const char* writes;  ///< what a test writes into the service, below its prefix
    /// How long the servers of a test need to replace a silent leader.
    Duration takeover{};
};

const std::vector<Service>& services();
/// Returns null if there is no such service.
const Service* service_named(const std::string& name);

RemoteFactory etcd_factory();
RemoteFactory lockstepd_factory();
RemoteFactory redis_factory();
RemoteFactory redis_failover_factory();
RemoteFactory zookeeper_factory();

}  // namespace lockstep::real::live
