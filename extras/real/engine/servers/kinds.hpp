#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "support/posix/child.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::real {
class Secrets;
class Wire;
}  // namespace lockstep::real

/// Describes each kind of server: its program, its settings, and how to ask whether it is ready.
/// Nothing here starts a server.
namespace lockstep::real {

/// What ends the lock of a client that has fallen silent.
enum class Expiry : std::uint8_t {
    Lease,
    Connection,  ///< nothing but the end of its connection, or of its process
    Unknown,     ///< expected to be a lease, but the end of the connection may end the lock, too
};

/// How the nodes of a service work together.
enum class Teamwork : std::uint8_t {
    Alone,        ///< one node, or none
    Independent,  ///< the nodes do not know each other, and the client counts their votes
    Consensus,    ///< the nodes elect a leader
    Failover,     ///< a primary, its replica, and then the sentinels that watch them
};

/// The position of the first sentinel with Teamwork::Failover, and their name for the primary.
inline constexpr std::size_t first_sentinel = 2;
inline constexpr const char* primary_name = "job";

/// A question that only a ready server answers. An open port does not prove that.
struct Probe {
    std::string request = {};
    std::string ready = {};           ///< stands in the answer; empty: an open port has to do
    std::string before_version = {};  ///< stands in the answer, followed by the version
    std::string version = {};         ///< of a server whose answer does not tell it
};

/// One process of a node.
struct ServerStep {
    posix::Launch launch;    ///< without a command, the step only asks an earlier process
    std::uint16_t port = 0;  ///< zero: the step prepares files, and has to end with exit code 0
    Probe probe = {};
};

struct Node {
    std::string host;
    std::array<std::uint16_t, 3> ports{};  ///< clients connect to the first
    std::filesystem::path folder = {};     ///< exists, and survives a restart
    /// Where the node's programs see that folder. Empty: at its own path.
    std::filesystem::path seen_folder = {};

    /// "10.0.0.2:6379"
    std::string address(std::size_t port = 0) const;
    /// The path of the folder, or of a file in it, for the node's programs.
    std::string seen(const std::string& file = "") const;
    /// Writes a file into the folder, and returns seen(file).
    std::string write(const std::string& file, const std::string& text) const;
};

/// One node among all nodes of its service.
struct ServerPlace {
    std::string program;
    std::vector<Node> nodes;
    std::size_t self = 0;
    bool keeps_data = false;  ///< even Redis writes all that it confirms to its disk
    std::size_t primary = 0;  ///< with Teamwork::Failover: 0 or 1

    const Node& node() const { return nodes[self]; }
};

/// Puts the requests to a server into words.
struct Decoder {
    /// Returns null unless a connection of its protocol may begin with these bytes.
    std::unique_ptr<real::Wire> (*make)(std::string_view first, real::Secrets&) = nullptr;
    bool server_speaks_first = false;
};

/// All that is known about a server. A further one needs a row in server_kinds(), and a file.
struct ServerKind {
    const char* name;
    const char* product;
    const char* program;  ///< a name in PATH, or a path; empty if there are no nodes
    const char* install;  ///< the command that installs it
    std::uint16_t port;   ///< at which clients expect the first node if nobody tells them
    /// Returns the variables with which an application finds these nodes. Null: it needs none, or
    /// those of `client_settings`.
    std::vector<std::string> (*variables)(std::span<const Node> nodes);
    Decoder decoder;
    Expiry expiry;
    /// How much longer than other servers it may take to pass on the lock of a dead holder.
    Duration slowness;
    /// Writes the settings of a node, and returns its processes, to be started one after another.
    std::vector<ServerStep> (*steps)(const ServerPlace& place);
    std::size_t nodes = 1;
    Teamwork teamwork = Teamwork::Alone;
    Probe leads = {};  ///< only the leader answers this
    std::vector<std::string> client_environment = {};
    /// At the first start, each node joins those before it, so they have to be ready.
    bool grows_by_joining = false;
    /// Writes the files of a client that reaches the server at `entrance`, and returns its further
    /// variables. A name without "=" removes an inherited variable.
    std::vector<std::string> (*client_settings)(const Node& entrance) = nullptr;
    /// Replaces the default of --ttl, if the usual clients need a longer lease.
    const char* default_ttl = nullptr;
    /// Looks for the server's program if `program` is not there.
    std::optional<std::string> (*other_program)() = nullptr;
    /// The folder that the first step of a lone node makes, if that is slow and a copy will do.
    const char* reusable_files = "";
    /// Returns product and version from the answer to a probe, if several products may answer, or
    /// if the version does not follow Probe::before_version at once.
    std::string (*product_in)(const std::string& answer) = nullptr;
};

const std::vector<ServerKind>& server_kinds();
std::vector<std::string> server_names();
/// Returns null if there is no such server.
const ServerKind* server_kind(const std::string& name);
/// Returns the path of the server's program. `given` is the user's choice, or empty.
Result<std::string> find_program(const ServerKind& kind, const std::string& given);
/// See ServerKind::reusable_files.
std::string reusable_files(const ServerKind& kind);
/// The port at which clients expect that node if nobody tells them.
std::uint16_t usual_port(const ServerKind& kind, std::size_t node);
/// "n1", or "sentinel-1".
std::string node_name(const ServerKind& kind, std::size_t node);
/// Returns product and version, such as "Redis 7.0.15", from the whole answer to a probe.
std::string version_in(const ServerKind& kind, const Probe& probe, const std::string& answer);
/// Says how the server itself gives the lock to two clients when a leader comes back after it was
/// replaced. Empty if it is not known to do that.
std::string old_leader_limit(const ServerKind& kind, const std::string& version);

}  // namespace lockstep::real
