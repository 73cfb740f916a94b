#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "tools/live/common/system.hpp"
#include "tools/live/own/lock_client.hpp"
#include "tools/live/own/network.hpp"
#include "tools/live/servers/kinds.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::live {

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
    Duration least_timeout = milliseconds(200);
};

/// One server, as a process of this machine.
struct Server {
    std::string name;  ///< "n1"
    std::vector<std::string> command;
    std::size_t machine = 0;
    bool serves_clients = true;  ///< false: it only watches the others
    Child process{};
    std::vector<std::string> preparation = {};  ///< must succeed before the first start
};

/// The servers of one lock service.
class Cluster {
public:
    virtual ~Cluster() = default;

    /// Starts all servers, and returns when they can serve clients or when `stop` returns true. An
    /// error has the last lines that a server has printed.
    std::optional<Error> start(const std::function<bool()>& stop);
    /// Does the same, but gives up after `patience`.
    std::optional<Error> start(const std::function<bool()>& stop, Duration patience);
    /// Returns an error if a server has ended by itself.
    std::optional<Error> check();
    /// Starts a server again that was killed.
    std::optional<Error> restart(std::size_t server);

    /// What is tested, such as "etcd 3.4.23". Known after start().
    const std::string& version() const { return version_; }
    /// For a cluster that was made from the endpoints of servers that Lockstep has started. It need
    /// not ask for their version, and does not wait as long as for distant servers.
    void assume_nearby(std::string version);
    /// Why the last question to the servers failed, in their or the library's words. May be empty.
    const std::string& problem() const { return problem_; }
    /// True if this version has etcd issue 15247: a leader that comes back after it was replaced
    /// revokes leases that have not expired.
    virtual bool old_leader_revokes() const { return false; }
    /// Names the known bug that gives the lock to two clients, right after an old leader has come
    /// back or at another time. Empty: none.
    virtual std::string known_bug(bool /*old_leader_is_back*/) const { return ""; }
    /// The processes that were started. None, if the service runs elsewhere.
    std::vector<Server>& servers() { return servers_; }
    /// The files in which these servers report their own events (event_judge.hpp), if they do.
    const std::vector<std::string>& event_files() const { return event_files_; }
    /// Asks the servers who leads, and which version they have. Returns the position of the leader,
    /// or nothing if there is none. If this test has not started the servers, any that answers
    /// counts as the leader.
    virtual std::optional<std::size_t> leader() = 0;
    /// Called in the process of client number `client`, which counts from 0.
    virtual std::unique_ptr<LockClient> connect(const LockOptions& options, std::size_t client) = 0;
    /// True if grants have fencing tokens.
    virtual bool gives_tokens() const = 0;

    /// Counts the entries of the service. Nothing: it does not say.
    virtual std::optional<std::uint64_t> entries() = 0;
    /// True if the service has entries below the prefix that belong to somebody else, or to a test
    /// that runs.
    virtual bool is_prefix_taken() = 0;
    /// Removes what a test has left in the service. Its sessions end at the latest after `ttl`.
    virtual void clean(Duration /*ttl*/) {}

protected:
    /// For servers that this test starts. They keep their files in the folder.
    Cluster(std::filesystem::path folder, const Network& network)
        : folder_(std::move(folder)), network_(&network) {}
    /// For a service that runs already.
    explicit Cluster(Access access) : access_(std::move(access)) {
        access_.least_timeout = seconds(3);
    }

    /// Adds so many nodes of a kind of server, each on a machine of its own, and returns them.
    std::vector<Node> add_servers(const std::string& kind, const std::string& program,
                                  std::size_t count);

    /// Waits until the condition holds or the test is stopped. Fails if the start takes too long.
    using Waiter = std::function<std::optional<Error>(const std::function<bool()>& condition)>;
    /// Starts a server for the first time. Those before it are running.
    virtual std::optional<Error> launch(std::size_t server, const Waiter& /*wait_until*/) {
        return restart(server);
    }
    /// Runs a command that must succeed before the server can start.
    std::optional<Error> prepare(std::size_t server, const std::vector<std::string>& command,
                                 const Waiter& wait_until);

    std::string version_;
    std::string problem_;
    std::vector<Server> servers_;
    Access access_;
    std::vector<std::string> event_files_;

private:
    std::filesystem::path log_of(const Server& server) const;
    Error failure_of(const Server& server, std::string message) const;
    Error timed_out(Duration patience) const;

    std::filesystem::path folder_;
    const Network* network_ = nullptr;
    std::size_t launched_ = 0;  ///< the servers before this one were started
};

/// How to test a service. Null: this build of Lockstep has no client for it.
struct ClusterFactory {
    /// Prepares the servers, and starts none. `program` is the path of the server program.
    std::unique_ptr<Cluster> (*local)(const std::string& program,
                                      const std::filesystem::path& folder,
                                      const Network& network) = nullptr;
    /// For a service that runs already.
    std::unique_ptr<Cluster> (*remote)(const Access& access) = nullptr;
};

/// Returns a factory for this class. `more` are further arguments of its constructors.
template <class One, auto... more>
ClusterFactory factory_of() {
    return {[](const std::string& program, const std::filesystem::path& folder,
               const Network& network) -> std::unique_ptr<Cluster> {
                return std::make_unique<One>(program, folder, network, more...);
            },
            [](const Access& access) -> std::unique_ptr<Cluster> {
                return std::make_unique<One>(access, more...);
            }};
}

/// A lock service that can be tested.
struct Service {
    const char* name;
    const char* program;  ///< of its server: a name in PATH, or a path
    const char* install;  ///< the command that installs the program
    const char* library;  ///< the package that a build with this client needs
    std::size_t servers;
    ClusterFactory make;
    const char* port;    ///< the usual one, for endpoints without a port
    const char* writes;  ///< what a test writes into the service, below its prefix
    /// How long the servers of a test need to replace a silent leader.
    Duration takeover{};
};

const std::vector<Service>& services();
/// Returns null if there is no such service.
const Service* service_named(const std::string& name);

/// Returns a port that nobody uses at the moment, and another one each time.
std::uint16_t free_port();

ClusterFactory etcd_factory();
ClusterFactory lockstepd_factory();
ClusterFactory redis_factory();
ClusterFactory redis_failover_factory();
ClusterFactory zookeeper_factory();

}  // namespace lockstep::live
