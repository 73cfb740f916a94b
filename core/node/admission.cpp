#include "core/base/hash.hpp"
#include "core/node/gateway.hpp"

#include <algorithm>
#include <cstdint>

/// Which calls the gateway takes, and when they may ask for large replies.
namespace lockstep::node {
namespace {

/// Everybody may ask for one lock. Of other calls, only copies belong together: a caller with a
/// wrong token must not use up the holder's share.
std::uint64_t crowd_of(const Intent& intent) {
    if (intent.verb == Verb::Acquire || intent.verb == Verb::Show) return intent.name.hash();
    if (intent.verb == Verb::Watch) return 0;  // all watchers together leave room for acquires
    const SessionId session = intent.sessions.empty() ? SessionId() : intent.sessions.front();
    return hash_words(intent.name.hash(), intent.caller.hash(), intent.token.value, session.value,
                      static_cast<std::uint64_t>(intent.verb));
}

}  // namespace

std::optional<Ending::Kind> Gateway::refuse(const Intent& intent) const {
    if (stopping_) return Ending::Kind::Stopping;
    const Verb verb = intent.verb;
    const bool can_wait = verb == Verb::Acquire || verb == Verb::OpenSession ||
                          verb == Verb::Show || verb == Verb::List || verb == Verb::Watch;
    const auto crowd = crowds_.empty() ? crowds_.end() : crowds_.find(crowd_of(intent));
    const std::uint64_t share = std::max<std::uint64_t>(config_.calls_max / 2, 8);
    const bool full = open() - waiting() >= config_.calls_max * (can_wait ? 1 : 2) ||
                      (crowd != crowds_.end() && crowd->second >= share);
    if (full && verb != Verb::Move) return Ending::Kind::Overloaded;
    return std::nullopt;
}

/// The first quarter of the calls is not counted, so one crowd can take three quarters.
void Gateway::join_crowd(Call& call) {
    if (open() - waiting() > config_.calls_max / 4)
        ++crowds_[call.crowd.emplace(crowd_of(call.intent))];
}

void Gateway::leave_crowd(Call& call) {
    const auto crowd = std::exchange(call.crowd, std::nullopt);
    if (crowd && --crowds_.at(*crowd) == 0) crowds_.erase(*crowd);
}

Gateway::Lane* Gateway::lane_of(const Call& call) {
    if (call.intent.verb == Verb::Show) return &shows_;
    if (call.intent.verb == Verb::Watch) return &new_watches_;
    return call.intent.verb == Verb::List ? &lists_ : nullptr;
}

bool Gateway::is_deferred(const Call& call) {
    const Lane* lane = lane_of(call);
    return lane != nullptr && lane->deferred.contains(call.id);
}

void Gateway::fill(Lane& lane, LocalTime now) {
    const auto width =
        std::clamp<std::uint64_t>(config_.calls_max / 64, 1, &lane == &lists_ ? 2 : 32);
    while (lane.asking.size() < width && !lane.deferred.empty()) {
        Call& call = calls_.at(*lane.deferred.begin());
        lane.asking.insert(lane.deferred.extract(lane.deferred.begin()));
        for (Part& part : call.parts) part.due = now;
        set_alarm(call, now);
    }
}

void Gateway::leave_lane(const Call& call, LocalTime now) {
    Lane* lane = lane_of(call);
    if (lane == nullptr) return;
    lane->asking.erase(call.id);
    lane->deferred.erase(call.id);
    fill(*lane, now);
}

void Gateway::on_too_large(Call& call, Part& part, LocalTime now) {
    // A renewal that has grown while the leader confirmed it has taken effect. So may a copy.
    call.acted = call.acted || part.last.session || !part.unanswered.empty();
    next_ask(part, part.ask.kind, LocalTime::never());
    part.room = part.last.needs + part.last.needs / 8;
    part.lacks_room = true;
    end_ration(call, now);
}

/// A call keeps its replies until it ends. So it asks for the room of all of them at once.
void Gateway::seek_room(Call& call, LocalTime now) {
    if (call.ration == Call::Ration::Granted) return use_room(call, now);
    if (call.ration == Call::Ration::Requested) return;
    std::uint64_t bytes = 0;
    for (const Part& part : call.parts) {
        if (!part.done && !part.lacks_room) return;
        bytes += part.room;
    }
    if (!rations_.request(call.id, call.intent.caller.hash(), bytes)) {
        call.end = giving_up(call, Ending::Kind::Overloaded);
        return;
    }
    call.ration = Call::Ration::Requested;
    grant_rations(now);
}

void Gateway::end_ration(Call& call, LocalTime now) {
    if (std::exchange(call.ration, Call::Ration::None) == Call::Ration::None) return;
    rations_.end(call.id);
    grant_rations(now);
}

void Gateway::grant_rations(LocalTime now) {
    while (const auto id = rations_.next()) {
        Call& call = calls_.at(*id);
        call.ration = Call::Ration::Granted;
        use_room(call, now);
    }
}

/// The asks wait for a later tick. So the driver sends the earlier answers first and serves other
/// calls, also if this node is the only voter and answers each ask at once.
void Gateway::use_room(Call& call, LocalTime now) {
    std::uint64_t expected = 0;
    for (const Part& part : call.parts)
        if (!part.done && !part.lacks_room) expected += part.room;
    for (Part& part : call.parts) {
        if (!part.lacks_room) continue;
        if (expected > 0 && expected + part.room > rations_.budget()) return;
        expected += part.room;
        part.lacks_room = false;
        part.due = now + milliseconds(1);
        set_alarm(call, std::min(call.alarm, part.due));
    }
}

}  // namespace lockstep::node
