#pragma once

#include "support/text/plot/plot_canvas.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::plot {

struct Box {
    double left = 0;
    double top = 0;
    double right = 0;
    double bottom = 0;
};

/// Finds places for labels beside the things that they name. Labels stay within the area and avoid
/// each other. They avoid drawn elements as far as there is room.
class Labels {
public:
    explicit Labels(Box area) : area_(area) {}

    /// Adds a drawn element that labels should avoid. The higher the weight, the more they avoid
    /// it.
    void avoid(Box box, double weight);
    void avoid_line(Place from, Place to, double weight);
    void avoid_point(Place at, double radius, double weight);

    /// Adds a mark that has a label. Other labels avoid the mark, and the places where they could
    /// be mistaken for its label.
    void avoid_mark(Place at, double radius);

    /// Puts a label beside a point, at the distance `gap`. If the label must be farther away, a
    /// line joins it to the point.
    void beside(Place at, double gap, std::string_view text, std::string_view style);
    /// Puts a label above or below a horizontal line, at its right end if possible.
    void along(double y, std::string_view text, std::string_view style);

    void draw(Canvas& canvas) const;

private:
    struct Obstacle {
        Box box;
        double weight;
    };
    struct Request {
        Place at;
        double gap = 0;
        bool along = false;  ///< true: on the horizontal line through `at`; false: beside `at`
        std::string text;
        std::string style;
        double width = 0;
    };
    struct Label {
        Box box;
        Place from;
        Place to;
        bool leader = false;
    };
    using Placed = std::vector<std::optional<Label>>;

    std::vector<Label> candidates(const Request& request) const;
    /// The cost of a place where the label could be mistaken for the label of another mark.
    double mistaken(const Label& label, const Request& own) const;
    /// The cost of a place for the label of `request`, if all other labels stay where they are.
    double cost(const Label& label, std::size_t request, const Placed& placed) const;
    std::optional<Label> best(std::size_t request, const Placed& placed) const;

    Box area_;
    std::vector<Obstacle> obstacles_;
    std::vector<Place> marks_;
    std::vector<Request> requests_;
};

}  // namespace lockstep::plot
