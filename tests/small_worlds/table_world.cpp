#include "properties/audit/table_audit.hpp"
#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/explorer.hpp"
#include "tests/small_worlds/fingerprint.hpp"
#include "tests/small_worlds/fingerprint_map.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::test::small_worlds {
namespace {

/// The real lock table beside its reference model. Each request that a client has sent, and each
/// command of a timer, may reach the log at any time, any number of times, or never.
class TableWorld {
public:
    using Bounds = TableBounds;
    struct Request {
        lock::Command command;  ///< an Acquire or a Release
        bool answered = false;
        FencingToken granted{};
    };
    struct Session {
        RequestSeq mark{1};             ///< of its last request
        std::vector<Request> requests;  ///< by seq, from 1 on
    };
    struct State {
        lock::Table table;
        audit::LockModel model;
        std::vector<Session> sessions;  ///< by id, from 1 on
    };
    enum class Kind : std::uint8_t { Send, Apply, Restore };
    struct Step {
        Kind kind;
        lock::Command command{};
    };

    TableWorld(Bounds bounds, Mode, Reached& reached)
        : bounds_(std::move(bounds)), reached_(reached) {}

    std::vector<State> starts() {
        State state;
        state.sessions.resize(bounds_.requests.size());
        for (SessionId id(1); id.value <= state.sessions.size(); id = id.next())
            take(state, {Kind::Apply, opening_of(id)});
        return {state};
    }

    bool expand(const State& state, std::vector<Step>& steps) {
        const std::uint32_t future = bounds_.compares_histories ? hash_of_successors(state) | 1 : 1;
        const std::uint32_t earlier = std::exchange(visited_[fingerprint(state)], future);
        SMALL_WORLD_DEMAND("complete-fingerprint", earlier == 0 || earlier == future,
                           "another history has the same fingerprint, but other successors. "
                           "Add what tells them apart to tests/small_worlds/fingerprint.hpp");
        if (earlier != 0) return false;
        check(state);
        list_steps(state, steps);
        return true;
    }

    std::optional<Step> draw(const State& state, Prng& prng) {
        check(state);
        choices_.clear();
        list_steps(state, choices_);
        // Queues grow only if acquires are more common than all that ends them.
        return draw_weighted(choices_, prng, [](const Step& step) {
            if (step.kind != Kind::Apply) return step.kind == Kind::Restore ? 40 : 4;
            if (std::holds_alternative<lock::Acquire>(step.command) ||
                std::holds_alternative<lock::Release>(step.command))
                return 16;
            return std::holds_alternative<lock::Cancel>(step.command) ? 4 : 1;
        });
    }

    void take(State& state, const Step& step) {
        if (step.kind == Kind::Restore) audit::restore_table(state.table, {});
        if (step.kind == Kind::Apply) apply(state, step.command);
        const auto note = [&](const auto& request) {
            if constexpr (requires { request.mark; }) {
                Session& session = state.sessions[request.session.value - 1];
                if (step.kind == Kind::Apply) {
                    session.requests[request.seq.value - 1].answered = true;
                } else {
                    session.mark = request.mark;
                    session.requests.push_back({request});
                }
            }
        };
        std::visit(note, step.command);
    }

    static std::string describe(const Step& step) {
        if (step.kind == Kind::Restore) return "the table is restored from its snapshot";
        return (step.kind == Kind::Send ? "a client sends: " : "the table applies: ") +
               lock::to_string(step.command);
    }
    std::string describe() const {
        return fmt::format("A lock table in term {}. Its first entries have opened {} sessions.",
                           term.value, bounds_.requests.size());
    }

private:
    static constexpr Term term{2};
    static constexpr std::uint32_t clients = 3;  ///< further sessions belong to the same clients

    static lock::Open opening_of(SessionId id) {
        return {Nonce(id.value), seconds(1), NodeId((id.value - 1) % clients + 1)};
    }

    void apply(State& state, const lock::Command& command) {
        const LogIndex index = state.table.applied().next();
        state.table.apply(command, index, term, outcome_);
        audit::compare_answers(command, outcome_, state.model.apply(command, index, term),
                               state.model);
        for (const audit::LockModel::Hold& hold : state.model.holds)
            state.sessions[hold.by.session.value - 1].requests[hold.by.seq.value - 1].granted =
                hold.token;
    }

