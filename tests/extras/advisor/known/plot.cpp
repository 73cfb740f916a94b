#include "core/base/format.hpp"
#include "extras/advisor/page/plot_frame.hpp"
#include "tests/extras/advisor/known/comparison.hpp"

namespace lockstep::advisor {

std::string comparison_svg(const Comparison& comparison) {
    plot::Frame frame;
    const plot::Box& area = frame.area;
    frame.x = plot::Scale::linear(comparison.curve.front().first, comparison.curve.back().first,
                                  area.left, area.right);
    frame.y = plot::Scale::linear(0, 1, area.bottom, area.top + 8);
    plot::Canvas canvas;
    plot::draw_axes(canvas, frame, "lease, s", comparison.unit);
    plot::Legend legend(canvas);
    legend.add(plot::Legend::Sign::Dashes, "known");
    legend.add(plot::Legend::Sign::Dot, "ours");
    legend.add(plot::Legend::Sign::Whisker, "99.9%");
    std::vector<plot::Place> line;
    for (const auto& [lease, chance] : comparison.curve) line.push_back(frame.at(lease, chance));
    canvas.polyline(line, "graceful");
    for (const Compared& row : comparison.rows) {
        if (row.lease_s <= 0) continue;
        const plot::Place at = frame.at(row.lease_s, row.ours);
        canvas.open("setting",
                    fmt::format("{}: known {:.3f}, ours {:.3f} ({:.3f} to {:.3f})", row.what,
                                row.known, row.ours, row.interval.low, row.interval.high));
        lease::draw_whisker(canvas, frame, at.x, row.interval);
        canvas.circle(at, 4, "dot");
        canvas.close();
    }
    return plot::svg_of(canvas, plot::plot_width, plot::plot_height, comparison.title, true);
}

}  // namespace lockstep::advisor
