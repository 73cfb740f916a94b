#pragma once

#include "sim/fiber_debugger.hpp"
#include "tools/testing/common/run.hpp"
#include "tools/testing/verify/ideal_life.hpp"
#include "tools/testing/verify/moves.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace lockstep::tools::testing {

/// One run of the workers against a lock service that is nothing but its contract. A search plays
/// moves of its choice, and then lets the run end calmly.
class IdealWorld final : public Run {
public:
    IdealWorld(SearchState& common, Dice& dice, std::uint64_t turns);
    ~IdealWorld() override;
    IdealWorld(const IdealWorld&) = delete;
    IdealWorld& operator=(const IdealWorld&) = delete;

    Duration now() const override { return now_; }
    bool has_failed() const { return !violations().empty(); }

    /// Returns all that can happen next without a further fault. Valid until the next call.
    std::vector<Move>& moves();
    static const Move& earliest(const std::vector<Move>& moves);
    /// True if this fault can strike instead of, or within, the step.
    bool can_inject(const Move& step, Fault fault) const;
    void play(const Move& move);
    /// Stands for the step's call in the code of its kind of worker, and for its round.
    std::uint64_t place_of(const Move& step) const;
    /// Stands for the step's call and the one before it, in any round.
    std::uint64_t path_of(const Move& step) const;
    /// True until each fault is over, and each late request has arrived.
    bool has_trouble() const;
    /// Equal for two runs that have the same futures. Call `moves` first. A test plants a bug by
    /// leaving out what the workers have seen.
    std::uint64_t digest(bool without_histories = false) const;
    /// A hash of what the workers have asked for. It differs if they are not deterministic.
    std::uint64_t trace() const { return trace_; }
    /// True if the worker is idle and has never run, and the same holds of an earlier one of its
    /// kind.
    bool has_fresh_twin(Actor worker) const;
    const IdealLife* life_of(Actor worker) const { return machines_[worker].life; }
    std::uint64_t steps() const { return steps_; }
    std::uint64_t faults() const { return faults_; }
    std::vector<sim::NamedFiber> fibers() const;

    /// From now on, there are no faults, and the earliest move comes first.
    void stop_faults();
    /// Returns false if nothing can happen, or if the run has failed.
    bool play_without_faults();
    /// Lets the faults end and the workers make so many more calls. Then judges the end.
    void finish(std::uint64_t fault_free_calls);
    /// Ends a run whose future is known. That is quicker than unwinding its workers.
    void cut_short();

    /// A longer run with so many calls after the faults has missed the same goal. Zero: not tried.
    std::uint64_t calls_in_vain = 0;
    Workers participants;       ///< the workers that may begin a turn
    bool is_measuring = false;  ///< this run gives the Pace
    /// May give a fault to a step after the workers were told to stop.
    std::function<void(Move& step)> after_stop;
    /// Is called before each move and at each objection.
    std::function<void(const Violation* violation)> watcher;

    // For IdealLife.
    SearchState& search;
    bool is_stopping() const { return phase_ == Phase::Stopping; }
    std::uint64_t kind_of(Actor worker) const;
    Duration latency(Actor worker) {
        return phase_ == Phase::Steered ? dice_.latency(worker) : Duration();
    }
    std::uint64_t pick(Actor worker, std::uint64_t count, bool in_loop, std::uint64_t salt);
    std::uint64_t next_ticket() { return ++tickets_; }
    /// Each lock counts by itself, so the tokens of two locks can be equal or in any order.
    Token next_token(const NamedLock& lock);
    struct LockHistory {
        Token last_token = no_token;
        std::vector<const Hold*> former{};  ///< the holder before each change; null: it was free
        std::uint64_t hash = 0;             ///< of its name
    };
    LockHistory& history_of(const NamedLock& lock);
    /// How far the worker's wall clock is ahead. The search decides that when it is first read.
    Duration lead_of_clock(Actor worker);
    Duration read_clock();
    void trace(std::uint64_t word) { trace_ = fold(trace_, word); }
    const Hold* holder_of(const NamedLock& lock) const {
        return lock.number < table_.size() ? table_[lock.number].hold : nullptr;
    }
    void grant(Hold& hold, IdealLife& life);
    void take_back(const Hold& hold);
    void send(Request& request, Fault fault, Duration delay, bool is_async);
    void land(Request& request);
    std::uint64_t digest_of_shared() const;
    void on_shared_by(std::uint64_t history) { shared_order_ = hash_words(shared_order_, history); }

private:
    enum class Phase : std::uint8_t { Steered, FaultFree, Stopping };
    struct Machine {
        IdealLife* life = nullptr;  ///< null before its start, and after a crash
        bool has_run = false;
        bool is_resting = true;
        bool has_exited = false;
        Duration starts_at{};
        Duration fault_free_rest{};
        std::optional<Duration> lead_of_clock{};
    };
    struct Entry {
        Hold* hold = nullptr;
        IdealLife* life = nullptr;
    };
    struct Flight {
        Request* request;
        IdealLife* life;
        Duration arrives;
    };

    void on_violation(const Violation& violation) override;
    void start(Actor worker);
    Duration shortest_grant() const;
    void inject(const Move& move);
    void resume(IdealLife& life);
    void expire(IdealLife& life);
    void rest_if_idle(Actor worker);
    bool holds_a_lock(const IdealLife& life) const;
    void on_change_of(const NamedLock& lock);
    const Hold* only_lock_to_lose(const IdealLife& life);
    void finish_after_last_fault();

    Dice& dice_;
    Phase phase_ = Phase::Steered;
    std::uint64_t turns_left_;
    Duration now_;
    bool clock_was_read_ = false;  ///< in this step
    std::uint64_t tickets_ = 0;
    std::uint64_t steps_ = 0;
    std::uint64_t faults_ = 0;
    std::uint64_t trace_ = 0;
    std::uint64_t shared_order_ = 0;
    std::vector<Move> moves_;
    std::vector<Machine> machines_;
    std::vector<Entry> table_;            ///< index: NamedLock::number
    std::vector<LockHistory> histories_;  ///< likewise
    std::vector<Flight> flights_;
    std::vector<std::unique_ptr<IdealLife>> lives_;
    std::vector<IdealLife*> ghosts_;  ///< dead, but their leases still run
};

}  // namespace lockstep::tools::testing
