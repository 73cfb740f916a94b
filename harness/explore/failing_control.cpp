#include "harness/explore/failing_control.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/isolated.hpp"

namespace lockstep::harness {
namespace {

std::optional<ControlRun> isolated_control(const scenario::Scenario& scenario, std::uint64_t seed,
                                           const std::function<bool()>& stop) {
    if (!may_need_control(scenario, seed)) return std::nullopt;
    const auto run_seed = [&](const scenario::Scenario& one) {
        return run_isolated(one, seed, {.stop = stop});
    };
    return failing_control_of(scenario, run_seed(scenario), run_seed);
}

}  // namespace

std::optional<ControlRun> control_with(std::optional<properties::PropertyId> failed,
                                       const scenario::Scenario& scenario, std::uint64_t seed) {
    auto control = isolated_control(scenario, seed, StopSignals::caught);
    return control && !control->lacks_failure_of(failed) ? std::move(control) : std::nullopt;
}

std::optional<ControlRun> failing_control(const scenario::Scenario& scenario, std::uint64_t seed,
                                          const std::function<bool()>& stop) {
    auto control = isolated_control(scenario, seed, stop);
    return control && control->lacks.empty() ? std::move(control) : std::nullopt;
}

std::string control_text(const ControlRun& control) {
    return fmt::format(
        "a fault broke an assumption, which excuses what follows. But the seed also fails without "
        "such faults. This is the run without: {}",
        joined(control.left_out, "; "));
}

}  // namespace lockstep::harness
