#include "extras/models/kv/renewal_stream.hpp"

#include "scenarios/world/caller.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::kv {
namespace {

/// Keeps a stream's ids apart from those of its client's other calls.
constexpr std::uint64_t stream_ids = std::uint64_t{1} << 23;

}  // namespace

RenewalStream::RenewalStream(sim::Process& process, world::ClientSlot slot,
                             std::vector<sim::ProcessId> servers, Rules rules)
    : process_(process),
      servers_(std::move(servers)),
      rules_(rules),
      last_id_(world::first_request_id(process, slot) + stream_ids) {}

void RenewalStream::open(sim::ProcessId server) {
    current_ = static_cast<std::size_t>(std::ranges::find(servers_, server) - servers_.begin());
    is_new_ = false;
}

std::optional<RenewalStream::Answer> RenewalStream::renew(const Transaction& renewal,
                                                          const std::function<bool()>& goes_on) {
    leaves_at_ = LocalTime::never();
    do {
        if (process_.now() >= leaves_at_) move_on();
        const LocalTime next = process_.now() + rules_.repeat_every;
        // A server that refuses the connection costs no round.
        for (std::size_t tried = 0; !answer_ && process_.now() < next;) {
            if (tried == 0 || (cannot_connect_ && tried < servers_.size())) {
                ++tried;
                send(renewal);
            }
            (void)process_.wait_until(changed_, next);
        }
    } while (!answer_ && goes_on());
    copies_.clear();
    return std::exchange(answer_, std::nullopt);
}

void RenewalStream::send(const Transaction& renewal) {
    cannot_connect_ = false;
    if (rules_.longest_silence != Duration::max())
        leaves_at_ = std::min(leaves_at_, process_.now() + rules_.longest_silence);
    copies_[++last_id_] = process_.now();
    process_.send(servers_[current_], sim::Payload::make(Request{last_id_, renewal}));
}

bool RenewalStream::on_message(sim::Envelope& message) {
    if (!message.payload.holds<Reply>()) return false;
    Reply& reply = message.payload.get<Reply>();
    const auto copy = copies_.find(reply.id);
    if (copy == copies_.end()) return false;
    if (!reply.refused) {
        answer_ = Answer{std::move(reply.result), copy->second};
        open(message.from);
        changed_.notify_all();
    } else if (message.from == servers_[current_]) {
        const LocalTime since = rules_.counts_from_sending ? copy->second : process_.now();
        leaves_at_ = std::min(leaves_at_, since + (is_new_ ? Duration{} : rules_.without_leader));
    }
    return true;
}

void RenewalStream::on_reset(sim::ProcessId peer) {
    if (peer != servers_[current_]) return;
    cannot_connect_ = is_new_;
    move_on();
    changed_.notify_all();
}

void RenewalStream::move_on() {
    current_ = (current_ + 1) % servers_.size();
    is_new_ = true;
    leaves_at_ = LocalTime::never();
}

}  // namespace lockstep::kv
