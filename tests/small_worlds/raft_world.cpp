#include "tests/small_worlds/explorer.hpp"
#include "tests/small_worlds/raft_checker.hpp"
#include "tests/small_worlds/replica_process.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <unordered_map>
#include <vector>

namespace lockstep::test::small_worlds {
namespace {

/// Three replicas on the worst network: each message that was ever sent may arrive at any time,
/// any number of times, or never.
class RaftWorld {
public:
    using Bounds = RaftBounds;
    struct State {
        std::array<StateId, replica_count> replicas{};
        Bounds left;
        RaftChecker checker;
        std::vector<InputId> messages;  ///< all that were ever sent, in ascending order
    };
    struct Step {
        InputId input;
        int Bounds::* cost = nullptr;  ///< the bound that it counts against
    };

    RaftWorld(const Bounds& bounds, Mode mode, Reached& reached)
        : bounds_(bounds),
          mode_(mode),
          reached_(reached),
          processes_(mode, inputs_,
                     [this](int self) { return std::make_unique<ReplicaProcess>(self, bounds_); }) {
    }

    std::vector<State> starts() {
        State state;
        state.left = bounds_;
        for (int replica = 0; replica < replica_count; ++replica)
            state.replicas[replica] = processes_.start(replica);
        take(state, {Inputs::id_of(0, Action::Campaign), &Bounds::campaigns});
        return {state};
    }

    /// No message has to arrive, so a state with more messages allows all that a state with fewer
    /// allows. This saves most states, in two ways.
    bool expand(const State& state, std::vector<Step>& steps) {
        // First, a state is known if it only lacks some messages of a visited state.
        auto& visited =
            visited_[StateReader().fingerprint(state.replicas, state.left, state.checker)];
        for (const std::vector<InputId>& messages : visited)
            if (std::ranges::includes(messages, state.messages)) return false;
        // Second, a delivery that only adds messages needs no alternatives.
        for (const InputId message : state.messages) {
            const Effect effect = effect_of(state, message);
            if (effect == Effect::ChangesReceiver) steps.push_back({message});
            if (effect == Effect::OnlyAddsMessages) {
                steps = {{message}};
                return true;
            }
        }
        std::erase_if(visited, [&](const auto& messages) {
            return std::ranges::includes(state.messages, messages);
        });
        visited.push_back(state.messages);
        list_actions(state, steps);
        return true;
    }

    /// With equal chances, old messages would crowd out all progress. So a walk prefers messages
    /// that have not arrived yet, and lets links and disks stall for a while.
    std::optional<Step> draw(const State& state, Prng& prng) {
        if (prng.below(20) == 0) draw_stalls(prng);
        choices_.clear();
        list_actions(state, choices_);
        for (const InputId message : in_flight_) choices_.push_back({message});
        if (!state.messages.empty() && !choices_.empty() && prng.below(10) == 0)
            return Step{state.messages[prng.below(state.messages.size())]};
        return draw_weighted(choices_, prng, [&](const Step& step) {
            const Input& input = inputs_[step.input];
            if (step.cost == nullptr) return stalled_[input.from][input.to] ? 1 : 400;
            if (step.cost == &Bounds::crashes) return 5;
            return step.cost == &Bounds::campaigns    ? 15
                   : step.cost == &Bounds::heartbeats ? 40
                                                      : 80;
        });
    }

    void take(State& state, const Step& step) {
        if (step.cost != nullptr) --(state.left.*step.cost);
        const int replica = inputs_[step.input].to;
        const auto [next, sent] = processes_.step(state.replicas[replica], step.input);
        state.replicas[replica] = next;
        for (const InputId message : sent) {
            const auto place = std::ranges::lower_bound(state.messages, message);
            if (place == state.messages.end() || *place != message)
                state.messages.insert(place, message);
        }
        if (mode_ == Mode::Walk) {
            std::erase(in_flight_, step.input);
            in_flight_.append_range(sent);
        }
        state.checker.check({&view(state, 0), &view(state, 1), &view(state, 2)}, replica);
        if (!state.checker.commits.empty())
            reached_.committing_term =
                std::max(reached_.committing_term, state.checker.commits.back().committed_in);
    }

    void check_second_histories() { processes_.check_second_histories(); }

