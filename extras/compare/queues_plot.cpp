#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/compare/legend.hpp"
#include "extras/compare/queues.hpp"
#include "support/text/plot/plot_frame.hpp"
#include "support/text/plot/plot_text.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace lockstep::compare {
namespace {

using plot::Place;

/// How many clients a release wakes, in the order of the queues.
using Curve = std::vector<double>;

/// The curves, each with the names of its rows. Several rows may have the same.
using Curves = std::map<Curve, std::vector<std::string>>;

Curves curves_of(const Comparison& comparison) {
    Curves curves;
    for (std::size_t row = 0; row < comparison.rows.size(); ++row) {
        const Costs& costs = comparison.costs[row];
        if (!std::ranges::all_of(costs.queues, &Queue::measured)) continue;
        Curve curve;
        for (const Queue& queue : costs.queues)
            curve.push_back(std::round(queue.effort.woken_per_release()));
        curves[curve].push_back(full_name(comparison.rows[row]));
    }
    return curves;
}

plot::Frame frame_of(const std::vector<Queue>& queues, const Curves& curves) {
    plot::Extent x;
    plot::Extent y;
    bool zero = false;
    for (const Queue& queue : queues) x.take(queue.waiters);
    for (const auto& [curve, names] : curves)
        for (const double woken : curve) {
            y.take(woken);
            zero = zero || woken == 0;
        }
    x.widen(10, 1.1);
    y.take(1);
    y.take(10);
    y.widen(1, 1.1);
    plot::Frame frame;
    frame.area.top = 30;  // the plot has no legend
    frame.x = plot::Scale::of(x.low, x.high, frame.area.left, frame.area.right);
    frame.y = plot::Scale::with_zero(y.low, y.high, frame.area.bottom, frame.area.top,
                                     zero ? plot::zero_band : 0);
    return frame;
}

std::string label_of(const std::vector<std::string>& names) {
    const std::string first = plot::shortened(names.front(), 32);
    return names.size() == 1 ? first : fmt::format("{} and {} more", first, names.size() - 1);
}

}  // namespace

std::string queues_plot(const Comparison& comparison) {
    const std::vector<Queue>& queues = comparison.costs.front().queues;
    const auto curves = curves_of(comparison);
    const plot::Frame frame = frame_of(queues, curves);
    plot::Canvas canvas;
    plot::draw_axes(canvas, frame, "clients that wait for the lock", "clients woken by a release");
    plot::Labels labels(frame.area);
    for (const auto& [curve, names] : curves) {
        std::vector<Place> points;
        for (std::size_t i = 0; i < curve.size(); ++i)
            points.push_back(frame.at(queues[i].waiters, curve[i]));
        canvas.open("setting", joined(names));
        canvas.polyline(points, "series");
        for (const Place& point : points) canvas.circle(point, 3.5, "dot");
        canvas.close();
        for (std::size_t i = 1; i < points.size(); ++i)
            labels.avoid_line(points[i - 1], points[i], 1);
        labels.beside(points[points.size() / 2], 8, label_of(names), "line-text");
    }
    labels.draw(canvas);
    return plot::svg_of(canvas, plot::plot_width, plot::plot_height,
                        "Clients woken by a release, by the number of clients that wait", true);
}

}  // namespace lockstep::compare
