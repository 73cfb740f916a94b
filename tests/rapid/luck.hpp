#pragma once

#include "tests/support/effort.hpp"
#include "tests/support/rapid.hpp"

#include <cstdint>

namespace lockstep::test {

/// Draws from RapidCheck, for a test whose next choice depends on the state so far. RapidCheck
/// shrinks each draw towards zero.
struct Luck {
    std::uint64_t below(std::uint64_t end) {
        return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::uint64_t>(0, end));
    }
    std::uint64_t next() { return below(UINT64_MAX); }
};

/// Checks so many cases, whatever RC_PARAMS says, because most cases lack the rare coincidence.
/// Without LOCKSTEP_ALL_CASES, checks only a tenth of `cases`.
template <class Play>
void check_with_luck(int cases, Play play) {
    rc::detail::TestParams params = rc::detail::configuration().testParams;
    params.maxSuccess = few_or_all(cases / 10, cases);
    const auto one_case = [&] {
        Luck luck;  // NOLINT(misc-const-correctness): most tests take it by reference
        play(luck);
    };
    check_property("drawn choices", one_case, params);
}

}  // namespace lockstep::test
