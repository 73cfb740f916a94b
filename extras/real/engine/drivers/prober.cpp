#include "extras/real/engine/drivers/prober.hpp"

namespace lockstep::real {

bool Prober::is_answered() {
    constexpr Duration ask_every = milliseconds(100);
    // A server that starts may accept a connection, and then forget it.
    constexpr Duration longest_answer = seconds(1);
    const Time now = host_.now();
    if (now > asked_at_ + (connection_ ? longest_answer : ask_every).ns) {
        connection_ = host_.connect(port_);
        asked_at_ = now;
        unsent_ = probe_.request;
        answer_.clear();
    }
    if (!connection_) return false;
    const bool is_there = !probe_.ready.empty() || connection_->is_connected();
    if (!unsent_.empty()) unsent_.erase(0, connection_->send(unsent_));
    answer_ += connection_->receive();
    if (!connection_->is_open()) connection_.reset();
    return is_there && answer_.contains(probe_.before_version) && answer_.contains(probe_.ready);
}

}  // namespace lockstep::real
