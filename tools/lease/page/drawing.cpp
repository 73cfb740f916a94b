#include "tools/lease/page/drawing.hpp"

#include <cmath>

namespace lockstep::lease {

std::vector<Plot> plots_of(const std::vector<Drawing>& drawings) {
    std::vector<Plot> all;
    all.reserve(drawings.size());
    for (const Drawing& drawing : drawings)
        all.push_back(
            {drawing.name, drawing.title,
             plot::svg_of(drawing.canvas, drawing.width, drawing.height, drawing.title, true)});
    return all;
}

void draw_whisker(plot::Canvas& canvas, const plot::Frame& frame, double x,
                  const Interval& interval) {
    const double low = frame.y.at(interval.low);
    const double high = frame.y.at(interval.high);
    canvas.line({x, low}, {x, high}, "whisker");
    canvas.line({x - plot::end_width, low}, {x + plot::end_width, low}, "whisker");
    if (std::isfinite(interval.high))
        canvas.line({x - plot::end_width, high}, {x + plot::end_width, high}, "whisker");
    else
        canvas.polygon({{x, high - 3}, {x + 4.5, high + 7}, {x - 4.5, high + 7}}, "arrow");
}

}  // namespace lockstep::lease
