// The scheduler of a future. It has no faults of its own.
#include "core/base/overloaded.hpp"
#include "core/holder/http.hpp"
#include "core/wire/codec.hpp"
#include "tools/adversary/decisions.hpp"
#include "tools/adversary/futures/future.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary {
namespace {

/// How long each message and sync takes. With zero, a lease could end exactly at a deadline.
constexpr Duration future_latency = microseconds(50);
/// Timers wait for the messages that are on their way, but no longer than this.
constexpr Duration most_timer_delay = milliseconds(1);
/// A correct design needs a few thousand. This ends a storm of messages.
constexpr std::uint64_t most_future_steps = 300'000;

/// Returns nothing for the messages between servers.
std::string call_words(const Message& message) {
    const auto words = Overloaded{
        [](const wire::Request& request) { return wire_text(request); },
        [](const wire::Reply& reply) { return wire_text(reply); },
        [](const Message::Call& it) {
            const holder::CallText text = holder::text_of(it.call, it.client);
            return fmt::format("#{} {} {} {}", it.call.id.value, text.method, text.target,
                               text.body);
        },
        [](const Message::Answer& it) {
            return fmt::format("#{} {}", it.id.value, it.text.substr(0, it.text.find('\n')));
        },
        [](const auto&) { return std::string(); }};
    return std::visit(words, message.body);
}

}  // namespace

/// Unless `logs` are given, the server finds all that it has written.
void Future::restart(WorldCopy::Host& host, const std::vector<raft::Stored>* logs) const {
    std::vector<raft::Stored> own;
    own.reserve(world_.groups);
    for (std::uint32_t group = 0; group < world_.groups; ++group)
        own.push_back(logs ? logs->at(group) : host.process->server(group).replica().stored());
    host.process->sent.clear();
    host.process->restart(std::move(own), Prng(hash_words(began_.ns, host.id.value)), host.clock);
    host.unsynced.assign(world_.groups, {});
    host.is_stopping = false;
}

void Future::begin(bool all_restart, const std::vector<raft::Stored>* logs) {
    for (WorldCopy::Host& host : world_.hosts) {
        if (all_restart || host.is_stopping) restart(host, logs);
        for (std::uint32_t group = 0; group < world_.groups; ++group)
            if (const PersistId id = host.unsynced[group])
                flying_.emplace_back(began_, Message{host.id, host.id, Message::Synced{group, id}});
    }
    for (const User& user : users_.all)
        flying_.emplace_back(began_, Message{{}, user.id, Message::Begin{world_.roster}});
}

/// True if each group has a leader that all members follow.
bool Future::is_settled() const {
    for (std::uint32_t group = 0; group < world_.groups; ++group) {
        const auto serves = [group](const WorldCopy::Host& host) {
            const server::Server& own = host.process->server(group);
            return own.serves() && !own.replica().transfers();
        };
        const auto leader = std::ranges::find_if(world_.hosts, serves);
        const auto follows = [&](const WorldCopy::Host& host) {
            return !host.is_member || host.process->server(group).replica().leader() == leader->id;
        };
        if (leader == world_.hosts.end() || !std::ranges::all_of(world_.hosts, follows))
            return false;
    }
    return true;
}

bool Future::run_for(Duration span, const std::function<bool()>& done) {
    const sim::SimTime end = stage_.now.time + span;
    for (WorldCopy::Host& host : world_.hosts) collect(host);
    sim::SimTime timers_ran = stage_.now.time;
    for (std::uint64_t steps = 0; !done(); ++steps) {
        if (stage_.now.time >= end || steps == most_future_steps) return false;
        post(users_.sent);
        if (flying_.empty()) {
            sim::SimTime due = std::min(end, users_.due());
            for (const WorldCopy::Host& host : world_.hosts)
                due = std::min(due, SlowClock{began_, host.clock}.when(host.process->wake_at()));
            pass_until(std::max(due, stage_.now.time + future_latency));
        }
        if (flying_.empty() || stage_.now.time >= timers_ran + most_timer_delay) {
            timers_ran = stage_.now.time;
            run_timers();
            continue;
        }
        auto [arrives, message] = std::move(flying_.front());
        flying_.pop_front();
        pass_until(arrives);
        deliver(std::move(message));
    }
    return true;
}

void Future::pass_until(sim::SimTime time) {
    if (time <= stage_.now.time) return;
    stage_.now.time = time;
    if (!advance_(time)) throw CutOff();
}

void Future::run_timers() {
    for (WorldCopy::Host& host : world_.hosts) {
        if (host.process->wake_at() > clock_of(host)) continue;
        host.process->tick(clock_of(host));
        collect(host);
    }
    users_.run_timers();
}

std::string Future::name_of(NodeId id) {
    const User* user = users_.find(id);
    return user != nullptr ? user->name : stage_.name(id);
}

/// `end` is its sender or its receiver.
bool Future::passes(const Message& message, NodeId end) const {
    using std::ranges::contains;
    return !contains(cut_off_, end) ||
           (contains(island_, message.from) && contains(island_, message.to));
}

void Future::post(std::vector<Message>& messages) {
    for (Message& message : messages) {
        if (!passes(message, message.from)) continue;
        if (const std::string words = stage_.tells() ? call_words(message) : ""; !words.empty())
            stage_.tell_of(NoteKind::Detail, message.from, name_of(message.from), "sends {}: {}",
                           name_of(message.to), words);
        flying_.emplace_back(stage_.now.time + future_latency, std::move(message));
    }
    messages.clear();
}

void Future::deliver(Message message) {
    const bool arrives = passes(message, message.to);
    if (User* user = users_.find(message.to)) {
        if (arrives) users_.receive(*user, message);
        return;
    }
    const auto host = std::ranges::find(world_.hosts, message.to, &WorldCopy::Host::id);
    const bool is_of_user = users_.find(message.from) != nullptr;
    if (host != world_.hosts.end() && arrives && (host->is_member || !is_of_user)) {
        host->process->receive(std::move(message), clock_of(*host));
        collect(*host);
    } else if (is_of_user) {
        flying_.emplace_back(stage_.now.time + future_latency,
                             Message{message.to, message.from, Message::Reset{}});
    }
}

void Future::collect(WorldCopy::Host& host) {
    if (stage_.tells() && !std::ranges::contains(cut_off_, host.id))
        for (const auto& [group, event] : host.process->events) {
            tell_decision(stage_, host.id, group, event);
            if (const auto* elected = std::get_if<events::BecameLeader>(&event))
                stage_.tell(NoteKind::Elected, host.id, "leads term {}{}", cite(elected->term),
                            stage_.in_shard(group));
        }
    host.process->events.clear();
    post(host.process->sent);
}

}  // namespace lockstep::adversary
