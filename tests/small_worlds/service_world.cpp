#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/explorer.hpp"
#include "tests/small_worlds/fingerprint.hpp"
#include "tests/small_worlds/grant_checker.hpp"
#include "tests/small_worlds/service_processes.hpp"

#include <algorithm>
#include <array>
#include <bitset>
#include <span>
#include <string>
#include <vector>

namespace lockstep::test::small_worlds {
namespace {

/// The whole service. Without faults, messages and syncs finish in the order of one queue. Time
/// passes and applications make calls only in quiet moments, when nothing in that queue is ready.
/// Each deviation costs one fault. A fault can end in any quiet moment, or never.
class ServiceWorld {
public:
    using Bounds = ServiceBounds;
    static constexpr int max_processes = 10;
    struct Budget {
        int ticks = 0;
        int calls = 0;
        int campaigns = 0;
    };
    struct State {
        std::array<StateId, max_processes> processes{};
        std::vector<InputId> queue;
        std::vector<InputId> delayed;    ///< in ascending order; each arrives later or never
        std::bitset<max_processes> cut;  ///< see is_lost()
        std::bitset<max_processes> paused;
        GrantChecker checker;
        Budget left;
        int faults_left = 0;
    };
    /// The kinds from Delay on are faults. describe() says what each kind means.
    enum class Kind : std::uint8_t {
        Deliver,
        DeliverLate,
        Tick,
        Call,
        Campaign,
        Reconnect,
        Resume,
        Delay,
        Duplicate,
        Lag,
        Cut,
        Pause,
        Crash,
        Failover,
    };
    struct Step {
        Kind kind;
        InputId input = 0;
        int process = 0;  ///< whose cut or pause begins or ends
    };

    ServiceWorld(const Bounds& bounds, Mode mode, Reached& reached)
        : bounds_(bounds),
          store_(bounds.servers + bounds.clients),
          reached_(reached),
          inputs_(names()),
          processes_(mode, inputs_,
                     [this](int self) { return make_service_process(self, bounds_); }) {}

