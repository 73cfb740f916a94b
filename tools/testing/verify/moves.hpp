#pragma once

#include "sim/fiber.hpp"
#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/plan.hpp"
#include "tools/testing/common/records.hpp"
#include "tools/testing/common/update_checker.hpp"

#include <array>
#include <cstdint>
#include <unordered_map>

/// The terms in which a search steers the ideal world (docs/adr/0016-time-in-verify.md).
namespace lockstep::tools::testing {

class IdealLife;
struct IdealStrand;

enum class Fault : std::uint8_t {
    None,
    Crash,
    Pause,
    LostLease,  ///< the worker runs on, but its renewals fail
    Lost,       ///< the request never arrives; also a call of the lock service
    Refused,
    Unanswered,  ///< the request takes effect, but its answer is lost
    Late,        ///< the request arrives at any time, also after its timeout
};

inline constexpr std::array all_faults{Fault::Pause, Fault::Crash,   Fault::LostLease,
                                       Fault::Lost,  Fault::Refused, Fault::Unanswered,
                                       Fault::Late};

/// A set of faults, with the bits of Bounds::Kind.
using Faults = unsigned;
constexpr Faults only(Fault fault) {
    return (1U << static_cast<unsigned>(fault)) >> 1U;
}
static_assert(only(Fault::None) == 0 && only(Fault::Crash) == Bounds::Crash &&
              only(Fault::Late) == Bounds::LateRequest);

/// For a grant to end early, renewals must fail both before and after it.
inline constexpr std::uint32_t faults_of_an_early_loss = 2;

/// A bit for each worker.
using Workers = std::uint32_t;
inline constexpr Workers all_workers = ~Workers{0};

/// Something that can happen next.
struct Move {
    enum class What : std::uint8_t {
        Step,    ///< a strand's call takes effect, and its code runs on to the next call
        Expire,  ///< the lease of a life ends
        Tell,    ///< its stop tokens learn of that
        // These can wait for any time.
        Start,   ///< a turn
        Resume,  ///< after a pause
        Land,    ///< a late request
    };
    What what = What::Step;
    Actor worker = 0;
    Duration due{};
    IdealLife* life = nullptr;
    IdealStrand* strand = nullptr;
    Request* request = nullptr;
    Fault fault = Fault::None;
    Duration lasts{};  ///< the least time for which the fault lasts

    bool can_wait() const { return what >= What::Start; }
};

/// What a search decides in the middle of a move.
class Dice {
public:
    virtual ~Dice() = default;
    /// For Worker::random. `salt` depends only on what the worker has seen.
    virtual std::uint64_t pick(Actor worker, std::uint64_t count, bool in_loop,
                               std::uint64_t salt) = 0;
    virtual Duration latency(Actor /*worker*/) { return {}; }
    virtual Duration rest(Actor /*worker*/) { return {}; }  ///< before a turn
    /// By how much the tokens of the lock with this number rise.
    virtual Token token_step(std::uint32_t /*lock*/) { return 1; }
    /// A lock can be lost right after its grant. Otherwise, that takes half a lease.
    virtual bool ends_grants_early() const { return false; }
};

/// What any run has seen the workers do. Until they do it, more states are alike.
struct Habits {
    bool read_names = false;
    bool read_clocks = false;
    bool loop = false;
    bool observe = false;
    bool operator==(const Habits&) const = default;
};

/// What the runs of one search have in common.
struct SearchState {
    const Plan& plan;
    Setting setting{seconds(10)};
    Duration request_timeout = seconds(10);
    bool has_tasks = false;
    std::uint32_t rounds = 3;  ///< a call that comes more often in a turn is part of a loop
    Rules wanted = all_rules;
    Faults kinds = ~Faults{0};
    Duration skew{};
    Workers participants = all_workers;  ///< the others begin no turn before the faults are over
    /// For each IdealWorld::place_of() a step, the faults that have struck there in any run.
    std::unordered_map<std::uint64_t, Faults> injected{};
    Pace pace{};
    std::uint64_t most_fault_free_calls =
        0;  ///< the most calls without a fault that a goal has needed
    Evidence evidence{};
    Habits habits{};
    Duration longest_timer{};  ///< of the sleeps and limited waits that any run has seen
    sim::StackPool stacks{sim::StackPool::usual_size, sim::StackPool::wide_guard};
};

}  // namespace lockstep::tools::testing
