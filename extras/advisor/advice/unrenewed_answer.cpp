#include "extras/advisor/advice/unrenewed_answer.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/allowance.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/model/expectation.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

namespace lockstep::advisor {
namespace {

/// The price of one TTL. Losses and lost time are those of a month.
struct TtlPrice : Candidate {
    double ttl_s = 0;
    double chance = 0;  ///< that a job outlasts it
    double lost_s = 0;
};

/// Returns the next TTL that somebody would type: two digits of seconds, minutes or hours.
double round_ttl_above(double seconds) {
    const double unit = seconds < 120 ? 1 : seconds < 7'200 ? 60 : 3'600;
    const double digit = std::pow(10, std::floor(std::log10(seconds / unit) + 1e-9) - 1);
    const double step = unit * (seconds < 120         ? std::min(digit, 1.0)
                                : seconds / unit < 10 ? 0.5
                                                      : digit);
    return (std::floor(seconds / step + 1e-6) + 1) * step;
}

std::string ttl_text(double seconds) {
    const double minutes = seconds / 60;
    if (seconds < 120 || minutes * 2 != std::round(minutes * 2))
        return fmt::format("{:.6g} s", seconds);
    return minutes < 120 || std::fmod(minutes, 30) != 0 ? fmt::format("{:.6g} min", minutes)
                                                        : fmt::format("{:.6g} h", minutes / 60);
}

/// The tail of a sum of pauses never ends. Less than one loss in a thousand years counts as none.
double without_dust(double a_month) {
    return a_month < 1.0 / 12'000 ? 0 : a_month;
}

class TtlAdvice {
public:
    explicit TtlAdvice(const UnrenewedQuestion& question)
        : question_(question),
          times_(question.jobs, question.pauses),
          longer_times_(question.jobs, question.pauses, lease::stop_margin),
          longest_job_s_(lease::in_seconds(question.jobs.longest)),
          jobs_a_month_(question.jobs_a_day
                            ? *question.jobs_a_day * 30
                            : 2 / lease::in_months(question.jobs.shortest + question.jobs.longest)),
          holders_(jobs_a_month_ *
                   lease::in_months(question.jobs.shortest + question.jobs.longest) / 2) {}

    std::vector<AnswerLine> lines() const {
        std::vector<TtlPrice> rows;
        rows.reserve(question_.listed.size() + 4);
        for (const Duration ttl : question_.listed)
            rows.push_back(price_of(lease::in_seconds(ttl)));
        const std::vector<TtlPrice> searched = search();
        const TtlPrice best = cheapest(searched);
        const std::vector<TtlPrice> rivals = rows.empty() ? searched : rows;
        const TtlPrice rival = cheapest(rivals);
        if (rows.empty()) rows = {price_of(longest_job_s_), best, price_of(2 * best.ttl_s)};
        if (question_.now) rows.push_back(price_of(lease::in_seconds(*question_.now)));
        const TtlPrice chosen = question_.now && stays(rows.back(), rivals) ? rows.back() : rival;
        std::vector<AnswerLine> lines = head(chosen);
        if (rival.lost_s < chosen.lost_s * (1 - least_saving) && !is_too_short(rival))
            lines.push_back(
                {Kind::Plain, fmt::format("{} is not worth a change: it saves too little if unseen "
                                          "expiries come twice as often.",
                                          ttl_text(rival.ttl_s))});
        if (std::string hint = renewal_hint(std::min(best.lost_s, chosen.lost_s)); !hint.empty())
            lines.push_back({Kind::Plain, std::move(hint), text::Tone::Warn});
        if (question_.prices.crashes_a_month == 0 && question_.listed.empty())
            lines.push_back({Kind::Plain, "Without crashes, no TTL is too long."});
        if ((best.lost_s < chosen.lost_s * 0.8 && !question_.listed.empty()) ||
            is_too_short(chosen))
            lines.push_back(
                {Kind::Unlisted,
                 fmt::format("Better, outside your list: {} ({} lost a month). Omit --lease.",
                             ttl_text(best.ttl_s), lease::cost_text(shown(best.lost_s))),
                 text::Tone::Warn});
        for (std::string text : {std::string(), table(std::move(rows), chosen), std::string()})
            lines.push_back({Kind::Verbatim, std::move(text)});
        for (std::string& text : assumptions())
            lines.push_back(
                {Kind::Basis, std::move(text), {}, false, AnswerLine::Rank::Essential, "assumed"});
        return lines;
    }

private:
    using Kind = AnswerLine::Kind;

