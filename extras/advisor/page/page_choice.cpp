#include "extras/advisor/page/page_choice.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/plot_text.hpp"
#include "extras/advisor/page/plot_spots.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace lockstep::advisor {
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

/// Returns the CSS class of the answer's box, and then the first lines of the answer for this
/// setting. Line feeds separate them.
std::string head_text(const SettingResult& result, const Sweep& sweep, Conclusions conclusions) {
    conclusions.answer.prices.loss_cost_stated =
        true;  // the reader has the price before their eyes
    std::string text = support_of(sweep, conclusions).is_full() ? "answer" : "answer open";
    for (const AnswerLine& line : head_lines(result, sweep, conclusions))
        text += "&#10;" + text::escaped(line.text);
    for (const AnswerLine& line : remedy_lines(result, sweep, conclusions))
        if (line.kind == AnswerLine::Kind::Warning) text += "&#10;" + text::escaped(line.text);
    return text;
}

std::string lost_time_row(const SettingResult& result, std::string_view kind, bool is_shown,
                          const Chooser& chooser, const Sweep& sweep,
                          const Conclusions& conclusions) {
    const bool is_now = kind == "now";
    const bool allowed = chooser.allows(result) && !(is_now && !why_now_is_unsafe(sweep).empty());
    const Candidate one = chooser.candidate(result);
    const std::string data = fmt::format(
        R"(data-kind="{}" data-allowed="{}" data-lease="{}" data-losses="{}" data-with-margin="{}" )"
        R"(data-unseen="{}" data-crash="{}" data-deploy="{}" data-surcharge="{}" data-head="{}" )"
        R"(data-outdoes-now="{}" data-title="{}")",
        kind, allowed, lease::in_seconds(result.setting.lease), one.losses, one.losses_with_margin,
        one.unseen, one.crash_wait, one.deploy_wait,
        kind == "unlisted" ? lease::surcharge_of(result.setting) : one.surcharge,
        head_text(result, sweep, conclusions), chooser.outdoes_now(one),
        text::escaped(spot_title(result)));
    std::string_view remark = is_now ? "now" : kind == "unlisted" ? "not listed" : "";
    if (!allowed) remark = is_now ? "now, ruled out" : "ruled out";
    const bool is_kept = !cannot_be_kept(result);
    if (!is_kept) remark = is_now ? "now, cannot be kept" : "cannot be kept";
    return fmt::format(
        R"(<tr {}{}{}><th scope="row">{}</th><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td>)"
        R"(<td class="cost">{}</td><td class="bars"><span></span></td>)"
        R"(<td class="left remark">{}</td></tr>)"
        "\n",
        data, &result == recommended_setting(sweep, conclusions) ? R"( class="winner")" : "",
        is_shown ? "" : R"( hidden="")", text::escaped(setting_label(result.setting, sweep)),
        lease::survived_text(one.pause_survived), lease::survived_text(one.outage_survived),
        takeover_text(result), is_kept ? lease::number_text(one.losses) : "-",
        lease::number_text(one.unseen),
        lease::cost_text(lost_time(result, sweep, conclusions.answer.prices)), remark);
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
    const std::string data = fmt::format(
        R"(data-crashes="{}" data-deploys="{}" data-crashes-stated="{}" data-deploys-stated="{}" )"
        R"(data-least-saving="{}" data-says-lost-time="{}")",
        prices.crashes_a_month, prices.deploys_a_month, prices.crashes_stated,
        prices.deploys_stated, least_saving,
        conclusions.wants.empty() && open_ended_input(sweep) == nullptr);
    // The script shows the form, because the form does nothing without it.
    return fmt::format(
        R"(<form id="prices" hidden="" autocomplete="off" {}>
<span><label for="loss-cost">An expired lease costs</label> <input id="loss-cost" type="number" min="0" step="any" required="" value="{:.10g}"/> <select id="loss-unit" aria-label="Unit of the cost">{}</select></span>
{}{}<button type="reset">Reset</button>
</form>
)",
        data, prices.loss_cost_s / shown.seconds, units,
        rate_field("crashes", "Crashes a month", prices.crashes_a_month),
        rate_field("deploys", "Deploys a month", prices.deploys_a_month));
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
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    std::string body;
    const SettingResult* better = better_unlisted(sweep, conclusions);
    for (const auto& [result, kind] : rows)
        body += lost_time_row(*result, kind, kind != "unlisted" || result == better, chooser, sweep,
                              conclusions);
    return fmt::format(
        R"(<figure id="lost-time" class="broad">
<h2>Lost time a month</h2>
<div class="scroll" tabindex="0"><table><thead><tr><th class="left">setting</th><th>pause<small>survived</small></th><th>outage<small>survived</small></th><th>takeover<small>mean</small></th><th>expiries<small>a month</small></th><th>unseen expiries<small>a month</small></th><th>lost time<small>a month</small></th><th class="left">lost time<small>log scale</small></th><th></th></tr></thead><tbody>
{}</tbody></table></div>
<figcaption>Unseen expiries are the further expiries if half of your stops are 25% longer, and rare ones far longer. They jump at a lease that survives your stops only narrowly, because a shorter lease expires anyway. The shortest bar wins, unless a round lease or your current setting is nearly as good. A setting is ruled out if it survives your longest stop only just, or may not survive an election of the service{}.</figcaption>
</figure>
)",
        body, conclusions.wants.empty() ? "" : ", or may miss a target");
}

}  // namespace lockstep::advisor
