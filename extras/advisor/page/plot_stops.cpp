#include "core/base/format.hpp"
#include "extras/advisor/advice/plot_text.hpp"
#include "extras/advisor/page/plot.hpp"
#include "extras/advisor/page/plot_frame.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

/// Returns where the bar of a bucket begins. A bucket without a lower bound begins at a third of
/// its upper bound.
double low_of(const logs::Bucket& bucket) {
    return lease::in_seconds(bucket.above.ns > 0 ? bucket.above : bucket.up_to / 3);
}
bool endless(const logs::Bucket& bucket) {
    return bucket.up_to == Duration::max();
}

struct Limit {
    std::string text;
    double seconds;
    std::string_view style;
};

/// Returns the limits to draw: the longest outage survived, the deadline and the lease. They belong
/// to the recommended or nearest setting, else to today's, else to the quickest on the front.
std::vector<Limit> limits_of(const Sweep& sweep, const Conclusions& conclusions, bool outages) {
    const auto best = front(sweep);
    const auto picked = pick(sweep, conclusions);
    if (!picked && !sweep.now && best.empty()) return {};
    const SettingResult* result = picked      ? &sweep.results[picked->position]
                                  : sweep.now ? &*sweep.now
                                              : &sweep.results[best.back()];
    const lease::Setting& setting = result->setting;
    std::vector<Limit> limits;
    if (outages && result->figures.outage_borne.ns > 0)
        limits.push_back({fmt::format("survived {} s", length_text(result->figures.outage_borne)),
                          lease::in_seconds(result->figures.outage_borne), "limit-soft"});
    limits.push_back({fmt::format("stops working {} s", length_text(setting.stops_working_after())),
                      lease::in_seconds(setting.stops_working_after()), "limit-soft"});
    limits.push_back({fmt::format("lease {} s", length_text(setting.lease)),
                      lease::in_seconds(setting.lease), "limit"});
    return limits;
}

std::string length_tick(double seconds) {
    if (seconds >= 0.9995) return fmt::format("{:.4g} s", seconds);
    if (seconds >= 0.0009995) return fmt::format("{:.4g} ms", seconds * 1e3);
    return fmt::format("{:.4g} us", seconds * 1e6);
}

void draw_length_axes(plot::Canvas& canvas, const plot::Frame& frame, const std::string& name) {
    const plot::Box& area = frame.area;
    for (const double value : frame.x.ticks(8)) {
        const double x = frame.x.at(value);
        canvas.line({x, area.bottom}, {x, area.bottom + 4}, "axis");
        canvas.text({x, area.bottom + 18}, length_tick(value), "tick mid");
    }
    for (const double value : frame.y.ticks(6)) {
        const double y = frame.y.at(value);
        canvas.line({area.left, y}, {area.right, y}, "grid");
        canvas.text({area.left - 6, y + 5}, plot::tick_text(value), "tick end");
    }
    canvas.line({area.left, area.bottom}, {area.right, area.bottom}, "axis");
    canvas.text({(area.left + area.right) / 2, area.bottom + 40}, "length", "title mid");
    canvas.text({2, 16}, "number of " + name + " in the log", "title");
}

plot::Frame frame_of(const Input& input, const std::vector<Limit>& limits) {
    plot::Extent x;
    double most = 10;
    for (const logs::Bucket& bucket : input.lengths) {
        if (bucket.count == 0) continue;
        x.take(endless(bucket) ? lease::in_seconds(bucket.above) * 3
                               : lease::in_seconds(bucket.up_to));
        x.take(low_of(bucket));
        most = std::max(most, static_cast<double>(bucket.count));
    }
    x.take(lease::in_seconds(input.longest));
    for (const Limit& limit : limits) x.take(limit.seconds * 1.3);
    x.widen(3, 1.1);
    plot::Frame frame;
    frame.area.top = 84;  // room for the labels of the limits
    frame.x = plot::Scale::of(x.low, x.high, frame.area.left, frame.area.right);
    frame.y = plot::Scale::with_zero(1, most * 6, frame.area.bottom, frame.area.top, 18);
    return frame;
}

void draw_bars(plot::Canvas& canvas, const plot::Frame& frame, const Input& input) {
    for (const logs::Bucket& bucket : input.lengths) {
        if (bucket.count == 0) continue;
        const double left = frame.x.at(low_of(bucket));
        const double right =
            endless(bucket) ? frame.area.right : frame.x.at(lease::in_seconds(bucket.up_to));
        const double top = frame.y.at(static_cast<double>(bucket.count));
        canvas.open("setting",
                    fmt::format("{} of {} to {}", text::grouped(bucket.count),
                                seconds_text(lease::in_seconds(bucket.above)),
                                endless(bucket) ? std::string("any length")
                                                : seconds_text(lease::in_seconds(bucket.up_to))));
        canvas.rect({left + 0.5, top}, std::max(1.0, right - left - 1), frame.area.bottom - top,
                    endless(bucket) ? "bar endless" : "bar");
        canvas.close();
    }
}

