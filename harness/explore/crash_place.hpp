#pragma once

#include "harness/engine/crash_trap.hpp"
#include "harness/verdict/crash_kind.hpp"

namespace lockstep::harness {

/// Returns the function in which a child of this process died. The child was forked, so its code
/// has the same addresses here. Skips the C and C++ libraries, because abort() or memcpy() say
/// nothing about a bug. After a stack overflow, returns a function of the recursion.
CrashPlace crash_place(const CrashRecord& record);

}  // namespace lockstep::harness
