// The three futures of a what-if. future_steps.cpp has the scheduler that plays them.
#include "tools/adversary/futures/future.hpp"

#include "core/base/in_seconds.hpp"
#include "tools/adversary/mixed_options.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise lock_never_free{Live3, "lock-never-free", harms::unserved,
                              "a grant or a delay that no timer ends, or servers that never "
                              "serve again"};
const Promise waiter_never_served{
    Live2, "waiter-never-served", "a waiter never learns the result of its request",
    "a client that relies on one message for its grant, or that keeps a grant which it does not "
    "know of"};
const Promise snapshot_changes_grants{
    Raft5, "snapshot-changes-grants", harms::disagree,
    "a part of the state that follows from the log, but is missing in the snapshot"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

constexpr NoteKind imagined = NoteKind::Milestone;
/// Further clients get their ids from here on, beyond all processes of a scenario.
constexpr std::uint32_t first_further_id = 10'000;
/// A lease and a minimum time of the run last at most this many of the scenario's leases together.
constexpr std::int64_t leases_for_a_turn = 12;
/// In a rush, a client waits for this many locks at once.
constexpr std::size_t locks_in_rush = 200;

bool never_done() {
    return false;
}

}  // namespace

Future::Future(Stage& stage, Advance advance, WorldCopy world, Choices choices)
    : stage_(stage),
      advance_(std::move(advance)),
      world_(std::move(world)),
      choices_(choices),
      users_(stage),
      began_(stage.now.time),
      patience_(stage.settings.live1_bound() * 2 +
                (stage.settings.ttl * leases_for_a_turn + longest_lock_delay(stage.settings)) *
                    (std::ssize(world_.applications.users) + 2)) {
    users_.all = std::move(world_.applications.users);
    users_.highest = std::move(world_.applications.highest);
    users_.tells_calls = false;
    for (User& user : users_.all) user.clock = {began_, user.clock.at(began_)};
}

User& Future::add_user(std::string name, Duration lease) {
    const NodeId id(first_further_id + static_cast<std::uint32_t>(users_.all.size()));
    User& user = users_.all.emplace_back(
        User{id, std::move(name), world_.applications.new_client(id, lease), {stage_.now.time}});
    users_.receive(user, {{}, id, Message::Begin{world_.roster}});
    return user;
}

User& Future::add_rival() {
    User& rival = add_user("the rival", stage_.settings.ttl);
    rival.clings = true;
    return rival;
}

/// The rival asks again whenever it is refused, for example because its session was lost.
std::vector<sim::SimTime> Future::take_all(User& rival) {
    const std::size_t locks = spare_lock(stage_.settings) + 1;
    const auto has_all = [&] {
        for (std::size_t lock = 0; lock < locks && rival.requests.size() < locks; ++lock)
            users_.acquire(rival, lock, std::nullopt);
        return rival.requests.size() == locks && !rival.waits();
    };
    run_for(patience_, has_all);
    std::vector<sim::SimTime> grants;
    for (std::size_t lock = 0; lock < locks; ++lock) {
        const auto request = rival.requests.find(lock);
        LOCKSTEP_PROMISE(stage_, kinds::lock_never_free,
                         request != rival.requests.end() && request->second.token,
                         "the rival has not got {}, {} after all faults have ended",
                         lock_name(stage_.settings, lock),
                         span_in_seconds(stage_.now.time - began_));
        grants.push_back(request->second.granted);
    }
    return grants;
}

// Takeover

/// A new leader starts most leases again, which hides a belief that is a little too long.
Future::Fate Future::draw_fate(const WorldCopy::Host& teller) {
    using enum Fate;
    constexpr std::array fates{Stays,      Stays, Stays,     AllRestart,
                               AllRestart, Dies,  HandsOver, IsCutOff};
    const Fate fate = fates.at(choices_.below(fates.size()));
    return fate == Stays || teller.is_spare ? fate : AllRestart;
}

/// A late answer matters most if it comes while its client still believes in a lock.
Duration Future::draw_delay(const User& holder) {
    Duration most = stage_.settings.ttl;
    for (const auto& [lock, request] : holder.requests)
        if (request.token) {
            most = users_.believes_until(holder, lock) - began_;
            break;
        }
    return most * std::int64_t(15 - choices_.below(12)) / 16;
}

