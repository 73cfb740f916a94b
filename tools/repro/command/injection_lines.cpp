#include "tools/repro/command/injection_lines.hpp"

#include "core/base/format.hpp"

#include <cstddef>
#include <optional>
#include <variant>

namespace lockstep::repro::command {
namespace {

std::optional<sim::SimTime> time_of_injection(const harness::Outcome& outcome, std::size_t fault) {
    for (const harness::LoggedEvent& logged : outcome.log)
        if (const auto* started =
                std::get_if<sim::FaultStarted>(std::get_if<sim::WorldEvent>(&logged.what));
            started != nullptr && started->fault == fault)
            return logged.at;
    return std::nullopt;
}

}  // namespace

std::string pin_lines(const harness::Outcome& outcome, const scenario::Resolved& settings,
                      std::size_t width) {
    constexpr std::size_t most_lines = 2;
    std::string lines;
    std::size_t count = 0;
    for (const auto& [listed, planned] : settings.chosen_strikes) {
        const sim::Fault& fault = settings.plan.at(planned);
        const auto injected = time_of_injection(outcome, planned);
        if (!injected || ++count > most_lines) continue;
        const bool at_point =
            fault.trigger && *injected < sim::SimTime{} + fault.start + fault.trigger->within;
        const std::string pin =
            at_point ? fmt::format(R"(when = {{ point = "{}", at = "{}" }})", fault.trigger->what,
                                   sim::to_string(fault.trigger->where.value_or(fault.aim)))
                     : fmt::format(R"(at = "{}" and run.exact_times = true)",
                                   sim::to_string(*injected - sim::SimTime{}));
        const std::string advice = fmt::format(
            "  pin        each seed chooses where fault[{}] is injected; to keep this place, write",
            listed + 1);
        // The text to copy stays on one line.
        const bool fits = width == 0 || advice.size() + pin.size() < width;
        lines += fmt::format("{}{}{}\n", advice, fits ? " " : "\n             ", pin);
    }
    return lines;
}

}  // namespace lockstep::repro::command
