// The part of the answer that compares the recommended setting with others.
#include "lease/answer_parts.hpp"
#include "lease/costs.hpp"
#include "lease/plot_text.hpp"
#include "lease/statistics.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <cmath>

namespace lockstep::lease {
namespace {

/// The recommended setting among its alternatives.
class Standings {
public:
    Standings(const SettingResult& winner, const Sweep& sweep, const Conclusions& conclusions)
        : winner_(winner),
          sweep_(sweep),
          conclusions_(conclusions),
          range_(winning_range(winner, sweep, conclusions)),
          shown_{&winner} {
        choose_rows();
    }

    bool has_alternatives() const { return shown_.size() > 1; }

    std::string table() const {
        using Align = harness::Table::Align;
        harness::Table table(
            {Align::Left, Align::Right, Align::Right, Align::Right, Align::Right, Align::Left});
        const bool targets = !conclusions_.wants.empty();
        table.row({{"lease/deadline/renewal"},
                   {"losses/month"},
                   {"crash wait"},
                   {targets ? "crash p99" : "deploy wait"},
                   {"lost/month"},
                   {""}});
        for (const SettingResult* row : shown_)
            table.row({{row_name(row->setting)},
                       {number_text(row->figures.losses.value)},
                       {seconds_text(row->figures.crash_mean)},
                       {targets ? seconds_text(row->figures.crash_p99) : deploy_text(*row)},
                       {cost_text(cost(*row))},
                       {remark(*row)}});
        std::string text = table.text({});
        text.pop_back();
        return text;
    }

    /// Empty if the cost of a loss changes nothing, because of targets or for lack of a rival.
    std::string break_even() const {
        const bool beaten = better_unlisted(sweep_, conclusions_) != nullptr;
        const std::string wins = (beaten ? "In your list, " : "") + short_name(winner_) + " wins";
        const auto& [from, to] = range_;
        if (from && to)
            return fmt::format(
                "{} if a lost lease costs {} to {}. Just below, {} wins; just above, {}.", wins,
                cost_text(from->loss_cost_s), cost_text(to->loss_cost_s), short_name(*from->rival),
                short_name(*to->rival));
        if (from)
            return fmt::format("{} if a lost lease costs more than {}. Just below that, {} wins.",
                               wins, cost_text(from->loss_cost_s), short_name(*from->rival));
        if (to)
            return fmt::format("{} if a lost lease costs less than {}. Just above that, {} wins.",
                               wins, cost_text(to->loss_cost_s), short_name(*to->rival));
        if (!conclusions_.wants.empty() || contenders(sweep_, {}).size() < 2) return "";
        return wins + " whatever a lost lease costs.";
    }

private:
    double cost(const SettingResult& result) const {
        return lost_time(result, conclusions_.answer.prices);
    }
    bool is_now(const SettingResult& result) const { return sweep_.now && &result == &*sweep_.now; }

    /// The alternatives are those that the sentences name, and then those closest in cost.
    void choose_rows() {
        std::vector<const SettingResult*> wanted;
        const Answer& answer = conclusions_.answer;
        if (answer.cheaper && !answer.keep_now) wanted.push_back(&sweep_.results[*answer.cheaper]);
        for (const auto& even : {range_.from, range_.to})
            if (even) wanted.push_back(even->rival);
        const std::size_t named = wanted.size();
        for (const SettingResult& result : sweep_.results)
            if (works(result.figures)) wanted.push_back(&result);
        std::stable_sort(wanted.begin() + static_cast<std::ptrdiff_t>(named), wanted.end(),
                         [this](const SettingResult* a, const SettingResult* b) {
                             return std::abs(cost(*a) - cost(winner_)) <
                                    std::abs(cost(*b) - cost(winner_));
                         });
        for (std::size_t i = 0; i < wanted.size() && (i < named || shown_.size() < 3); ++i) {
            const bool known = std::ranges::count(shown_, wanted[i]) > 0;
            if (!known && !is_now(*wanted[i]) && (i < named || !is_like_now(*wanted[i])))
                shown_.push_back(wanted[i]);
        }
        if (sweep_.now && !is_now(winner_)) shown_.push_back(&*sweep_.now);
        std::ranges::stable_sort(shown_, {}, [](const SettingResult* row) {
            return std::pair{row->setting.lease, row->setting.stops_working_after()};
        });
    }

    bool is_like_now(const SettingResult& result) const {
        return sweep_.now && row_name(result.setting) == row_name(sweep_.now->setting);
    }

    std::string row_name(Setting setting) const {
        setting.name.clear();
        return setting_label(setting, sweep_);
    }

    /// The lease alone, if no other setting in the table has it.
    std::string short_name(const SettingResult& result) const {
        const auto same =
            std::ranges::count(shown_, result.setting.lease,
                               [](const SettingResult* row) { return row->setting.lease; });
        return same > 1 ? row_name(result.setting) : length_text(result.setting.lease) + " s";
    }

