#pragma once

#include "extras/real/engine/drivers/host.hpp"
#include "extras/real/engine/servers/kinds.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace lockstep::real {

/// Asks a server the same question until it gives the right answer. Never waits.
class Prober {
public:
    Prober(Host& host, std::uint16_t port, Probe probe)
        : host_(host), port_(port), probe_(std::move(probe)) {}

    /// Goes on asking.
    bool is_answered();
    const std::string& answer() const { return answer_; }

private:
    Host& host_;
    std::uint16_t port_;
    Probe probe_;
    std::unique_ptr<Stream> connection_;
    Time asked_at_ = INT64_MIN;
    std::string unsent_;
    std::string answer_;
};

}  // namespace lockstep::real
