#include "harness/report/kind_list.hpp"

#include "core/base/format.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace lockstep::harness {
namespace {

/// True if nothing in the run went wrong before the failure with this position in kind_names().
bool comes_first(const Failure& failure, std::size_t position) {
    if (failure.end != End::Finished && position-- == 0) return failure.violated.empty();
    const auto moment = [](const properties::Report& report) {
        return report.first ? std::pair(report.first->at, report.first->ordinal)
                            : std::pair(sim::SimTime::never(), std::uint64_t{0});
    };
    return std::ranges::none_of(failure.violated, [&](const properties::Report& other) {
        return moment(other) < moment(failure.violated[position]);
    });
}

auto order_of(const BatchKind& kind) {
    const auto property = properties::property_of(kind.name.substr(0, kind.name.find('/')));
    return std::tuple(!kind.comes_first, property, kind.name);
}

}  // namespace

std::vector<BatchKind> kinds_in(const Batch& batch) {
    std::map<std::string, BatchKind> by_name;
    for (std::size_t subject = 0; subject < batch.tallies.size(); ++subject) {
        const Tally& tally = batch.tallies[subject];
        for (const Failure& failure : tally.failures()) {
            const std::vector<std::string> names = kind_names(failure);
            for (std::size_t i = 0; i < names.size(); ++i) {
                BatchKind& kind = by_name[names[i]];
                const bool first = comes_first(failure, i);
                if (kind.example == nullptr || std::pair(!first, failure.seed) <
                                                   std::pair(!kind.comes_first, kind.example->seed))
                    kind = {names[i], kind.runs, first, subject, &failure};
            }
        }
        for (const FailureKind& counted : kinds_by_name(tally))
            by_name[counted.names.front()].runs += counted.runs;
    }
    std::vector<BatchKind> kinds;
    kinds.reserve(by_name.size());
    for (auto& [name, kind] : by_name) kinds.push_back(std::move(kind));
    std::ranges::sort(kinds, {}, order_of);
    return kinds;
}

bool are_many(const std::vector<BatchKind>& kinds, const Batch& batch) {
    constexpr std::size_t few_kinds = 5;
    constexpr std::uint64_t few_runs = 10;
    return kinds.size() > few_kinds && totals(batch).failed > few_runs &&
           !batch.exploration.ended_early;
}

std::string kinds_text(const std::vector<BatchKind>& kinds, const Batch& batch,
                       const text::Printing& how) {
    using Align = text::Table::Align;
    text::Table table({Align::Right, Align::Left, Align::Right, Align::Left});
    table.row({{"runs"}, {"scenario"}, {"seed"}, {"failure"}});
    for (const BatchKind& kind : kinds)
        table.row({{text::grouped(kind.runs)},
                   {batch.tallies[kind.subject].scenario()},
                   {fmt::format("{}", kind.example->seed)},
                   {kind.name + (kind.comes_first ? "" : " (after another failure)")}});
    const BatchKind& first = kinds.front();
    return fmt::format(
        "{}\n{}      reproduce the first: {}\n",
        how.paint(text::Tone::Bad, fmt::format("FAIL  {} kinds of failures, each with an "
                                               "example (--verbose tells the runs)",
                                               kinds.size())),
        table.text(how.paint, "  ", 0),
        repeat_command(batch.repeats[first.subject], first.example->seed));
}

}  // namespace lockstep::harness
