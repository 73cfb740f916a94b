// The part of the answer that compares the recommended setting with others.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/advice/allowance.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/plot_text.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <utility>

namespace lockstep::advisor {
namespace {

std::string row_name(lease::Setting setting, const Sweep& sweep) {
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
        if (is_option(result, sweep)) others.push_back(&result);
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

/// Returns the recommended setting, today's, and settings in round steps over the user's range.
/// With a second range, each step has its cheapest setting.
std::vector<const SettingResult*> range_rows(const SettingResult* recommended,
                                             const Chooser& chooser, const Sweep& sweep) {
    constexpr std::size_t steps = 7;
    std::vector<const SettingResult*> rows = listed_rows(sweep);
    if (sweep.results.size() <= steps + 1) return rows;
    const auto value = [&sweep](const SettingResult& one) {
        return std::max(lease::parameter(one.setting, sweep.axes.front()), milliseconds(1));
    };
    const auto [low, high] = std::ranges::minmax_element(sweep.results, {}, value);
    const lease::Choice range{lease::Choice::Kind::Range, value(*low), value(*high), {}, {}};
    std::vector<const SettingResult*> shown{recommended};
    for (const Duration step : range.round_values({}, steps))
        shown.push_back(
            &*std::ranges::min_element(sweep.results, {}, [&](const SettingResult& one) {
                return std::pair{std::abs((value(one) - step).ns), chooser.cost(one)};
            }));
    std::erase_if(rows, [&](const SettingResult* row) {
        return !is_now(*row, sweep) && !std::ranges::contains(shown, row);
    });
    return rows;
}

/// Says in a few words why fits_inputs() is false.
std::string misfit_text(const lease::Setting& setting, const Sweep& sweep) {
    if (!lease::why_unfit(setting, sweep.round_trips).empty()) return "no room for --rtt";
    return lease::overlaps_avoidably(setting, sweep.drift, sweep.round_trips.slowest)
               ? "not safe"
               : "no room for a reply";
}

/// Returns why the setting is not allowed, or an empty text.
std::string objection_to(const SettingResult& row, const Chooser& chooser, const Sweep& sweep,
                         const std::vector<lease::Want>& wants) {
    if (!lease::is_granted(row.setting)) return "lease too long";
    if (!works(row.figures)) return cannot_be_kept(row) ? "cannot be kept" : "raise --span";
    if (is_now(row, sweep) && !why_now_is_unsafe(sweep).empty()) return "not safe";
    if (!fits_inputs(row.setting, sweep)) return misfit_text(row.setting, sweep);
    for (const lease::Want& want : wants)
        if (judge(want, row.figures, sweep.observed).met == Met::No) return "misses a target";
    if (!qualifies(row, sweep, wants)) return "may miss a target";
    return std::string(chooser.margins().objection_to(chooser.candidate(row)));
}

std::string renewals_text(const lease::Setting& setting) {
    return lease::number_text(60 / lease::in_seconds(setting.renew_every)) + "/min";
}

/// True if the user's settings reach as far as this lease, but renew it less often.
bool only_renews_more(const lease::Setting& better, const Sweep& sweep) {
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

struct TableLayout {
    const char* first_head;
    bool has_renewals;  ///< applies only to a list of leases
    bool
        has_reasons;  ///< false: a row says only that it is ruled out, and the reason follows below
};
/// The first layout that fits the screen is used.
constexpr std::array<TableLayout, 5> table_layouts{{{"lease/deadline/renewal", true, true},
                                                    {"setting", true, true},
                                                    {"setting", true, false},
                                                    {"setting", false, true},
                                                    {"setting", false, false}}};

std::string comparison_table(const std::vector<const SettingResult*>& rows,
                             const SettingResult* recommended, const Chooser& chooser,
                             const Sweep& sweep, const Conclusions& conclusions,
                             const TableLayout& layout) {
    using Table = text::Table;
    const bool has_renewals = sweep.is_list && layout.has_renewals;
    std::vector<Table::Cell> head{{layout.first_head}, {"pause"},     {"outage"},
                                  {"takeover"},        {"expiry/mo"}, {"unseen"}};
    if (has_renewals) head.insert(head.end(), {{"time lost/mo"}, {"renewals"}});
    std::vector<Table::Align> columns(has_renewals ? 9 : 8, Table::Align::Right);
    columns.front() = columns.back() = Table::Align::Left;
    head.resize(columns.size());
    Table table(columns);
    table.row(head);
    std::map<std::string, std::vector<std::string>> ruled_out;  // the rows' names, by reason
    for (const SettingResult* row : rows) {
        std::string remark =
            row == recommended ? "" : objection_to(*row, chooser, sweep, conclusions.wants);
        if (!layout.has_reasons && !remark.empty())
            ruled_out[std::exchange(remark, "ruled out")].push_back(row_name(row->setting, sweep));
        if (is_now(*row, sweep))
            remark = remark.empty() ? "<- now" : fmt::format("<- now ({})", remark);
        if (row == recommended) remark += remark.empty() ? "<- chosen" : ", chosen";
        const Candidate one = chooser.candidate(*row);
        std::vector<Table::Cell> cells{
            {row_name(row->setting, sweep)},
            {lease::survived_text(one.pause_survived)},
            {lease::survived_text(one.outage_survived)},
            {takeover_text(*row)},
            {lease::number_text(one.losses) + (open_ended_input(sweep) != nullptr ? "+" : "")},
            {lease::number_text(one.unseen)},
            {lease::cost_text(lost_time(*row, sweep, conclusions.answer.prices))}};
        // A holder without a lease has no expiries to count.
        if (!works(row->figures)) std::fill(cells.begin() + 1, cells.end(), Table::Cell{"-"});
        if (has_renewals) cells.push_back({renewals_text(row->setting)});
        cells.push_back({remark});
        table.row(cells);
    }
    std::string text = table.text({});
    // As the last head, this one may reach over the remarks, which leaves them more room.
    if (!has_renewals) text.insert(text.find('\n'), "  time lost/mo");
    for (const auto& [reason, names] : ruled_out)
        text += fmt::format(
            "  ruled out: {}\n",
            text::wrapped(
                ruled_out.size() == 1 ? reason : fmt::format("{} ({})", reason, joined(names)), 13,
                screen_columns));
    return text;
}

/// "Unseen expiries" are an estimate of the expiries that the user's logs do not show. The estimate
/// usually falls as the lease grows, so a sudden rise would puzzle the user. Returns a sentence
/// that explains the first such rise in `rows`, or "".
std::string unseen_jump_text(const std::vector<const SettingResult*>& rows,
                             const Chooser& chooser) {
    for (const SettingResult* row : rows) {
        const Candidate one = chooser.candidate(*row);
        const double by_margin = unseen_by_margin(one.losses, one.losses_with_margin);
        if (one.unseen >= 1 && by_margin > one.unseen / 2 && by_margin > one.losses)
            return fmt::format(
                "Unseen expiries jump at {} s, because your pauses or outages are close to "
                "what it survives.",
                length_text(row->setting.lease));
    }
    return "";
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
                           lease::cost_text(from->loss_cost_s), lease::cost_text(to->loss_cost_s),
                           name(from->rival), name(to->rival));
    if (from)
        return fmt::format("{} more than {}. Just below that, {} wins.", wins,
                           lease::cost_text(from->loss_cost_s), name(from->rival));
    if (to)
        return fmt::format("{} less than {}. Just above that, {} wins.", wins,
                           lease::cost_text(to->loss_cost_s), name(to->rival));
    return "";
}

}  // namespace

std::string monthly_losses_text(const Figures& figures) {
    const std::string count = lease::number_text(figures.losses.value);
    return count == "1" || count == "1.00" ? "1 expiry a month" : count + " expiries a month";
}

std::string setting_label(const lease::Setting& setting, const Sweep& sweep) {
    if (!std::ranges::contains(sweep.axes, "lock-delay")) return setting_text(setting);
    return fmt::format("{}, delay {} s", setting_text(setting), length_text(setting.lock_delay));
}

std::string lost_time_text(const Candidate& one, const Prices& prices) {
    const double lost_s = choice_cost(one, prices);
    if (lost_s >= whole_month_s) return "Lost time: the whole month.";
    const double losses_s = one.losses * prices.loss_cost_s;
    const double unseen_s = one.unseen * prices.loss_cost_s;
    const std::string waits = lease::cost_text(std::max(lost_s - losses_s - unseen_s, 0.0));
    const char* events = prices.deploys_a_month > 0 ? "crashes and deploys" : "crashes";
    if (losses_s + unseen_s == 0)
        return fmt::format("Lost time: {} a month, all in waits after {}.", waits, events);
    std::vector<std::string> parts{fmt::format("{} after {}", waits, events)};
    if (losses_s > 0) parts.push_back(lease::cost_text(losses_s) + " by expiries");
    if (unseen_s > 0) parts.push_back(lease::cost_text(unseen_s) + " by unseen expiries");
    return fmt::format("Lost time: {} a month ({}).", lease::cost_text(lost_s), joined(parts));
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
            "{}, {}: {} (a month: {} expiries, {} lost).", listed != nullptr ? "Better" : why,
            only_renews_more(better->setting, sweep) ? "if it renews more often"
                                                     : "outside your list",
            setting_label(better->setting, sweep), lease::number_text(better->figures.losses.value),
            lease::cost_text(lost_time(*better, sweep, prices)));
        text += " Omit --lease.";
    } else if (listed != nullptr && conclusions.wants.empty()) {
        const auto is_longer = [listed](const SettingResult& other) {
            return other.setting.lease > listed->setting.lease;
        };
        const systems::System* system = lease::system_named(listed->setting.system);
        if (system != nullptr && listed->setting.lease >= system->longest_lease) return {};
        const bool is_longest = std::ranges::none_of(sweep.results, is_longer) &&
                                std::ranges::none_of(sweep.unlisted, is_longer);
        if (is_longest && conclusions.answer.prices.crashes_a_month == 0)
            text = "Without crashes, no lease is too long. This is the longest that was simulated.";
        else if (is_longest && listed->figures.losses.value > 0)
            text = "No longer lease was simulated. It may have fewer expiries.";
    }
    if (text.empty()) return {};
    return {{AnswerLine::Kind::Unlisted, text, text::Tone::Warn}};
}

