#include "tools/repro/timeline/model.hpp"
#include "tools/repro/timeline/page_assets.hpp"
#include "tools/repro/timeline/page_data.hpp"
#include "tools/repro/timeline/timeline.hpp"

#include <string>
#include <string_view>

namespace lockstep::repro {
namespace {

/// Fills the placeholders of the page. Never searches for placeholders in the inserted text.
std::string filled(std::string_view frame, std::string_view data) {
    std::string out;
    const auto up_to = [&](std::string_view place) {
        const auto at = frame.find(place);
        out += frame.substr(0, at);
        frame.remove_prefix(at + place.size());
    };
    up_to("<!--STYLE-->");
    out += "<style>\n";
    out += timeline::page_style();
    out += "</style>";
    up_to("<!--DATA-->");
    out += "<script type=\"text/plain\" id=\"run\">";
    out += data;
    out += "</script>";
    up_to("<!--SCRIPT-->");
    out += "<script type=\"module\">\n";
    out += timeline::page_script();
    out += "</script>";
    out += frame;
    return out;
}

}  // namespace

std::string timeline_html(const harness::Outcome& outcome, const scenario::Resolved& settings,
                          const TimelineOptions& options) {
    return timeline_html(outcome, settings, options, timeline::model_of(outcome, settings));
}

std::string timeline_html(const harness::Outcome& outcome, const scenario::Resolved& settings,
                          const TimelineOptions& options, const timeline::Model& model) {
    constexpr std::size_t most = 990'000;  // the page must stay below one megabyte
    const std::size_t own = timeline::page_frame().size() + timeline::page_style().size() +
                            timeline::page_script().size();
    return filled(timeline::page_frame(),
                  timeline::page_data(outcome, settings, options, model, most - own));
}

}  // namespace lockstep::repro
