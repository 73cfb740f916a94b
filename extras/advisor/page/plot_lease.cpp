#include "core/base/format.hpp"
#include "extras/advisor/advice/plot_text.hpp"
#include "extras/advisor/page/plot.hpp"
#include "extras/advisor/page/plot_frame.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <functional>
#include <map>

namespace lockstep::advisor {
namespace {

std::string axis_title(const std::string& axis) {
    if (axis == "lease") return "lease, s";
    if (axis == "renew") return "renewed every, s";
    if (axis == "deadline") return "holder stops working after, s";
    return "lock delay, s";
}

/// The common parts of both plots against a parameter.
class AgainstParameter {
public:
    AgainstParameter(const Sweep& sweep, const Conclusions& conclusions, Figure Figures::* figure)
        : sweep_(sweep),
          spots_(own_spots(sweep, conclusions)),
          axis_(main_axis(sweep)),
          figure_(figure) {}

    double x_of(const SettingResult& result) const {
        return lease::in_seconds(lease::parameter(result.setting, axis_));
    }
    /// Sets the scales of the axes. `y` is the range that must be visible.
    void scale(plot::Extent y) {
        plot::Extent x;
        bool zero = false;
        const auto take = [&](const SettingResult& result) {
            x.take(x_of(result));
            zero = zero || x_of(result) <= 0;
        };
        for (const SettingResult& result : sweep_.results) take(result);
        for (const Spot& spot : spots_) take(*spot.result);
        x.widen(2, 1.12);
        y.round();
        frame_.x = plot::Scale::with_zero(x.low, x.high,
                                          plot::plot_area.left + (zero ? plot::zero_lift : 0),
                                          plot::plot_area.right, zero ? plot::zero_band : 0);
        frame_.y = plot::Scale::with_zero(y.low, y.high, plot::plot_area.bottom - plot::zero_lift,
                                          plot::plot_area.top, plot::zero_band);
    }
    /// Groups the settings that differ only in the main axis, and sorts them by it.
    std::vector<std::vector<const SettingResult*>> rows() const {
        std::map<std::int64_t, std::vector<const SettingResult*>> by_other;
        const std::string other = other_axis(sweep_);
        for (const SettingResult& result : sweep_.results)
            by_other[other.empty() ? 0 : lease::parameter(result.setting, other).ns].push_back(
                &result);
        std::vector<std::vector<const SettingResult*>> all;
        for (auto& [value, row] : by_other) {
            std::ranges::stable_sort(row, {}, [this](const SettingResult* r) {
                return lease::parameter(r->setting, axis_);
            });
            all.push_back(row);
        }
        return all;
    }
    std::vector<plot::Place> line_of(const std::vector<const SettingResult*>& row,
                                     Figure Figures::* figure) const {
        std::vector<plot::Place> line;
        for (const SettingResult* result : row)
            line.push_back(frame_.at(x_of(*result), (result->figures.*figure).value));
        return line;
    }
    void draw_line(plot::Canvas& canvas, plot::Labels& labels, const std::vector<plot::Place>& line,
                   std::string_view style) const {
        canvas.polyline(line, style);
        for (std::size_t i = 1; i < line.size(); ++i) labels.avoid_line(line[i - 1], line[i], 0.5);
    }
    /// Draws a figure of a setting with both of its intervals.
    void draw_figure(plot::Canvas& canvas, plot::Labels& labels,
                     const SettingResult& result) const {
        const Figure& figure = result.figures.*figure_;
        const plot::Place at = frame_.at(x_of(result), figure.value);
        canvas.open("setting", spot_title(result));
        lease::draw_whisker(canvas, frame_, at.x, figure.data);
        draw_bar(canvas, frame_, at.x, figure.simulation);
        canvas.circle(at, 4, "dot");
        canvas.close();
        labels.avoid_line({at.x, frame_.y.at(figure.data.low)},
                          {at.x, frame_.y.at(figure.data.high)}, 0.2);
        labels.avoid_point(at, 5, 2);
    }
    /// Labels each line at its right end with the parameter value that its settings have in common.
    void name_lines(plot::Labels& labels) const {
        const std::string other = other_axis(sweep_);
        if (other.empty()) return;
        struct End {
            plot::Place at;
            std::vector<std::string> names;
        };
        std::vector<End> ends;
        for (const auto& row : rows()) {
            const plot::Place at = line_of(row, figure_).back();
            auto end = std::ranges::find_if(
                ends, [at](const End& one) { return plot::same_place(one.at, at); });
            if (end == ends.end()) end = ends.insert(end, {at, {}});
            end->names.push_back(length_text(lease::parameter(row.back()->setting, other)));
        }
        for (const End& end : ends) {
            std::string text = end.names.front();
            if (end.names.size() == 2) text += ", " + end.names.back();
            if (end.names.size() > 2) text += " to " + end.names.back();
            labels.beside(end.at, 8, text + " s", "line-text");
        }
    }
    /// Dashes over other dashes would look like a solid line, so rows that show nothing new are
    /// left out.
    void draw_dashes(plot::Canvas& canvas, plot::Labels& labels, Figure Figures::* figure) const {
        auto all = rows();
        std::ranges::stable_sort(all, std::greater{}, [](const auto& row) { return row.size(); });
        std::vector<plot::Place> drawn;
        for (const auto& row : all) {
            const auto line = line_of(row, figure);
            const bool seen = std::ranges::all_of(line, [&drawn](plot::Place at) {
                return std::ranges::any_of(drawn,
                                           [at](plot::Place p) { return plot::same_place(p, at); });
            });
            if (!seen) draw_line(canvas, labels, line, "graceful");
            drawn.append_range(line);
        }
    }
    void draw_marks(plot::Canvas& canvas, plot::Labels& labels) const {
        std::vector<Placed> placed;
        for (const Spot& spot : spots_)
            placed.push_back(
                {spot, frame_.at(x_of(*spot.result), (spot.result->figures.*figure_).value)});
        draw_spots(canvas, labels, placed);
    }

