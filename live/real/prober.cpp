#include "live/real/prober.hpp"

#include "live/clock.hpp"

#include <array>
#include <cerrno>
#include <sys/socket.h>

namespace lockstep::adapter {

bool Prober::is_answered() {
    constexpr Duration ask_every = milliseconds(100);
    // A server that starts may accept a connection, and then forget it.
    constexpr Duration longest_answer = seconds(1);
    const std::int64_t now = live::now_ns();
    if (now > asked_at_ + (connection_ ? longest_answer : ask_every).ns) {
        connection_ = connect_to(port_);
        asked_at_ = now;
        unsent_ = probe_.request;
        answer_.clear();
    }
    if (!connection_) return false;
    const ssize_t sent = ::send(connection_.get(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
    if (sent < 0) {
        if (errno != EAGAIN) connection_.close();
        return false;
    }
    unsent_.erase(0, static_cast<std::size_t>(sent));
    std::array<char, 16'384> block{};
    const ssize_t size = ::recv(connection_.get(), block.data(), block.size(), 0);
    if (size == 0 || (size < 0 && errno != EAGAIN)) connection_.close();
    if (size > 0) answer_.append(block.data(), static_cast<std::size_t>(size));
    return answer_.find(probe_.before_version) != std::string::npos &&
           answer_.find(probe_.ready) != std::string::npos;
}

}  // namespace lockstep::adapter