std::vector<AnswerLine> comparison_lines(const SettingResult* recommended, const Sweep& sweep,
                                         const Conclusions& conclusions) {
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    const bool is_range = !sweep.searched && !sweep.axes.empty();
    if (!sweep.is_list && recommended == nullptr) return {};
    const auto rows = sweep.is_list ? listed_rows(sweep)
                      : is_range ? range_rows(recommended, chooser, sweep)
                                 : compared_rows(*recommended, chooser, sweep, conclusions.answer);
    if (rows.size() < 2) return {};
    std::string text;
    for (const TableLayout& layout : table_layouts) {
        text = comparison_table(rows, recommended, chooser, sweep, conclusions, layout);
        if (widest_line(text) <= screen_columns) break;
    }
    if (!sweep.searched && rows.size() < sweep.results.size())
        text += fmt::format(
            "  This table has {} of {} settings. --html FILE draws all, and --verbose lists "
            "them.\n",
            std::ranges::count_if(rows,
                                  [&](const SettingResult* row) { return !is_now(*row, sweep); }),
            sweep.results.size());
    text.pop_back();
    using Rank = AnswerLine::Rank;
    // A long table needs more than one screen.
    const std::size_t extra_rows = std::max<std::size_t>(rows.size(), 4) - 4;
    std::vector<AnswerLine> lines{{AnswerLine::Kind::Verbatim,
                                   text,
                                   {},
                                   false,
                                   extra_rows > 0 ? Rank::Essential : Rank::Comparison,
                                   "",
                                   extra_rows}};
    if (std::string jump = unseen_jump_text(rows, chooser); !jump.empty())
        lines.push_back({AnswerLine::Kind::Plain, std::move(jump), {}, true, Rank::Detail});
    return lines;
}