/// Shows the state that the answer should have matched.
void Future::tell_leases(const User& holder) {
    if (!stage_.tells()) return;
    for (const WorldCopy::Host& host : world_.hosts)
        for (std::uint32_t group = 0; group < world_.groups; ++group) {
            const server::Server& own = host.process->server(group);
            std::set<SessionId> told{SessionId()};
            for (const auto& [lock, request] : holder.requests) {
                const std::string name = lock_name(stage_.settings, lock);
                const LockId id = own.table().number_of(std::string_view(name));
                const SessionId session = own.table().holder(id);
                if (own.serves() && told.insert(session).second)
                    stage_.tell(NoteKind::Decision, host.id,
                                "leads, and keeps session {} (token {}) until {}", cite(session),
                                cite(own.table().token_of(id)),
                                time_text(began_ + (own.lease_end(session) - host.clock)));
            }
        }
}

void Future::play_takeover(const Message& answer, const std::string& answer_text) {
    constexpr std::array fates{"", "all servers restart, ", "its server dies, ",
                               "its server hands over, ", "it reaches only its server, "};
    User& holder = *users_.find(answer.to);
    WorldCopy::Host& teller = world_.hosts.at(answer.from.value - 1);
    const Fate fate = draw_fate(teller);
    const bool is_late = choices_.rarely(2);
    const bool follows_rival = is_late && choices_.rarely(3);
    stage_.tell(imagined, teller.id, "has sent {} {}", holder.name, answer_text);
    stage_.decided = stage_.now;
    tell_leases(holder);
    stage_.tell(imagined, {}, "WHAT IF {} is cut off with a slow clock, {}and a rival asks?",
                holder.name, fates.at(static_cast<std::size_t>(fate)));

    holder.clock.slow = stage_.settings.drift_bound;
    holder.clings = true;
    for (auto& [lock, request] : holder.requests) request.release_at = sim::SimTime::never();
    cut_off_ = {holder.id};
    if (fate == Fate::Dies || fate == Fate::IsCutOff) cut_off_.push_back(teller.id);
    if (fate == Fate::IsCutOff) island_ = cut_off_;
    // The others may forget what they have promised the server that is cut off.
    if (fate == Fate::IsCutOff && choices_.rarely(2)) restart_others(teller);
    begin(fate == Fate::AllRestart);
    if (fate == Fate::HandsOver) teller.process->hand_over(clock_of(teller));
    for (User& other : users_.all)
        if (&other != &holder) users_.close(other);
    User& rival = add_rival();
    // A client that went on would send new requests, and might forget the one that is answered.
    holder.is_paused = true;
    if (follows_rival)
        take_all(rival);
    else if (is_late)
        run_for(draw_delay(holder), never_done);
    holder.is_paused = false;
    stage_.tell_of(imagined, holder.id, holder.name, "gets that answer");
    users_.receive(holder, answer);
    if (!follows_rival) give_spare_lock(holder);
    take_all(rival);
}

void Future::restart_others(const WorldCopy::Host& teller) {
    stage_.tell(imagined, {}, "all servers but {} restart", stage_.name(teller.id));
    for (WorldCopy::Host& host : world_.hosts)
        if (&host != &teller) restart(host, nullptr);
}

/// A belief without a lock harms nobody. So such a client may still get one that is free.
void Future::give_spare_lock(User& holder) {
    if (std::ranges::any_of(holder.requests, [](const auto& one) { return !!one.second.token; }))
        return;
    const std::size_t spare = spare_lock(stage_.settings);
    std::erase(cut_off_, holder.id);
    users_.acquire(holder, spare, Duration());
    run_for(milliseconds(10),
            [&] { return !holder.requests.contains(spare) || holder.requests.at(spare).token; });
    cut_off_.push_back(holder.id);
}

// Healing

