#include <cstdlib>
#include <string>

namespace {

/// RapidCheck seeds itself from the clock unless told otherwise; tests should say the same thing
/// twice. CI sets LOCKSTEP_PROPERTY_SEED. An outside RC_PARAMS wins.
int set_rapidcheck_defaults() noexcept {
    const char* seed = std::getenv("LOCKSTEP_PROPERTY_SEED");
    const std::string params =
        std::string("max_success=2000 seed=") + (seed != nullptr ? seed : "1");
    return ::setenv("RC_PARAMS", params.c_str(), 0);
}

const int rapidcheck_defaults = set_rapidcheck_defaults();

}  // namespace
