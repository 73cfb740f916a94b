#pragma once

#include "extras/real/engine/engine.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace lockstep::real {

/// The part of a line that tells messages apart, counts them, and knows which one a trap catches.
class CountingLine : public Line {
public:
    explicit CountingLine(std::size_t servers) : bytes_sent_(servers) {}

    void set(const Trap& trap) final;
    std::optional<Time> caught_at() const final { return caught_at_; }
    void count_anew() final;
    std::optional<Time> first_request_at() const final { return first_request_at_; }
    std::size_t messages(Direction direction) const final { return messages_[index(direction)]; }
    std::size_t repeated_requests() const final { return repeated_requests_; }
    const std::vector<std::uint64_t>& bytes_sent() const final { return bytes_sent_; }

protected:
    /// Bytes that one end of a connection has just sent.
    struct Sent {
        std::uint64_t connection = 0;
        std::size_t server = 0;
        Direction direction = Direction::Request;
        std::size_t size = 0;
        Time at = 0;
    };

    static std::size_t index(Direction direction) { return static_cast<std::size_t>(direction); }
    /// Returns the trap if these bytes begin the message that it waits for.
    std::optional<Trap> count(const Sent& sent);
    /// A call on a file is a request and its reply. Returns true if the trap waits for it.
    bool count_call(Time at);
    void remove_trap() { trap_.reset(); }

private:
    std::map<std::uint64_t, Sent> last_sent_;  ///< by connection
    std::optional<Trap> trap_;
    std::optional<Time> caught_at_;
    std::optional<Time> first_request_at_;
    std::array<std::size_t, 2> messages_{};
    std::set<std::pair<std::size_t, std::size_t>> requests_seen_;  ///< server and size
    std::size_t repeated_requests_ = 0;
    std::vector<std::uint64_t> bytes_sent_;
};

}  // namespace lockstep::real
