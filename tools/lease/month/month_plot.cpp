#include "core/base/format.hpp"
#include "support/text/plot/plot_text.hpp"
#include "tools/lease/month/month_report.hpp"
#include "tools/lease/scenario/series.hpp"
#include "tools/lease/settings/amounts.hpp"

#include <algorithm>
#include <array>

namespace lockstep::lease::month {
namespace {

struct Cause {
    const char* name;
    const char* style;
};
constexpr std::array<Cause, 3> causes{
    {{"stalled", "heat2"}, {"blocked", "heat5"}, {"interruptions", "now-text"}}};

struct Bar {
    Duration lease;
    const RowMonth* month;
};

void draw_legend(plot::Canvas& canvas) {
    double left = 2;
    for (const Cause& cause : causes) {
        canvas.rect({left, 26}, 14, 14, cause.style);
        canvas.text({left + 19, 38}, cause.name, "tick");
        left += plot::text_width(cause.name, 14) + 34;
    }
}

/// `y` takes the costs in units of `unit` seconds.
void draw_bar(plot::Canvas& canvas, const Bar& bar, const plot::Scale& y, double unit,
              plot::Place middle_and_width) {
    const auto [x, width] = middle_and_width;
    const RowMonth& month = *bar.month;
    const std::array ends{month.stalled.value, month.stalled.value + month.blocked.value,
                          month.cost.value};
    double below = 0;
    for (std::size_t i = 0; i < causes.size(); below = ends.at(i++)) {
        const double top = y.at(ends.at(i) / unit);
        canvas.open("setting",
                    fmt::format("{}: {}", causes.at(i).name, cost_text(ends.at(i) - below)));
        canvas.rect({x - width * 0.32, top}, width * 0.64, y.at(below / unit) - top,
                    causes.at(i).style);
        canvas.close();
    }
    const double top = y.at(month.cost.interval.high / unit);
    canvas.line({x, y.at(month.cost.interval.low / unit)}, {x, top}, "whisker");
    const std::string cost = cost_text(month.cost.value);
    const bool is_cut_off = top < plot::plot_area.top + 1;
    if (is_cut_off) canvas.polygon({{x, top - 9}, {x + 6, top - 1}, {x - 6, top - 1}}, "arrow");
    if (month.is_chosen || plot::text_width(cost, 14) < width * 1.05)
        canvas.text({x, is_cut_off ? top + 18 : top - 6}, cost,
                    month.is_chosen ? "label mid strong" : "label mid");
    canvas.text({x, plot::plot_area.bottom + 18}, plot::tick_text(in_seconds(bar.lease)),
                month.is_chosen ? "mid strong" : "tick mid");
    if (!month.is_chosen) return;
    canvas.text({x, top - 24}, "chosen", "label mid strong");
    const double height = y.at(month.cost.value / unit);
    canvas.rect({x - width * 0.32, height}, width * 0.64, plot::plot_area.bottom - height, "pick");
}

void draw_bars(plot::Canvas& canvas, const std::vector<Bar>& bars) {
    double least = unbounded;
    double most = 1;
    for (const Bar& bar : bars) {
        if (bar.month->is_chosen) least = bar.month->cost.value;
        most = std::max(most, bar.month->cost.interval.high);
    }
    // A lease that is far too short would flatten all other bars.
    const double top = std::max(std::min(most * 1.2, least * 3), 1.0);
    const bool has_hours = top > 2 * 3'600;
    const double unit = has_hours ? 3'600 : 60;
    const plot::Scale y =
        plot::Scale::linear(0, top / unit, plot::plot_area.bottom, plot::plot_area.top);
    plot::draw_y_axis(canvas, {.x = {}, .y = y});
    canvas.text({2, 16}, has_hours ? "cost, hours a month" : "cost, minutes a month", "title");
    canvas.text({(plot::plot_area.left + plot::plot_area.right) / 2, plot::plot_area.bottom + 40},
                "lease, s", "title mid");
    const double width =
        (plot::plot_area.right - plot::plot_area.left) / static_cast<double>(bars.size());
    for (std::size_t i = 0; i < bars.size(); ++i)
        draw_bar(
            canvas, bars[i], y, unit,
            {plot::plot_area.left + (static_cast<double>(i) + 0.5) * width, std::min(width, 90.0)});
}

}  // namespace

std::vector<Drawing> month_drawings(const ScenarioSweep& sweep) {
    std::vector<Drawing> plots;
    for (const auto& series : series_of(sweep)) {
        std::vector<Bar> bars;
        for (const LeaseRow* row : series)
            if (row->month && row->month->is_known())
                bars.push_back({row->setting.lease, &*row->month});
        if (bars.empty()) continue;
        const std::string name = series_name(*series.front());
        Drawing& plot = plots.emplace_back(
            plots.empty() ? "cost" : fmt::format("cost-{}", plots.size() + 1),
            "What a month costs" + (name.empty() ? "" : " with " + name),
            "A short lease interrupts holders. A long one keeps locks blocked after a crash. The "
            "thin lines are 95% intervals, and an arrow marks a bar that is cut off.",
            plot::plot_width, plot::plot_height, plot::Canvas());
        draw_legend(plot.canvas);
        draw_bars(plot.canvas, bars);
    }
    return plots;
}

}  // namespace lockstep::lease::month
