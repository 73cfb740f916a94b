#pragma once

#include "support/text/plot/plot_canvas.hpp"
#include "support/text/plot/plot_frame.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <string>
#include <vector>

namespace lockstep::lease {

/// A plot that is not yet an SVG.
struct Drawing {
    std::string name;  ///< file name
    std::string title;
    std::string caption;  ///< one sentence that says how to read the plot
    double width = 0;
    double height = 0;
    plot::Canvas canvas;
};

/// A plot of the page, as a standalone SVG file.
struct Plot {
    std::string name;   ///< file name: "losses", "takeover", "front", "stops", "map-losses"
    std::string title;  ///< the heading, such as "Expiries a month"
    std::string svg;
};
std::vector<Plot> plots_of(const std::vector<Drawing>& drawings);

/// Draws an interval as a thin line with end marks. An arrow means that it has no upper bound. The
/// values of the interval belong to the y axis.
void draw_whisker(plot::Canvas& canvas, const plot::Frame& frame, double x,
                  const Interval& interval);

}  // namespace lockstep::lease
