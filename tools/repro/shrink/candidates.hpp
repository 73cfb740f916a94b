#pragma once

#include "tools/repro/shrink/simpler.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

/// For the shrinkers only: removes things from a scenario and makes it simpler.
namespace lockstep::repro {

using scenario::Scenario;

/// Collects candidates. Drops those that are not valid scenarios, or equal to the original.
class Candidates {
public:
    /// Says whether a changed scenario can be run. Absent: may_follow().
    using IsValid = std::function<bool(const Scenario& changed)>;

    explicit Candidates(const Scenario& origin, IsValid is_valid = nullptr)
        : origin_(origin), is_valid_(std::move(is_valid)) {}
    const Scenario& origin() const { return origin_; }
    void offer(Scenario changed, std::string what, bool removal = false);
    std::vector<Candidate> take() { return std::move(all_); }

private:
    const Scenario& origin_;
    IsValid is_valid_;
    std::vector<Candidate> all_;
};

/// True if `changed` is valid. It may have what only a seed can draw (see scenario::check_pinned),
/// but only if `origin` has such values, too.
bool may_follow(const Scenario& origin, const Scenario& changed);

/// The parts of a cluster that can be removed one by one. A lock is removed with its resource.
enum class Member : std::uint8_t { Server, Client, Lock };
/// Returns the scenario without the member at that position. The members after it move up and get
/// the names of their new positions, in faults as well. Also removes faults that aim at the removed
/// member or wait for it.
Scenario without_member(const Scenario& scenario, Member member, std::uint32_t position);
/// The same for all clients or locks but those at these positions.
Scenario with_only(const Scenario& scenario, Member member, const std::vector<std::uint32_t>& kept);
Scenario with_sessions(Scenario scenario, std::uint32_t sessions);
/// Returns the scenario without the faults that start at or after `end`. Faults that last longer
/// are cut.
Scenario with_horizon(const Scenario& scenario, Duration end);

/// Returns simpler numbers below `n`, but not below `least`: `least` itself, about half of `n`, `n`
/// rounded down to one, two and more digits, and `n` with its second digit reduced by one.
std::vector<std::int64_t> smaller(std::int64_t n, std::int64_t least);
/// Returns only `n` rounded down to fewer digits.
std::vector<std::int64_t> rounder(std::int64_t n, std::int64_t least);

// The parts of simpler(). Each offers its candidates.
void without_faults(Candidates& to);
void without_members(Candidates& to);
void without_operations(Candidates& to);
void with_simpler_operations(Candidates& to);
void with_shorter_horizon(Candidates& to);
void with_simpler_faults(Candidates& to);
void with_plainer_settings(Candidates& to);
void with_simpler_numbers(Candidates& to);

}  // namespace lockstep::repro
