#pragma once

#include "extras/real/engine/drivers/hosted_engine.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/sandbox/world.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace lockstep::real {

/// Runs servers and clients in a sandbox, each on a node of its own. now() is that of the world,
/// but rises by at least 1 ns with each call. A sandbox::Failure leaves it as a Refusal.
class SimulatedEngine : public HostedEngine {
public:
    /// For faults that Engine has no words for. Do not mix its links with those of a Line.
    virtual sandbox::World& world() = 0;
    virtual sandbox::NodeId server_node(std::size_t server) const = 0;
    virtual const std::vector<Node>& server_nodes() const = 0;
    /// The host name of any node.
    virtual std::string name_of(sandbox::NodeId node) const = 0;
    /// The node exists from the first call on. start_client() may be called again for a client
    /// that was killed, and then uses the same node.
    virtual sandbox::NodeId client_node(std::size_t client) = 0;
    /// The tap of the client's Line. Another tap on that node passes the bytes on to this one.
    virtual sandbox::Tap& line_tap(std::size_t client) = 0;

    /// The servers of one of Setup::parts.
    virtual ServerGroup& servers_of(std::size_t part) = 0;
    /// The real path of the folder in which each node has its own.
    virtual const std::filesystem::path& folder() const = 0;

    /// Begins to start one server that was killed, with the files that it has left. Faults may keep
    /// it from getting ready, so that has no time limit.
    virtual void restart_server(std::size_t server) = 0;
    /// False while the server is killed or starts.
    virtual bool is_server_ready(std::size_t server) const = 0;
};

struct Simulation {
    std::uint64_t seed = 1;
    std::filesystem::path folder;      ///< empty, and removed by the caller
    std::filesystem::path log;         ///< of the transcript
    std::filesystem::path trace = {};  ///< see sandbox::Options
    bool has_equal_clocks = false;     ///< see sandbox::Options
    Duration longest_computation = sandbox::Options{}.longest_computation;
};

/// Needs a process of its own, as a sandbox::World does. Throws Refusal.
std::unique_ptr<SimulatedEngine> make_simulated_engine(const Setup& setup,
                                                       const Simulation& simulation);

/// Lines to append to an error, which name the missing calls. Empty if no guest has needed one.
std::string lacks_text(const sandbox::World& world);

/// True once a run with this Setup::store has written a file outside its folder. The first such run
/// may have met a cold cache, so it must be repeated to give what all later runs of its seed give.
bool has_filled_caches(const Setup& setup);

}  // namespace lockstep::real
