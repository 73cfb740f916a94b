#include "core/base/format.hpp"
#include "support/text/plot/plot_text.hpp"
#include "tools/lease/month/month_report.hpp"
#include "tools/lease/page/drawing.hpp"
#include "tools/lease/scenario/scenario_figures.hpp"
#include "tools/lease/scenario/scenario_report.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <array>
#include <cmath>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace lockstep::lease {
namespace {

/// The points of a curve, as pairs of x and y. Times are in seconds.
using Curve = std::vector<std::pair<double, Estimate>>;
/// The curves of a plot. If the x axis shows the lease, the key is the curve's renewal interval,
/// and vice versa. Unless --renew gives several values, there is only one curve for each variant.
struct CurveKey {
    std::size_t variant = 0;
    double seconds = 0;
    std::string name;  ///< of the variant

    auto operator<=>(const CurveKey&) const = default;
};
using Curves = std::map<CurveKey, Curve>;

/// True if the sweep has more renewal intervals than leases. The x axis then shows the intervals.
bool has_renewals_on_x(const ScenarioSweep& sweep) {
    std::set<Duration> leases;
    std::set<Duration> renewals;
    for (const LeaseRow& row : sweep.rows) {
        if (!row.refusal.empty()) continue;
        leases.insert(row.setting.lease);
        renewals.insert(row.listed_renewal.value_or(Duration{}));
    }
    return renewals.size() > leases.size();
}

/// `figure` returns the estimate in a row's figures, or std::nullopt.
template <class Figure>
Curves curves_of(const ScenarioSweep& sweep, Figure figure, double factor = 1) {
    Curves curves;
    for (const LeaseRow& row : sweep.rows) {
        const RowFigures figures = figures_of(sweep, row);
        const std::optional<Estimate> estimate = std::invoke(figure, figures);
        if (!estimate) continue;
        double x = in_seconds(row.setting.lease);
        double other = in_seconds(row.listed_renewal.value_or(Duration{}));
        if (has_renewals_on_x(sweep)) std::swap(x, other);
        const auto [low, high] = estimate->interval;
        curves[{row.variant, other, row.variant_name}].emplace_back(
            x, Estimate{estimate->value * factor, {low * factor, high * factor}});
    }
    return curves;
}

class SweepPlot {
public:
    SweepPlot(const ScenarioSweep& sweep, Drawing& plot)
        : canvas_(plot.canvas), renewals_on_x_(has_renewals_on_x(sweep)) {}

    /// Extends the axes to fit these curves. Call this for all curves before draw_frame().
    void make_room_for(const Curves& curves) {
        for (const auto& [other, curve] : curves)
            for (const auto& [x, estimate] : curve) {
                x_.take(x);
                for (const double y : {estimate.value, estimate.interval.high}) y_.take(y);
            }
    }

    /// Chooses the scales and draws the axes. Set `may_be_logarithmic` only if y is never zero.
    void draw_frame(const std::string& y_title, bool may_be_logarithmic) {
        x_.widen(2, 1.12);
        frame_.x = plot::Scale::of(x_.low, x_.high, plot::plot_area.left, plot::plot_area.right);
        const bool is_logarithmic = may_be_logarithmic && y_.high > 10 * y_.low;
        if (is_logarithmic) y_.widen(2, 1.3);
        frame_.y =
            is_logarithmic
                ? plot::Scale::of(y_.low, y_.high, plot::plot_area.bottom, plot::plot_area.top)
                : plot::Scale::linear(0, y_.high * 1.08, plot::plot_area.bottom - plot::zero_lift,
                                      plot::plot_area.top);
        plot::draw_axes(canvas_, frame_,
                        renewals_on_x_ ? "renewal interval, s (log scale)" : "lease, s (log scale)",
                        is_logarithmic ? y_title + " (log scale)" : y_title);
    }

    /// Draws the curves. Returns true if it has also drawn labels for them. The caller then has no
    /// room for a legend.
    bool draw_lines(const Curves& curves) {
        constexpr std::array styles{"series", "limit", "graceful", "want", "second", "limit-soft"};
        const bool has_names =
            curves.begin()->first.seconds > 0 || !curves.begin()->first.name.empty();
        double left = 2;
        const auto write = [&](const std::string& text) {
            canvas_.text({left, 38}, text, "tick");
            left += plot::text_width(text, 14) + 10;
        };
        if (curves.begin()->first.seconds > 0) write(renewals_on_x_ ? "lease:" : "renews every:");
        std::size_t number = 0;
        for (const auto& [other, curve] : curves) {
            const char* style = styles.at(number++ % styles.size());
            for (std::size_t i = 1; i < curve.size(); ++i)
                canvas_.line(place_of(curve[i - 1]), place_of(curve[i]), style);
            if (!has_names) continue;
            canvas_.line({left, 33}, {left + 22, 33}, style);
            left += 26;
            const std::string time = other.seconds > 0 ? fmt::format("{:g} s ", other.seconds) : "";
            // Only the first name has room for its key.
            const std::string text =
                time + other.name.substr(number > 1 ? other.name.find('=') + 1 : 0);
            write(text.substr(0, text.find_last_not_of(' ') + 1));
        }
        return has_names;
    }

