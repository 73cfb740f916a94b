// The part of the answer that compares the recommended setting with others.
#include "core/base/format.hpp"
#include "tools/lease/advice/allowance.hpp"
#include "tools/lease/advice/answer_parts.hpp"
#include "tools/lease/advice/choice.hpp"
#include "tools/lease/advice/costs.hpp"
#include "tools/lease/advice/plot_text.hpp"
#include "tools/lease/model/statistics.hpp"
#include "tools/lease/model/system_rules.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::lease {
namespace {

std::string row_name(Setting setting, const Sweep& sweep) {
    setting.name.clear();
    return setting_label(setting, sweep);
}

bool is_now(const SettingResult& result, const Sweep& sweep) {
    return sweep.now && &result == &*sweep.now;
}

/// Returns the recommended setting, today's, and the nearest that survive clearly less and more.
std::vector<const SettingResult*> compared_rows(const SettingResult& winner, const Chooser& chooser,
                                                const Sweep& sweep, const Answer& answer) {
    constexpr std::size_t most_rows = 3;
    std::vector<const SettingResult*> rows;
    const auto show = [&](const SettingResult* row) {
        if (row == nullptr || rows.size() == most_rows) return;
        if (std::ranges::none_of(rows, [&](const SettingResult* shown) {
                return row_name(shown->setting, sweep) == row_name(row->setting, sweep);
            }))
            rows.push_back(row);
    };
    show(&winner);
    if (sweep.now) show(&*sweep.now);
    show(chooser.best_listed());
    if (answer.cheaper) show(&sweep.results[*answer.cheaper]);
    std::vector<const SettingResult*> others;
    for (const SettingResult& result : sweep.results)
        if (works(result.figures)) others.push_back(&result);
    const double own = pause_survived(winner);
    std::ranges::stable_sort(others, {}, [own](const SettingResult* other) {
        return std::abs(pause_survived(*other) - own);
    });
    const auto show_nearest = [&](auto is_wanted) {
        if (std::ranges::any_of(rows, is_wanted)) return;
        if (const auto found = std::ranges::find_if(others, is_wanted); found != others.end())
            show(*found);
    };
    if (winner.figures.losses.value > 0)
        show_nearest([](const SettingResult* one) { return one->figures.losses.value == 0; });
    show_nearest([own](const SettingResult* one) { return pause_survived(*one) < own / 1.2; });
    show_nearest([own](const SettingResult* one) { return pause_survived(*one) > own * 1.2; });
    std::ranges::for_each(others, show);
    std::ranges::stable_sort(rows, {}, [](const SettingResult* row) {
        return std::pair{row->setting.lease, row->setting.stops_working_after()};
    });
    return rows;
}

/// Returns why the setting is not allowed, or an empty text.
std::string objection_to(const SettingResult& row, const Chooser& chooser, const Sweep& sweep,
                         const std::vector<Want>& wants) {
    if (!works(row.figures)) return "never renews";
    if (is_now(row, sweep) && !why_now_is_unsafe(sweep).empty()) return "not safe";
    for (const Want& want : wants)
        if (judge(want, row.figures, sweep.observed).met == Met::No) return "misses a target";
    if (!qualifies(row, sweep, wants)) return "may miss a target";
    return chooser.allows(row) ? "" : "too little margin";
}

std::string break_even_text(const SettingResult& winner, const Sweep& sweep,
                            const Conclusions& conclusions) {
    const auto name = [&sweep](const SettingResult* one) { return row_name(one->setting, sweep); };
    const std::string wins = fmt::format(
        "{}{} wins if --loss-cost is",
        better_unlisted(sweep, conclusions) != nullptr ? "In your list, " : "", name(&winner));
    const auto [from, to, exists] = winning_range(winner, sweep, conclusions);
    if (from && to)
        return fmt::format("{} {} to {}. Just below, {} wins; just above, {}.", wins,
                           cost_text(from->loss_cost_s), cost_text(to->loss_cost_s),
                           name(from->rival), name(to->rival));
    if (from)
        return fmt::format("{} more than {}. Just below that, {} wins.", wins,
                           cost_text(from->loss_cost_s), name(from->rival));
    if (to)
        return fmt::format("{} less than {}. Just above that, {} wins.", wins,
                           cost_text(to->loss_cost_s), name(to->rival));
    return "";
}

}  // namespace

