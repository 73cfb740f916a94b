#pragma once

#include "extras/real/verify/model/observed.hpp"

#include <array>
#include <cstdint>

/// What moves a case back in its lane. See Priority::rank.
namespace lockstep::real::verify {

/// Each further request of one shape is so much less likely to show something new.
inline constexpr std::uint32_t per_occurrence = 10;
inline constexpr std::uint32_t behind_all_occurrences = 1'000'000;
/// A fault that differs little from one at the same request, or a run with one copy of the service.
inline constexpr std::uint32_t second_choice = 2;
/// A further fault at a request that the first run has, too.
inline constexpr std::uint32_t usual_request = 5;
/// Added to the rank of less promising infrastructure faults, so that they run late. These faults
/// are slow to simulate, and mostly find the same bugs as a lost request.
inline constexpr std::uint32_t of_infrastructure = 100 * per_occurrence;
/// The search tries this many ordinary outages for every silent outage, short outage or restart. An
/// ordinary outage is long and refuses connections.
inline constexpr std::uint32_t outages_per_variant = 3;
/// If several instances of a program run, a wrong clock mostly finds the same bugs in each. So each
/// further instance adds this much to the rank of the fault, which then runs later.
inline constexpr std::uint32_t per_further_copy = 4;

// Of interleavings.
inline constexpr std::uint32_t per_swap = 2;
inline constexpr std::uint32_t swap_with_long_wait = 2;
inline constexpr std::uint32_t swap_of_other_data = 5;
inline constexpr std::uint32_t swap_after_fault = 8;
inline constexpr std::uint32_t swap_before_its_cause = 20;
/// For a fault in an interleaving: for each swap, and for each step of Relevance.
inline constexpr std::uint32_t per_step_in_interleaving = 4;
/// The order without a swap is nearly that of the first run, so it counts as so many.
inline constexpr std::uint32_t swaps_of_usual_order = 3;

inline std::uint32_t rank_of(Relevance relevance) {
    constexpr std::array<std::uint32_t, 4> ranks{0, 1, 4, 50 * per_occurrence};
    return ranks.at(static_cast<std::size_t>(relevance));
}

/// Kills have found the most bugs, and waits cost the most runs.
inline std::uint32_t rank_of(FaultKind kind) {
    using enum FaultKind;
    if (is_of_infrastructure(kind)) return of_infrastructure;
    return kind == Kill ? 0 : kind == LostRequest || kind == LostReply || kind == Pause ? 2 : 3;
}

}  // namespace lockstep::real::verify
