#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"

#include "live/adapter/setup.hpp"
#include "posix/child.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// A question that only a ready server answers. An open port does not prove that.
struct Probe {
    std::string request = {};
    std::string ready = {};           ///< stands in the answer; empty: an open port has to do
    std::string before_version = {};  ///< stands in the answer, followed by the version
};

/// One process of a server.
struct ServerStep {
    posix::Launch launch;
    std::uint16_t port = 0;  ///< zero: the step prepares files, and has to end with exit code 0
    Probe probe = {};
};

struct ServerPlace {
    std::string program;
    std::filesystem::path folder;      ///< exists, and survives a restart
    std::vector<std::uint16_t> ports;  ///< three; clients connect to the first
};

/// A server that Lockstep can start for a library. It is a single node.
struct ServerKind {
    const char* name;
    const char* product;
    const char* program;  ///< a name in PATH, or a path
    const char* install;  ///< the command that installs it
    Expiry expiry;
    /// How much longer than other servers it may take to pass on the lock of a dead holder.
    Duration slowness;
    /// Writes the settings, and returns the processes to start, one after another.
    std::vector<ServerStep> (*steps)(const ServerPlace& place);
    std::vector<std::string> client_environment = {};
};

const std::vector<ServerKind>& server_kinds();
/// Returns null if there is no such server.
const ServerKind* server_kind(const std::string& name);
/// Returns the path of the server's program. `given` is the user's choice, or empty.
Result<std::string> find_program(const ServerKind& kind, const std::string& given);

}  // namespace lockstep::adapter
