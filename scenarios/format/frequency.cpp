#include "scenarios/format/frequency.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/drawer.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>

namespace lockstep::scenario {

std::int64_t seconds_of_period(std::string_view period) {
    constexpr std::int64_t day = 86'400;
    if (period == "hour") return day / 24;
    if (period == "day") return day;
    if (period == "week") return 7 * day;
    if (period == "month") return 30 * day;
    return period == "year" ? 365 * day : 0;
}

std::optional<Frequency> frequency_of(std::string_view text) {
    const std::size_t slash = text.find_first_not_of("0123456789.");
    if (slash == std::string_view::npos || text[slash] != '/') return std::nullopt;
    const std::int64_t period = seconds_of_period(text.substr(slash + 1));
    Duration number;  // a second has as many nanoseconds as an event has billionths
    if (period == 0 || !parse(std::string(text.substr(0, slash)) + "s", number) ||
        number > seconds(million))
        return std::nullopt;
    return Frequency{number.ns, period};
}

bool has_frequencies(const Scenario& scenario) {
    return !std::ranges::all_of(scenario.faults, &std::string::empty, &sim::Fault::frequency);
}

Scenario with_one_incident_each(Scenario scenario, std::uint64_t seed,
                                std::vector<std::string>& notes) {
    Drawer draw(seed, notes);
    for (std::size_t i = 0; i < scenario.faults.size(); ++i) {
        sim::Fault& fault = scenario.faults[i];
        if (fault.frequency.empty()) continue;
        fault.frequency.clear();
        if (fault.aim.name == each_client) fault.aim.name = "any-client";
        const Duration latest = (scenario.run.faults_for - fault.duration) / 2;
        const Duration earliest = std::min(scenario.raft.election_max.max * 2, latest);
        fault.start = draw.duration(fmt::format("fault[{}].at", i + 1).c_str(),
                                    {earliest / million * million, latest / million * million});
    }
    return scenario;
}

}  // namespace lockstep::scenario
