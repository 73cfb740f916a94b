#pragma once

#include "support/posix/descriptor.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

/// The load generator of `script/bench service`. All failures throw std::runtime_error.
namespace lockstep::bench {

/// Carries the calls of numbered clients to one server. Each client has at most one open call.
/// Every answer is checked: a refused acquire or release is a failure.
class Transport {
public:
    Transport() = default;
    virtual ~Transport() = default;
    Transport(const Transport&) = delete;
    Transport& operator=(const Transport&) = delete;

    /// The lease lasts for an hour.
    virtual void acquire(std::size_t client, const std::string& lock) = 0;
    virtual void release(std::size_t client, const std::string& lock) = 0;
    /// Waits for input, and returns the clients whose calls have succeeded. There may be none.
    virtual std::vector<std::size_t> receive() = 0;
};

/// HTTP/1.1, with one connection for each client.
std::unique_ptr<Transport> to_lockstepd(std::uint16_t port, std::size_t clients);
/// gRPC, in the way that costs etcd least: all clients share one connection and one lease. An
/// acquire is one transaction, and a release one deletion.
std::unique_ptr<Transport> to_etcd(std::uint16_t port, std::size_t clients);

/// A blocking connection to 127.0.0.1.
class Connection {
public:
    explicit Connection(std::uint16_t port);

    int descriptor() const { return socket_.get(); }
    void send(std::string_view bytes) const;
    /// Appends what arrives next.
    void receive(std::string& bytes) const;

    static constexpr int patience_s = 30;

private:
    posix::Descriptor socket_;
};

[[noreturn]] void throw_errno(const char* what);

}  // namespace lockstep::bench
