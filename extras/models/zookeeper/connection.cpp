#include "extras/models/zookeeper/connection.hpp"

#include "scenarios/world/caller.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::models::zookeeper_model {
namespace {

/// Keeps the connection's ids apart from those of its client's other calls.
constexpr std::uint64_t connection_ids = std::uint64_t{1} << 23;
/// Before each new connection, the client sleeps for a random time up to this.
constexpr Duration longest_pause = seconds(1);
/// It sleeps this much longer once it has tried all other servers.
constexpr Duration pause_after_round = seconds(1);

}  // namespace

Connection::Connection(sim::Process& process, world::ClientSlot slot,
                       std::vector<sim::ProcessId> servers, Limits limits)
    : process_(process),
      servers_(std::move(servers)),
      limits_(limits),
      last_id_(world::first_request_id(process, slot) + connection_ids) {}

void Connection::open(sim::ProcessId server, kv::Transaction renewal) {
    close();
    renewal_ = std::move(renewal);
    current_ = static_cast<std::size_t>(std::ranges::find(servers_, server) - servers_.begin());
    last_connected_ = current_;
    enter(State::Connected, limits_.read_timeout);
    next_ping_ = process_.now() + limits_.ping_every;
    changed_.notify_all();
}

void Connection::close() {
    state_ = State::Closed;
    state_ends_ = LocalTime::never();
    sent_.clear();
    replies_.clear();
    is_broken_ = false;
}

std::optional<Connection::News> Connection::step() {
    // Replies come first, because they may have waited during a pause of the process.
    if (!replies_.empty()) {
        kv::Reply reply = std::move(replies_.front());
        replies_.pop_front();
        return take(std::move(reply));
    }
    if (is_broken_) return hang_up(News::Kind::Broken);
    if (process_.now() >= state_ends_) {
        if (state_ != State::Pausing) return hang_up(News::Kind::TimedOut);
        enter(State::Handshake, limits_.connect_timeout);
        // A server answers this read by itself, and renews nothing.
        send({{}, {kv::get("handshake")}, {}});
        return std::nullopt;
    }
    // A new connection sends one renewal, and no ping until that is answered.
    const bool may_renew =
        state_ == State::Connected || (state_ == State::Resuming && sent_.empty());
    const LocalTime ping = may_renew ? next_ping_ : LocalTime::never();
    if (process_.now() >= ping) return renew();
    (void)process_.wait_until(changed_, std::min(ping, state_ends_));
    return std::nullopt;
}

bool Connection::on_message(sim::Envelope& message) {
    if (!message.payload.holds<kv::Reply>()) return false;
    kv::Reply& reply = message.payload.get<kv::Reply>();
    const bool is_own = sent_.contains(reply.id);
    // A server without a leader drops its clients. It says so with a refusal that has no id.
    if (reply.refused && (is_own || reply.id == 0)) {
        on_reset(message.from);
    } else if (is_own && !is_broken_) {
        replies_.push_back(std::move(reply));
        changed_.notify_all();
    }
    return is_own;
}

void Connection::on_reset(sim::ProcessId peer) {
    if (peer != server() || state_ == State::Closed || state_ == State::Pausing) return;
    is_broken_ = true;
    changed_.notify_all();
}

void Connection::enter(State state, Duration limit) {
    state_ = state;
    state_ends_ = process_.now() + limit;
}

void Connection::send(kv::Transaction transaction) {
    sent_[++last_id_] = process_.now();
    process_.send(server(), sim::Payload::make(kv::Request{last_id_, std::move(transaction)}));
}

/// LOCK-3 takes each answer for that of the last reported renewal. So a ping that leaves before an
/// earlier one was answered is no news.
std::optional<Connection::News> Connection::renew() {
    next_ping_ = process_.now() + limits_.ping_every;
    send(renewal_);
    return sent_.size() == 1 ? std::optional(News{News::Kind::Renewing}) : std::nullopt;
}

Connection::News Connection::take(kv::Reply reply) {
    const LocalTime sent = sent_.at(reply.id);
    sent_.erase(reply.id);
    if (state_ == State::Handshake) {
        enter(State::Resuming, limits_.connect_timeout);
        next_ping_ = process_.now();
        return {News::Kind::Reached};
    }
    enter(State::Connected, limits_.read_timeout);
    last_connected_ = current_;
    return {News::Kind::Answered, std::move(reply.result), sent};
}

/// A failed attempt to connect is no news, because the client is already disconnected.
std::optional<Connection::News> Connection::hang_up(News::Kind why) {
    const bool was_connected = state_ == State::Connected;
    close();
    current_ = (current_ + 1) % servers_.size();
    const Duration pause = process_.prng().between(Duration{}, longest_pause);
    enter(State::Pausing, current_ == last_connected_ ? pause + pause_after_round : pause);
    return was_connected ? std::optional(News{why}) : std::nullopt;
}

}  // namespace lockstep::models::zookeeper_model
