#pragma once

#include "tools/lease/advice/report.hpp"

#include <string>
#include <vector>

namespace lockstep::lease {

/// Returns the report as one standalone HTML page: answer, plots, tables, inputs, and the command
/// that reproduces the report.
std::string sweep_page(const Sweep& sweep, const Conclusions& conclusions);

/// A plot of the page, as a standalone SVG file.
struct Plot {
    std::string name;   ///< file name: "losses", "takeover", "front", "stops", "map-losses"
    std::string title;  ///< the heading, such as "Expiries a month"
    std::string svg;
};
/// Returns the plots that make sense for this sweep.
std::vector<Plot> plots(const Sweep& sweep, const Conclusions& conclusions);
struct Drawing;
std::vector<Plot> plots_of(const std::vector<Drawing>& drawings);

}  // namespace lockstep::lease
