#include "extras/advisor/page/plot_frame.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {

void draw_bar(plot::Canvas& canvas, const plot::Frame& frame, double x,
              const lease::Interval& interval) {
    double top = frame.y.at(interval.high);
    double bottom = frame.y.at(interval.low);
    const double missing = std::max(0.0, 3 - (bottom - top)) / 2;
    top -= missing;
    bottom += missing;
    canvas.rect({x - 2.5, top}, 5, bottom - top, "sim");
    if (!std::isfinite(interval.high))
        canvas.polygon({{x, top - 4}, {x + 6, top + 7}, {x - 6, top + 7}}, "sim");
}

void draw_spots(plot::Canvas& canvas, plot::Labels& labels, const std::vector<Placed>& placed) {
    for (const Placed& one : placed) {
        const bool now = one.spot.role == Role::Now;
        labels.avoid_mark({one.at.x, one.at.y - (now ? 9 : 0)}, 7);
    }
    for (std::size_t i = placed.size(); i-- > 0;) {
        const Placed& one = placed[i];
        canvas.open("spot", fmt::format("{}, {}", one.spot.label, spot_title(*one.spot.result)));
        if (one.spot.role == Role::Known)
            plot::draw_diamond(canvas, one.at, "known");
        else if (one.spot.role == Role::Now)
            canvas.polygon({{one.at.x, one.at.y - 2},
                            {one.at.x - 7, one.at.y - 15},
                            {one.at.x + 7, one.at.y - 15}},
                           "now");
        else
            canvas.circle(one.at, 9, "pick");
        canvas.close();
    }
    std::vector<bool> named(placed.size(), false);
    for (std::size_t i = 0; i < placed.size(); ++i) {
        if (named[i]) continue;
        std::string text = placed[i].spot.label;
        const Role role = placed[i].spot.role;
        for (std::size_t j = i + 1; role == Role::Known && j < placed.size(); ++j)
            if (!named[j] && plot::same_place(placed[i].at, placed[j].at)) {
                text += ", " + placed[j].spot.label;
                named[j] = true;
            }
        const bool ring = role != Role::Known && role != Role::Now;
        // The mark of today's setting stands above its point.
        const plot::Place at{placed[i].at.x, placed[i].at.y - (role == Role::Now ? 9 : 0)};
        labels.beside(at, ring ? 12 : 10, text,
                      ring                ? "strong pick-text"
                      : role == Role::Now ? "strong now-text"
                                          : "known-text");
    }
}

void draw_wants(plot::Canvas& canvas, plot::Labels& labels, const plot::Frame& frame,
                const Conclusions& conclusions, std::string_view metric) {
    for (const lease::Want& want : conclusions.wants) {
        if (want.metric->name != metric) continue;
        const double y = frame.y.at(want.at_most);
        canvas.line({frame.area.left, y}, {frame.area.right, y}, "want");
        labels.avoid_line({frame.area.left, y}, {frame.area.right, y}, 0.7);
        labels.along(y, want.text, "want-text");
    }
}

}  // namespace lockstep::advisor
