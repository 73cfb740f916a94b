#pragma once

#include "harness/result/figures.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::harness {

struct FigureLine {
    const char* label;
    std::string text;
};

/// Describes the figures for people. Returns no lines if nothing was measured.
std::vector<FigureLine> figure_lines(const Figures& figures,
                                     const std::optional<TimeWithoutService>& downtime = {});

}  // namespace lockstep::harness
