#include "core/node/rations.hpp"

#include <algorithm>

namespace lockstep::node {

bool Rations::request(CallId call, std::uint64_t client, std::uint64_t bytes) {
    Client& own = clients_[client];
    if (own.waiting >= most_waiting_) return false;
    ++own.waiting;
    ++own.calls;
    own.last_turn = std::max(own.last_turn, turn_) + bytes;
    rations_.emplace(call, Ration{client, bytes, own.last_turn});
    queue_.emplace(own.last_turn, call);
    return true;
}

std::optional<CallId> Rations::next() {
    if (queue_.empty()) return std::nullopt;
    const CallId call = queue_.begin()->second;
    const Ration& ration = rations_.at(call);
    if (used_ > 0 && used_ + ration.bytes > budget_) return std::nullopt;
    queue_.erase(queue_.begin());
    --clients_.at(ration.client).waiting;
    used_ += ration.bytes;
    turn_ = std::max(turn_, ration.turn);
    return call;
}

void Rations::end(CallId call) {
    const auto found = rations_.extract(call);
    if (found.empty()) return;
    const Ration& ration = found.mapped();
    Client& own = clients_.at(ration.client);
    if (queue_.erase({ration.turn, call}) > 0)
        --own.waiting;
    else
        used_ -= ration.bytes;
    if (--own.calls == 0) clients_.erase(ration.client);
}

}  // namespace lockstep::node
