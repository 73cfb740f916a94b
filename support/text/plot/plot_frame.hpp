#pragma once

#include "support/text/plot/plot_canvas.hpp"
#include "support/text/plot/plot_labels.hpp"
#include "support/text/plot/plot_scale.hpp"

#include <cstdint>
#include <string_view>

namespace lockstep::plot {

/// The size of all plots except maps. In these units, text has size 14. On a phone, where a plot is
/// as wide as the screen, this is 10 pixels.
constexpr double plot_width = 480;
constexpr double plot_height = 372;
constexpr Box plot_area{46, 52, 468, 318};
/// The distance of zero from the edge, so that a mark at zero is fully visible.
constexpr double zero_lift = 8;
constexpr double zero_band = 22;
constexpr double end_width = 4;

struct Frame {
    Box area = plot_area;
    Scale x;
    Scale y;
    Place at(double x_value, double y_value) const { return {x.at(x_value), y.at(y_value)}; }
};

/// True if both points look identical on screen.
bool same_place(Place a, Place b);

void draw_y_axis(Canvas& canvas, const Frame& frame);
void draw_axes(Canvas& canvas, const Frame& frame, std::string_view x_title,
               std::string_view y_title);

/// Explains the lines and marks of a plot. It is above the plot area and grows from left to right.
class Legend {
public:
    explicit Legend(Canvas& canvas) : canvas_(canvas) {}
    enum class Sign : std::uint8_t { Bar, Whisker, Dot, SmallDot, Tick, Dashes, Line, Diamond };
    void add(Sign sign, std::string_view text);

private:
    void draw(Sign sign);

    Canvas& canvas_;
    double x_ = 2;
};

void draw_diamond(Canvas& canvas, Place at, std::string_view style);

}  // namespace lockstep::plot
