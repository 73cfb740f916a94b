#include "extras/advisor/page/plot.hpp"

#include "extras/advisor/page/page.hpp"
#include "extras/advisor/page/plot_spots.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

/// True if a plot of losses against takeovers has more than one setting to compare.
bool worth_comparing(const Sweep& sweep) {
    if (!sweep.axes.empty()) return true;
    if (sweep.marked.empty() && !sweep.now) return false;
    const auto loses = [](const SettingResult& r) { return r.figures.losses.value > 0; };
    return std::ranges::any_of(sweep.results, loses) || std::ranges::any_of(sweep.marked, loses);
}

/// A search reaches hours, for those who name a high price. Such leases would squeeze the plots.
Sweep without_far_leases(Sweep sweep, const Conclusions& conclusions) {
    const Answer& answer = conclusions.answer;
    if (!sweep.searched || answer.nearest >= sweep.results.size()) return sweep;
    const Duration longest = std::max(seconds(lease::round_leases_s.back()),
                                      sweep.results[answer.nearest].setting.lease * 2);
    // They come last, so the positions in the answer stay valid.
    while (sweep.results.back().setting.lease > longest &&
           sweep.results.size() > answer.nearest + 1)
        sweep.results.pop_back();
    return sweep;
}

}  // namespace

std::vector<lease::Drawing> drawings(const Sweep& whole, const Conclusions& conclusions) {
    const Sweep sweep = without_far_leases(whole, conclusions);
    std::vector<lease::Drawing> all;
    if (sweep.results.empty()) return all;
    if (sweep.axes.size() == 2) {
        all.push_back(map_drawing(sweep, conclusions, "losses"));
        all.push_back(map_drawing(sweep, conclusions, "crash takeover p99"));
    }
    if (!sweep.axes.empty()) {
        all.push_back(losses_drawing(sweep, conclusions));
        all.push_back(takeover_drawing(sweep, conclusions));
    }
    const bool compares = worth_comparing(sweep);
    if (compares && (!sweep.axes.empty() || sweep.now))
        all.push_back(front_drawing(sweep, conclusions));
    for (const char* input : {"pauses", "outages"})
        if (auto drawing = lengths_drawing(sweep, conclusions, input))
            all.push_back(std::move(*drawing));
    if (compares && !known_defaults(sweep).empty())
        all.push_back(defaults_drawing(sweep, conclusions));
    return all;
}

std::vector<lease::Plot> plots(const Sweep& sweep, const Conclusions& conclusions) {
    return lease::plots_of(drawings(sweep, conclusions));
}

}  // namespace lockstep::advisor
