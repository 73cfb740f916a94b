#include "extras/models/kv/group.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::kv {
namespace {

constexpr sim::TimerId beat_timer = 2;
constexpr sim::TimerId wait_timer = 3;
/// How long an answer waits for replicas.
constexpr Duration patience = seconds(1);

}  // namespace

void GroupMember::start(sim::Process& process) {
    static_assert(beat_timer == own_timers);
    if (!memory_.primary) memory_.primary = group_.members.front();
    for (const sim::ProcessId member : group_.members) peers_[member].heard = process.now();
    Server::start(process);
    if (is_primary(process)) begin_stream(process);
    process.set_timer(beat_timer, process.now() + group_.beat);
}

void GroupMember::on_message(sim::Process& process, sim::Envelope& message) {
    const sim::ProcessId from = message.from;
    if (message.payload.holds<Replicate>()) {
        take_changes(process, from, message.payload.get<Replicate>());
    } else if (message.payload.holds<Beat>()) {
        hear(process, from, message.payload.get<Beat>());
    } else if (message.payload.holds<Vote>()) {
        vote(process, from, message.payload.get<Vote>());
    } else if (accepts(process)) {
        Server::on_message(process, message);
    } else if (message.payload.holds<Request>()) {
        Reply reply;
        reply.id = message.payload.get<Request>().id;
        reply.refused = true;
        if (!is_primary(process)) reply.primary = memory_.primary;
        process.send(from, sim::Payload::make(std::move(reply)));
    }
}

