#include "extras/real/engine/common/store.hpp"

#include "core/base/format.hpp"
#include "core/wire/codec.hpp"
#include "extras/real/engine/common/clock.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <poll.h>
#include <stdexcept>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::real {
namespace {

constexpr std::size_t longest_message = 256;

sockaddr_un address_of(const std::filesystem::path& socket) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const std::string path = socket.string();
    std::copy(path.begin(), path.end(), address.sun_path);
    return address;
}

/// Sends one message. Returns false if the other end is gone.
template <class Message>
bool send_message(int socket, const Message& message) {
    Writer out;
    wire::encode(message, out);
    return ::send(socket, out.bytes().data(), out.size(), MSG_NOSIGNAL) ==
           static_cast<ssize_t>(out.size());
}
/// Waits for one message. Returns false if the other end is gone.
template <class Message>
bool receive_message(int socket, Message& message) {
    std::array<std::byte, longest_message> bytes{};
    const ssize_t size = ::recv(socket, bytes.data(), bytes.size(), 0);
    if (size <= 0) return false;
    Reader in({bytes.data(), static_cast<std::size_t>(size)});
    return wire::decode(in, message);
}

class StoreServer {
public:
    StoreServer(resource::Machine store, const std::filesystem::path& log)
        : store_(std::move(store)), log_(std::fopen(log.c_str(), "we")) {
        if (log_ == nullptr) throw std::runtime_error(log.string() + ": " + std::strerror(errno));
    }

    wire::ResourceReply decide(const wire::ResourceRequest& request) {
        resource::Effects effects;
        resource::step(store_, resource::Request{NodeId(1), request}, effects);
        // The test is about the lock. So this store never crashes, and needs no disk.
        std::vector<resource::Persist> writes;
        std::swap(writes, effects.persist);
        for (const resource::Persist& write : writes)
            resource::step(store_, resource::Persisted{write.id}, effects);
        const wire::ResourceReply& reply = effects.replies.front().reply;
        if (const auto* written = std::get_if<wire::WriteReply>(&reply))
            note(std::get<wire::Write>(request), *written);
        return reply;
    }

private:
    void note(const wire::Write& write, const wire::WriteReply& reply) const {
        fmt::print(log_, "{} {} {} {} {}\n", now_ns(), reply.accepted ? "accepted" : "refused",
                   reply.version, write.read_version, write.token.value);
        std::fflush(log_);
    }

    resource::Machine store_;
    std::FILE* log_;
};

}  // namespace

Result<Descriptor> listen_at(const std::filesystem::path& socket) {
    if (socket.string().size() >= sizeof sockaddr_un{}.sun_path)
        return Error{"this path is too long for a socket; set TMPDIR to a shorter one", socket};
    Descriptor listener(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
    const sockaddr_un address = address_of(socket);
    constexpr int waiting = 64;
    if (::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
        ::listen(listener.get(), waiting) != 0)
        return Error{std::strerror(errno), socket};
    return listener;
}

resource::Machine empty_store(bool fencing, bool has_tokens) {
    if (fencing && !has_tokens) return resource::Row({});
    return resource::Store(fencing ? resource::Fencing::Fenced : resource::Fencing::None, {});
}

int serve_store(int listener, resource::Machine store, const std::filesystem::path& log) {
    StoreServer server(std::move(store), log);
    std::vector<Descriptor> clients;
    for (;;) {
        std::vector<pollfd> sockets{{listener, POLLIN, 0}};
        for (const Descriptor& client : clients) sockets.push_back({client.get(), POLLIN, 0});
        if (::poll(sockets.data(), sockets.size(), -1) < 0) continue;
        for (std::size_t i = 1; i < sockets.size(); ++i) {
            if (sockets[i].revents == 0) continue;
            wire::ResourceRequest request;
            if (!receive_message(sockets[i].fd, request) ||
                !send_message(sockets[i].fd, server.decide(request)))
                clients[i - 1].close();
        }
        std::erase_if(clients, [](const Descriptor& client) { return !client; });
        if (sockets.front().revents != 0)
            clients.emplace_back(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
    }
}

Descriptor connect_at(const std::filesystem::path& socket) {
    Descriptor connection(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
    const sockaddr_un address = address_of(socket);
    if (::connect(connection.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) !=
        0)
        throw std::runtime_error(socket.string() + ": " + std::strerror(errno));
    return connection;
}

wire::ResourceReply StoreClient::call(const wire::ResourceRequest& request) const {
    wire::ResourceReply reply;
    if (!send_message(socket_.get(), request) || !receive_message(socket_.get(), reply))
        throw std::runtime_error("the store has gone");
    return reply;
}

wire::ReadReply StoreClient::read(FencingToken token) {
    return std::get<wire::ReadReply>(call(wire::Read{LockId(1), token, ++operations_}));
}

wire::WriteReply StoreClient::write(const wire::Write& write) {
    return std::get<wire::WriteReply>(call(write));
}

StoreLog read_store_log(const std::filesystem::path& path) {
    StoreLog result;
    std::ifstream file(path);
    std::int64_t time = 0;
    std::string decision;
    std::uint64_t version = 0;
    std::uint64_t read_version = 0;
    std::uint64_t token = 0;
    while (file >> time >> decision >> version >> read_version >> token) {
        if (decision != "accepted") {
            ++result.refused;
            continue;
        }
        ++result.writes;
        if (read_version + 1 == version) continue;
        ++result.lost;
        if (!result.lost_at) result.lost_at = time;
    }
    return result;
}

}  // namespace lockstep::real
