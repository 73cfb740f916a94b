#include "extras/real/engine/drivers/counting_line.hpp"

namespace lockstep::real {

std::optional<Trap> CountingLine::count(const Sent& sent) {
    constexpr Duration gap_between_messages = milliseconds(30);
    std::erase_if(last_sent_, [&](const auto& last) {
        return sent.at - last.second.at > gap_between_messages.ns;
    });
    const auto [last, is_after_silence] = last_sent_.try_emplace(sent.connection, sent);
    const bool has_turned = std::exchange(last->second, sent).direction != sent.direction;
    const bool is_request = sent.direction == Direction::Request;
    if (is_request) bytes_sent_.at(sent.server) += sent.size;
    if (!is_after_silence && !has_turned) return std::nullopt;
    if (is_request && !first_request_at_) first_request_at_ = sent.at;
    if (is_request)
        repeated_requests_ =
            requests_seen_.emplace(sent.server, sent.size).second ? 0 : repeated_requests_ + 1;
    const std::size_t number = ++messages_[index(sent.direction)];
    if (!trap_ || trap_->direction != sent.direction || trap_->number != number)
        return std::nullopt;
    if (!caught_at_) caught_at_ = sent.at;
    const Trap retry{Direction::Request, messages_[index(Direction::Request)] + 1};
    return std::exchange(trap_, trap_->delays_retry ? std::optional(retry) : std::nullopt);
}

bool CountingLine::count_call(Time at) {
    if (!first_request_at_) first_request_at_ = at;
    for (std::size_t& number : messages_) ++number;
    if (!trap_ || trap_->number != messages_.front()) return false;
    caught_at_ = at;
    trap_.reset();
    return true;
}

void CountingLine::count_anew() {
    messages_ = {};
    first_request_at_.reset();
    requests_seen_.clear();
    repeated_requests_ = 0;
    last_sent_.clear();
}

void CountingLine::set(const Trap& trap) {
    count_anew();
    trap_ = trap;
    caught_at_.reset();
}

}  // namespace lockstep::real
