#include "tools/lease/page/page_choice.hpp"

#include "core/base/format.hpp"
#include "tools/lease/advice/answer_parts.hpp"
#include "tools/lease/advice/choice.hpp"
#include "tools/lease/advice/costs.hpp"
#include "tools/lease/advice/plot_text.hpp"
#include "tools/lease/model/statistics.hpp"
#include "tools/lease/page/plot_spots.hpp"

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

std::string rate_field(std::string_view id, std::string_view label, double a_month) {
    return fmt::format(
        R"(<span><label for="{0}">{1}</label> <input id="{0}" type="number" min="0" step="any" required="" value="{2:.4g}"/></span>
)",
        id, label, a_month);
}

bool repeats_now(Setting setting, const Sweep& sweep) {
    if (!sweep.now) return false;
    setting.name = sweep.now->setting.name;
    return setting == sweep.now->setting;
}

std::string lost_time_row(const SettingResult& result, std::string_view kind,
                          const Chooser& chooser, const Sweep& sweep,
                          const Conclusions& conclusions) {
    const bool is_now = kind == "now";
    const bool allowed = chooser.allows(result) && !(is_now && !why_now_is_unsafe(sweep).empty());
    const Candidate one = chooser.candidate(result);
    const std::string data = fmt::format(
        R"(data-kind="{}" data-allowed="{}" data-lease="{}" data-losses="{}" data-logged="{}" )"
        R"(data-unseen="{}" data-crash="{}" data-deploy="{}" data-words="{}" )"
        R"(data-losses-text="{}" data-title="{}")",
        kind, allowed, in_seconds(result.setting.lease), one.losses, one.logged, one.unseen,
        one.crash_wait, one.deploy_wait, setting_words(result.setting),
        escaped(expected_losses_text(result, sweep, one.unseen)), escaped(spot_title(result)));
    const bool unlisted = kind == "unlisted";
    std::string_view remark = is_now ? "now" : unlisted ? "not listed" : "";
    if (!allowed) remark = is_now ? "now, ruled out" : "ruled out";
    return fmt::format(
        R"(<tr {}{}{}><th scope="row">{}</th><td class="cost">{}</td>)"
        R"(<td class="bars"><span class="waits"></span><span class="lost"></span><span class="unseen"></span></td>)"
        R"(<td class="left remark">{}</td></tr>)"
        "\n",
        data, &result == recommended_setting(sweep, conclusions) ? R"( class="winner")" : "",
        unlisted && &result != better_unlisted(sweep, conclusions) ? R"( hidden="")" : "",
        escaped(setting_label(result.setting, sweep)),
        cost_text(lost_time(result, counted_prices(conclusions.answer.prices))), remark);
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
    const bool targets = !conclusions.wants.empty();
    const std::string data = fmt::format(
        R"(data-crashes="{}" data-deploys="{}" data-crashes-stated="{}" data-deploys-stated="{}" )"
        R"(data-loss-stated="{}" data-targets="{}" data-limits-losses="{}" data-little-data="{}" )"
        R"(data-months="{}" data-open-ended="{}" data-knows-outages="{}")",
        prices.crashes_a_month, prices.deploys_a_month, prices.crashes_stated,
        prices.deploys_stated, prices.loss_cost_stated, targets, limits_losses(conclusions.wants),
        Chooser(sweep, conclusions.wants, prices).has_little_data(), in_months(sweep.observed),
        open_ended_input(sweep) != nullptr,
        knows_outages(sweep) || outage_to_survive(conclusions.wants).ns > 0);
    // The script shows the form, because the form does nothing without it.
    return fmt::format(
        R"(<form id="prices" hidden="" autocomplete="off" {}>
<span><label for="loss-cost">A lost lease costs</label> <input id="loss-cost" type="number" min="0" step="any" required="" value="{:.10g}"/> <select id="loss-unit" aria-label="Unit of the cost">{}</select></span>
{}{}<button type="reset">Reset</button>
</form>
)",
        data, prices.loss_cost_s / shown.seconds, units,
        rate_field("crashes", "Crashes a month", prices.crashes_a_month),
        targets ? "" : rate_field("deploys", "Deploys a month", prices.deploys_a_month));
}

std::string lost_time_figure(const Sweep& sweep, const Conclusions& conclusions) {
    if (recommended_setting(sweep, conclusions) == nullptr) return "";
    std::vector<std::pair<const SettingResult*, std::string_view>> rows;
    rows.reserve(sweep.results.size() + 1 + sweep.unlisted.size());
    const SettingResult* winner = recommended_setting(sweep, conclusions);
    for (const SettingResult& result : sweep.results)
        if (&result == winner || !repeats_now(result.setting, sweep))
            rows.emplace_back(&result, "listed");
    if (sweep.now) rows.emplace_back(&*sweep.now, "now");
    for (const SettingResult& result : sweep.unlisted)
        if (!was_cut_short(result, sweep)) rows.emplace_back(&result, "unlisted");
    std::ranges::stable_sort(rows, {}, [](const auto& row) { return row.first->setting.lease; });
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    std::string body;
    for (const auto& [result, kind] : rows)
        body += lost_time_row(*result, kind, chooser, sweep, conclusions);
    return fmt::format(
        R"(<figure id="lost-time">
<h2>Lost time a month</h2>
<div class="scroll" tabindex="0"><table><tbody>
{}</tbody></table></div>
<figcaption>The shortest bar need not win: a default never speaks for more losses, and a change needs evidence. The strong part of a bar is the waits after crashes{}. The pale part is the lost leases. The hatched part is the allowance for unseen stops, which the figure leaves out. Bars end at four times that of the chosen setting. A setting is ruled out if it may not survive an election of the service{}.</figcaption>
</figure>
)",
        body, conclusions.wants.empty() ? ", and after deploys if you give their rate" : "",
        conclusions.wants.empty() ? "" : ", or may miss a target");
}

}  // namespace lockstep::lease
