#pragma once

#include "core/node/config.hpp"
#include "core/node/effects.hpp"
#include "core/node/node.hpp"
#include "serve/common/tls.hpp"
#include "serve/daemon/base/loop.hpp"
#include "serve/daemon/base/metrics.hpp"
#include "serve/daemon/connections/callers.hpp"
#include "serve/daemon/connections/peers.hpp"
#include "serve/daemon/disk/crew.hpp"
#include "serve/daemon/disk/data_folder.hpp"
#include "serve/daemon/disk/event_file.hpp"
#include "serve/daemon/disk/group_log.hpp"
#include "serve/daemon/net/address.hpp"
#include "serve/daemon/net/handshakes.hpp"
#include "serve/daemon/net/listener.hpp"
#include "serve/daemon/news.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace lockstep::serve {

struct DaemonSettings {
    node::Config node;
    std::vector<SocketAddress> listen;
    std::unique_ptr<TlsContext> accepting;  ///< null without TLS, like the next one
    std::unique_ptr<TlsContext> connecting;
    TlsFiles tls;
    CallerLimits callers;
    std::size_t peer_links = 128;
    std::string events;  ///< a path, or empty
};

/// Runs a node::Node with real sockets, files and clocks. In each turn of its loop, it passes all
/// input to the node, and then sends and syncs once for all effects.
class Daemon final : Callers::Owner, Peers::Owner {
public:
    /// Reads the logs, and listens. Like run(), it throws a Fatal.
    Daemon(DataFolder& folder, DaemonSettings settings);

    /// Returns after SIGTERM or SIGINT, when the node has left or a few seconds have passed.
    void run();

private:
    void on_request(node::CallId call, const node::Request& request) override;
    void on_unchecked_end(const node::Request& request, const Stream& caller) override;
    void on_hangup(node::CallId call) override;
    void on_peer(std::unique_ptr<Stream> stream) override;
    std::string metrics_text() override;
    std::string on_frame(std::span<const std::byte> bytes) override;
    void on_link_reset(NodeId member) override;
    node::Addresses addresses() const override { return node_->addresses(); }

    template <class Call>
    void step(const Call& call);
    std::vector<raft::Stored> recover(const DataFolder& folder);
    void on_signal();
    bool turn(bool batch_done);
    void wait();
    void run_timers();
    void write_logs();
    void carry_out();
    void close_logs();

    DataFolder& folder_;
    DaemonSettings settings_;
    Loop loop_;
    Watch terminate_;
    Watch interrupt_;
    Metrics metrics_;
    Certificates certificates_;
    std::unique_ptr<Handshakes> handshakes_;  ///< null without TLS
    News news_;
    std::optional<EventFile> events_;
    std::vector<std::unique_ptr<GroupLog>> logs_;
    node::Effects effects_;
    node::Effects leaving_;                ///< the effects that are being carried out
    std::vector<raft::Persist> persists_;  ///< of one group
    std::unique_ptr<node::Node> node_;
    Callers callers_;
    Peers peers_;
    std::unique_ptr<Listener> listener_;
    LocalTime sweep_at_;
    LocalTime stop_at_ = LocalTime::never();
    bool closing_ = false;
    Batch last_batch_;   ///< gives the folder its version after all logs are closed
    bool left_ = false;  ///< Node::leave was called
    Crew crew_;          ///< its threads end before all that they use
};

}  // namespace lockstep::serve