/// Labels the limits above the area, one row for each. No line crosses the label of another limit.
void draw_limits(plot::Canvas& canvas, const plot::Frame& frame, std::vector<Limit> limits) {
    double widest = 0;
    double rightmost = 0;
    for (const Limit& limit : limits) {
        widest = std::max(widest, plot::text_width(limit.text, 14));
        rightmost = std::max(rightmost, frame.x.at(limit.seconds));
    }
    const bool left = rightmost + 6 + widest > frame.area.right;
    // The line of a limit runs down past all lower rows of labels. So the lowest row is for the
    // outermost limit: its label lies beyond all other lines.
    std::ranges::stable_sort(limits, [left](const Limit& a, const Limit& b) {
        return left ? a.seconds < b.seconds : a.seconds > b.seconds;
    });
    double row = frame.area.top - 6;
    for (const Limit& limit : limits) {
        const double x = frame.x.at(limit.seconds);
        canvas.line({x, row - 11}, {x, frame.area.bottom}, limit.style);
        canvas.text({left ? x - 6 : x + 6, row}, limit.text, left ? "label end" : "label");
        row -= 19;
    }
}

/// Returns "gc.log:812", without the folder before it and the time after it.
std::string file_and_line(const std::string& where) {
    std::string place = where.substr(0, where.rfind(", "));
    if (const auto slash = place.rfind('/'); slash != std::string::npos)
        place = place.substr(slash + 1);
    return plot::shortened(place, 30);
}

std::string time_of(const std::string& where) {
    const auto comma = where.rfind(", ");
    return comma == std::string::npos ? "" : where.substr(comma + 2);
}

std::vector<std::string> longest_lines(const Input& input) {
    std::vector<std::string> lines{"longest: " + seconds_text(lease::in_seconds(input.longest))};
    if (input.longest_where.empty()) return lines;
    lines.push_back(file_and_line(input.longest_where));
    if (const std::string time = time_of(input.longest_where); !time.empty()) lines.push_back(time);
    return lines;
}

/// Returns the top of the highest bar between two x positions.
double highest_between(const plot::Frame& frame, const Input& input, double from, double to) {
    double highest = frame.area.bottom;
    for (const logs::Bucket& bucket : input.lengths) {
        if (bucket.count == 0) continue;
        if (frame.x.at(lease::in_seconds(bucket.up_to)) > from && frame.x.at(low_of(bucket)) < to)
            highest = std::min(highest, frame.y.at(static_cast<double>(bucket.count)));
    }
    return highest;
}

/// Marks the longest event, and says where it is in the log. The text is to the left of the mark
/// and of the lines of the limits, if there is room.
void name_longest(plot::Canvas& canvas, const plot::Frame& frame, const Input& input,
                  const std::vector<Limit>& limits) {
    if (input.longest.ns <= 0) return;
    const plot::Place at{frame.x.at(lease::in_seconds(input.longest)), frame.y.at(1)};
    canvas.open("spot", fmt::format("longest: {}, {}", text::span_text(input.longest),
                                    input.longest_where));
    canvas.polygon({{at.x, at.y + 1}, {at.x - 5, at.y - 9}, {at.x + 5, at.y - 9}}, "longest");
    canvas.close();
    const std::vector<std::string> lines = longest_lines(input);
    double widest = 0;
    for (const std::string& line : lines) widest = std::max(widest, plot::text_width(line, 14));
    double end = at.x;
    for (const Limit& limit : limits)
        if (const double x = frame.x.at(limit.seconds); x > at.x - widest && x < end) end = x;
    end -= 7;
    const bool left = end - widest > frame.area.left;
    const double begin = left ? end - widest : at.x + 7;
    const auto rows = static_cast<double>(lines.size());
    double y = highest_between(frame, input, begin, begin + widest) - 17 * rows;
    y = std::clamp(y, frame.area.top + 16, at.y - 17 * rows);
    if (left) canvas.line({end + 2, y - 5}, {at.x, y - 5}, "leader");
    canvas.line({at.x, at.y - 10}, {at.x, y - 5}, "leader");
    for (std::size_t i = 0; i < lines.size(); ++i, y += 17) {
        const std::string style = i == 0 ? "label strong" : "label known-text";
        canvas.text({left ? end : begin, y}, lines[i], style + (left ? " end" : ""));
    }
}

}  // namespace

std::optional<lease::Drawing> lengths_drawing(const Sweep& sweep, const Conclusions& conclusions,
                                              const std::string& input) {
    const auto source = std::ranges::find(sweep.inputs, input, &Input::name);
    if (source == sweep.inputs.end() || !source->measured) return std::nullopt;
    if (std::ranges::none_of(source->lengths, [](const auto& b) { return b.count > 0; }))
        return std::nullopt;
    const bool outages = source->kind() == Input::Kind::Outages;
    const std::string name = outages ? "outages" : "stops";
    lease::Drawing out{name,
                       outages ? "Outages in the log" : "Stops in the log",
                       "",
                       plot::plot_width,
                       plot::plot_height,
                       {}};
    const auto limits = limits_of(sweep, conclusions, outages);
    const plot::Frame frame = frame_of(*source, limits);
    draw_length_axes(out.canvas, frame, name);
    draw_bars(out.canvas, frame, *source);
    draw_limits(out.canvas, frame, limits);
    name_longest(out.canvas, frame, *source, limits);
    out.caption = outages
                      ? "An outage to the right of \"survived\" costs the lease if it begins just "
                        "before a renewal. To the right of \"stops working\" it always does."
                      : "A stop to the right of the first line costs the lease. A slightly shorter "
                        "stop does, too, if it begins just before a renewal.";
    return out;
}

}  // namespace lockstep::advisor
