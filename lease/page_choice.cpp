#include "lease/page_choice.hpp"

#include "lease/answer_parts.hpp"
#include "lease/costs.hpp"
#include "lease/plot_spots.hpp"
#include "lease/plot_text.hpp"
#include "lease/statistics.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>

namespace lockstep::lease {
namespace {

struct CostUnit {
    std::string_view name;
    double seconds;
};
constexpr std::array<CostUnit, 3> cost_units{{{"seconds", 1}, {"minutes", 60}, {"hours", 3'600}}};

/// Returns the largest unit in which the cost is a whole number.
CostUnit unit_for(double cost_s) {
    CostUnit best = cost_units.front();
    for (const CostUnit& unit : cost_units)
        if (cost_s > 0 && std::fmod(cost_s, unit.seconds) == 0) best = unit;
    return best;
}

std::string lost_time_row(const SettingResult& result, std::string_view kind, const Sweep& sweep,
                          const Conclusions& conclusions) {
    const bool is_now = kind == "now";
    const bool allowed = qualifies(result, sweep, conclusions.wants) &&
                         !(is_now && !why_now_is_unsafe(sweep).empty());
    const Figures& f = result.figures;
    const std::string data = fmt::format(
        R"(data-kind="{}" data-allowed="{}" data-lease="{}" data-losses="{}" data-cautious="{}" )"
        R"(data-crash="{}" data-deploy="{}" data-losses-text="{}" data-title="{}")",
        kind, allowed, in_seconds(result.setting.lease), f.losses.value,
        std::min(cautious_losses(result, sweep), 1e15), f.crash_mean.value, deploy_wait(result),
        monthly_losses_text(f), escaped(spot_title(result)));
    const bool unlisted = kind == "unlisted";
    std::string_view remark = is_now ? "now" : unlisted ? "not listed" : "";
    if (!allowed) remark = is_now ? "now, ruled out" : "ruled out";
    return fmt::format(
        R"(<tr {}{}{}><th scope="row">{}</th><td class="cost">{}</td>)"
        R"(<td class="bars"><span class="waits"></span><span class="lost"></span></td>)"
        R"(<td class="left remark">{}</td></tr>)"
        "\n",
        data, &result == recommended_setting(sweep, conclusions) ? R"( class="winner")" : "",
        unlisted && &result != better_unlisted(sweep, conclusions) ? R"( hidden="")" : "",
        escaped(setting_label(result.setting, sweep)),
        cost_text(lost_time(result, conclusions.answer.prices)), remark);
}

}  // namespace

std::string price_form(const Sweep& sweep, const Conclusions& conclusions) {
    if (recommended_setting(sweep, conclusions) == nullptr) return "";
    const Prices& prices = conclusions.answer.prices;
    const CostUnit shown = unit_for(prices.loss_cost_s);
    std::string units;
    for (const CostUnit& unit : cost_units)
        units += fmt::format(R"(<option value="{}"{}>{}</option>)", unit.seconds,
                             unit.name == shown.name ? R"( selected="")" : "", unit.name);
    // The script shows the form, because the form does nothing without it.
    return fmt::format(
        R"(<form id="prices" hidden="" autocomplete="off" data-crashes="{}" data-deploys="{}" data-targets="{}">
<span><label for="loss-cost">A lost lease costs</label> <input id="loss-cost" type="number" min="0" step="any" required="" value="{:.10g}"/> <select id="loss-unit" aria-label="Unit of the cost">{}</select></span>
<span><label for="crashes">Crashes a month</label> <input id="crashes" type="number" min="0" step="any" required="" value="{}"/></span>
<button type="reset">Reset</button>
</form>
)",
        prices.crashes_a_month, prices.deploys_a_month, !conclusions.wants.empty(),
        prices.loss_cost_s / shown.seconds, units, number_text(prices.crashes_a_month));
}

std::string lost_time_figure(const Sweep& sweep, const Conclusions& conclusions) {
    if (recommended_setting(sweep, conclusions) == nullptr) return "";
    std::vector<std::pair<const SettingResult*, std::string_view>> rows;
    rows.reserve(sweep.results.size() + 1 + sweep.unlisted.size());
    for (const SettingResult& result : sweep.results) rows.emplace_back(&result, "listed");
    if (sweep.now) rows.emplace_back(&*sweep.now, "now");
    for (const SettingResult& result : sweep.unlisted)
        if (!was_cut_short(result, sweep)) rows.emplace_back(&result, "unlisted");
    std::ranges::stable_sort(rows, {}, [](const auto& row) { return row.first->setting.lease; });
    std::string body;
    for (const auto& [result, kind] : rows)
        body += lost_time_row(*result, kind, sweep, conclusions);
    return fmt::format(
        R"(<figure id="lost-time">
<h2>Lost time a month</h2>
<div class="scroll" tabindex="0"><table><tbody>
{}</tbody></table></div>
<figcaption>Shorter is better. The strong part of a bar is the waits after crashes{}. The pale part is the lost leases. Bars end at four times the cost of the chosen setting.{}</figcaption>
</figure>
)",
        body, conclusions.wants.empty() ? " and deploys" : "",
        conclusions.wants.empty() ? "" : " A setting that may miss a target is ruled out.");
}

}  // namespace lockstep::lease
