#pragma once

#include "core/client/client.hpp"
#include "tools/adversary/futures/processes.hpp"

#include <map>
#include <memory>

namespace lockstep::adversary {

/// Runs a copy of the server. `config` is for its next life.
std::unique_ptr<ServerProcess> copy_of(const server::Server& server, server::Config config);

/// Drives core/client. It opens a session whenever a request needs one.
class WireClient final : public ClientLibrary {
public:
    WireClient(const client::Config& config, Prng prng)
        : self_(config.self), client_(config, prng) {}

    void acquire(std::size_t lock, std::optional<Duration> wait, LocalTime now) override;
    void release(std::size_t lock, FencingToken token, LocalTime now) override;
    void close(LocalTime now) override;
    bool may_act(std::size_t lock, FencingToken token, LocalTime now) const override;
    void receive(const Message& message, LocalTime now) override;
    void tick(LocalTime now) override;
    LocalTime wake_at() const override { return client_.wake_at(); }

    Gain gain_of(NodeId from, const wire::Reply& reply, LocalTime now) const;

private:
    /// `before` is the client before it got a reply, or null after any other input.
    void follow(LocalTime now, const client::Client* before = nullptr);

    NodeId self_;
    client::Client client_;
    client::Effects effects_;
    std::map<std::size_t, Duration> wishes_;  ///< these acquires wait for a session
};

}  // namespace lockstep::adversary