    const Sweep& sweep_;
    const std::vector<Spot> spots_;
    const std::string axis_;
    Figure Figures::* figure_;
    plot::Frame frame_;
};

std::string lines_caption(const std::string& other) {
    const std::string_view same = other == "renew"      ? "renew equally often"
                                  : other == "deadline" ? "stop working after the same time"
                                                        : "have the same lock delay";
    return fmt::format("A line joins settings that {}; the value is at its end.", same);
}

void take_figure(plot::Extent& extent, const Figure& figure) {
    extent.take(figure.value);
    for (const lease::Interval* interval : {&figure.simulation, &figure.data})
        extent.take(interval->high);
}

}  // namespace

lease::Drawing losses_drawing(const Sweep& sweep, const Conclusions& conclusions) {
    lease::Drawing out{"losses", "Expiries a month", "", plot::plot_width, plot::plot_height, {}};
    AgainstParameter plot(sweep, conclusions, &Figures::losses);
    plot::Extent y;
    for (const SettingResult& result : sweep.results) take_figure(y, result.figures.losses);
    for (const Spot& spot : plot.spots_) y.take(spot.result->figures.losses.value);
    for (const lease::Want& want : conclusions.wants)
        if (want.metric->name == "losses") y.take(want.at_most);
    // A rate below 0.01 looks the same as zero.
    y.low = std::clamp(y.low, 0.01, 1.0);
    y.high = std::max(y.high, y.low * 10);
    plot.scale(y);
    plot::Canvas& canvas = out.canvas;
    plot::draw_axes(canvas, plot.frame_, axis_title(plot.axis_),
                    "expired leases a month, while the holder is alive");
    plot::Legend legend(canvas);
    legend.add(plot::Legend::Sign::Bar, "simulation 95%");
    legend.add(plot::Legend::Sign::Whisker, "data 95%");
    plot::Labels labels(plot::plot_area);
    for (const auto& row : plot.rows())
        plot.draw_line(canvas, labels, plot.line_of(row, &Figures::losses), "series");
    for (const SettingResult& result : sweep.results) plot.draw_figure(canvas, labels, result);
    draw_wants(canvas, labels, plot.frame_, conclusions, "losses");
    plot.draw_marks(canvas, labels);
    plot.name_lines(labels);
    labels.draw(canvas);
    out.caption =
        "Lower is better. The bar is the uncertainty because the simulated time is limited; a "
        "longer --span narrows it. The whisker is the uncertainty because the log is short; an "
        "arrow means that the log sets no upper limit. The shaded band begins at zero, because a "
        "logarithmic axis has no zero.";
    if (!other_axis(sweep).empty()) out.caption += " " + lines_caption(other_axis(sweep));
    return out;
}

lease::Drawing takeover_drawing(const Sweep& sweep, const Conclusions& conclusions) {
    lease::Drawing out{
        "takeover", "From a crash to the next holder", "", plot::plot_width, plot::plot_height, {}};
    AgainstParameter plot(sweep, conclusions, &Figures::crash_p99);
    plot::Extent y;
    const auto take = [&y](const SettingResult& result) {
        y.take(result.figures.crash_p50.value);
        y.take(result.figures.crash_p99.value);
        y.take(result.figures.crash_worst.value);
    };
    for (const SettingResult& result : sweep.results) take(result);
    for (const Spot& spot : plot.spots_) take(*spot.result);
    for (const lease::Want& want : conclusions.wants)
        if (want.metric->name == "crash takeover p99") y.take(want.at_most);
    plot.scale(y);
    plot::Canvas& canvas = out.canvas;
    plot::draw_axes(canvas, plot.frame_, axis_title(plot.axis_),
                    "seconds until another client holds the lock");
    plot::Legend legend(canvas);
    legend.add(plot::Legend::Sign::Line, "p99");
    legend.add(plot::Legend::Sign::SmallDot, "p50");
    legend.add(plot::Legend::Sign::Tick, "worst");
    legend.add(plot::Legend::Sign::Dashes, "graceful p99");
    plot::Labels labels(plot::plot_area);
    plot.draw_dashes(canvas, labels, &Figures::release_p99);
    for (const auto& row : plot.rows()) {
        plot.draw_line(canvas, labels, plot.line_of(row, &Figures::crash_p50), "second");
        plot.draw_line(canvas, labels, plot.line_of(row, &Figures::crash_p99), "series");
    }
    for (const SettingResult& result : sweep.results) {
        const double x = plot.frame_.x.at(plot.x_of(result));
        const double worst = plot.frame_.y.at(result.figures.crash_worst.value);
        canvas.open("setting", fmt::format("{}: p50 {}, worst {}, graceful p99 {}",
                                           setting_text(result.setting),
                                           seconds_text(result.figures.crash_p50.value),
                                           seconds_text(result.figures.crash_worst.value),
                                           seconds_text(result.figures.release_p99.value)));
        canvas.line({x - 5, worst}, {x + 5, worst}, "worst");
        const double middle = plot.frame_.y.at(result.figures.crash_p50.value);
        lease::draw_whisker(canvas, plot.frame_, x, result.figures.crash_p50.data);
        draw_bar(canvas, plot.frame_, x, result.figures.crash_p50.simulation);
        canvas.circle({x, middle}, 2.5, "dot2");
        canvas.close();
        labels.avoid_point({x, worst}, 4, 1);
        plot.draw_figure(canvas, labels, result);
    }
    draw_wants(canvas, labels, plot.frame_, conclusions, "crash takeover p99");
    plot.draw_marks(canvas, labels);
    labels.draw(canvas);
    out.caption =
        "Lower is better. The lines show how long nobody holds the lock after its holder crashed. "
        "The dashed line is for a holder that released the lock.";
    return out;
}

}  // namespace lockstep::advisor
