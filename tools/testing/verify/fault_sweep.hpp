#pragma once

#include "tools/testing/verify/ideal_world.hpp"
#include "tools/testing/verify/runner.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

/// Single faults for the calls that the search of all orders has not struck: those in the later
/// rounds of a loop, in later turns, and after the stop. Each run takes the calm order, and has one
/// fault. So "each call has met each fault" is counted, and does not rest on where a search ended.
class FaultSweep final : public Script {
public:
    /// A step of the calm run.
    struct Step {
        std::uint64_t number = 0;  ///< among all steps before the stop, or among those after it
        bool after_stop = false;
        bool in_loop = false;
        std::uint64_t place = 0;  ///< see IdealWorld::place_of()
        std::uint64_t path = 0;   ///< see IdealWorld::path_of()
        Faults possible = 0;
        bool is_late = false;  ///< after the first turn, or beyond the reach of the first run
    };
    struct Injection {
        std::uint64_t step = 0;
        bool after_stop = false;
        Fault fault = Fault::None;  ///< None: the run only looks that far
        std::uint64_t length = 0;   ///< which of the fault's lengths
    };

    explicit FaultSweep(SearchState& search);

    /// After a run without a strike: its first step at each place that has not met all faults.
    /// Steps outside of loops come first, then the last rounds, and then rounds all over the loops.
    std::vector<Step> open_steps() const;
    /// The run without a fault that goes on for hundreds of turns.
    Injection far_look() const;
    /// After that run: the late steps that take a path for the first time.
    std::vector<Step> late_steps() const;
    /// Returns the runs that the step still needs.
    std::vector<Injection> injections_at(const Step& step) const;
    void aim(const Injection& injection) { injection_ = injection; }
    /// Aims at the run of that name. Returns false if it is no such name.
    bool repeat(std::string_view name);

    std::uint64_t rewind() override;
    bool steer(IdealWorld& world) override;
    std::string name() const override;
    std::uint64_t pick(Actor /*worker*/, std::uint64_t count, bool /*in_loop*/,
                       std::uint64_t salt) override {
        return salt % count;
    }

private:
    void on_step(const IdealWorld& world, Move& step, bool after_stop);
    Faults missing_at(const Step& step) const;
    Duration length_of(const Injection& injection) const;

    SearchState& search_;
    const std::uint64_t reach_;  ///< so many steps cover a turn of each kind of worker
    Injection injection_;
    std::vector<Step> steps_;
    std::uint64_t steps_before_stop_ = 0;
    std::uint64_t steps_after_stop_ = 0;
};

}  // namespace lockstep::tools::testing
