#include "extras/real/episodes/fault_player.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "core/base/joined.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockstep::real {
namespace {

/// How soon the player looks again while a fault waits for a message or for a role.
constexpr Duration look_again_after = milliseconds(2);
/// For how long the pause of a named server waits to learn whether that server leads.
constexpr Duration longest_leader_question = milliseconds(50);

/// True if the fault acts on what `from` sends to `to`.
bool acts_on(const PlayedFault& played, const Party& from, const Party& to) {
    const auto is_peer = [&](const Party& party) {
        return std::ranges::contains(played.peers, party);
    };
    return (played.target == from && is_peer(to) && played.fault.direction != sim::Direction::In) ||
           (played.target == to && is_peer(from) && played.fault.direction != sim::Direction::Out);
}

/// Plans call a single server n1, too.
std::string told_name(const Party& party, const Setup& setup) {
    if (!setup.parts.empty())
        return party.is_server ? server_name(setup, party.number)
                               : setup.client_names.at(party.number);
    return party.is_server && setup.servers() == 1 ? "the server" : name_of(party);
}

std::string links_text(const PlayedFault& played, const Setup& setup) {
    // Clients do not talk to each other.
    std::vector<std::string> names;
    for (const Party& peer : played.peers)
        if (peer.is_server || played.target.is_server) names.push_back(told_name(peer, setup));
    const std::string peers = names.empty() ? "the other clients" : joined(names, ", ");
    const std::string target = told_name(played.target, setup);
    if (played.fault.direction == sim::Direction::Both ||
        played.fault.kind == sim::FaultKind::Reset)
        return fmt::format("between {} and {}", target, peers);
    return played.fault.direction == sim::Direction::Out
               ? fmt::format("from {} to {}", target, peers)
               : fmt::format("from {} to {}", peers, target);
}

std::string change_text(const PlayedFault& played, const Setup& setup, bool begins) {
    const sim::Fault& fault = played.fault;
    std::string name = told_name(played.target, setup);
    const std::string links = links_text(played, setup);
    if (begins && setup.servers() > 1 &&
        (fault.aim.name == "leader" || fault.aim.name == "follower"))
        name += fault.aim.name == "leader" ? ", the leader," : ", a follower,";
    const std::string amount = span_in_seconds({std::abs(fault.amount.ns)});
    switch (fault.kind) {
        case sim::FaultKind::Pause:
            return begins ? name + " is paused" : "the pause of " + name + " ends";
        case sim::FaultKind::CrashKill:
            if (begins && played.is_shut_down) return name + " gets SIGTERM";
            return name + (begins ? " is killed" : " starts again");
        case sim::FaultKind::Cut:
            return begins ? "the network is cut " + links : "the cut " + links + " ends";
        case sim::FaultKind::Delay:
            return begins ? fmt::format("packets {} take {} longer", links, amount)
                          : "the delay " + links + " ends";
        case sim::FaultKind::Reset:
            return "the connections " + links + " are reset";
        case sim::FaultKind::ClockDrift:
            return begins ? fmt::format("the clocks of {} run {} by {} ppm", name,
                                        fault.ppm < 0 ? "slow" : "fast", std::abs(fault.ppm))
                          : "the drift of " + name + " ends";
        default:
            return fmt::format("the wall clock of {} jumps {} by {}", name,
                               (fault.amount > Duration{}) == begins ? "ahead" : "back", amount);
    }
}

}  // namespace

FaultPlayer::FaultPlayer(SimulatedEngine& engine, const Setup& setup, sim::FaultPlan plan,
                         std::size_t clients, Cast& cast)
    : engine_(engine),
      setup_(setup),
      plan_(std::move(plan)),
      clients_(clients),
      cast_(cast),
      began_(engine.now()),
      states_(plan_.size()) {
    for (std::size_t client = 0; client < clients_; ++client)
        engine_.world().set_tap(engine_.client_node(client), &ears_.emplace_back(*this, client));
}

FaultPlayer::~FaultPlayer() {
    try {
        for (std::size_t client = 0; client < ears_.size(); ++client)
            engine_.world().set_tap(engine_.client_node(client), nullptr);
    } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): that world runs no more
    }
}

sandbox::Tap::Fate FaultPlayer::Ear::see(const Bytes& bytes) {
    const Fate in_line = line_.see(bytes);
    bool completes = false;
    for (const std::string_view call : {std::string_view("call"), player_.cast_.call_of(client_)}) {
        const std::string name = std::string(call) + (bytes.is_from_opener ? "" : "-reply");
        completes = player_.meet(sim::Trigger::On::Message, name, client_) || completes;
    }
    if (!completes) return in_line;
    is_holding = true;
    return Fate::Wait;
}

