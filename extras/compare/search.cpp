#include "extras/compare/search.hpp"

#include <cstddef>
#include <vector>

namespace lockstep::compare {

Sample breaking_point(Sample known, std::uint64_t first_seed, std::uint64_t seeds,
                      const std::function<bool(const Sample&)>& harms) {
    const auto lower = [&](std::uint64_t seed) {
        const std::vector<Strength> below = strengths_below(known.strength);
        if (below.empty() || !harms({seed, below.back()})) return;
        std::size_t untried = 0;
        std::size_t harmful = below.size() - 1;
        while (untried < harmful) {
            const std::size_t middle = (untried + harmful) / 2;
            if (harms({seed, below[middle]}))
                harmful = middle;
            else
                untried = middle + 1;
        }
        known = {seed, below[harmful]};
    };
    lower(known.seed);
    for (std::uint64_t i = 0; i < seeds; ++i) lower(first_seed + i);
    return known;
}

bool does_harm(const Experiment& experiment, const Sample& sample, Harm harm, Duration normal) {
    const scenario::Scenario scenario = experiment.at(sample.strength);
    if (harm > Harm::TwoHolders) return shows(run_for_cell(scenario, sample.seed), harm, normal);
    // The rest of a run judges liveness, and takes longer than the faults.
    harness::RunOptions options;
    options.until = sim::SimTime{} + scenario.run.faults_for + experiment.scale().lease / 2;
    return shows({harness::run(scenario, sample.seed, options)}, harm, normal);
}

}  // namespace lockstep::compare
