#pragma once

#include "core/base/prng.hpp"

namespace lockstep::audit {

/// Gives random writes to a log file on a disk of its own, whose syncs end in any order or fail.
/// Then it damages the file and opens it again. No property judges that, because damage excuses
/// them.
void play_log_file(Prng& luck);

}  // namespace lockstep::audit