bool FaultPlayer::Ear::stops_after(const FileCall& /*call*/) {
    if (player_.setup_.servers() > 0) return false;
    for (const std::string_view call : {std::string_view("call"), player_.cast_.call_of(client_)})
        has_stopped = player_.meet(sim::Trigger::On::Message, call, client_) || has_stopped;
    return has_stopped;
}

/// Returns true if that has completed a trigger.
bool FaultPlayer::meet(sim::Trigger::On on, std::string_view what, std::size_t client) {
    const Party party{false, client};
    bool completes = false;
    for (std::size_t i = 0; i < plan_.size(); ++i) {
        const std::optional<sim::Trigger>& trigger = plan_[i].trigger;
        State& state = states_[i];
        if (state.step != Step::Armed || !trigger || trigger->on != on || trigger->what != what)
            continue;
        // Only clients meet triggers, so there is no need to ask who leads.
        if (const std::optional<sim::Aim>& where = trigger->where;
            where && (where->name == "leader" || where->name == "follower" ||
                      party_named(where->name) != party))
            continue;
        if (++state.seen < trigger->nth) continue;
        state.step = Step::Seeking;
        state.met_at = party;
        state.due = engine_.now();
        completes = true;
    }
    return completes;
}

void FaultPlayer::reach(std::size_t client, std::string_view point) {
    if (meet(sim::Trigger::On::Point, point, client)) act();
}

void FaultPlayer::act() {
    for (std::size_t client = 0; client < ears_.size(); ++client)
        if (std::exchange(ears_[client].has_stopped, false))
            engine_.world().set_paused(engine_.client_node(client), false);
    leader_.reset();
    for (std::size_t i = 0; i < plan_.size(); ++i) advance(i);
    for (std::size_t client = 0; client < ears_.size(); ++client)
        if (std::exchange(ears_[client].is_holding, false))
            engine_.world().release(engine_.client_node(client));
    for (PlayedFault& played : played_)
        if (played.fault.kind == sim::FaultKind::CrashKill && played.target.is_server &&
            played.to != never && played.ready == never &&
            engine_.is_server_ready(played.target.number))
            played.ready = engine_.now();
}

void FaultPlayer::advance(std::size_t fault) {
    const sim::Fault& what = plan_[fault];
    State& state = states_[fault];
    const Time now = engine_.now();
    if (state.step == Step::Coming && now >= began_ + what.start.ns) {
        state.step = what.trigger ? Step::Armed : Step::Seeking;
        state.due = began_ + what.start.ns;
    }
    if (state.step == Step::Seeking) seek(fault);
    const bool lasts = sim::fields_of(what.kind).lasts;
    const bool is_late = now >= state.due + what.duration.ns;
    if (state.step == Step::Active && what.kind == sim::FaultKind::Cut) time_out(fault);
    if (state.step == Step::Active && (is_late || !lasts)) end(fault);
    if (state.step == Step::Seeking && is_late && (lasts || what.duration > Duration{}))
        state.step = Step::Missed;
}

Time FaultPlayer::next_time() const {
    Time next = never;
    for (std::size_t i = 0; i < plan_.size(); ++i) {
        const State& state = states_[i];
        if (state.step == Step::Coming) next = std::min(next, began_ + plan_[i].start.ns);
        if (state.step == Step::Active) next = std::min(next, state.due + plan_[i].duration.ns);
        const std::optional<sim::Trigger>& trigger = plan_[i].trigger;
        const bool listens = trigger && trigger->on == sim::Trigger::On::Message;
        if (state.step == Step::Seeking || (state.step == Step::Armed && listens))
            next = std::min(next, engine_.now() + look_again_after.ns);
    }
    return next;
}

void FaultPlayer::seek(std::size_t fault) {
    const sim::Fault& what = plan_[fault];
    State& state = states_[fault];
    const std::optional<Party> target =
        what.aim.by == sim::Aim::By::Trigger ? state.met_at : party_named(what.aim.name);
    if (!target) return;
    LOCKSTEP_ASSERT(target->number < (target->is_server ? setup_.servers() : clients_),
                    "a fault is aimed at {}", name_of(*target));
    PlayedFault played{what, *target, {}, engine_.now()};
    played.is_shut_down =
        what.kind == sim::FaultKind::CrashKill && !target->is_server && cast_.shuts_down();
    if (sim::fields_of(what.kind).peers) {
        auto peers = peers_of(what, *target);
        if (!peers) return;
        played.peers = std::move(*peers);
        if (played.peers.empty()) {
            state.step = Step::Missed;
            return;
        }
    }
    if (what.kind == sim::FaultKind::Pause && target->is_server &&
        setup_.teamwork() == Teamwork::Consensus) {
        const Duration longest = std::min(longest_leader_question, what.duration / 2);
        if (!leader() && engine_.now() < state.due + longest.ns) return;
        played.may_have_led = leader_.value_or(target->number) == target->number;
    }
    state.step = Step::Active;
    state.played = played_.size();
    played_.push_back(played);
    apply(played, true);
}