void GroupMember::on_timer(sim::Process& process, sim::TimerId timer) {
    if (timer == wait_timer) return answer_waiting(process);
    if (timer == beat_timer) {
        tell_others(process, own_beat(process));
        // If all members asked at the same time, none would get a majority.
        if (misses_primary(process) && process.prng().chance(500'000)) ask_for_votes(process);
        process.set_timer(beat_timer, process.now() + group_.beat);
        return;
    }
    // Only the primary decides that a record has expired.
    if (timer == ExpireTimer && !is_primary(process)) return;
    Server::on_timer(process, timer);
}

bool GroupMember::accepts(const sim::Process& process) const {
    if (!is_primary(process)) return false;
    const auto in_touch = std::ranges::count_if(peers_, [&](const auto& peer) {
        return peer.first != process.id() && process.now() - peer.second.heard <= group_.lately;
    });
    return static_cast<std::uint32_t>(in_touch) >= group_.least_replicas;
}

bool GroupMember::misses_primary(const sim::Process& process) const {
    return !is_primary(process) &&
           process.now() - peers_.at(memory_.primary).heard >= group_.down_after;
}

template <class Message>
void GroupMember::tell_others(sim::Process& process, const Message& message) const {
    for (const sim::ProcessId member : group_.members)
        if (member != process.id()) process.send(member, sim::Payload::make(Message(message)));
}

// Replication.

void GroupMember::begin_stream(sim::Process& process) {
    stream_ = memory_.epoch << 32 | process.life();
    changes_ = 0;
    whole_ = true;
    for (auto& [member, peer] : peers_) peer.has.reset();
    if (group_.on_primary) group_.on_primary(process.id(), memory_.epoch);
}

void GroupMember::replicate(sim::Process& process, const std::vector<Change>& changes,
                            std::uint32_t wanted, Answer answer) {
    if (!changes.empty()) {
        tell_others(process, Replicate{memory_.epoch, stream_, changes_ + 1, false, changes});
        changes_ += changes.size();
    }
    if (!answer) return;
    if (wanted == 0) return answer(0);
    waiting_.push_back({changes_, wanted, process.now() + patience, std::move(answer)});
    answer_waiting(process);
}

std::uint32_t GroupMember::replicas_with(std::uint64_t change) const {
    return static_cast<std::uint32_t>(std::ranges::count_if(
        peers_, [change](const auto& p) { return p.second.has && *p.second.has >= change; }));
}

void GroupMember::answer_waiting(sim::Process& process) {
    while (!waiting_.empty()) {
        const std::uint32_t replicas = replicas_with(waiting_.front().change);
        if (replicas < waiting_.front().wanted && process.now() < waiting_.front().until)
            return process.set_timer(wait_timer, waiting_.front().until);
        const Answer answer = std::move(waiting_.front().answer);
        waiting_.pop_front();
        answer(replicas);
    }
}

void GroupMember::send_table(sim::Process& process, sim::ProcessId to) {
    Replicate all{memory_.epoch, stream_, changes_ + 1, true, {}};
    for (const auto& [key, record] : table().records())
        all.changes.push_back({Change::How::Written, table().revision(), {key, record}});
    process.send(to, sim::Payload::make(std::move(all)));
}

void GroupMember::take_changes(sim::Process& process, sim::ProcessId from, const Replicate& news) {
    if (news.epoch < memory_.epoch) return;
    if (news.epoch > memory_.epoch) follow(process, news.epoch, from);
    if (is_primary(process)) return;
    peers_[from].heard = process.now();
    const bool fits = whole_ && news.stream == stream_ && news.first <= changes_ + 1;
    if (news.whole) {
        take(process, news.changes, true);
        stream_ = news.stream;
        changes_ = news.first - 1;
        whole_ = true;
    } else if (fits) {
        const std::uint64_t known = changes_ + 1 - news.first;
        if (known >= news.changes.size()) return;
        take(process,
             {news.changes.begin() + static_cast<std::ptrdiff_t>(known), news.changes.end()},
             false);
        changes_ = news.first + news.changes.size() - 1;
    } else {
        whole_ = false;
    }
    process.send(from, sim::Payload::make(own_beat(process)));
}

// Beats, and the choice of a new primary.

Beat GroupMember::own_beat(const sim::Process& process) const {
    return {memory_.epoch, memory_.primary, stream_, changes_, !is_primary(process) && !whole_};
}

void GroupMember::hear(sim::Process& process, sim::ProcessId from, const Beat& beat) {
    Peer& peer = peers_[from];
    peer.heard = process.now();
    if (beat.epoch > memory_.epoch) follow(process, beat.epoch, beat.primary);
    if (beat.stream == stream_ && !beat.lacks) peer.has = beat.has;
    if (!is_primary(process) || beat.epoch < memory_.epoch) return;
    if (beat.lacks) send_table(process, from);
    answer_waiting(process);
}

void GroupMember::ask_for_votes(sim::Process& process) {
    memory_.voted = std::max(memory_.voted, memory_.epoch) + 1;
    agreed_ = {process.id()};
    tell_others(process, Vote{memory_.voted, false});
}

void GroupMember::vote(sim::Process& process, sim::ProcessId from, const Vote& vote) {
    if (!vote.agrees) {
        if (vote.epoch <= std::max(memory_.voted, memory_.epoch) || !misses_primary(process))
            return;
        memory_.voted = vote.epoch;
        agreed_.clear();
        return process.send(from, sim::Payload::make(Vote{vote.epoch, true}));
    }
    if (vote.epoch != memory_.voted || agreed_.empty()) return;
    agreed_.insert(from);
    if (agreed_.size() * 2 > group_.members.size()) replace_primary(process);
}

void GroupMember::replace_primary(sim::Process& process) {
    sim::ProcessId best = process.id();
    std::uint64_t most = changes_;
    for (const sim::ProcessId member : group_.members) {
        const Peer& peer = peers_[member];
        const bool alive = member == process.id() || process.now() - peer.heard < group_.beat * 3;
        if (member == memory_.primary || !alive) continue;
        if (group_.promote == Promote::First) {
            best = member;
            break;
        }
        if (peer.has && *peer.has > most) {
            best = member;
            most = *peer.has;
        }
    }
    follow(process, memory_.voted, best);
    tell_others(process, own_beat(process));
}

void GroupMember::follow(sim::Process& process, std::uint64_t epoch, sim::ProcessId primary) {
    memory_.epoch = epoch;
    memory_.primary = primary;
    agreed_.clear();
    waiting_.clear();
    drop_requests();
    whole_ = false;
    peers_[primary].heard = process.now();
    if (!is_primary(process)) return;
    begin_stream(process);
    set_timers(process);
}

}  // namespace lockstep::kv