    /// Draws each point with its confidence interval. Uses dots if `as_dots` is set, and otherwise
    /// short horizontal bars, which stay visible where they overlap a dot.
    void draw_marks(const Curves& curves, bool as_dots) {
        for (const auto& [other, curve] : curves)
            for (const auto& point : curve) {
                const plot::Place at = place_of(point);
                canvas_.open("setting", title_of(point, other.seconds));
                draw_interval(at, point.second.interval);
                if (as_dots)
                    canvas_.circle(at, 3.5, "dot");
                else
                    canvas_.line({at.x - 7, at.y}, {at.x + 7, at.y}, "worst");
                canvas_.close();
            }
    }

    bool has_arrows() const { return has_arrows_; }

private:
    plot::Place place_of(const Curve::value_type& point) const {
        return frame_.at(point.first, point.second.value);
    }

    std::string title_of(const Curve::value_type& point, double other) const {
        const double renewal = renewals_on_x_ ? point.first : other;
        return fmt::format("lease {:g} s{}: {:.3g}", renewals_on_x_ ? other : point.first,
                           renewal > 0 ? fmt::format(", renewed every {:g} s", renewal) : "",
                           point.second.value);
    }

    void draw_interval(plot::Place at, const Interval& interval) {
        if (interval.low == interval.high) return;
        if (std::isfinite(interval.high)) return draw_whisker(canvas_, frame_, at.x, interval);
        has_arrows_ = true;
        // The confidence interval has no upper end, so draw an arrow. A long arrow could hide a
        // curve, so keep it short.
        canvas_.line({at.x, frame_.y.at(interval.low)}, {at.x, at.y - 10}, "whisker");
        canvas_.polygon({{at.x, at.y - 16}, {at.x + 3, at.y - 9}, {at.x - 3, at.y - 9}}, "arrow");
    }

    plot::Canvas& canvas_;
    const bool renewals_on_x_;
    plot::Extent x_;
    plot::Extent y_;
    plot::Frame frame_;
    bool has_arrows_ = false;
};

Drawing losses_plot(const ScenarioSweep& sweep, const Curves& losses) {
    Drawing plot{
        "losses",
        "Holders that were interrupted",
        "A living holder must stop if it cannot renew its lease in time. The thin bars are 95% "
        "intervals, which more --seeds make narrower.",
        plot::plot_width,
        plot::plot_height,
        {}};
    SweepPlot drawn(sweep, plot);
    drawn.make_room_for(losses);
    drawn.draw_frame("holders interrupted " + base_of_counts(sweep), false);
    if (!drawn.draw_lines(losses))
        plot::Legend(plot.canvas).add(plot::Legend::Sign::Whisker, "95% interval");
    drawn.draw_marks(losses, true);
    return plot;
}

Drawing takeover_plot(const ScenarioSweep& sweep, const Curves& median, const Curves& p99) {
    Drawing plot{"takeover",
                 "Takeover: from a holder's crash to the next grant",
                 fmt::format("The others wait until the dead holder's lease has expired. A dot is "
                             "the median{}.",
                             p99.empty() ? "" : ", and the bar above it the p99"),
                 plot::plot_width,
                 plot::plot_height,
                 {}};
    SweepPlot drawn(sweep, plot);
    drawn.make_room_for(median);
    drawn.make_room_for(p99);
    drawn.draw_frame("seconds until a worker has the lock again", true);
    if (!drawn.draw_lines(median)) {
        plot::Legend signs(plot.canvas);
        signs.add(plot::Legend::Sign::Line, "median");
        if (!p99.empty()) signs.add(plot::Legend::Sign::Tick, "p99");
        signs.add(plot::Legend::Sign::Whisker, "95% interval");
    }
    drawn.draw_marks(p99, false);
    drawn.draw_marks(median, true);
    if (drawn.has_arrows())
        plot.caption += " An arrow means that there were too few takeovers for an upper bound.";
    return plot;
}

/// The longest of all runs has no confidence interval.
std::optional<Estimate> longest_gap_of(const RowFigures& figures) {
    if (!figures.without_work || figures.without_work->ns == 0) return std::nullopt;
    const double longest = in_seconds(*figures.without_work);
    return Estimate{longest, {longest, longest}};
}

Drawing work_plot(const ScenarioSweep& sweep, const Curves& longest) {
    Drawing plot{
        "without-work",
        "The longest time without work",
        "It lies between two accepted writes or calls. Faults, elections and leases count, "
        "but the workload's own hold, think time and period do not.",
        plot::plot_width,
        plot::plot_height,
        {}};
    SweepPlot drawn(sweep, plot);
    drawn.make_room_for(longest);
    drawn.draw_frame("most seconds without work " + base_of_counts(sweep), true);
    drawn.draw_lines(longest);
    drawn.draw_marks(longest, true);
    return plot;
}

}  // namespace

std::vector<Drawing> scenario_drawings(const ScenarioSweep& sweep) {
    if (sweep.question) return month::month_drawings(sweep);
    std::vector<Drawing> plots;
    if (const Curves losses =
            curves_of(sweep, &RowFigures::losses_in_a_run, static_cast<double>(sweep.seeds));
        !losses.empty())
        plots.push_back(losses_plot(sweep, losses));
    if (const Curves median = curves_of(sweep, &RowFigures::takeover_median); !median.empty())
        plots.push_back(takeover_plot(sweep, median, curves_of(sweep, &RowFigures::takeover_p99)));
    if (const Curves longest = curves_of(sweep, longest_gap_of); !longest.empty())
        plots.push_back(work_plot(sweep, longest));
    return plots;
}

}  // namespace lockstep::lease