void FaultPlayer::end(std::size_t fault) {
    State& state = states_[fault];
    LOCKSTEP_ASSERT(state.step == Step::Active && played_.at(state.played).to == never,
                    "fault {} ends without having begun, or twice", fault);
    state.step = Step::Over;
    played_[state.played].to = engine_.now();
    if (sim::fields_of(plan_[fault].kind).lasts) apply(played_[state.played], false);
}

/// Without leases, only the server's TCP keepalives end the session of a client that is cut off.
void FaultPlayer::time_out(std::size_t fault) {
    State& state = states_[fault];
    const PlayedFault& played = played_[state.played];
    if (setup_.expiry != Expiry::Connection || state.has_timed_out ||
        engine_.now() < played.from + setup_.session_timeout().ns)
        return;
    state.has_timed_out = true;
    for (const Party& peer : played.peers) {
        if (peer.is_server == played.target.is_server) continue;
        const Party& server = peer.is_server ? peer : played.target;
        const Party& client = peer.is_server ? played.target : peer;
        const std::string text = fmt::format("{} gives up its connections with {}",
                                             told_name(server, setup_), name_of(client));
        engine_.transcript().add("fault", text);
        cast_.tell({{}, text});
        engine_.world().abandon(node_of(server), node_of(client));
    }
}

void FaultPlayer::heal() {
    for (std::size_t i = 0; i < plan_.size(); ++i) {
        if (states_[i].step == Step::Active) end(i);
        if (states_[i].step != Step::Over) states_[i].step = Step::Missed;
    }
    act();
}

void FaultPlayer::apply(const PlayedFault& played, bool begins) {
    const sim::Fault& fault = played.fault;
    const bool stops =
        fault.kind == sim::FaultKind::Pause || fault.kind == sim::FaultKind::CrashKill;
    if (stops && active(fault.kind, played.target) != (begins ? 1U : 0U)) return;
    const std::string text = change_text(played, setup_, begins);
    engine_.transcript().add("fault", text);
    StoryLine line{{}, text};
    if (sim::fields_of(fault.kind).lasts)
        line.fault = fmt::format("{} {} {}", to_string(fault.kind), name_of(played.target),
                                 links_text(played, setup_));
    line.ends_fault = !begins;
    cast_.tell(std::move(line));
    sandbox::World& world = engine_.world();
    const sandbox::NodeId node = node_of(played.target);
    if (stops) {
        set_running(played, begins);
    } else if (fault.kind == sim::FaultKind::Reset) {
        for (const Party& peer : played.peers) world.reset(node, node_of(peer));
    } else if (fault.kind == sim::FaultKind::ClockStep) {
        world.step_wall_clock(node, begins ? fault.amount : -fault.amount);
    } else if (fault.kind == sim::FaultKind::ClockDrift) {
        constexpr std::int64_t slowest = -900'000;
        std::int64_t sum = 0;
        for (const PlayedFault& other : played_)
            if (other.to == never && other.fault.kind == fault.kind &&
                other.target == played.target)
                sum += other.fault.ppm;
        world.set_drift(node, {std::max(sum, slowest)});
    } else {
        set_links(played);
    }
}

void FaultPlayer::set_links(const PlayedFault& played) {
    for (const Party& peer : played.peers)
        for (const auto& [from, to] :
             {std::pair(played.target, peer), std::pair(peer, played.target)}) {
            sandbox::Link link;
            for (const PlayedFault& other : played_) {
                if (other.to != never || !acts_on(other, from, to)) continue;
                if (other.fault.kind == sim::FaultKind::Cut) link.is_cut = true;
                if (other.fault.kind == sim::FaultKind::Delay) link.delay += other.fault.amount;
            }
            engine_.world().set_link(node_of(from), node_of(to), link);
        }
}

void FaultPlayer::set_running(const PlayedFault& played, bool begins) {
    const Party& party = played.target;
    const bool is_dead =
        active(sim::FaultKind::CrashKill, party) > 0 && (party.is_server || !cast_.shuts_down());
    if (played.fault.kind == sim::FaultKind::Pause) {
        if (!is_dead) set_paused(party, begins);
    } else if (begins && played.is_shut_down) {
        cast_.terminate(party.number);
    } else if (begins) {
        kill(party);
    } else {
        if (played.is_shut_down) kill(party);
        if (party.is_server)
            engine_.restart_server(party.number);
        else
            cast_.restart(party.number);
        if (active(sim::FaultKind::Pause, party) > 0) set_paused(party, true);
    }
}

