#include "harness/verdict/figure_lines.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

namespace lockstep::harness {
namespace {

/// "0.025", "1.3", "1,204"
std::string thousandths_text(std::uint64_t milli) {
    if (milli < 1'000) return fmt::format("0.{:03}", milli);
    if (milli >= 100'000) return text::grouped((milli + 500) / 1'000);
    const std::uint64_t tenths = (milli + 50) / 100;
    return fmt::format("{}.{}", tenths / 10, tenths % 10);
}

std::string grant_figures(const Figures& figures) {
    if (figures.grants() == 0) return "none";
    return fmt::format("{}, or {} a second; {} messages for each, with heartbeats and renewals",
                       text::grouped(figures.grants()),
                       thousandths_text(figures.milli_grants_per_second()),
                       thousandths_text(figures.milli_messages_per_grant()));
}

std::string acquire_figures(const Figures& figures) {
    std::string text;
    const auto p50 = figures.acquires.percentile(50);
    const auto p99 = figures.acquires.percentile(99);
    if (p50 && p99)
        text = fmt::format("p50 {}, p99 {}; ", text::span_text(*p50), text::span_text(*p99));
    text += "longest queue " + text::grouped(figures.longest_queue);
    if (figures.not_granted > 0)
        text += fmt::format("; {} not granted", text::grouped(figures.not_granted));
    if (figures.still_waiting > 0)
        text += fmt::format("; {} still waiting at the end", text::grouped(figures.still_waiting));
    return text;
}

std::string idle_lock_figures(const Figures& figures) {
    const TimeWithoutService& longest = figures.without_service;
    if (longest.length == Duration{}) return "no worker waited for a lock that nobody held";
    return fmt::format("workers waited up to {} for a lock that nobody held ({}from {})",
                       text::span_text(longest.length),
                       figures.runs > 1 ? fmt::format("seed {}, ", longest.seed) : "",
                       text::seconds_text(longest.from.ns));
}

}  // namespace

std::vector<FigureLine> figure_lines(const Figures& figures,
                                     const std::optional<TimeWithoutService>& downtime) {
    if (figures.runs == 0) return {};
    std::vector<FigureLine> lines{{"grants", grant_figures(figures)},
                                  {"acquires", acquire_figures(figures)},
                                  {"idle lock", idle_lock_figures(figures)}};
    if (downtime && downtime->length > Duration{})
        lines.push_back(
            {"downtime", fmt::format("up to {} without a leader that could commit (from {})",
                                     text::span_text(downtime->length),
                                     text::seconds_text(downtime->from.ns))});
    return lines;
}

}  // namespace lockstep::harness
