#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/verdict.hpp"
#include "extras/real/live/situations/situations.hpp"
#include "extras/real/live/situations/stage.hpp"

#include <cstdint>

/// The scripts of the situations. In each, client a gets the lock first, and client b is the next
/// to want it.
namespace lockstep::real::live::scripts {

// holders.cpp
Verdict calm(Stage& stage);
Verdict long_hold(Stage& stage);
Verdict pause_holder(Stage& stage, bool is_free_again);
Verdict late_release(Stage& stage);
/// The holder still reaches the servers before `first_server`.
Verdict cut_holder(Stage& stage, std::size_t first_server);
Verdict stall_holder(Stage& stage);
Verdict kill_holder(Stage& stage);
Verdict reset_holder(Stage& stage);
Verdict wrong_clock(Stage& stage);

// waiters.cpp
enum class Leaving : std::uint8_t { GivesUp, Dies, Expires };
Verdict waiter_leaves(Stage& stage, Leaving how);
Verdict pause_waiter(Stage& stage);
Verdict reset_waiter(Stage& stage);
Verdict two_waiters(Stage& stage);
Verdict reader_leaves(Stage& stage, bool dies);

// timers.cpp
Verdict release_at_renewal(Stage& stage);
Verdict grant_at_timeout(Stage& stage);

// outages.cpp
enum class Outage : std::uint8_t { CutOff, ServersKilled, ServersPaused };
Verdict restart(Stage& stage);
Verdict outage(Stage& stage, Outage how);
Verdict lose_server(Stage& stage, bool is_leader, Signal signal);

// messages.cpp
Verdict disturb_message(Stage& stage, Trap trap, const Target& target, bool is_forced);
/// Leads a client through the phase until the trap has caught its step, and returns that client.
/// Ends the situation if the step does not come.
Client& reach_step(Stage& stage, const Trap& trap, Phase phase);

// mishaps.cpp
Verdict strike_at_step(Stage& stage, Mishap mishap, Trap trap, const Target& target);

// steps.cpp: what several scripts do.

/// Lets a take the lock, and b wait for it. Ends the situation if that state does not last.
void hold_and_wait(Stage& stage);
bool has_lease(const Stage& stage);
/// How long to wait for the lock of a silent holder.
Duration longest_takeover(const Stage& stage);
Verdict without_takeover(const Stage& stage, const char* fault);
Verdict still_taken(const Stage& stage);
Verdict passed_by_holder(Stage& stage);
/// Returns the verdict, or a worse one if a client that no fault has hit was told of a loss.
Verdict unless_lost(Stage& stage, Verdict verdict);
/// Adds whether client a has kept its first lock through this fault, which left it time to renew.
Verdict with_survival(Stage& stage, Verdict verdict, const char* fault);
/// Lets a waiter give up. Returns false if it went on waiting, and had to be shut down.
bool give_up(Stage& stage, Client& client);
/// Lets the holder keep the lock until the leases of silent clients are over, or the lock moves.
void outlast_lease(Stage& stage, const Client& holder);
/// Lets the holder release while nobody waits, and then `next` take the lock. Its first attempt
/// must succeed, however rarely it polls.
Verdict take_after_release(Stage& stage, Client& holder, Client& next);
/// Lets the holder release, ends all faults, and judges how long the lock then stays unused.
/// `leases` is the number of leases for which the fault may have left an entry in the way.
Verdict hand_over(Stage& stage, Client& holder, std::int64_t leases);

}  // namespace lockstep::real::live::scripts
