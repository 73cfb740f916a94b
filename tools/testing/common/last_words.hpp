#pragma once

#include <functional>
#include <string>

namespace lockstep::tools::testing {

/// Calls `runs`, which runs the user's code. If that ends by a fatal signal or an exception, prints
/// what `tell` returns, and names a stack overflow. The test framework then reports the failure as
/// usual. Also ends a worker that computes for ever without a call.
void with_last_words(const std::function<std::string()>& tell, const std::function<void()>& runs);

/// A worker has made a call.
void sign_of_life();

}  // namespace lockstep::tools::testing
