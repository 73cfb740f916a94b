#include "extras/advisor/page/plot_spots.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/plot_text.hpp"

#include <algorithm>

namespace lockstep::advisor {

std::string_view role_name(Role role) {
    switch (role) {
        case Role::Chosen:
            return "chosen";
        case Role::Nearest:
            return "nearest";
        case Role::Now:
            return "now";
        case Role::Known:
            return "default";
        case Role::Unlisted:
            return "better, not listed";
    }
    return "";
}

std::optional<Pick> pick(const Sweep& sweep, const Conclusions& conclusions) {
    if (advice_is_barred(sweep, conclusions) || conclusions.answer.keep_now) return std::nullopt;
    if (conclusions.wants.empty() && !conclusions.answer.chosen) return std::nullopt;
    const std::size_t position = conclusions.answer.chosen.value_or(conclusions.answer.nearest);
    if (position >= sweep.results.size()) return std::nullopt;
    return Pick{position, conclusions.answer.chosen ? Role::Chosen : Role::Nearest};
}

std::vector<const SettingResult*> known_defaults(const Sweep& sweep) {
    std::vector<const SettingResult*> all;
    for (const SettingResult& known : sweep.marked)
        if (!std::ranges::contains(sweep.results, known.setting, &SettingResult::setting))
            all.push_back(&known);
    return all;
}

std::vector<Spot> spots(const Sweep& sweep, const Conclusions& conclusions) {
    std::vector<Spot> all;
    if (const auto picked = pick(sweep, conclusions))
        all.push_back(
            {&sweep.results[picked->position], picked->role, std::string(role_name(picked->role))});
    if (sweep.now) all.push_back({&*sweep.now, Role::Now, "now"});
    for (const SettingResult* known : known_defaults(sweep))
        all.push_back({known, Role::Known, known->setting.name});
    return all;
}

std::vector<Spot> own_spots(const Sweep& sweep, const Conclusions& conclusions) {
    std::vector<Spot> all = spots(sweep, conclusions);
    std::erase_if(all, [](const Spot& spot) { return spot.role == Role::Known; });
    return all;
}

std::vector<TableRow> table_rows(const Sweep& sweep, const Conclusions& conclusions) {
    std::vector<TableRow> rows;
    const auto picked = pick(sweep, conclusions);
    for (std::size_t i = 0; i < sweep.results.size(); ++i)
        rows.push_back({&sweep.results[i], picked && picked->position == i
                                               ? std::optional(picked->role)
                                               : std::nullopt});
    for (const SettingResult* known : known_defaults(sweep)) rows.push_back({known, Role::Known});
    if (const SettingResult* better = better_unlisted(sweep, conclusions))
        rows.push_back({better, Role::Unlisted});
    if (sweep.now) rows.push_back({&*sweep.now, Role::Now});
    std::ranges::stable_sort(rows, {},
                             [](const TableRow& row) { return row.result->setting.lease; });
    return rows;
}

std::string main_axis(const Sweep& sweep) {
    const auto& axes = sweep.axes;
    if (axes.empty() || std::ranges::contains(axes, "lease")) return "lease";
    return axes.front();
}

std::string other_axis(const Sweep& sweep) {
    if (sweep.axes.size() < 2) return "";
    return sweep.axes[0] == main_axis(sweep) ? sweep.axes[1] : sweep.axes[0];
}

std::string spot_title(const SettingResult& result) {
    const Figures& f = result.figures;
    return fmt::format(
        "{}: {} expiries a month (simulation {}, data {}), crash takeover p99 {} (simulation {}, "
        "data {})",
        setting_text(result.setting), lease::number_text(f.losses.value),
        interval_text(f.losses.simulation), interval_text(f.losses.data),
        seconds_text(f.crash_p99.value), interval_text(f.crash_p99.simulation),
        interval_text(f.crash_p99.data));
}

}  // namespace lockstep::advisor