    /// One start for each number of faults, so that the first violation has the fewest.
    std::vector<State> starts() {
        State state;
        state.left = {bounds_.ticks, bounds_.calls, bounds_.faults};
        for (int process = 0; process <= store_; ++process)
            state.processes.at(process) = processes_.start(process);
        run(state, Inputs::id_of(0, Action::Campaign));
        for (int steps = 0; !state.queue.empty(); ++steps) {
            SMALL_WORLD_DEMAND("search-finishes", steps < 1'000, "the first election never ends");
            take(state, {Kind::Deliver, state.queue.front()});
        }
        for (int client = bounds_.servers; client < store_; ++client)
            run(state, Inputs::id_of(client, Action::Open));
        std::vector<State> starts;
        for (; state.faults_left <= bounds_.faults; ++state.faults_left) starts.push_back(state);
        return starts;
    }

    bool expand(const State& state, std::vector<Step>& steps) {
        const auto& [processes, queue, delayed, cut, paused, checker, left, faults_left] = state;
        std::uint32_t& visited = visited_[StateReader().fingerprint(
            processes, queue, delayed, cut.to_ulong(), paused.to_ulong(), checker, left)];
        if (std::cmp_greater(visited, faults_left)) return false;
        visited = faults_left + 1;
        list_steps(state, steps);
        return true;
    }

    /// Each walk has its own mix of faults, because common faults of one kind hide the others.
    std::optional<Step> draw(const State& state, Prng& prng) {
        while (weights_.size() <= static_cast<std::size_t>(Kind::Failover))
            weights_.push_back(draw_weight(static_cast<Kind>(weights_.size()), prng));
        choices_.clear();
        list_steps(state, choices_);
        return draw_weighted(choices_, prng, [&](const Step& step) {
            return weights_[static_cast<int>(step.kind)];
        });
    }

    void take(State& state, const Step& step) {
        if (step.kind >= Kind::Delay) --state.faults_left;
        change(state, step);
        check(state);
    }

    void check_second_histories() { processes_.check_second_histories(); }

    std::string describe(const Step& step) const {
        std::string input = inputs_.describe(step.input);
        const std::string& name = inputs_.name_of(step.process);
        switch (step.kind) {
            case Kind::DeliverLate:
                return "late: " + input;
            case Kind::Tick:
                return "one second passes";
            case Kind::Reconnect:
                return name + " is connected again";
            case Kind::Resume:
                return name + " resumes";
            case Kind::Delay:
                return "FAULT: this is delayed or lost: " + input;
            case Kind::Duplicate:
                return "FAULT: the network keeps a copy as " + input;
            case Kind::Lag:
                return "FAULT: one second passes while all messages and disks wait";
            case Kind::Cut:
                return "FAULT: " + name + " is cut off from the servers";
            case Kind::Pause:
                return "FAULT: " + name + " pauses";
            case Kind::Crash:
                return "FAULT: " + input;
            case Kind::Failover:
                return "FAULT: " + name + " is cut off from its peers, and " + input;
            default:
                return input;
        }
    }
    std::string describe() const {
        return fmt::format(
            "The service: servers={} clients={} lease={}s hold_max={}s lock_delay={}s "
            "checkpoint_every={}s "
            "snapshot_every={} renewals_kept={} tight_limits={} clock_percent={}\n"
            "Server 1 leads, and each client opens a session.",
            bounds_.servers, bounds_.clients, bounds_.lease, bounds_.hold_max, bounds_.lock_delay,
            bounds_.checkpoint_every, bounds_.snapshot_every, bounds_.renewals_kept,
            bounds_.tight_limits, bounds_.clock_percent);
    }

private:
    std::vector<std::string> names() const {
        std::vector<std::string> names;
        for (int i = 1; i <= bounds_.servers; ++i) names.push_back(fmt::format("server {}", i));
        for (int i = 1; i <= bounds_.clients; ++i) names.push_back(fmt::format("client {}", i));
        names.emplace_back("the store");
        return names;
    }
    bool is_server(int process) const { return process < bounds_.servers; }
    template <class View>
    const View& view(const State& state, int process) const {
        return std::get<View>(processes_.view(state.processes[process]));
    }

    static int draw_weight(Kind kind, Prng& prng) {
        if (kind == Kind::Deliver || kind == Kind::Tick || kind == Kind::Campaign) return 2'000;
        if (kind < Kind::Delay) return one_of(prng, {100, 300, 1'000});
        if (kind <= Kind::Lag) return one_of(prng, {0, 20, 100});
        return one_of(prng, {0, 4, 20});
    }

    // --- which steps are possible ---

    void list_steps(const State& state, std::vector<Step>& steps) const {
        const auto next = std::ranges::find_if(
            state.queue, [&](InputId id) { return !state.paused[inputs_[id].to]; });
        const bool quiet = next == state.queue.end();
        if (quiet)
            list_quiet_steps(state, steps);
        else
            steps.push_back({Kind::Deliver, *next});

        // A process cannot tell the moments between two of its inputs apart. So late messages,
        // pauses and crashes hit it only just before an input, and in quiet moments.
        const auto has_turn = [&](int process) {
            return quiet ? !state.paused[process] : process == inputs_[*next].to;
        };
        for (const InputId id : state.delayed)
            if (has_turn(inputs_[id].to)) steps.push_back({Kind::DeliverLate, id});
        if (state.faults_left == 0) return;
        if (!quiet) list_faults_of(*next, state, steps);
        for (int process = 0; process < store_; ++process) {
            if (!has_turn(process)) continue;
            steps.push_back({.kind = Kind::Pause, .process = process});
            steps.push_back({Kind::Crash, Inputs::id_of(process, Action::Crash)});
        }
        if (const auto leader = connected_leader(state))
            list_campaigns({.kind = Kind::Failover, .process = *leader}, state, steps);
    }

    void list_quiet_steps(const State& state, std::vector<Step>& steps) const {
        if (state.left.ticks > 0) steps.push_back({Kind::Tick});
        if (state.left.campaigns > 0 && !connected_leader(state))
            list_campaigns({Kind::Campaign}, state, steps);
        for (int process = 0; process < store_; ++process) {
            if (state.cut[process]) steps.push_back({.kind = Kind::Reconnect, .process = process});
            if (state.paused[process]) steps.push_back({.kind = Kind::Resume, .process = process});
            if (state.paused[process] || is_server(process) || state.left.calls == 0) continue;
            const auto offer = [&](Action call) {
                steps.push_back({Kind::Call, Inputs::id_of(process, call)});
            };
            const auto& client = view<ClientView>(state, process);
            if (client.busy) continue;
            if (!client.grant.session) {
                offer(Action::Open);
            } else if (client.grant.token) {
                offer(Action::Release);
                offer(Action::Close);
            } else {
                offer(Action::Acquire);
                offer(Action::AcquireBriefly);
            }
        }
    }

    void list_faults_of(InputId next, const State& state, std::vector<Step>& steps) const {
        const Input& input = inputs_[next];
        steps.push_back({Kind::Delay, next});
        if (state.left.ticks > 0) steps.push_back({Kind::Lag});
        if (!input.is_message()) return;
        steps.push_back({Kind::Duplicate, next});
        if (is_server(input.to)) steps.push_back({.kind = Kind::Cut, .process = input.from});
        if (is_server(input.from)) steps.push_back({.kind = Kind::Cut, .process = input.to});
    }

    /// Lists `step` once for each server that could campaign.
    void list_campaigns(Step step, const State& state, std::vector<Step>& steps) const {
        for (int server = 0; server < bounds_.servers; ++server) {
            step.input = Inputs::id_of(server, Action::Campaign);
            if (!view<ServerView>(state, server).leads && !state.paused[server])
                steps.push_back(step);
        }
    }

    std::optional<int> connected_leader(const State& state) const {
        for (int server = 0; server < bounds_.servers; ++server)
            if (view<ServerView>(state, server).leads && !state.cut[server] &&
                !state.paused[server])
                return server;
        return std::nullopt;
    }

    // --- what the steps do ---

    void change(State& state, const Step& step) {
        switch (step.kind) {
            case Kind::Deliver:
                remove_one(state.queue, step.input);
                return run(state, step.input);
            case Kind::DeliverLate:
                remove_one(state.delayed, step.input);
                return run(state, step.input);
            case Kind::Tick:
            case Kind::Lag:
                --state.left.ticks;
                for (int process = 0; process < store_; ++process)
                    run(state,
                        Inputs::id_of(process, state.paused[process] ? Action::TickWhilePaused
                                                                     : Action::Tick));
                return;
            case Kind::Call:
                --state.left.calls;
                return run(state, step.input);
            case Kind::Campaign:
                --state.left.campaigns;
                return run(state, step.input);
            case Kind::Reconnect:
                state.cut.reset(step.process);
                return;
            case Kind::Resume:
                state.paused.reset(step.process);
                return state.queue.push_back(Inputs::id_of(step.process, Action::Wake));
            case Kind::Delay:
            case Kind::Duplicate:
                remove_one(state.queue, step.input);
                state.delayed.insert(std::ranges::lower_bound(state.delayed, step.input),
                                     step.input);
                if (step.kind == Kind::Duplicate) run(state, step.input);
                return;
            case Kind::Cut:
            case Kind::Failover:
                state.cut.set(step.process);
                std::erase_if(state.queue, [&](InputId id) { return is_lost(state, inputs_[id]); });
                if (step.kind == Kind::Failover) run(state, step.input);
                return;
            case Kind::Pause:
                state.paused.set(step.process);
                return;
            case Kind::Crash:
                std::erase(state.queue, Inputs::id_of(inputs_[step.input].to, Action::Sync));
                std::erase(state.delayed, Inputs::id_of(inputs_[step.input].to, Action::Sync));
                return run(state, step.input);
        }
    }

    static void remove_one(std::vector<InputId>& inputs, InputId id) {
        inputs.erase(std::ranges::find(inputs, id));
    }

    /// A cut parts a process only from the servers, which is the dangerous case: a deposed leader
    /// still hears its clients, and a former holder still reaches the store.
    bool is_lost(const State& state, const Input& input) const {
        return input.is_message() && ((state.cut[input.from] && is_server(input.to)) ||
                                      (state.cut[input.to] && is_server(input.from)));
    }

    /// Gives the input to its process. A server with unsynced writes always has one Sync under way.
    void run(State& state, InputId input) {
        const int process = inputs_[input].to;
        const bool was_expiring =
            is_server(process) && view<ServerView>(state, process).holder_expires;
        const auto [next, sent] = processes_.step(state.processes[process], input);
        state.processes[process] = next;
        for (const InputId message : sent)
            if (!is_lost(state, inputs_[message])) state.queue.push_back(message);
        if (process == store_) count_refused_writes(sent);
        if (!is_server(process)) return;
        const auto& server = view<ServerView>(state, process);
        const InputId sync = Inputs::id_of(process, Action::Sync);
        if (server.unsynced &&
            std::ranges::count(state.queue, sync) + std::ranges::count(state.delayed, sync) == 0)
            state.queue.push_back(sync);
        const GrantChecker before = state.checker;
        state.checker.check_table(server);
        if (state.checker.holder == before.holder) return;
        if (was_expiring) ++reached_.expired_holders;
        if (before.highest_token && server.holder.token) ++reached_.later_holders;
    }

    void count_refused_writes(std::span<const InputId> replies) {
        for (const InputId id : replies) {
            const auto& reply = std::get<wire::ResourceReply>(inputs_[id].content);
            const auto* write = std::get_if<wire::WriteReply>(&reply);
            if (write != nullptr && !write->accepted) ++reached_.refused_writes;
        }
    }

    void check(const State& state) {
        const ServerView* leader = nullptr;
        for (int process = 0; process < bounds_.servers; ++process) {
            const auto& server = view<ServerView>(state, process);
            if (!state.checker.is_in_charge(server)) continue;
            leader = &server;
            reached_.waiters = std::max(reached_.waiters, server.waiters);
            reached_.committing_term = std::max(reached_.committing_term, server.term);
        }
        for (int process = bounds_.servers; process < store_; ++process) {
            const auto& client = view<ClientView>(state, process);
            const std::string& name = inputs_.name_of(process);
            state.checker.check_belief(name, client);
            if (client.may_act) ++reached_.may_act;
            if (leader != nullptr && bounds_.checks_deadlines)
                GrantChecker::check_deadline(name, client, *leader);
            // With hold_max, a client leaves the end of a hold to the service.
            if (bounds_.hold_max == 0) state.checker.check_no_orphan(name, client);
            reached_.sessions = std::max(reached_.sessions, client.sessions);
        }
        reached_.writes = std::max(reached_.writes, view<StoreView>(state, store_).writes);
    }

    const Bounds bounds_;
    const int store_;  ///< the last process
    Reached& reached_;
    Inputs inputs_;
    Processes<ServiceView> processes_;
    /// One more than the most faults that a visit had left. It covers all visits with fewer.
    FingerprintMap visited_;
    std::vector<int> weights_;  ///< of a walk, by Kind
    std::vector<Step> choices_;
};

}  // namespace

Result search(const ServiceBounds& bounds) {
    return Explorer<ServiceWorld>::search(bounds, 6'000'000);
}

Result walk_service(std::uint64_t first_seed, int walks) {
    return Explorer<ServiceWorld>::walk(first_seed, walks, 1'000, [](Prng& prng) {
        return ServiceBounds{.servers = one_of(prng, {1, 1, 3, 3, 3, 4}),
                             .clients = one_of(prng, {1, 2, 2, 4, 5}),
                             .faults = 12,
                             .ticks = 14,
                             .calls = 10,
                             .writes = 3,
                             .lease = one_of(prng, {3, 3, 5}),
                             .hold_max = one_of(prng, {0, 0, 2, 4}),
                             .lock_delay = one_of(prng, {0, 0, 1}),
                             .checkpoint_every = one_of(prng, {0, 0, 1, 2}),
                             .snapshot_every = one_of(prng, {2, 6, 1'000}),
                             .renewals_kept = one_of(prng, {1, 2, 16}),
                             .tight_limits = prng.below(4) == 0,
                             .clock_percent = one_of(prng, {75, 75, 75, 100})};
    });
}

}  // namespace lockstep::test::small_worlds
