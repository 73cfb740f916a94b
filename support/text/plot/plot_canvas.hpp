#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace lockstep::plot {

struct Place {
    double x = 0;
    double y = 0;
};

/// Collects the elements of a drawing, and escapes its texts. Styles are the CSS classes of
/// plot_style().
class Canvas {
public:
    void line(Place from, Place to, std::string_view style);
    void polyline(const std::vector<Place>& points, std::string_view style);
    /// Draws a line through the points and back to the first.
    void polygon(const std::vector<Place>& points, std::string_view style);
    void rect(Place corner, double width, double height, std::string_view style);
    void circle(Place centre, double radius, std::string_view style);
    void text(Place at, std::string_view text, std::string_view style);
    /// Groups everything that is drawn until close(). The title appears when the pointer is over
    /// the group.
    void open(std::string_view style, std::string_view title);
    void close();

    const std::string& body() const { return body_; }

private:
    void path(const std::vector<Place>& points, std::string_view end, std::string_view style);

    std::string body_;
};

/// Returns the drawing as SVG. `alone`: a standalone file with its own styles. Otherwise it is an
/// element of a page that has the styles.
std::string svg_of(const Canvas& canvas, double width, double height, std::string_view title,
                   bool alone);

}  // namespace lockstep::plot
