#pragma once

#include "tools/testing/verify/ideal_world.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::own {

/// The inputs of a QuietRun. An experiment compares two runs that differ in one of them.
struct Conditions {
    Workers cast = all_workers;
    std::optional<IdealWorld::Contest> contest{};
    Token token_step = 1;
    Duration clocks_ahead{};
    std::uint64_t ids_before = 0;
    /// This fault strikes the step with this number, and then its worker crashes.
    Fault fault = Fault::None;
    std::uint64_t struck_step = 0;
};

/// Runs a few turns of each worker, and always takes the earliest move. No promise is checked. The
/// constructor makes the whole run.
class QuietRun final : Dice {
public:
    QuietRun(const Plan& plan, const Setting& setting, const Conditions& conditions);

    const Run& operator*() const { return world_; }
    const Run* operator->() const { return &world_; }
    std::uint64_t step_of(const Request& request) const { return steps_.at(request.number - 1); }
    std::uint64_t trace() const { return world_.trace(); }

private:
    /// A worker's n-th call of random(count) has the same result in each run, so runs can be
    /// compared.
    std::uint64_t pick(Actor worker, std::uint64_t count, bool /*in_loop*/,
                       std::uint64_t /*salt*/) override {
        return hash_words(worker, ++draws_[{worker, count}]) % count;
    }
    Duration rest(Actor /*worker*/) override { return milliseconds(500); }
    Token token_step(std::uint32_t /*lock*/) override { return token_step_; }

    const Token token_step_;
    std::map<std::pair<Actor, std::uint64_t>, std::uint64_t> draws_;
    std::vector<std::uint64_t> steps_;
    Ground ground_;
    IdealWorld world_{ground_, *this, UINT64_MAX};
};

}  // namespace lockstep::own
