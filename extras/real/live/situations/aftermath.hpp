#pragma once

#include "extras/real/engine/verdict.hpp"
#include "extras/real/live/situations/stage.hpp"

/// What follows the script of each situation.
namespace lockstep::real::live {

/// Ends all faults. Each disturbed client must then take the lock again, and keep a new client out
/// for longer than a lease. Then that new client must get the lock. May throw Curtain.
Verdict work_again(Stage& stage);

/// Finds out with a new client why a waiter is stuck, and adds that to the verdict.
void examine_stuck(Stage& stage, Verdict& verdict);

/// For a hold that began after the faults, and was lost all the same.
Verdict lost_afterwards(const Trace& trace, const Setup& setup, const Hold& hold);
/// For a client that does not get the lock, although a new client did.
Verdict used_client_fails(const Client& client);

}  // namespace lockstep::real::live
