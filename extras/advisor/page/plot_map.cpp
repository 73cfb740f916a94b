#include "core/base/format.hpp"
#include "extras/advisor/advice/plot_text.hpp"
#include "extras/advisor/page/plot.hpp"
#include "extras/advisor/page/plot_frame.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {
namespace {

constexpr double left = 64;
constexpr double top = 52;
constexpr double least_column = 44;
constexpr double least_row = 26;
constexpr double below = 54;
constexpr int shades = 6;

std::vector<Duration> values_of(const Sweep& sweep, const std::string& axis) {
    std::vector<Duration> values;
    for (const SettingResult& result : sweep.results)
        values.push_back(lease::parameter(result.setting, axis));
    std::ranges::sort(values);
    values.erase(std::unique(values.begin(), values.end()), values.end());
    return values;
}

double place_of(const std::vector<Duration>& values, Duration value) {
    return static_cast<double>(std::ranges::lower_bound(values, value) - values.begin());
}

std::string name_of(const std::string& axis) {
    if (axis == "renew") return "renewed every, s";
    if (axis == "deadline") return "stops working after, s";
    return axis == "lease" ? "lease, s" : "lock delay, s";
}

class Map {
public:
    Map(const Sweep& sweep, const Conclusions& conclusions, const lease::Metric& metric,
        lease::Drawing& out)
        : sweep_(sweep),
          conclusions_(conclusions),
          metric_(metric),
          canvas_(out.canvas),
          across_(values_of(sweep, main_axis(sweep))),
          up_(values_of(sweep, other_axis(sweep))) {
        const auto columns = static_cast<double>(across_.size());
        const auto rows = static_cast<double>(up_.size());
        column_ = std::max(least_column, (plot::plot_width - left - 12) / columns);
        row_ = std::max(least_row, (plot::plot_height - top - below) / rows);
        out.width = left + column_ * columns + 12;
        out.height = top + row_ * rows + below;
        for (const SettingResult& result : sweep.results) values_.take(value(result));
    }

    void draw() {
        const double bottom = top + row_ * static_cast<double>(up_.size());
        for (std::size_t i = 0; i < across_.size(); ++i)
            for (std::size_t j = 0; j < up_.size(); ++j)
                canvas_.rect(corner(static_cast<double>(i), static_cast<double>(j)), column_, row_,
                             "empty");
        for (std::size_t i = 0; i < across_.size(); ++i)
            canvas_.text({left + (static_cast<double>(i) + 0.5) * column_, bottom + 18},
                         length_text(across_[i]), "tick mid");
        for (std::size_t j = 0; j < up_.size(); ++j)
            canvas_.text({left - 6, corner(0, static_cast<double>(j)).y + row_ / 2 + 5},
                         length_text(up_[j]), "tick end");
        canvas_.text(
            {(left + column_ * static_cast<double>(across_.size()) + left) / 2, bottom + 40},
            name_of(main_axis(sweep_)), "title mid");
        canvas_.text(
            {2, 16},
            fmt::format("{}, {}", metric_.name, metric_.unit == "s" ? "seconds" : metric_.unit),
            "title");
        canvas_.text({2, 38}, "\u2191 " + name_of(other_axis(sweep_)), "tick");
        for (const SettingResult& result : sweep_.results) draw_cell(result);
        draw_pick();
    }

private:
    double value(const SettingResult& result) const {
        return (result.figures.*figure_of(metric_)).value;
    }
    plot::Place corner(double column, double row) const {
        return {left + column * column_, top + (static_cast<double>(up_.size()) - 1 - row) * row_};
    }
    plot::Place corner_of(const lease::Setting& setting) const {
        return corner(place_of(across_, lease::parameter(setting, main_axis(sweep_))),
                      place_of(up_, lease::parameter(setting, other_axis(sweep_))));
    }
    /// Returns the shade of a value on a logarithmic scale: equal steps are equal ratios.
    int shade(double value) const {
        if (!(value > 0)) return 0;
        const double range = std::log(values_.high / values_.low);
        const double share = range > 0 ? std::log(value / values_.low) / range : 0;
        return 1 + std::min(shades - 2, static_cast<int>(share * (shades - 1)));
    }
    void draw_cell(const SettingResult& result) {
        const plot::Place at = corner_of(result.setting);
        canvas_.open("setting", spot_title(result));
        canvas_.rect({at.x + 0.5, at.y + 0.5}, column_ - 1, row_ - 1,
                     fmt::format("heat{}", shade(value(result))));
        canvas_.text({at.x + column_ / 2, at.y + row_ / 2 + (named(result) ? -2 : 5)},
                     lease::number_text(value(result)),
                     fmt::format("cell mid on{}", shade(value(result))));
        canvas_.close();
    }
    /// True if the cell has room for a text that says why it is outlined.
    bool named(const SettingResult& result) const {
        const auto picked = pick(sweep_, conclusions_);
        return row_ >= 40 && picked && &result == &sweep_.results[picked->position];
    }
    void draw_pick() {
        const auto picked = pick(sweep_, conclusions_);
        if (!picked) return;
        const plot::Place at = corner_of(sweep_.results[picked->position].setting);
        canvas_.rect({at.x + 1, at.y + 1}, column_ - 2, row_ - 2, "pick-halo");
        canvas_.rect({at.x + 1, at.y + 1}, column_ - 2, row_ - 2, "pick");
        if (named(sweep_.results[picked->position]))
            canvas_.text({at.x + column_ / 2, at.y + row_ / 2 + 16}, role_name(picked->role),
                         fmt::format("cell mid strong pick-text on{}",
                                     shade(value(sweep_.results[picked->position]))));
    }

    const Sweep& sweep_;
    const Conclusions& conclusions_;
    const lease::Metric& metric_;
    plot::Canvas& canvas_;
    std::vector<Duration> across_;
    std::vector<Duration> up_;
    double column_ = least_column;
    double row_ = least_row;
    plot::Extent values_;
};

}  // namespace

lease::Drawing map_drawing(const Sweep& sweep, const Conclusions& conclusions,
                           const std::string& metric) {
    const auto found = std::ranges::find(lease::metrics(), metric, &lease::Metric::name);
    const bool losses = metric == "losses";
    lease::Drawing out{
        losses ? "map-losses" : "map-takeover",
        losses ? "Expiries a month for each setting" : "Crash takeover p99 for each setting",
        "",
        0,
        0,
        {}};
    Map(sweep, conclusions, *found, out).draw();
    out.caption =
        "Each cell is a setting. A stronger colour means a higher value. Empty cells are "
        "impossible settings.";
    if (const auto picked = pick(sweep, conclusions))
        out.caption +=
            fmt::format(" The outlined cell is the {} setting.", role_name(picked->role));
    return out;
}

}  // namespace lockstep::advisor