void Future::play_healing(const std::string& lost) {
    const Duration hold = stage_.settings.ttl / 8;
    const bool all_restart = choices_.rarely(4);
    const bool are_busy = choices_.rarely(2);
    stage_.tell(imagined, {}, "WHAT IF {}{}all faults end, and the applications go on{}?",
                lost.empty() ? "" : "instead " + lost + " is lost, ",
                all_restart ? "all servers restart, " : "", are_busy ? " trying other locks" : "");
    stage_.decided = stage_.now;
    std::vector<std::pair<User*, std::size_t>> owed;
    for (User& user : users_.all) {
        if (are_busy) user.polls_every = hold;
        for (auto& [lock, request] : user.requests) {
            request.hold = hold;
            if (request.token) request.release_at = std::min(request.release_at, began_ + hold);
            if (!request.token && user.knows_a_member) owed.emplace_back(&user, lock);
        }
    }
    begin(all_restart);
    run_for(patience_, [&] {
        std::erase_if(owed, [](const auto& one) {
            const auto request = one.first->requests.find(one.second);
            return request == one.first->requests.end() || request->second.token;
        });
        return owed.empty();
    });
    LOCKSTEP_PROMISE(stage_, kinds::waiter_never_served, owed.empty(),
                     "{} still waits for {}, {} after all faults have ended",
                     owed.front().first->name, lock_name(stage_.settings, owed.front().second),
                     span_in_seconds(stage_.now.time - began_));
    if (choices_.rarely(24)) return play_rush();
    // If a client keeps a grant without knowing it, this rival never gets that lock.
    take_all(add_rival());
}

/// Limits and queues inside a client act only if it has many calls open at once.
void Future::play_rush() {
    if (stage_.settings.hold_max.ns > 0) return;  // no holder could keep its lock
    for (User& user : users_.all) user.polls_every.reset();
    if (!run_for(patience_, [this] { return is_settled(); })) return;
    stage_.tell(imagined, {}, "WHAT IF a new client holds a lock, and then waits for {} others?",
                locks_in_rush);
    stage_.decided = stage_.now;
    const Duration lease_in_rush = std::max(seconds(1), stage_.settings.heartbeat * 4);
    User& rival = add_rival();
    User& busy = add_user("the new client", lease_in_rush);
    const std::size_t own = spare_lock(stage_.settings) + 1;
    const auto ask_for_others = [&](User& user) {
        for (std::size_t lock = own + 1; lock <= own + locks_in_rush; ++lock)
            users_.acquire(user, lock, std::nullopt);
    };
    ask_for_others(rival);
    run_for(patience_, [&] { return !rival.waits(); });
    users_.acquire(busy, own, std::nullopt);
    run_for(patience_, [&] { return !busy.waits(); });
    busy.has_no_fault = true;
    ask_for_others(busy);
    run_for(lease_in_rush * 2, never_done);
}

// Restart twin

Future::Restart Future::play_restart(const std::vector<raft::Stored>& logs, std::string_view what) {
    stage_.tell(imagined, {}, "WHAT IF all clients are cut off, and all servers start from {}?",
                what);
    stage_.decided = stage_.now;
    for (User& user : users_.all) {
        user.is_paused = true;
        user.clock.slow = stage_.settings.drift_bound;
        cut_off_.push_back(user.id);
    }
    begin(true, &logs);
    // Until then, the two logs may rightly differ in what their servers know to be committed.
    run_for(patience_, [this] { return is_settled(); });
    const Duration time_to_settle = stage_.now.time - began_;
    bool has_minimum_time = false;
    for (const WorldCopy::Host& host : world_.hosts)
        for (std::uint32_t group = 0; group < world_.groups; ++group) {
            const lock::Table& table = host.process->server(group).table();
            table.for_each_lock([&](const lock::Hold& hold, Duration) {
                const lock::Extras* extras = table.extras_of(hold.lock);
                has_minimum_time |= extras != nullptr && extras->at_least.ns > 0;
            });
        }
    return {time_to_settle, has_minimum_time, take_all(add_rival())};
}

void Future::compare(const Restart& from_snapshot, const Restart& from_log) {
    // A minimum time may end earlier in one twin. A waiter that is cut off can then get the lock in
    // that twin, although its lease expires first in the other.
    if (from_log.has_minimum_time) return;
    // A server may count a time from when it applies an entry, or from when it reads its snapshot.
    const Duration allowed =
        std::max(from_snapshot.time_to_settle, from_log.time_to_settle) + stage_.settings.heartbeat;
    for (std::size_t lock = 0; lock < from_log.grants.size(); ++lock) {
        const auto [early, late] =
            std::minmax(from_snapshot.grants.at(lock), from_log.grants[lock]);
        LOCKSTEP_PROMISE(stage_, kinds::snapshot_changes_grants, late - early <= allowed,
                         "the rival gets {} at {}; if the servers had kept their whole logs in "
                         "place of snapshots, it would get it at {}",
                         lock_name(stage_.settings, lock), time_text(from_snapshot.grants[lock]),
                         time_text(from_log.grants[lock]));
    }
}

}  // namespace lockstep::adversary
