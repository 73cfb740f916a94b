#include "harness/explore/failing_control.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/isolated.hpp"

namespace lockstep::harness {

std::optional<ControlRun> failing_control(const scenario::Scenario& scenario, std::uint64_t seed,
                                          const std::function<bool()>& stop) {
    if (!may_need_control(scenario, seed)) return std::nullopt;
    const auto run_seed = [&](const scenario::Scenario& one) {
        return run_isolated(one, seed, {.stop = stop});
    };
    return failing_control_of(scenario, run_seed(scenario), run_seed);
}

std::string control_text(const ControlRun& control) {
    return fmt::format(
        "a broken assumption would excuse a violation, but the seed also fails without the cause "
        "of that. This is the run without: {}",
        joined(control.left_out, "; "));
}

}  // namespace lockstep::harness
