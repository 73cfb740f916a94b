#include "tools/lease/scenario/series.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"

#include <map>
#include <ranges>

namespace lockstep::lease {

std::vector<Series> series_of(const SweepRuns& sweep) {
    std::map<std::pair<std::size_t, std::optional<Duration>>, Series> all;
    for (const LeaseRow& row : sweep.rows) all[{row.variant, row.listed_renewal}].push_back(&row);
    return {std::from_range, std::views::values(all)};
}

std::string series_name(const LeaseRow& row) {
    if (!row.listed_renewal) return row.variant_name;
    return fmt::format("{}{}a renewal every {}", row.variant_name,
                       row.variant_name.empty() ? "" : ", ", text::span_text(*row.listed_renewal));
}

std::string row_name(const LeaseRow& row) {
    return text::span_text(row.setting.lease) +
           (row.listed_renewal ? " renewed every " + text::span_text(*row.listed_renewal) : "") +
           (row.variant_name.empty() ? "" : " and " + row.variant_name);
}

std::vector<std::string> answers_by_series(
    const SweepRuns& sweep, const std::function<std::string(const Series&)>& answer) {
    return mapped(series_of(sweep), [&](const Series& series) {
        const std::string name = series_name(*series.front());
        return (name.empty() ? "" : "With " + name + ": ") + answer(series);
    });
}

}  // namespace lockstep::lease