std::vector<AnswerLine> lines_without_inputs(const Sweep& sweep) {
    using Kind = AnswerLine::Kind;
    using enum text::Table::Align;
    text::Table table({Left, Right, Right, Right, Right, Left});
    table.row(
        {{"lease/deadline/renewal"}, {"pause"}, {"outage"}, {"takeover"}, {"renewals"}, {""}});
    std::vector<const SettingResult*> shown = listed_rows(sweep);
    // A search has dozens of settings. If the user has named none, a few usual leases are enough.
    if (sweep.searched)
        std::erase_if(shown, [&sweep](const SettingResult* row) {
            constexpr std::array usual{seconds(10), seconds(15), seconds(30), seconds(60),
                                       seconds(300)};
            return !is_now(*row, sweep) && !std::ranges::contains(usual, row->setting.lease);
        });
    const auto remark = [&sweep](const SettingResult& row) {
        std::string why = fits_inputs(row.setting, sweep) ? "" : misfit_text(row.setting, sweep);
        if (!is_now(row, sweep)) return why;
        return why.empty() ? "<- now" : fmt::format("<- now ({})", why);
    };
    for (const SettingResult* row : shown)
        table.row({{row_name(row->setting, sweep)},
                   {lease::survived_text(pause_survived(*row))},
                   {lease::survived_text(outage_survived(*row))},
                   {takeover_text(*row)},
                   {renewals_text(row->setting)},
                   {remark(*row)}});
    std::string rows = table.text({});
    rows.pop_back();
    return {{Kind::Headline, "No pauses or outages are known, so nothing is recommended.",
             text::Tone::Warn},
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

}  // namespace lockstep::advisor
