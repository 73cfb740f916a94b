#pragma once

#include "extras/advisor/page/plot_spots.hpp"
#include "support/text/plot/plot_frame.hpp"
#include "tools/lease/page/drawing.hpp"

#include <string_view>
#include <vector>

namespace lockstep::advisor {

/// Draws an interval as a bar. A very short interval gets a bar that is still visible.
void draw_bar(plot::Canvas& canvas, const plot::Frame& frame, double x,
              const lease::Interval& interval);

/// A spot and its position in a plot.
struct Placed {
    Spot spot;
    plot::Place at;
};
/// Draws the marks of the spots and adds their labels. Known systems at the same position share a
/// label.
void draw_spots(plot::Canvas& canvas, plot::Labels& labels, const std::vector<Placed>& placed);
/// Draws a dashed line with a text at the bound of each target for this metric. The metric must be
/// the one on the y axis.
void draw_wants(plot::Canvas& canvas, plot::Labels& labels, const plot::Frame& frame,
                const Conclusions& conclusions, std::string_view metric);

}  // namespace lockstep::advisor
