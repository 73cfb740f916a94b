#pragma once

#include <string_view>

namespace lockstep::harness {

/// Returns the kind of bug that breaks this promise of an audit (AUDIT-1, HTTP-1), or "". The words
/// must be true whatever bug broke the promise.
std::string_view bug_behind_audit(std::string_view promise);

}  // namespace lockstep::harness
