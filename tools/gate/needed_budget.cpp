#include "tools/gate/needed_budget.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::gate {

std::chrono::seconds needed_budget(const GateReport& report) {
    using Seconds = std::chrono::duration<double>;
    const auto real = [](std::uint64_t count) { return static_cast<double>(count); };
    Seconds used{};  // CPU time, summed over all worker processes
    for (const ServiceTime& one : report.service_times) used += one.time;
    const Seconds usual_run =
        used / real(std::max<std::uint64_t>(harness::totals(report.all).runs, 1));
    Seconds needed{};
    Seconds fixed = used;
    std::uint64_t fixed_runs = harness::totals(report.all).runs;
    for (const RandomSearch& search : report.searches) {
        needed += (search.runs > 0 ? Seconds(search.time) / real(search.runs) : usual_run) *
                  real(search.least);
        fixed -= search.time;
        fixed_runs -= std::min(fixed_runs, search.runs);
    }
    needed += (fixed_runs > 0 ? fixed / real(fixed_runs) : usual_run) *
              real((report.corpus_seeds + report.min_seeds) * report.all.tallies.size());
    // Double the estimate: optional runs take time too, and the remaining scenarios may be slower.
    constexpr double allowance = 2;
    const double wall = Seconds(report.elapsed).count();
    double estimate = used.count() > 0 ? wall * (needed / used) * allowance : 0;
    // The mixed runs come first, and may leave too few other runs to go by.
    if (const auto& mixed = report.change.upgrades;
        mixed && harness::totals(report.all).runs <= mixed->runs * 2) {
        if (mixed->runs == 0 && used.count() == 0) return {};
        std::uint64_t runs =
            mixed->least + (report.corpus_seeds + report.min_seeds) * report.own_scenarios();
        for (const RandomSearch& search : report.searches) runs += search.least;
        if (mixed->runs > 0)  // `wall` stands for the comparison with the baseline
            estimate = wall + real(runs) * static_cast<double>(mixed->wall_ms) / 1'000 /
                                  real(mixed->runs) * allowance;
    }
    const double enough = std::max(estimate, Seconds(report.budget).count() * 2);
    const double unit = enough > 60 ? 60 : enough > 10 ? 10 : 1;
    return std::chrono::seconds(static_cast<std::int64_t>(std::ceil(enough / unit) * unit));
}

}  // namespace lockstep::gate
