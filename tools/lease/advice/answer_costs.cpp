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

std::string allowance_text(double losses) {
    if (losses == 0) return "-";
    return losses < 0.01 ? "<0.01" : fmt::format("{:.2f}", losses);
}

/// Keeps a time that somebody may have typed, and rounds a computed one down. That is the safe
/// direction for deadlines and renewals.
std::string typed_time(Duration length) {
    // "lease/3" has six digits, so a third of 60 s is just below 20 s.
    const std::int64_t ms = (length + length / 500'000).ns / 1'000'000;
    if (ms == 0) return harness::span_text(length);
    const std::int64_t step = ms % 10 == 0 || ms < 100 ? 1 : ms < 1'000 ? 10 : 100;
    return fmt::format("{:.10g} s", static_cast<double>(ms - ms % step) / 1'000);
}

/// The recommended setting among its alternatives.
class Standings {
public:
    Standings(const SettingResult& winner, const Support& support, const Sweep& sweep,
              const Conclusions& conclusions)
        : winner_(winner),
          support_(support),
          sweep_(sweep),
          conclusions_(conclusions),
          chooser_(sweep, conclusions.wants, conclusions.answer.prices),
          range_(support.open_ended != nullptr ? WinningRange{.exists = false}
                                               : winning_range(winner, sweep, conclusions)),
          shown_{&winner} {
        if (support.defaults || winner.figures.losses.value > 0)
            surviving_ = shortest_surviving(sweep, conclusions);
        choose_rows();
    }

    bool has_alternatives() const { return shown_.size() > 1; }

    std::string table() const {
        using Align = harness::Table::Align;
        harness::Table table({Align::Left, Align::Right, Align::Right, Align::Right, Align::Right,
                              Align::Right, Align::Left});
        const bool targets = !conclusions_.wants.empty();
        table.row({{"lease/deadline/renewal"},
                   {"losses/mo"},
                   {"unseen"},
                   {"crash wait"},
                   {targets ? "crash p99" : "deploy wait"},
                   {"lost/mo"},
                   {""}});
        for (const SettingResult* row : shown_)
            table.row({{row_name(row->setting)},
                       {number_text(row->figures.losses.value) +
                        (support_.open_ended != nullptr ? "+" : "")},
                       {allowance_text(chooser_.candidate(*row).unseen)},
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
        const Prices& prices = conclusions_.answer.prices;
        std::string text = winning_range_text();
        if (!prices.loss_cost_stated && range_.from &&
            range_.from->loss_cost_s > prices.loss_cost_s)
            text += " Without --loss-cost, a known loss counts ten times the default.";
        return text;
    }

private:
    std::string winning_range_text() const {
        const Prices& prices = conclusions_.answer.prices;
        std::string wins = short_name(winner_) + " wins";
        if (better_unlisted(sweep_, conclusions_) != nullptr)
            wins = "In your list, " + wins;
        else if (!prices.deploys_stated && prices.deploys_a_month * deploy_wait(winner_) > 1)
            wins = "Without deploys, " + wins;
        const auto& [from, to, exists] = range_;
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
        // OpenShift's preset tries no shorter lease.
        if (!exists || winner_.setting.accepts_slow_release || !support_.is_full() ||
            !conclusions_.wants.empty() || contenders(sweep_, {}).size() < 2)
            return "";
        return wins + " whatever a lost lease costs.";
    }

    double cost(const SettingResult& result) const {
        return lost_time(result, counted_prices(conclusions_.answer.prices));
    }
    bool is_now(const SettingResult& result) const { return sweep_.now && &result == &*sweep_.now; }

    /// The alternatives are those that the sentences name, and then those closest in cost.
    void choose_rows() {
        std::vector<const SettingResult*> wanted;
        const Answer& answer = conclusions_.answer;
        if (answer.cheaper && !answer.keep_now) wanted.push_back(&sweep_.results[*answer.cheaper]);
        for (const auto& even : {range_.from, range_.to})
            if (even) wanted.push_back(even->rival);
        if (support_.defaults) wanted.push_back(support_.defaults->result);
        if (surviving_ != nullptr) wanted.push_back(surviving_);
        const std::size_t named = wanted.size();
        for (const SettingResult& result : sweep_.results)
            if (works(result.figures) && row_name(result.setting) != row_name(winner_.setting))
                wanted.push_back(&result);
        std::stable_sort(wanted.begin() + static_cast<std::ptrdiff_t>(named), wanted.end(),
                         [this](const SettingResult* a, const SettingResult* b) {
                             return std::abs(cost(*a) - cost(winner_)) <
                                    std::abs(cost(*b) - cost(winner_));
                         });
        for (std::size_t i = 0; i < wanted.size() && (i < named || shown_.size() < 3); ++i) {
            const bool known = std::ranges::count(shown_, wanted[i]) > 0;
            if (!known && !is_like_now(*wanted[i])) shown_.push_back(wanted[i]);
        }
        if (sweep_.now && !is_like_now(winner_)) shown_.push_back(&*sweep_.now);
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

    /// True if the costs differ by so little that the choice could as well have been the other.
    bool is_too_close(const SettingResult& other) const {
        // A default cost weighs different losses by more than chance.
        if (!conclusions_.answer.prices.loss_cost_stated &&
            other.figures.losses.value != winner_.figures.losses.value)
            return false;
        return is_close(chooser_.cost(chooser_.candidate(other)),
                        chooser_.cost(chooser_.candidate(winner_)));
    }
    static bool is_close(double other, double own) { return std::abs(other - own) < 0.05 * own; }

    std::string remark(const SettingResult& row) const {
        if (&row == &winner_) return is_now(row) ? "<- now, chosen" : "<- chosen";
        const std::string now = is_now(row) ? "<- now, " : "";
        if (!works(row.figures)) return now + "never renews";
        if (is_now(row) && !why_now_is_unsafe(sweep_).empty()) return now + "not safe";
        for (const Want& want : conclusions_.wants)
            if (judge(want, row.figures, sweep_.observed).met == Met::No)
                return now + "misses a target";
        if (!qualifies(row, sweep_, conclusions_.wants))
            return is_now(row) ? "<- now, unproven" : "may miss a target";
        if (!chooser_.allows(row)) return now + "too short";
        if (is_now(row)) return "<- now";
        if (&row == surviving_) return "shortest, no loss";
        if (!is_too_close(row)) return "";
        // The column of lost time leaves out the allowance.
        return is_close(cost(row), cost(winner_)) ? "within chance" : "close, with unseen";
    }

    const SettingResult& winner_;
    const Support& support_;
    const Sweep& sweep_;
    const Conclusions& conclusions_;
    const Chooser chooser_;
    const WinningRange range_;
    const SettingResult* surviving_ = nullptr;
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
    return count == "1" || count == "1.00" ? "1 loss a month" : count + " losses a month";
}

std::string expected_losses_text(const SettingResult& result, const Sweep& sweep, double unseen) {
    const Figure& losses = result.figures.losses;
    const double most = std::max(losses.data.high, losses.simulation.high);
    const bool open = open_ended_input(sweep) != nullptr;
    const bool short_log = sweep.observed.ns > 0 && sweep.observed < telling_log;
    if (losses.value == 0 && (open || short_log))
        return fmt::format("No stop of known length costs this lease{}.",
                           unseen < 0.01
                               ? ""
                               : fmt::format(", but allow {} losses a month for unseen stops",
                                             allowance_text(unseen)));
    std::string text =
        fmt::format("Expect {}{}", open ? "at least " : "", monthly_losses_text(result.figures));
    if (!open && !short_log && most > losses.value)
        text += fmt::format(
            " ({}{})",
            std::isinf(most) ? "no upper limit is known" : "at most " + number_text(most),
            sweep.observed.ns > 0 ? fmt::format(", from {} of data", rough_span(sweep.observed))
                                  : "");
    if (unseen >= 0.01) text += fmt::format(", plus {} for unseen stops", allowance_text(unseen));
    return text + ".";
}

std::string setting_words(const Setting& setting) {
    const std::string delay =
        setting.lock_delay.ns > 0 ? ", a lock delay of " + typed_time(setting.lock_delay) : "";
    return fmt::format("a lease of {:.10g} s{}, a deadline of {} and a renewal every {}",
                       in_seconds(setting.lease), delay, typed_time(setting.stops_working_after()),
                       typed_time(setting.renew_every));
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
    const char* events = prices.deploys_a_month > 0 ? "crashes and deploys" : "crashes";
    if (losses_s == 0)
        return fmt::format("Lost time: {} a month, all in waits after {}.", waits, events);
    return fmt::format("Lost time: {} a month, {} by lost leases and {} after {}.",
                       cost_text(lost_time(result, prices)), cost_text(losses_s), waits, events);
}

std::vector<AnswerLine> unlisted_lines(const Sweep& sweep, const Conclusions& conclusions) {
    const SettingResult* better = better_unlisted(sweep, conclusions);
    const SettingResult* listed = recommended_setting(sweep, conclusions);
    std::string text;
    if (better != nullptr) {
        const Prices prices = counted_prices(conclusions.answer.prices);
        const char* why = conclusions.wants.empty() ? "Possible" : "Meets all targets";
        text = fmt::format(
            "{}, outside your list: {} (a month: {} losses, {} lost). Try --lease {:.0f}s.",
            listed != nullptr ? "Better" : why, setting_label(better->setting, sweep),
            number_text(better->figures.losses.value), cost_text(lost_time(*better, prices)),
            in_seconds(better->setting.lease));
        if (listed != nullptr && lost_time(*better, prices) > lost_time(*listed, prices) &&
            better->figures.losses.value >= listed->figures.losses.value)
            text += " It leaves more room for unseen stops.";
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

std::vector<AnswerLine> comparison_lines(const SettingResult& recommended, const Support& support,
                                         const Sweep& sweep, const Conclusions& conclusions) {
    const Standings standings(recommended, support, sweep, conclusions);
    if (!standings.has_alternatives()) return {};
    std::vector<AnswerLine> lines{{AnswerLine::Kind::Verbatim, standings.table()}};
    if (std::string text = standings.break_even(); !text.empty())
        lines.push_back({AnswerLine::Kind::BreakEven, std::move(text)});
    for (AnswerLine& line : lines) line.rank = AnswerLine::Rank::Comparison;
    return lines;
}

}  // namespace lockstep::lease