void FaultPlayer::kill(const Party& party) {
    if (party.is_server)
        engine_.signal_server(party.number, Signal::Kill);
    else
        cast_.kill(party.number);
    engine_.world().kill(node_of(party));
}

void FaultPlayer::set_paused(const Party& party, bool is_paused) {
    if (is_paused && !party.is_server) cast_.set_paused(party.number, true);
    engine_.world().set_paused(node_of(party), is_paused);
    if (!is_paused && !party.is_server) cast_.set_paused(party.number, false);
}

std::size_t FaultPlayer::active(sim::FaultKind kind, const Party& party) const {
    return static_cast<std::size_t>(std::ranges::count_if(played_, [&](const PlayedFault& played) {
        return played.to == never && played.fault.kind == kind && played.target == party;
    }));
}

std::optional<std::size_t> FaultPlayer::leader() {
    if (setup_.servers() == 0) return std::nullopt;
    if (setup_.teamwork() == Teamwork::Alone || setup_.teamwork() == Teamwork::Independent)
        return 0;
    if (leader_) return leader_;
    const Time now = engine_.now();
    // The answer to a question that nobody has waited for may be out of date.
    const bool is_old = leader_asked_ != never && now > leader_asked_ + longest_leader_question.ns;
    leader_ = engine_.leader();
    if (leader_ && is_old) leader_ = engine_.leader();
    leader_asked_ = leader_ ? never : now;
    return leader_;
}

std::optional<Party> FaultPlayer::party_named(std::string_view name) {
    if (name == "holder" || name == "next-waiter") {
        const auto client = name == "holder" ? cast_.holder() : cast_.next_waiter();
        return client ? std::optional(Party{false, *client}) : std::nullopt;
    }
    if (name != "leader" && name != "follower") return party_called(name, setup_, clients_);
    const std::optional<std::size_t> leads = leader();
    if (!leads) return std::nullopt;
    if (name == "leader") return Party{true, *leads};
    for (Party server{true}; server.number < setup_.servers(); ++server.number)
        if (server.number != *leads && active(sim::FaultKind::CrashKill, server) == 0)
            return server;
    return std::nullopt;
}

/// Returns nothing while a role among the peers is vacant.
std::optional<std::vector<Party>> FaultPlayer::peers_of(const sim::Fault& fault,
                                                        const Party& target) {
    std::vector<Party> all;
    for (Party server{true}; server.number < setup_.servers(); ++server.number)
        all.push_back(server);
    for (Party client{false}; client.number < clients_; ++client.number) all.push_back(client);
    const auto excludes = [](const std::string& name) { return name.starts_with('!'); };
    std::vector<Party> named =
        std::ranges::all_of(fault.peers, excludes) ? all : std::vector<Party>();
    std::vector<Party> excluded{target};
    for (const std::string& word : fault.peers) {
        const std::string name = word.substr(excludes(word) ? 1 : 0);
        std::vector<Party>& list = excludes(word) ? excluded : named;
        if (name == "others" || name == "servers" || name == "clients") {
            for (const Party& party : all)
                if (name == "others" || party.is_server == (name == "servers"))
                    list.push_back(party);
        } else if (const std::optional<Party> party = party_named(name)) {
            list.push_back(*party);
        } else {
            return std::nullopt;
        }
    }
    std::erase_if(all, [&](const Party& party) {
        return !std::ranges::contains(named, party) || std::ranges::contains(excluded, party);
    });
    return all;
}

sandbox::NodeId FaultPlayer::node_of(const Party& party) {
    return party.is_server ? engine_.server_node(party.number) : engine_.client_node(party.number);
}

std::vector<harness::FaultCount> FaultPlayer::counts() const {
    std::map<sim::FaultKind, harness::FaultCount> by_kind;
    for (std::size_t i = 0; i < plan_.size(); ++i) {
        harness::FaultCount& count = by_kind[plan_[i].kind];
        count.kind = to_string(plan_[i].kind);
        ++count.planned;
        if (states_[i].step == Step::Active || states_[i].step == Step::Over) ++count.started;
        if (states_[i].step == Step::Missed) ++count.missed;
    }
    std::vector<harness::FaultCount> counts;
    counts.reserve(by_kind.size());
    for (const auto& [kind, count] : by_kind) counts.push_back(count);
    return counts;
}

}  // namespace lockstep::real
