#include "tests/support/effort.hpp"

#include <cstdlib>
#include <string>

namespace {

/// RapidCheck seeds itself from the clock unless told otherwise; tests should say the same thing
/// twice. CI sets LOCKSTEP_PROPERTY_SEED. An outside RC_PARAMS wins.
int set_rapidcheck_defaults() noexcept {
    const char* seed = std::getenv("LOCKSTEP_PROPERTY_SEED");
    const std::string params =
        "max_success=" + std::to_string(lockstep::test::few_or_all(200, 2'000)) +
        " seed=" + (seed != nullptr ? seed : "1");
    return ::setenv("RC_PARAMS", params.c_str(), 0);
}

const int rapidcheck_defaults = set_rapidcheck_defaults();

}  // namespace
