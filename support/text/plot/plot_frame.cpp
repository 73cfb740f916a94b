#include "support/text/plot/plot_frame.hpp"

#include "support/text/plot/plot_text.hpp"

#include <cmath>

namespace lockstep::plot {
namespace {

void draw_x(Canvas& canvas, const Frame& frame) {
    const Box& area = frame.area;
    double taken = -100;
    for (const double value : frame.x.ticks(9)) {
        const double x = frame.x.at(value);
        const std::string text = tick_text(value);
        canvas.line({x, area.top}, {x, area.bottom}, "grid");
        const double half = text_width(text, 14) / 2;
        if (x - half < taken) continue;
        canvas.text({x, area.bottom + 18}, text, "tick mid");
        taken = x + half + 4;
    }
}

}  // namespace

void draw_y_axis(Canvas& canvas, const Frame& frame) {
    const Box& area = frame.area;
    for (const double value : frame.y.ticks(8)) {
        const double y = frame.y.at(value);
        canvas.line({area.left, y}, {area.right, y}, "grid");
        canvas.text({area.left - 6, y + 5}, tick_text(value), "tick end");
    }
}

bool same_place(Place a, Place b) {
    return std::abs(a.x - b.x) < 4 && std::abs(a.y - b.y) < 4;
}

void draw_axes(Canvas& canvas, const Frame& frame, std::string_view x_title,
               std::string_view y_title) {
    const Box& area = frame.area;
    if (frame.y.zero())
        canvas.rect({area.left, frame.y.at(frame.y.low())}, area.right - area.left,
                    area.bottom - frame.y.at(frame.y.low()), "band");
    if (frame.x.zero())
        canvas.rect({area.left, area.top}, frame.x.at(frame.x.low()) - area.left,
                    area.bottom - area.top, "band");
    draw_x(canvas, frame);
    draw_y_axis(canvas, frame);
    canvas.line({area.left, area.bottom}, {area.right, area.bottom}, "axis");
    canvas.line({area.left, area.top}, {area.left, area.bottom}, "axis");
    canvas.text({(area.left + area.right) / 2, area.bottom + 40}, x_title, "title mid");
    canvas.text({2, 16}, y_title, "title");
}

void Legend::draw(Sign sign) {
    constexpr double y = 33;
    const double x = x_ + 8;
    switch (sign) {
        case Sign::Bar:
            canvas_.rect({x - 2.5, y - 7}, 5, 14, "sim");
            break;
        case Sign::Whisker:
            canvas_.line({x, y - 7}, {x, y + 7}, "whisker");
            canvas_.line({x - end_width, y - 7}, {x + end_width, y - 7}, "whisker");
            canvas_.line({x - end_width, y + 7}, {x + end_width, y + 7}, "whisker");
            break;
        case Sign::Dot:
            canvas_.circle({x, y}, 4, "dot");
            break;
        case Sign::SmallDot:
            canvas_.line({x_, y}, {x_ + 16, y}, "second");
            canvas_.circle({x, y}, 2.5, "dot2");
            break;
        case Sign::Tick:
            canvas_.line({x - 5, y}, {x + 5, y}, "worst");
            break;
        case Sign::Dashes:
            canvas_.line({x_ - 2, y}, {x_ + 18, y}, "graceful");
            break;
        case Sign::Line:
            canvas_.line({x_, y}, {x_ + 16, y}, "series");
            canvas_.circle({x, y}, 3.5, "dot");
            break;
        case Sign::Diamond:
            draw_diamond(canvas_, {x, y}, "known");
            break;
    }
}

void Legend::add(Sign sign, std::string_view text) {
    draw(sign);
    canvas_.text({x_ + 21, 38}, text, "tick");
    x_ += 21 + text_width(text, 14) + 12;
}

void draw_diamond(Canvas& canvas, Place at, std::string_view style) {
    constexpr double r = 6;
    canvas.polygon({{at.x, at.y - r}, {at.x + r, at.y}, {at.x, at.y + r}, {at.x - r, at.y}}, style);
}

}  // namespace lockstep::plot