    static std::string deploy_text(const SettingResult& result) {
        return deploy_wait(result) > 0 ? seconds_text(deploy_wait(result)) : "-";
    }

    /// All settings meet the same events. So only the losses that one has and the other has not
    /// vary by chance, with the square root of their number.
    bool is_too_close(const SettingResult& other) const {
        const double months = in_seconds(other.simulated) / (30 * 86'400.0);
        if (months <= 0) return false;
        const double losses = std::abs(other.figures.losses.value - winner_.figures.losses.value);
        const double chance = std::sqrt(losses / months) * conclusions_.answer.prices.loss_cost_s;
        return cost(other) - cost(winner_) < 2 * chance;
    }

    std::string remark(const SettingResult& row) const {
        if (&row == &winner_) return is_now(row) ? "<- now, chosen" : "<- chosen";
        const std::string now = is_now(row) ? "<- now, " : "";
        if (!works(row.figures)) return now + "never renews";
        if (is_now(row) && !why_now_is_unsafe(sweep_).empty()) return now + "not safe";
        for (const Want& want : conclusions_.wants)
            if (judge(want, row.figures, sweep_.observed).met == Met::No)
                return now + "misses a target";
        if (!qualifies(row, sweep_, conclusions_.wants)) return now + "may miss a target";
        if (is_too_close(row)) return now + "within chance";
        return is_now(row) ? "<- now" : "";
    }

    const SettingResult& winner_;
    const Sweep& sweep_;
    const Conclusions& conclusions_;
    const WinningRange range_;
    std::vector<const SettingResult*> shown_;
};

}  // namespace

std::string cost_text(double seconds) {
    if (seconds < 100) return fmt::format("{:.3g} s", std::round(seconds * 1'000) / 1'000);
    if (seconds < 3'600) return fmt::format("{:.3g} min", seconds / 60);
    if (seconds < 100 * 3'600) return fmt::format("{:.3g} h", seconds / 3'600);
    return number_text(seconds / 86'400) + " days";
}

std::string monthly_losses_text(const Figures& figures) {
    const std::string count = number_text(figures.losses.value);
    return count + (count == "1" ? " loss a month" : " losses a month");
}

std::string setting_label(const Setting& setting, const Sweep& sweep) {
    if (std::ranges::count(sweep.axes, "lock-delay") == 0) return setting_text(setting);
    return fmt::format("{}, delay {} s", setting_text(setting), length_text(setting.lock_delay));
}

std::string lost_time_text(const SettingResult& result, const Prices& prices) {
    Prices waits_only = prices;
    waits_only.loss_cost_s = 0;
    const double losses_s = result.figures.losses.value * prices.loss_cost_s;
    const std::string waits = cost_text(lost_time(result, waits_only));
    if (losses_s == 0)
        return fmt::format("Lost time: {} a month, all in waits after crashes and deploys.", waits);
    return fmt::format("Lost time: {} a month, {} by lost leases and {} after crashes and deploys.",
                       cost_text(lost_time(result, prices)), cost_text(losses_s), waits);
}

std::vector<AnswerLine> unlisted_lines(const Sweep& sweep, const Conclusions& conclusions) {
    const SettingResult* better = better_unlisted(sweep, conclusions);
    const SettingResult* listed = recommended_setting(sweep, conclusions);
    std::string text;
    if (better != nullptr) {
        const char* why = conclusions.wants.empty() ? "Possible" : "Meets all targets";
        text = fmt::format(
            "{}, outside your list: {} (a month: {} losses, {} lost). Try --lease {:.0f}s.",
            listed != nullptr ? "Better" : why, setting_label(better->setting, sweep),
            number_text(better->figures.losses.value),
            cost_text(lost_time(*better, conclusions.answer.prices)),
            in_seconds(better->setting.lease));
    } else if (listed != nullptr && conclusions.wants.empty() && listed->figures.losses.value > 0) {
        // Reports of earlier releases have no unlisted leases.
        const auto is_longer = [listed](const SettingResult& other) {
            return other.setting.lease > listed->setting.lease;
        };
        if (std::ranges::none_of(sweep.results, is_longer) &&
            std::ranges::none_of(sweep.unlisted, is_longer))
            text = "No longer lease was simulated. It may have fewer losses.";
    }
    if (text.empty()) return {};
    return {{AnswerLine::Kind::Unlisted, text, harness::Tone::Warn}};
}

std::vector<AnswerLine> comparison_lines(const SettingResult& recommended, const Sweep& sweep,
                                         const Conclusions& conclusions) {
    const Standings standings(recommended, sweep, conclusions);
    if (!standings.has_alternatives()) return {};
    std::vector<AnswerLine> lines{{AnswerLine::Kind::Verbatim, standings.table()}};
    if (std::string text = standings.break_even(); !text.empty())
        lines.push_back({AnswerLine::Kind::BreakEven, std::move(text)});
    for (AnswerLine& line : lines) line.rank = AnswerLine::Rank::Comparison;
    return lines;
}

}  // namespace lockstep::lease
