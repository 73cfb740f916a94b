#pragma once

#include "extras/real/live/situations/stage.hpp"

/// Tests that a server keeps its locks through a kill. A holder that asks the server before each
/// write hides that the server forgets. A paused one neither asks nor releases, so only the server
/// can end its lease early.
namespace lockstep::real::live {

/// Restarts the server with a new grant, with a renewed one, and with a free lock. Needs three
/// clients and a free lock. The text of a pass is a remark to append to the row.
Verdict restart_in_each_state(Stage& stage);

/// Looks for a lease that ended early after a kill of the server, while its holder was paused.
Verdict judge_durability(const Trace& trace, const Setup& setup);

}  // namespace lockstep::real::live