    void check(const State& state) {
        audit::compare_states(state.table, state.model);
        reached_.waiters = std::max(reached_.waiters, state.table.waiters(LockId(1)));
        reached_.sessions = std::max<std::size_t>(
            reached_.sessions, std::ranges::count(state.model.sessions, NodeId(1),
                                                  &audit::LockModel::Session::client));
    }

    static std::uint64_t fingerprint(const State& state) {
        StateReader reader;
        reader.renumbers = true;
        const audit::LockModel& model = state.model;
        // The order of the model's answers has no meaning, so their fingerprints are added up.
        std::uint64_t answers = 0;
        for (audit::LockModel::Answer answer : model.answers) {
            answer.token = {};  // the token is that of a request in `state.sessions`
            answers += StateReader().fingerprint(answer);
        }
        return reader.fingerprint(state.sessions, state.table, answers, model.sessions, model.ended,
                                  model.holds, model.waits, model.delays, model.checkpoints);
    }

    std::uint32_t hash_of_successors(const State& state) {
        std::vector<Step> steps;
        list_steps(state, steps);
        std::uint64_t hash = 0;
        State next;
        for (const Step& step : steps) {
            next = state;
            take(next, step);
            hash = fold(hash, fingerprint(next));
        }
        return static_cast<std::uint32_t>(hash);
    }

    void list_steps(const State& state, std::vector<Step>& steps) const {
        const auto offer = [&](lock::Command command) {
            steps.push_back({Kind::Apply, std::move(command)});
        };
        steps.push_back({Kind::Restore});
        for (SessionId id(1); id.value <= state.sessions.size(); id = id.next()) {
            const Session& session = state.sessions[id.value - 1];
            const std::size_t most = bounds_.requests[id.value - 1];
            for (const Request& request : session.requests) {
                offer(request.command);
                const auto* acquire = std::get_if<lock::Acquire>(&request.command);
                if (acquire == nullptr) continue;
                offer(lock::Cancel{id, acquire->seq, acquire->mark, acquire->lock});
                if (!request.granted) continue;
                offer(lock::EndHold{acquire->lock, request.granted, term});
                offer(lock::EndDelay{acquire->lock, request.granted, term});
            }
            if (state.table.live(id) && session.requests.size() < most)
                list_new_requests(id, session, steps);
            offer(opening_of(id));
            offer(lock::Close{id, RequestSeq(most + 1)});
            offer(lock::Expire{id, term, seconds(1)});
            if (!state.table.live(id)) continue;
            offer(lock::Expire{id, term});
            offer(lock::Expire{id, term.prev()});  // from a deposed leader
        }
    }

    void list_new_requests(SessionId id, const Session& session, std::vector<Step>& steps) const {
        const RequestSeq seq(session.requests.size() + 1);
        for (RequestSeq mark = session.mark;; mark = mark.next()) {
            for (LockId lock(1); lock.value <= bounds_.locks; lock = lock.next()) {
                steps.push_back({Kind::Send, lock::Acquire{id, seq, mark, lock, false}});
                // To save states, only every second session also asks without waiting.
                if (id.value % 2 == 0)
                    steps.push_back({Kind::Send, lock::Acquire{id, seq, mark, lock, true}});
            }
            for (const Request& request : session.requests) {
                if (!request.granted) continue;
                const LockId lock = std::get<lock::Acquire>(request.command).lock;
                steps.push_back({Kind::Send, lock::Release{id, seq, mark, lock, request.granted}});
            }
            // A client's mark passes only requests that have an answer.
            if (mark == seq || !session.requests[mark.value - 1].answered) return;
        }
    }

    const Bounds bounds_;
    Reached& reached_;
    FingerprintMap visited_;  ///< 1, or an odd hash of the successors
    lock::Outcome outcome_;
    std::vector<Step> choices_;
};

}  // namespace

Result search(const TableBounds& bounds) {
    return Explorer<TableWorld>::search(bounds, 2'000'000);
}

Result walk_table(std::uint64_t first_seed, int walks) {
    return Explorer<TableWorld>::walk(first_seed, walks, 100, [](Prng& prng) {
        const int sessions = one_of(prng, {2, 4, 6, 7});
        return TableBounds{std::vector<std::size_t>(sessions, one_of(prng, {2, 4, 8})),
                           static_cast<std::uint32_t>(one_of(prng, {1, 1, 2, 3}))};
    });
}

}  // namespace lockstep::test::small_worlds
