#pragma once

#include "tools/testing/common/life.hpp"
#include "tools/testing/verify/call_counter.hpp"
#include "tools/testing/verify/moves.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::tools::testing {

class IdealWorld;

struct IdealStrand final : Strand {
    /// What the strand waits for.
    enum class Call : std::uint8_t { None, Wake, Read, Change, Release, Acquire, Observe, Await };
    Call call = Call::None;
    Duration earliest{};
    Duration deadline = Duration::max();
    std::optional<Duration> ready_at;  ///< once the call could end before its deadline
    std::uint64_t ticket = 0;          ///< the order in which the calls were made
    const NamedLock* lock = nullptr;
    Token seen = no_token;
    const std::stop_token* cancel = nullptr;
    const std::function<bool()>* is_done = nullptr;

    Fault fault = Fault::None;  ///< of the request that has just got its turn
    Duration fault_lasts{};
    bool has_news = false;  ///< its last call has ended in this very step

    CallCounter calls;
    bool in_loop = false;
    bool is_task_of_loop = false;

    std::optional<sim::Fiber> fiber;  ///< last, because its end unwinds code that uses the others
};

/// A life in the ideal world. Each of its calls waits until the search moves it.
class IdealLife final : public Life {
public:
    IdealLife(IdealWorld& world, Actor worker);
    ~IdealLife() override;

    /// Begins a turn, or the exit if the workers have been told to stop.
    void start();
    void step(IdealStrand& strand, const Move& move);
    /// Unwinds all fibers.
    void die(bool by_crash);
    /// Adds a Step for each strand that can make one.
    void list(std::vector<Move>& moves);
    bool is_idle() const;
    /// True if its turn has just begun, and has done nothing yet that depends on the moment.
    bool has_begun_quietly() const;
    bool has_worked() const { return strands().front()->turn.has_worked; }
    IdealStrand& strand(std::size_t index) const;
    std::size_t strand_count() const { return strands().size(); }

    /// A worker is deterministic, so all that it has seen stands for its stacks and variables.
    /// `event` keeps equal values of different meaning apart.
    enum class Event : std::uint8_t { Step, Result, Failure, Request, Shared, Loss, Stop, Landing };
    void remember(Event event, std::uint64_t value = 0) {
        history_ = fold(spread(history_ + static_cast<std::uint64_t>(event)), value);
    }
    std::uint64_t digest(bool without_history = false) const;

    /// Returns what a late observe can tell, as positions in LockHistory::former.
    std::vector<std::size_t> earlier_states(const IdealStrand& strand) const;

    Duration lease_ends = Duration::max();  ///< unless it renews again
    bool is_cut_off = false;
    std::optional<Duration> paused_until;
    std::optional<Duration> tells_at;

private:
    using Call = IdealStrand::Call;

    std::unique_ptr<Strand> make_strand() override { return std::make_unique<IdealStrand>(); }
    void launch(Strand& strand, std::function<void()> body) override;
    void pass_time(Strand& strand, Duration time) override;
    bool await(Strand& strand, const std::function<bool()>& is_done, Duration limit) override;
    Token take(Strand& strand, const NamedLock& lock, Duration limit,
               const std::stop_token& cancel) override;
    void on_grant(Hold& hold) override;
    bool may_act(const Hold& hold) override { return !hold.lost; }
    void give_back(Strand& strand, Hold& hold) override;
    std::optional<Leader> follow(Strand& strand, const NamedLock& lock, Token seen, Duration limit,
                                 const std::stop_token& cancel) override;
    void before_request(Strand& strand, Request::Kind kind, std::string_view name,
                        std::uint64_t site) override;
    void post(Strand& strand, Request& request) override;
    bool exchange(Strand& strand, Request& request) override;
    void on_return(Strand& strand) override;
    void on_look(Look how) override;
    Duration local_time() override;
    Duration wall_time() override;
    std::uint64_t draw(std::uint64_t count) override;
    bool is_told_to_stop() const override;
    const std::string& name() const override;
    std::string new_id() override;

    void count(IdealStrand& strand, CallCounter::Named kind, std::string_view name,
               std::uint64_t site = 0);
    void count(IdealStrand& strand, CallCounter::Unnamed kind) const;
    void wait(IdealStrand& strand, Call call, Duration after = {},
              Duration limit = Duration::max());
    void fail(IdealStrand& strand, const char* text);
    void identify(Request& request);
    bool is_ready(const IdealStrand& strand) const;
    void resume(IdealStrand& strand);

    IdealWorld& world_;
    std::uint64_t history_ = 0;
    std::map<std::uint32_t, std::size_t> observed_;  ///< by lock: the changes that it has seen
    std::vector<std::uint64_t> sites_of_tasks_;      ///< in this turn
    bool always_looks_ = false;
    bool has_looked_ = false;  ///< in this turn
    bool shares_ = false;      ///< it may keep a reference to what is shared
};

}  // namespace lockstep::tools::testing
