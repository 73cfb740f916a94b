#pragma once

#include "live/real/loopback.hpp"
#include "live/servers/kinds.hpp"

#include <cstdint>
#include <string>
#include <utility>

namespace lockstep::adapter {

/// Asks a server the same question until it gives the right answer. Never waits.
class Prober {
public:
    Prober(std::uint16_t port, live::Probe probe) : port_(port), probe_(std::move(probe)) {}

    void watch(Poller& poller) const { poller.watch(connection_); }
    /// Goes on asking.
    bool is_answered();
    const std::string& answer() const { return answer_; }

private:
    std::uint16_t port_;
    live::Probe probe_;
    Descriptor connection_;
    std::int64_t asked_at_ = 0;
    std::string unsent_;
    std::string answer_;
};

}  // namespace lockstep::adapter