    std::string describe(const Step& step) const { return inputs_.describe(step.input); }
    std::string describe() const {
        return fmt::format(
            "Three replicas: campaigns={} commands={} snapshots={} crashes={} "
            "entries_per_append={} slow_disks={} "
            "pre_vote={}\n"
            "Replica 1 campaigns first.",
            bounds_.campaigns, bounds_.commands, bounds_.snapshots, bounds_.crashes,
            bounds_.entries_per_append, bounds_.slow_disks, bounds_.pre_vote);
    }

private:
    enum class Effect : std::uint8_t { None, OnlyAddsMessages, ChangesReceiver };

    const ReplicaView& view(const State& state, int replica) const {
        return processes_.view(state.replicas[replica]);
    }

    Effect effect_of(const State& state, InputId message) {
        const StateId receiver = state.replicas[inputs_[message].to];
        try {
            const auto [next, sent] = processes_.step(receiver, message);
            if (next != receiver) return Effect::ChangesReceiver;
            for (const InputId answer : sent)
                if (!std::ranges::binary_search(state.messages, answer))
                    return Effect::OnlyAddsMessages;
            return Effect::None;
        } catch (const AssertionFailed&) {
            return Effect::ChangesReceiver;  // take() throws again, with this step in the story
        }
    }

    void list_actions(const State& state, std::vector<Step>& steps) {
        for (int replica = 0; replica < replica_count; ++replica) {
            const auto offer = [&](Action action, int Bounds::* cost) {
                if (state.left.*cost > 0) steps.push_back({Inputs::id_of(replica, action), cost});
            };
            const ReplicaView& now = view(state, replica);
            if (now.unsynced) steps.push_back({Inputs::id_of(replica, Action::Sync)});
            if (now.commit.value > now.log.base) offer(Action::Compact, &Bounds::snapshots);
            offer(Action::Crash, &Bounds::crashes);
            if (!now.leads) {
                offer(Action::Campaign, &Bounds::campaigns);
                continue;
            }
            offer(Action::Heartbeat, &Bounds::heartbeats);
            offer(Action::Propose, &Bounds::commands);
            if (state.left.reads > 0)
                steps.push_back({inputs_.id_of({replica, replica, state.checker.read_in(now.term)}),
                                 &Bounds::reads});
        }
    }

    /// Ends all stalls, which may lose the messages that they have held up, and begins new ones.
    void draw_stalls(Prng& prng) {
        if (prng.below(2) == 0)
            std::erase_if(in_flight_,
                          [&](InputId id) { return stalled_[inputs_[id].from][inputs_[id].to]; });
        const int isolated = one_of(prng, {0, 1, 2, -1, -1});  // -1: nobody
        for (int from = 0; from < replica_count; ++from)
            for (int to = 0; to < replica_count; ++to)
                stalled_[from][to] = (from == isolated) != (to == isolated) ||
                                     prng.below(isolated < 0 ? 4 : 12) == 0;
    }

    const Bounds bounds_;
    const Mode mode_;
    Reached& reached_;
    Inputs inputs_{{"replica 1", "replica 2", "replica 3"}};
    Processes<ReplicaView> processes_;
    /// For a search: the visited sets of messages, by the fingerprint of the rest of the state.
    std::unordered_map<std::uint64_t, std::vector<std::vector<InputId>>> visited_;
    // For a walk:
    std::vector<Step> choices_;
    std::vector<InputId> in_flight_;
    /// By sender and receiver. The link from a replica to itself stands for its disk.
    std::array<std::array<bool, replica_count>, replica_count> stalled_{};
};

}  // namespace

Result search(const RaftBounds& bounds) {
    return Explorer<RaftWorld>::search(bounds, bounds.max_states);
}

Result walk_raft(std::uint64_t first_seed, int walks) {
    return Explorer<RaftWorld>::walk(first_seed, walks, 250, [](Prng& prng) {
        return RaftBounds{.campaigns = one_of(prng, {3, 8, 12}),
                          .commands = one_of(prng, {2, 6, 12}),
                          .heartbeats = one_of(prng, {2, 10}),
                          .reads = one_of(prng, {0, 6}),
                          .snapshots = one_of(prng, {0, 4, 8}),
                          .crashes = one_of(prng, {0, 3}),
                          .entries_per_append = one_of(prng, {1, 2, 64}),
                          .slow_disks = prng.below(3) != 0,
                          .pre_vote = prng.below(3) == 0};
    });
}

}  // namespace lockstep::test::small_worlds
