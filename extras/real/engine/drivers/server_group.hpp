#pragma once

#include "extras/real/engine/drivers/host.hpp"
#include "extras/real/engine/drivers/prober.hpp"
#include "extras/real/engine/drivers/server.hpp"
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/transcript.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real {

/// "server" if it is the only one, or else "n1" or "sentinel-1". In an application, "redis" or
/// "etcd-1".
std::string server_name(const Setup& setup, std::size_t server);

/// All servers of a trial. The functions without a comment are those of Engine.
class ServerGroup {
public:
    /// If `next_port` is given, it chooses the port for each start of a user's server.
    ServerGroup(const Setup& setup, Transcript& transcript,
                std::function<std::uint16_t()> next_port = {});
    /// Call this once for each server, before all other functions. Creates the node's folder.
    void add(const Node& node, Host& host);

    void start_all();
    /// Kills one server, and begins to start it without a time limit.
    void restart(std::size_t server);
    void signal(std::size_t server, Signal signal);
    /// Goes on with all starts. Call it after each wait. Throws FailedStart.
    void pump();
    bool are_ready() const;
    std::optional<std::size_t> leader();
    /// Like leader(), but asks a sentinel. A former primary believes for long that it leads.
    std::optional<std::size_t> announced_primary();
    /// Sends the probe to the server once a second, and returns true once the expected answer has
    /// come. Does not block, so call it repeatedly.
    bool has_answered(std::size_t server, const Probe& probe);
    /// Cancels the pending requests of leader(), announced_primary() and has_answered().
    void stop_asking() { leader_probes_.clear(); }
    /// See ServerPlace::primary. It counts for each later start.
    void set_primary(std::size_t server) { place_.primary = server; }
    std::size_t primary() const { return place_.primary; }
    std::string version() const { return servers_.empty() ? "" : servers_.front().version(); }

    const Server& at(std::size_t server) const { return servers_.at(server); }
    const std::vector<Node>& nodes() const { return place_.nodes; }
    /// At which each server listens now.
    const std::vector<std::uint16_t>& ports() const { return ports_; }

private:
    std::optional<std::size_t> answered_probe();
    bool is_due(std::size_t server) const;
    void start_due();
    void start(std::size_t server);

    const Setup& setup_;
    Transcript& transcript_;
    const std::function<std::uint16_t()> next_port_;
    ServerPlace place_;
    std::vector<std::uint16_t> ports_;
    std::vector<Host*> hosts_;
    std::deque<Server> servers_;
    std::size_t started_ = SIZE_MAX;  ///< the servers from this position on wait for their start
    bool is_formed_ = false;          ///< all servers have been ready once
    std::map<std::size_t, Prober> leader_probes_;
};

}  // namespace lockstep::real