std::string cost_text(double seconds) {
    if (seconds < 100) return fmt::format("{:.3g} s", std::round(seconds * 1'000) / 1'000);
    if (seconds < 3'600) return fmt::format("{:.3g} min", seconds / 60);
    if (seconds < 100 * 3'600) return fmt::format("{:.3g} h", seconds / 3'600);
    return number_text(seconds / 86'400) + " days";
}

std::string monthly_losses_text(const Figures& figures) {
    const std::string count = number_text(figures.losses.value);
    return count == "1" || count == "1.00" ? "1 loss a month" : count + " losses a month";
}

std::string setting_label(const Setting& setting, const Sweep& sweep) {
    if (std::ranges::count(sweep.axes, "lock-delay") == 0) return setting_text(setting);
    return fmt::format("{}, delay {} s", setting_text(setting), length_text(setting.lock_delay));
}

std::string lost_time_text(const SettingResult& result, const Prices& prices) {
    if (lost_time(result, prices) >= whole_month_s) return "Lost time: the whole month.";
    Prices waits_only = prices;
    waits_only.loss_cost_s = 0;
    const double losses_s = result.figures.losses.value * prices.loss_cost_s;
    const std::string waits = cost_text(lost_time(result, waits_only));
    const char* events = prices.deploys_a_month > 0 ? "crashes and deploys" : "crashes";
    if (losses_s == 0)
        return fmt::format("Lost time: {} a month, all in waits after {}.", waits, events);
    return fmt::format("Lost time: {} a month, {} by lost leases and {} after {}.",
                       cost_text(lost_time(result, prices)), cost_text(losses_s), waits, events);
}

bool makes_choice(const Sweep& sweep, const Conclusions& conclusions) {
    return !is_only_described(sweep) || !conclusions.wants.empty();
}

bool advises_search(const Sweep& sweep, const Conclusions& conclusions) {
    return makes_choice(sweep, conclusions) && recommended_setting(sweep, conclusions) != nullptr &&
           better_unlisted(sweep, conclusions) != nullptr;
}

std::vector<AnswerLine> unlisted_lines(const Sweep& sweep, const Conclusions& conclusions) {
    const SettingResult* better = better_unlisted(sweep, conclusions);
    const SettingResult* listed = recommended_setting(sweep, conclusions);
    std::string text;
    if (better != nullptr) {
        const Prices& prices = conclusions.answer.prices;
        const char* why = conclusions.wants.empty() ? "Possible" : "Meets all targets";
        text = fmt::format(
            "{}, outside your list: {} (a month: {} losses, {} lost).",
            listed != nullptr ? "Better" : why, setting_label(better->setting, sweep),
            number_text(better->figures.losses.value), cost_text(lost_time(*better, prices)));
        if (!advises_search(sweep, conclusions))
            text += fmt::format(" Try --lease {:.0f}s.", in_seconds(better->setting.lease));
        if (listed != nullptr && lost_time(*better, prices) > lost_time(*listed, prices) &&
            better->figures.losses.value >= listed->figures.losses.value)
            text += " It leaves more room for longer stops.";
    } else if (listed != nullptr && conclusions.wants.empty()) {
        const auto is_longer = [listed](const SettingResult& other) {
            return other.setting.lease > listed->setting.lease;
        };
        const systems::System* system = system_named(listed->setting.system);
        if (system != nullptr && listed->setting.lease >= system->longest_lease) return {};
        const bool is_longest = std::ranges::none_of(sweep.results, is_longer) &&
                                std::ranges::none_of(sweep.unlisted, is_longer);
        if (is_longest && conclusions.answer.prices.crashes_a_month == 0)
            text = "Without crashes, no lease is too long. This is the longest that was simulated.";
        else if (is_longest && listed->figures.losses.value > 0)
            text = "No longer lease was simulated. It may have fewer losses.";
    }
    if (text.empty()) return {};
    return {{AnswerLine::Kind::Unlisted, text, harness::Tone::Warn}};
}

std::vector<AnswerLine> comparison_lines(const SettingResult& recommended, const Sweep& sweep,
                                         const Conclusions& conclusions) {
    const Prices& prices = conclusions.answer.prices;
    const Chooser chooser(sweep, conclusions.wants, prices);
    const auto rows = compared_rows(recommended, chooser, sweep, conclusions.answer);
    if (rows.size() < 2) return {};
    using Align = harness::Table::Align;
    harness::Table table({Align::Left, Align::Right, Align::Right, Align::Right, Align::Right,
                          Align::Right, Align::Left});
    table.row({{"lease/deadline/renewal"},
               {"pause"},
               {"outage"},
               {"takeover"},
               {"losses/mo"},
               {"lost/mo"},
               {""}});
    for (const SettingResult* row : rows) {
        std::string remark = objection_to(*row, chooser, sweep, conclusions.wants);
        if (row == &recommended) remark = is_now(*row, sweep) ? "chosen" : "<- chosen";
        if (is_now(*row, sweep)) remark.insert(0, remark.empty() ? "<- now" : "<- now, ");
        table.row({{row_name(row->setting, sweep)},
                   {survived_text(pause_survived(*row))},
                   {survived_text(outage_survived(*row))},
                   {seconds_text(row->figures.crash_mean)},
                   {number_text(row->figures.losses.value) +
                    (open_ended_input(sweep) != nullptr ? "+" : "")},
                   {cost_text(lost_time(*row, prices))},
                   {remark}});
    }
    std::string text = table.text({});
    text.pop_back();
    return {{AnswerLine::Kind::Verbatim, text, {}, false, AnswerLine::Rank::Comparison}};
}

std::vector<AnswerLine> weighing_lines(const SettingResult& recommended, const Sweep& sweep,
                                       const Conclusions& conclusions) {
    const Prices& prices = conclusions.answer.prices;
    std::vector<AnswerLine> lines;
    if (prices.allowance)
        lines.push_back({AnswerLine::Kind::Plain,
                         fmt::format("The choice allows for {} more losses a month, by stops that "
                                     "your inputs lack. --without-allowance leaves them out.",
                                     number_text(unseen_losses(recommended.setting, sweep)))});
    if (!prices.loss_cost_stated && prices.loss_cost_s > 0)
        lines.push_back(
            {AnswerLine::Kind::Plain,
             fmt::format("You gave no --loss-cost. To be safe, the choice assumes {} for each "
                         "loss that your inputs predict.",
                         cost_text(unpriced_loss_weight * prices.loss_cost_s))});
    if (std::string text = break_even_text(recommended, sweep, conclusions);
        !text.empty() && open_ended_input(sweep) == nullptr)
        lines.push_back({AnswerLine::Kind::BreakEven, std::move(text)});
    for (AnswerLine& line : lines) line.rank = AnswerLine::Rank::Verbose;
    return lines;
}

}  // namespace lockstep::lease
