#include "scenarios/format/frequency.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/drawer.hpp"

#include <algorithm>
#include <charconv>

namespace lockstep::scenario {

double seconds_of_period(std::string_view period) {
    constexpr double day = 86'400;
    if (period == "hour") return day / 24;
    if (period == "day") return day;
    if (period == "week") return 7 * day;
    if (period == "month") return 30 * day;
    return period == "year" ? 365 * day : 0;
}

std::optional<double> times_a_day(std::string_view frequency) {
    const std::size_t slash = frequency.find_first_not_of("0123456789.");
    if (slash == std::string_view::npos || frequency[slash] != '/') return std::nullopt;
    const std::string_view number = frequency.substr(0, slash);
    const double period = seconds_of_period(frequency.substr(slash + 1));
    double times = 0;
    const char* last = std::to_address(number.end());
    const auto [end, error] = std::from_chars(std::to_address(number.begin()), last, times);
    if (error != std::errc() || end != last || times > 1e6 || period == 0) return std::nullopt;
    return times * (seconds_of_period("day") / period);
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
