// Gives a test program the models of other locks, as cli_main does.
#include "extras/models/models.hpp"

namespace {

bool add_models_at_start() noexcept {
    lockstep::models::add_models();
    return true;
}
[[maybe_unused]] const bool has_models = add_models_at_start();

}  // namespace
