#pragma once

#include "core/base/prng.hpp"
#include "tools/testing/verify/runner.hpp"

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::tools::testing {

/// A long run with drawn delays, in which a fault can strike at each call.
class RandomRun final : public Script {
public:
    /// `faults` is the bound of the search of all orders. This run has more, unless it is zero.
    RandomRun(SearchState& search, std::uint64_t number, std::uint32_t faults);

    /// After the run has failed, leaves out the faults that the failure does not need. Returns the
    /// run that remains. Stops early at a run with at most `few_enough` faults.
    std::unique_ptr<IdealWorld> shrink(Runner& runner, std::unique_ptr<IdealWorld> failed,
                                       std::uint64_t few_enough = 0);

    std::uint64_t rewind() override;
    bool steer(IdealWorld& world) override;
    std::string name() const override { return std::to_string(number_); }
    std::uint64_t pick(Actor worker, std::uint64_t count, bool in_loop,
                       std::uint64_t salt) override;
    Duration latency(Actor worker) override;
    Duration rest(Actor worker) override;
    Token token_step(std::uint32_t lock) override;
    bool ends_grants_early() const override { return ends_grants_early_; }

private:
    /// A fault at the n-th call of one kind. That keeps its meaning best if other faults are gone.
    struct Placed {
        std::uint64_t call;
        std::uint32_t nth;
        Fault fault;
        Duration lasts;
    };
    /// Each worker has its own numbers, so that it changes little if another one's fault is gone.
    struct Randomness {
        Prng times;
        Prng picks;
        Fault outage = Fault::None;  ///< the fault of its last request
    };

    struct Shrinking;

    std::uint64_t kind_of_call(const IdealStrand& strand);
    bool fails_with(Shrinking& now, std::vector<Placed> faults, std::uint64_t timing);
    void leave_out_chunks(Shrinking& now, bool uses_landmarks);
    void leave_out_each(Shrinking& now);
    void draw_fault(const IdealWorld& world, Move& move);
    Duration draw_length(Fault fault);

    SearchState& search_;
    const std::uint64_t number_;
    const bool ends_grants_early_;
    std::uint64_t length_ = 0;  ///< in steps
    std::uint64_t rarity_ = 0;  ///< one step in so many meets a fault
    /// In most runs, a long loop must not use up the faults of the calls after it.
    std::uint64_t rarity_in_loops_ = 0;
    std::uint64_t kinds_ = 0;  ///< a bit for each fault that this run has
    bool has_outages_ = false;
    Duration longest_latency_;
    Duration longest_rest_;

    Prng faults_{0};
    std::vector<Randomness> random_;
    std::vector<std::pair<std::uint64_t, std::uint32_t>> calls_;  ///< sorted kinds, with counts
    std::vector<Placed> placed_;
    bool is_placed_ = false;  ///< the faults are those of `placed_`, and not drawn
    std::uint64_t timing_ = 0;
    /// Calls are counted from the last one with a new name. So a fault stays at its piece of work
    /// when earlier faults, and their retries, are gone. That fails if the names have ids.
    bool uses_landmarks_ = false;
    std::set<std::uint64_t> names_;
    std::uint64_t landmark_ = 0;
};

}  // namespace lockstep::tools::testing
