#include "scenarios/services/raft/rude_client.hpp"

#include "scenarios/world/payloads.hpp"

#include <utility>

namespace lockstep::services {
namespace {

constexpr sim::TimerId client_timer = 0;
constexpr sim::TimerId act_timer = 1;
constexpr std::size_t requests_kept = 32;
/// First number for requests that this class invents. core/client never uses such high numbers.
constexpr std::uint64_t own_requests = std::uint64_t{1} << 40;
constexpr Duration longest_rest = milliseconds(400);

/// The bits are the cases of RudeClient::act(), and `timed_waits`.
constexpr std::uint64_t timed_waits = 1 << 16;
std::uint64_t draw_left_out(Prng& luck) {
    constexpr std::uint64_t releases = 0x1f0;
    const std::uint64_t any = luck.next();
    return luck.below(3) == 0 ? any | releases : any;
}

}  // namespace

RudeClient::RudeClient(sim::Process& process, world::Recorder& recorder, client::Config config,
                       std::uint32_t locks, const bool& stopping, bool has_habits, bool audited)
    : process_(process),
      stopping_(stopping),
      driver_(process, recorder, client_timer, std::move(config), audited),
      luck_(process.prng().next()),
      left_out_(has_habits ? draw_left_out(luck_) : 0) {
    for (std::uint32_t lock = 1; lock <= locks; ++lock) locks_.emplace_back(lock);
}

void RudeClient::join(Route route, const wire::Roster& directory, std::vector<LockId> locks) {
    driver_.join(route, directory);
    locks_ = std::move(locks);
}

void RudeClient::start(sim::Process&) {
    process_.set_timer(act_timer, process_.now() + luck_.between(Duration{}, longest_rest));
}

void RudeClient::on_message(sim::Process&, sim::Envelope& message) {
    auto* reply = driver_.route().take<wire::Reply>(message.payload);
    if (reply == nullptr) return;
    driver_.step(client::Receive{message.from, std::move(*reply)});
    pump();
}

void RudeClient::on_reset(sim::Process&, sim::ProcessId peer) {
    driver_.step(client::LinkReset{peer});
    pump();
}

void RudeClient::on_timer(sim::Process&, sim::TimerId timer) {
    driver_.step(client::Tick{});
    pump();
    if (timer != act_timer) return;
    if (stopping_) {
        if (driver_.client.session()) driver_.client.close(driver_.now(), driver_.effects);
        return pump();
    }
    // Often does several things at the same instant.
    do act();
    while (luck_.below(2) == 0);
    process_.set_timer(act_timer, driver_.now() + luck_.between(milliseconds(1), longest_rest));
}

void RudeClient::act() {
    if (!driver_.client.session()) {
        if (!driver_.client.opening()) driver_.client.open(driver_.now(), driver_.effects);
        return pump();
    }
    const std::uint64_t action = luck_.below(16);
    if ((left_out_ >> action & 1) != 0) return;
    switch (action) {
        case 0:
            driver_.client.close(driver_.now(), driver_.effects);
            return pump();
        case 1:
        case 2:
            return repeat_request();
        case 3:
            return name_strange_session();
        case 4:
        case 5:
        case 6:
        case 7:
        case 8:
            return give_up_lock();
        case 9:
            return release_old_grant();
        default:
            return ask_for_lock();
    }
}

/// May also ask for a lock that this client holds or waits for.
void RudeClient::ask_for_lock() {
    const LockId lock = locks_[luck_.below(locks_.size())];
    const Duration shortly = luck_.between(milliseconds(1), milliseconds(100));
    const Duration long_wait = luck_.between(milliseconds(100), seconds(4));
    const Duration waits[] = {Duration{}, shortly, long_wait, Duration::max()};
    Duration wait = waits[luck_.below(std::size(waits))];
    if ((left_out_ & timed_waits) != 0 && wait.ns > 0) wait = Duration::max();
    driver_.client.acquire(lock, wait, driver_.now(), driver_.effects);
    pump();
}

void RudeClient::give_up_lock() {
    if (held_.empty()) return;
    const auto held = held_.begin() + static_cast<std::ptrdiff_t>(luck_.below(held_.size()));
    const auto [lock, token] = *held;
    held_.erase(lock);
    // The deadline may have passed, and the client has not reported this yet.
    if (driver_.client.holds(lock, token))
        driver_.client.release(lock, token, driver_.now(), driver_.effects);
    pump();
}

/// Repeats a release, but with a new request number, so that the service has no stored answer for
/// it.
void RudeClient::release_old_grant() {
    if (ended_.session != driver_.client.session()) return;
    const RequestSeq seq(own_requests + ++strange_requests_);
    const wire::Release release{ended_.session, seq, RequestSeq(1), ended_.lock, ended_.token};
    for (const NodeId server : driver_.client.servers()) send(server, release);
}

/// Sends an old request again, as if the network had kept a copy for seconds.
void RudeClient::repeat_request() {
    if (sent_.empty()) return;
    const wire::Request& request = sent_[luck_.below(sent_.size())];
    const std::vector<NodeId>& servers = driver_.client.servers();
    send(servers[luck_.below(servers.size())], request);
}

/// Sends a request for a session that this client has not opened. Another client will probably open
/// it soon, because a session's number is the index of its log entry.
void RudeClient::name_strange_session() {
    const SessionId session(latest_.value + 1 + luck_.below(64));
    const LockId lock = locks_[luck_.below(locks_.size())];
    const RequestSeq seq(++strange_requests_);
    named().insert(session);
    // An old Open of this client may have opened the session unnoticed. The acquire is below its
    // own mark, so that it then takes no lock, which no history would explain.
    const wire::Request requests[] = {
        wire::KeepAlive{session, SendingNo(1)}, wire::Close{session, seq},
        wire::Acquire{session, seq, seq.next(), lock, luck_.below(2) == 0},
        wire::Cancel{session, seq, RequestSeq(1), lock},
        wire::Release{session, seq, RequestSeq(1), lock, FencingToken(session.value)}};
    const wire::Request& request = requests[luck_.below(std::size(requests))];
    for (const NodeId server : driver_.client.servers())
        send(server, request);  // one of the servers is the leader
}

void RudeClient::send(NodeId to, const wire::Request& request) {
    driver_.route().send(process_, to, wire::Request(request));
}

void RudeClient::pump() {
    for (const auto& send : driver_.effects.send) {
        if (sent_.size() == requests_kept) sent_.pop_front();
        sent_.push_back(send.request);
    }
    driver_.carry_out();
    SessionId mine;
    for (const auto& notice : driver_.effects.notices) {
        if (const auto* done = std::get_if<client::AcquireDone>(&notice)) {
            if (done->outcome == events::AcquireOutcome::Granted) held_[done->lock] = done->token;
        } else if (const auto* released = std::get_if<client::ReleaseDone>(&notice)) {
            ended_ = {driver_.client.session(), released->lock, released->token};
        } else if (const auto* lost = std::get_if<client::Lost>(&notice)) {
            held_.erase(lost->lock);
        } else if (const auto* ready = std::get_if<client::SessionReady>(&notice)) {
            latest_ = ready->session;
            mine = ready->session;
        }
    }
    if (!driver_.client.session()) held_.clear();
    driver_.effects.clear();
    // This client may already have sent requests for this session before it was opened, even a
    // close. Their effects would look like errors of the service. So close the session and open
    // another one later.
    if (!named().contains(mine)) return;
    driver_.client.close(driver_.now(), driver_.effects);
    pump();
}

}  // namespace lockstep::services
