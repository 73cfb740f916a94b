// The part of the answer that compares the recommended setting with others.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/lease/advice/allowance.hpp"
#include "tools/lease/advice/answer_parts.hpp"
#include "tools/lease/advice/choice.hpp"
#include "tools/lease/advice/costs.hpp"
#include "tools/lease/advice/plot_text.hpp"
#include "tools/lease/model/statistics.hpp"
#include "tools/lease/model/system_rules.hpp"

#include <algorithm>
#include <array>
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

/// Returns each setting of the user's list, and today's.
std::vector<const SettingResult*> listed_rows(const Sweep& sweep) {
    std::vector<const SettingResult*> rows;
    rows.reserve(sweep.results.size() + 1);
    for (const SettingResult& result : sweep.results) rows.push_back(&result);
    if (sweep.now) rows.push_back(&*sweep.now);
    std::ranges::stable_sort(rows, {}, [](const SettingResult* row) { return row->setting.lease; });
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

std::string renewals_text(const Setting& setting) {
    return number_text(60 / in_seconds(setting.renew_every)) + "/min";
}

/// True if the user's settings reach as far as this lease, but renew it less often.
bool only_renews_more(const Setting& better, const Sweep& sweep) {
    const auto is_shorter = [&](const SettingResult& one) {
        return one.setting.lease <= better.lease;
    };
    const auto longer = std::ranges::find_if(
        sweep.results, [&](const SettingResult& one) { return one.setting.lease >= better.lease; });
    return !sweep.is_list && std::ranges::any_of(sweep.results, is_shorter) &&
           longer != sweep.results.end() && longer->setting.renew_every > better.renew_every;
}

std::size_t widest_line(std::string_view text) {
    std::size_t widest = 0;
    for (std::size_t end = 0; (end = text.find('\n')) != text.npos; text.remove_prefix(end + 1))
        widest = std::max(widest, end);
    return widest;
}

/// Unless `is_roomy`, a row says only that it is ruled out, and the reasons follow the table.
std::string comparison_table(const std::vector<const SettingResult*>& rows,
                             const SettingResult* recommended, const Chooser& chooser,
                             const Sweep& sweep, const Conclusions& conclusions, bool is_roomy) {
    using Table = harness::Table;
    std::vector<Table::Cell> head{{is_roomy ? "lease/deadline/renewal" : "setting"},
                                  {"pause"},
                                  {"outage"},
                                  {"takeover"},
                                  {"losses/mo"},
                                  {"unseen"},
                                  {"lost/mo"}};
    if (sweep.is_list) head.push_back({"renewals"});
    head.push_back({""});
    std::vector<Table::Align> columns(head.size(), Table::Align::Right);
    columns.front() = columns.back() = Table::Align::Left;
    Table table(columns);
    table.row(head);
    std::vector<std::string> reasons;
    for (const SettingResult* row : rows) {
        std::string remark = objection_to(*row, chooser, sweep, conclusions.wants);
        if (!is_roomy && !remark.empty() && row != recommended &&
            std::ranges::count(reasons, remark) == 0)
            reasons.push_back(remark);
        if (!is_roomy && !remark.empty()) remark = is_now(*row, sweep) ? "out" : "ruled out";
        if (row == recommended) remark = is_now(*row, sweep) ? "chosen" : "<- chosen";
        if (is_now(*row, sweep)) remark.insert(0, remark.empty() ? "<- now" : "<- now, ");
        const Candidate one = chooser.candidate(*row);
        std::vector<Table::Cell> cells{
            {row_name(row->setting, sweep)},
            {survived_text(one.pause_survived)},
            {survived_text(one.outage_survived)},
            {seconds_text(row->figures.crash_mean)},
            {number_text(one.losses) + (open_ended_input(sweep) != nullptr ? "+" : "")},
            {number_text(one.unseen)},
            {cost_text(lost_time(*row, sweep, conclusions.answer.prices))}};
        if (sweep.is_list) cells.push_back({renewals_text(row->setting)});
        cells.push_back({remark});
        table.row(cells);
    }
    return table.text({}) +
           (reasons.empty() ? "" : "  ruled out: " + joined(reasons, ", or ") + "\n");
}

std::string break_even_text(const SettingResult& winner, const Sweep& sweep,
                            const Conclusions& conclusions) {
    const auto name = [&sweep](const SettingResult* one) { return row_name(one->setting, sweep); };
    const std::string wins = fmt::format(
        "{}{} wins if --loss-cost is",
        better_unlisted(sweep, conclusions) != nullptr ? "In your list, " : "", name(&winner));
    const auto [from, to] = winning_range(winner, sweep, conclusions);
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

std::string lost_time_text(const SettingResult& result, const Sweep& sweep, const Prices& prices) {
    const double lost_s = lost_time(result, sweep, prices);
    if (lost_s >= whole_month_s) return "Lost time: the whole month.";
    const Candidate one = candidate_of(result, sweep, prices.allowance);
    const double losses_s = one.losses * prices.loss_cost_s;
    const double unseen_s = one.unseen * prices.loss_cost_s;
    const std::string waits = cost_text(std::max(lost_s - losses_s - unseen_s, 0.0));
    const char* events = prices.deploys_a_month > 0 ? "crashes and deploys" : "crashes";
    if (losses_s + unseen_s == 0)
        return fmt::format("Lost time: {} a month, all in waits after {}.", waits, events);
    std::vector<std::string> parts{fmt::format("{} after {}", waits, events)};
    if (losses_s > 0) parts.push_back(cost_text(losses_s) + " by losses");
    if (unseen_s > 0) parts.push_back(cost_text(unseen_s) + " by unseen losses");
    return fmt::format("Lost time: {} a month ({}).", cost_text(lost_s), joined(parts));
}

bool makes_choice(const Sweep& sweep, const Conclusions& conclusions) {
    return !is_only_described(sweep) || !conclusions.wants.empty();
}

std::vector<AnswerLine> unlisted_lines(const Sweep& sweep, const Conclusions& conclusions) {
    const SettingResult* better = better_unlisted(sweep, conclusions);
    const SettingResult* listed = recommended_setting(sweep, conclusions);
    std::string text;
    if (better != nullptr) {
        const Prices& prices = conclusions.answer.prices;
        const char* why = conclusions.wants.empty() ? "Possible" : "Meets all targets";
        text = fmt::format(
            "{}, {}: {} (a month: {} losses, {} lost).", listed != nullptr ? "Better" : why,
            only_renews_more(better->setting, sweep) ? "if it renews more often"
                                                     : "outside your list",
            setting_label(better->setting, sweep), number_text(better->figures.losses.value),
            cost_text(lost_time(*better, sweep, prices)));
        text += " Omit --lease.";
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

std::vector<AnswerLine> comparison_lines(const SettingResult* recommended, const Sweep& sweep,
                                         const Conclusions& conclusions) {
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    if (!sweep.is_list && recommended == nullptr) return {};
    const auto rows = sweep.is_list
                          ? listed_rows(sweep)
                          : compared_rows(*recommended, chooser, sweep, conclusions.answer);
    if (rows.size() < 2) return {};
    std::string text = comparison_table(rows, recommended, chooser, sweep, conclusions, true);
    if (widest_line(text) > screen_columns)
        text = comparison_table(rows, recommended, chooser, sweep, conclusions, false);
    if (!sweep.searched && rows.size() < sweep.results.size())
        text += fmt::format(
            "  This table has {} of {} settings. --html FILE draws all, and --verbose lists "
            "them.\n",
            std::ranges::count_if(rows,
                                  [&](const SettingResult* row) { return !is_now(*row, sweep); }),
            sweep.results.size());
    text.pop_back();
    // A long list needs more than one screen.
    const auto rank = sweep.is_list && rows.size() > 4 ? AnswerLine::Rank::Essential
                                                       : AnswerLine::Rank::Comparison;
    return {{AnswerLine::Kind::Verbatim, text, {}, false, rank}};
}

std::vector<AnswerLine> lines_without_inputs(const Sweep& sweep) {
    using Kind = AnswerLine::Kind;
    using enum harness::Table::Align;
    harness::Table table({Left, Right, Right, Right, Right, Left});
    table.row(
        {{"lease/deadline/renewal"}, {"pause"}, {"outage"}, {"takeover"}, {"renewals"}, {""}});
    std::vector<const SettingResult*> shown = listed_rows(sweep);
    // A search has dozens of settings. If the user has named none, a few usual leases are enough.
    if (sweep.searched)
        std::erase_if(shown, [&sweep](const SettingResult* row) {
            constexpr std::array usual{seconds(10), seconds(15), seconds(30), seconds(60),
                                       seconds(300)};
            return !is_now(*row, sweep) && std::ranges::count(usual, row->setting.lease) == 0;
        });
    for (const SettingResult* row : shown)
        table.row({{row_name(row->setting, sweep)},
                   {survived_text(pause_survived(*row))},
                   {survived_text(outage_survived(*row))},
                   {seconds_text(row->figures.crash_mean)},
                   {renewals_text(row->setting)},
                   {is_now(*row, sweep) ? "<- now" : ""}});
    std::string rows = table.text({});
    rows.pop_back();
    return {{Kind::Headline, "No pauses or outages are known, so nothing is recommended.",
             harness::Tone::Warn},
            {Kind::Plain,
             "Each row has the longest pause and outage that a lease survives, and the takeover "
             "after a crash."},
            {Kind::Verbatim, ""},
            {Kind::Verbatim, rows},
            {Kind::Verbatim, ""},
            {Kind::Plain,
             "For advice, add --pauses, --outages, --partitions or --failovers.",
             {},
             false,
             AnswerLine::Rank::Essential,
             "next"}};
}

std::vector<AnswerLine> weighing_lines(const SettingResult& recommended, const Sweep& sweep,
                                       const Conclusions& conclusions) {
    const std::string text = break_even_text(recommended, sweep, conclusions);
    if (text.empty() || open_ended_input(sweep) != nullptr) return {};
    return {{AnswerLine::Kind::BreakEven, text, {}, false, AnswerLine::Rank::Verbose}};
}

}  // namespace lockstep::lease