    static double shown(double lost_s) { return std::min(lost_s, whole_month_s); }
    bool is_now(const TtlPrice& row) const {
        return question_.now && lease::in_seconds(*question_.now) == row.ttl_s;
    }
    bool only_describes() const { return question_.listed.size() == 1 && !question_.now; }
    bool is_too_short(const TtlPrice& row) const { return row.ttl_s < longest_job_s_; }
    /// However cheap a loss is, a job survives the stop that each renewed lease has to survive.
    double least_ttl_s() const {
        if (!question_.prices.allowance) return longest_job_s_;
        return std::max(longest_job_s_ * lease::stop_margin,
                        longest_job_s_ + lease::in_seconds(election_outage));
    }

    TtlPrice price_of(double ttl_s) const {
        TtlPrice price;
        price.ttl_s = ttl_s;
        price.losses = without_dust(times_.chance_beyond(ttl_s) * jobs_a_month_);
        price.chance = price.losses / jobs_a_month_;
        if (question_.prices.allowance) {
            // Like the crashes, the rare long pauses are assumed to come during a job.
            const double rare = std::max(holders_, 1.0) *
                                unseen_losses(times_.fatal_lengths(ttl_s), {lease::unbounded},
                                              ttl_s - longest_job_s_, question_.read);
            const double longer = longer_times_.chance_beyond(ttl_s) * jobs_a_month_;
            price.unseen = without_dust(std::min(rare + unseen_by_margin(price.losses, longer),
                                                 jobs_a_month_ - price.losses));
        }
        price.crash_wait = wait_after_crash_s(question_.jobs, ttl_s);
        price.lost_s = choice_cost(price, question_.prices);
        return price;
    }

    /// Returns the round TTLs that have a margin, as far as one of them may be the cheapest.
    std::vector<TtlPrice> search() const {
        const double limit_s = std::max(longer_times_.longest_s(), 2 * longest_job_s_) + 3'600;
        std::vector<TtlPrice> all{price_of(round_ttl_above(least_ttl_s()))};
        double least_s = all.back().lost_s;
        while (all.back().ttl_s < limit_s &&
               question_.prices.crashes_a_month * all.back().crash_wait < least_s) {
            all.push_back(price_of(round_ttl_above(all.back().ttl_s)));
            least_s = std::min(least_s, all.back().lost_s);
        }
        return all;
    }

    TtlPrice cheapest(const std::vector<TtlPrice>& all) const {
        return std::ranges::min(all, {}, [this](const TtlPrice& row) {
            return std::pair(std::max(longest_job_s_ - row.ttl_s, 0.0), row.lost_s);
        });
    }

    /// True if no rival is worth a change from today's TTL.
    bool stays(const TtlPrice& now, const std::vector<TtlPrice>& rivals) const {
        // --now needs no margin if the best TTL of --lease is no longer than it.
        if (now.ttl_s < std::min(least_ttl_s(), cheapest(rivals).ttl_s)) return false;
        return std::ranges::none_of(rivals, [&](const TtlPrice& rival) {
            // `unseen` estimates the expiries that the user's data does not show. `lost_s` already
            // includes their cost. Count that cost twice before advising a shorter TTL, because the
            // estimate is a guess, and a job does not notice when its lock expires.
            const double again_s = rival.ttl_s < now.ttl_s ? question_.prices.loss_cost_s : 0;
            return !is_too_short(rival) &&
                   rival.lost_s + rival.unseen * again_s <
                       (1 - least_saving) * (now.lost_s + now.unseen * again_s);
        });
    }

