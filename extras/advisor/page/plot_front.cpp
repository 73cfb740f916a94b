#include "core/base/format.hpp"
#include "extras/advisor/page/plot.hpp"
#include "extras/advisor/page/plot_frame.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

plot::Frame frame_of(const Sweep& sweep, const std::vector<Spot>& marked) {
    plot::Extent x;
    plot::Extent y;
    const auto take = [&](const SettingResult& result) {
        x.take(result.figures.losses.value);
        y.take(result.figures.crash_p99.value);
    };
    for (const SettingResult& result : sweep.results) take(result);
    for (const Spot& spot : marked) take(*spot.result);
    x.low = std::max(x.low, 0.01);
    x.widen(4, 1.3);
    y.widen(2, 1.25);
    plot::Frame frame;
    frame.x = plot::Scale::with_zero(x.low, x.high, plot::plot_area.left + plot::zero_lift,
                                     plot::plot_area.right, plot::zero_band);
    frame.y = plot::Scale::of(y.low, y.high, plot::plot_area.bottom, plot::plot_area.top);
    return frame;
}

void draw_front(lease::Drawing& out, const Sweep& sweep, std::vector<Spot> marked) {
    const plot::Frame frame = frame_of(sweep, marked);
    const auto place = [&frame](const SettingResult& result) {
        return frame.at(result.figures.losses.value, result.figures.crash_p99.value);
    };
    plot::Canvas& canvas = out.canvas;
    plot::draw_axes(canvas, frame, "expiries a month", "crash takeover p99, s");
    plot::Legend legend(canvas);
    legend.add(plot::Legend::Sign::Dot, "a setting");
    legend.add(plot::Legend::Sign::Line, "no setting is better in both");
    if (std::ranges::contains(marked, Role::Known, &Spot::role))
        legend.add(plot::Legend::Sign::Diamond, "default");
    plot::Labels labels(plot::plot_area);
    std::vector<plot::Place> line;
    for (const std::size_t i : front(sweep)) line.push_back(place(sweep.results[i]));
    canvas.polyline(line, "series");
    for (std::size_t i = 1; i < line.size(); ++i) labels.avoid_line(line[i - 1], line[i], 0.5);
    for (const SettingResult& result : sweep.results) {
        canvas.open("setting", spot_title(result));
        canvas.circle(place(result), 4, "dot");
        canvas.close();
        labels.avoid_point(place(result), 5, 2);
    }
    std::vector<Placed> placed;
    for (Spot& spot : marked) {
        if (spot.role != Role::Known && spot.role != Role::Now)
            spot.label += " " + setting_text(spot.result->setting);
        placed.push_back({spot, place(*spot.result)});
    }
    draw_spots(canvas, labels, placed);
    labels.draw(canvas);
}

}  // namespace

lease::Drawing front_drawing(const Sweep& sweep, const Conclusions& conclusions) {
    lease::Drawing out{
        "front", "Expiries against takeover time", "", plot::plot_width, plot::plot_height, {}};
    draw_front(out, sweep, own_spots(sweep, conclusions));
    out.caption =
        "Lower and further left is better. Along the line, fewer expiries cost a longer takeover. "
        "For each dot off the line, a dot on the line is at least as good in both.";
    return out;
}

lease::Drawing defaults_drawing(const Sweep& sweep, const Conclusions& conclusions) {
    lease::Drawing out{
        "defaults", "The defaults of other systems", "", plot::plot_width, plot::plot_height, {}};
    std::vector<Spot> known = spots(sweep, conclusions);
    std::erase_if(known, [](const Spot& spot) { return spot.role != Role::Known; });
    draw_front(out, sweep, std::move(known));
    out.caption =
        "Each diamond has the default times of a known system, and meets your pauses and outages. "
        "It is never recommended, because that system behaves differently.";
    return out;
}

}  // namespace lockstep::advisor
