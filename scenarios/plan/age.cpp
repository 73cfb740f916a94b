#include "scenarios/plan/age.hpp"

#include "core/base/prng.hpp"
#include "core/raft/types.hpp"

#include <algorithm>

namespace lockstep::scenario {

bool Age::is_old(NodeId process, std::uint64_t life) const {
    if (age_ == 0) return false;
    const std::uint64_t run = hash_words(seed_, hash_name("age/mixed"));
    return run % 3 != 0 || hash_words(run, process.value, life) % 2 == 0;
}

/// The distance is at most 2 to the power of `doublings`, and short distances are likelier.
std::uint64_t Age::below_age(std::uint64_t stream, std::uint64_t doublings) const {
    Prng prng(hash_words(seed_, stream));
    const std::uint64_t reach = std::uint64_t{1} << prng.below(doublings + 1);
    return age_ - std::min(age_, 1 + prng.below(reach));
}

Duration Age::uptime(NodeId process, std::uint64_t life) const {
    constexpr std::uint64_t usual_ms = 1'000'000'000;
    constexpr std::uint64_t ten_years_ms = 315'360'000'000;
    if (age_ <= usual_ms || !is_old(process, life)) return {};
    Prng prng(hash_words(seed_, hash_name("age/uptime"), process.value, life));
    const Duration reach = seconds(20) / (std::int64_t{1} << prng.below(5));
    return milliseconds(static_cast<std::int64_t>(std::min(age_, ten_years_ms))) -
           prng.between(Duration(), reach);
}

std::uint64_t Age::counters(NodeId process, std::uint64_t life) const {
    if (!is_old(process, life)) return 0;
    return below_age(hash_words(hash_name("age/counters"), process.value, life), 7);
}

LogIndex Age::first_index() const {
    return LogIndex(std::max<std::uint64_t>(below_age(hash_name("age/index"), 7), 1));
}

raft::Stored Age::with_term(raft::Stored first) const {
    first.hard.term = std::max(first.hard.term, Term(below_age(hash_name("age/term"), 3)));
    return first;
}

}  // namespace lockstep::scenario