    /// Names a renewed lease that would save most of `lost_s`, or returns an empty text.
    std::string renewal_hint(double lost_s) const {
        Conditions world;
        world.pauses = question_.pauses;
        const lease::Setting base = lease::own_client_defaults();
        const Expectation expectation(world, base.retry_every);
        std::string hint;
        double to_beat_s = std::min(lost_s / 2, whole_month_s);
        for (const Duration lease : lease::grid_leases(seconds(7'200))) {
            if (!lease::is_round(lease) || lease < base.lease) continue;
            SettingResult renewed;
            renewed.setting = lease::with_times(base, lease, {}, lease::usual_renewal(base, lease));
            renewed.expected = expectation.of(renewed.setting);
            Candidate one = candidate_of(renewed, question_.read, question_.prices.allowance);
            one.losses *= holders_;
            one.unseen *= std::max(holders_, 1.0);
            const double cost_s = choice_cost(one, question_.prices);
            if (cost_s >= to_beat_s) continue;
            to_beat_s = cost_s;
            hint = fmt::format(
                "Renewals would save most of this time: a renewed lease of {} loses about {} a "
                "month. If your lock can be renewed, omit --renew and --job.",
                ttl_text(lease::in_seconds(lease)), lease::cost_text(cost_s));
        }
        return hint;
    }

    std::string headline(const TtlPrice& chosen) const {
        const std::string ttl = ttl_text(chosen.ttl_s);
        const std::string job = ttl_text(longest_job_s_);
        if (only_describes())
            return fmt::format(
                "You asked about a TTL of {} without renewals, for jobs of up to {}.", ttl, job);
        if (is_too_short(chosen))
            return fmt::format(
                "None of these TTLs outlasts a job of {}, so none is recommended. The longest is "
                "{}.",
                job, ttl);
        return fmt::format("{} a TTL of {} without renewals, if no job takes more than {}.",
                           is_now(chosen)  ? "Keep"
                           : question_.now ? "Change to"
                                           : "Use",
                           ttl, job);
    }

    std::vector<AnswerLine> head(const TtlPrice& chosen) const {
        const double spare_s = chosen.ttl_s - longest_job_s_;
        return {
            {Kind::Headline, headline(chosen), spare_s < 0 ? text::Tone::Warn : text::Tone::Good},
            {Kind::Plain,
             (spare_s < 0 ? std::string("Your longest jobs outlast it, even without a pause.")
                          : fmt::format("Your longest job survives pauses of {} in all.",
                                        ttl_text(spare_s))) +
                 " Any TTL needs fencing."},
            {Kind::Plain,
             fmt::format("After a crash, the takeover takes {} on average (at most {}).",
                         lease::cost_text(chosen.crash_wait), ttl_text(chosen.ttl_s))},
            {Kind::Plain, fmt::format("Expect {} expiries a month from your inputs.",
                                      lease::number_text(chosen.losses))},
            {Kind::Plain, lost_time_text(chosen, question_.prices)}};
    }

    std::string table(std::vector<TtlPrice> rows, const TtlPrice& chosen) const {
        using enum text::Table::Align;
        std::ranges::stable_sort(rows, {}, &TtlPrice::ttl_s);
        rows.erase(std::ranges::unique(rows, {}, &TtlPrice::ttl_s).begin(), rows.end());
        text::Table table({Left, Right, Right, Right, Right, Right, Left});
        table.row({{"TTL"},
                   {"takeover"},
                   {"jobs overdue"},
                   {"expiry/mo"},
                   {"unseen"},
                   {"time lost/mo"},
                   {""}});
        for (const TtlPrice& row : rows) {
            const bool is_chosen =
                row.ttl_s == chosen.ttl_s && !only_describes() && !is_too_short(row);
            const bool lacks_margin = row.ttl_s < least_ttl_s() && row.lost_s < chosen.lost_s;
            const std::string objection = !lacks_margin       ? ""
                                          : is_too_short(row) ? "jobs outlast it"
                                                              : "too little margin";
            table.row({{ttl_text(row.ttl_s)},
                       {lease::cost_text(row.crash_wait)},
                       {lease::number_text(row.chance * 100) + "%"},
                       {lease::number_text(row.losses)},
                       {lease::number_text(row.unseen)},
                       {lease::cost_text(shown(row.lost_s))},
                       {is_chosen           ? (is_now(row) ? "<- now, chosen" : "<- chosen")
                        : !is_now(row)      ? objection
                        : objection.empty() ? "<- now"
                                            : "<- now (" + objection + ")"}});
        }
        std::string text = table.text({});
        text.pop_back();
        return text;
    }

    std::vector<std::string> assumptions() const {
        const Prices& prices = question_.prices;
        std::vector<std::string> all{
            fmt::format("{} jobs a month{}", lease::number_text(jobs_a_month_),
                        question_.jobs_a_day
                            ? ""
                            : ", one after the other (--job '24/day x 2m..10m' gives a rate)"),
            fmt::format("the holder crashes {} during a job, and an expiry costs {}{}",
                        prices.crashes_stated
                            ? lease::number_text(prices.crashes_a_month) + " times a month"
                            : "once a week (--crashes)",
                        lease::cost_text(prices.loss_cost_s),
                        prices.loss_cost_stated ? "" : " (--loss-cost)")};
        if (prices.allowance)
            all.emplace_back(
                "unseen expiries: half of the jobs and pauses are 25% longer, and rare pauses far "
                "longer");
        if (question_.pauses.said.empty())
            all.emplace_back(prices.allowance
                                 ? "apart from those, the holder never pauses (--pauses)"
                                 : "the holder never pauses (--pauses)");
        return all;
    }

    const UnrenewedQuestion& question_;
    JobTimes times_;
    JobTimes longer_times_;
    double longest_job_s_;
    double jobs_a_month_;
    double holders_;  ///< how many jobs run at once, on average
};

}  // namespace

std::vector<AnswerLine> unrenewed_lines(const UnrenewedQuestion& question) {
    return TtlAdvice(question).lines();
}

}  // namespace lockstep::advisor
