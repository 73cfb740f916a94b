#include "tools/lease/advice/unrenewed_answer.hpp"

#include "core/base/format.hpp"
#include "tools/lease/advice/answer_parts.hpp"
#include "tools/lease/advice/costs.hpp"
#include "tools/lease/model/expectation.hpp"
#include "tools/lease/model/statistics.hpp"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

namespace lockstep::lease {
namespace {

/// The price of one TTL. Losses and lost time are those of a month.
struct TtlPrice {
    double ttl_s = 0;
    double chance = 0;  ///< that a job outlasts it
    double losses = 0;
    double unseen = 0;
    double wait_s = 0;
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
          longer_times_(question.jobs, question.pauses, stop_margin),
          longest_job_s_(in_seconds(question.jobs.longest)),
          jobs_a_month_(question.jobs_a_day
                            ? *question.jobs_a_day * 30
                            : 2 / in_months(question.jobs.shortest + question.jobs.longest)) {}

    std::vector<AnswerLine> lines() const {
        std::vector<TtlPrice> rows;
        rows.reserve(question_.listed.size() + 4);
        for (const Duration ttl : question_.listed) rows.push_back(price_of(in_seconds(ttl)));
        const TtlPrice best = search();
        TtlPrice chosen = best;
        if (rows.empty())
            rows = {price_of(longest_job_s_), best, price_of(2 * best.ttl_s)};
        else
            chosen = std::ranges::min(rows, {}, [this](const TtlPrice& row) {
                return std::pair(std::max(longest_job_s_ - row.ttl_s, 0.0), row.lost_s);
            });
        if (question_.now) {
            rows.push_back(price_of(in_seconds(*question_.now)));
            constexpr double worth_a_change = 0.92;
            // --now needs no margin if the best TTL of --lease is no longer than it.
            const TtlPrice& now = rows.back();
            if (now.ttl_s >= std::min(least_ttl_s(), chosen.ttl_s) &&
                (is_too_short(chosen) || chosen.lost_s >= now.lost_s * worth_a_change))
                chosen = now;
        }
        std::vector<AnswerLine> lines = head(chosen);
        if (best.lost_s < chosen.lost_s * 0.8 || is_too_short(chosen))
            lines.push_back(
                {Kind::Unlisted,
                 fmt::format("Better, outside your list: {} ({} lost a month). Omit --lease.",
                             ttl_text(best.ttl_s), cost_text(shown(best.lost_s))),
                 harness::Tone::Warn});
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
        return question_.now && in_seconds(*question_.now) == row.ttl_s;
    }
    bool only_describes() const { return question_.listed.size() == 1 && !question_.now; }
    bool is_too_short(const TtlPrice& row) const { return row.ttl_s < longest_job_s_; }
    double least_ttl_s() const {
        return longest_job_s_ * (question_.prices.allowance ? stop_margin : 1);
    }

    TtlPrice price_of(double ttl_s) const {
        const Prices& prices = question_.prices;
        TtlPrice price{ttl_s, times_.chance_beyond(ttl_s)};
        price.losses = without_dust(price.chance * jobs_a_month_);
        if (price.losses == 0) price.chance = 0;
        if (prices.allowance)
            price.unseen = without_dust(
                (longer_times_.chance_beyond(ttl_s) * jobs_a_month_ - price.losses) / 2);
        price.wait_s = wait_after_crash_s(question_.jobs, ttl_s);
        price.lost_s = prices.crashes_a_month * price.wait_s +
                       (price.losses + price.unseen) * prices.loss_cost_s;
        return price;
    }

    /// Never returns a TTL that the work alone can outlast, however cheap a loss is.
    TtlPrice search() const {
        TtlPrice best = price_of(round_ttl_above(least_ttl_s()));
        for (double ttl_s = best.ttl_s; ttl_s < longer_times_.longest_s();) {
            ttl_s = round_ttl_above(ttl_s);
            if (const TtlPrice next = price_of(ttl_s); next.lost_s < best.lost_s) best = next;
        }
        return best;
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
        const double waits_s = question_.prices.crashes_a_month * chosen.wait_s;
        const double cost_s = question_.prices.loss_cost_s;
        return {{Kind::Headline, headline(chosen),
                 spare_s < 0 ? harness::Tone::Warn : harness::Tone::Good},
                {Kind::Plain,
                 (spare_s < 0 ? std::string("Your longest jobs outlast it, even without a pause.")
                              : fmt::format("Your longest job survives pauses of {} in all.",
                                            ttl_text(spare_s))) +
                     " Any TTL needs fencing."},
                {Kind::Plain,
                 fmt::format("After a crash, the takeover takes {} on average (at most {}).",
                             cost_text(chosen.wait_s), ttl_text(chosen.ttl_s))},
                {Kind::Plain, fmt::format("Expect {} losses a month from your inputs.",
                                          number_text(chosen.losses))},
                {Kind::Plain, chosen.lost_s >= whole_month_s
                                  ? "Lost time: the whole month."
                                  : fmt::format("Lost time: {} a month ({} after crashes, {} by "
                                                "losses, {} by unseen losses).",
                                                cost_text(chosen.lost_s), cost_text(waits_s),
                                                cost_text(chosen.losses * cost_s),
                                                cost_text(chosen.unseen * cost_s))}};
    }

    std::string table(std::vector<TtlPrice> rows, const TtlPrice& chosen) const {
        using enum harness::Table::Align;
        std::ranges::stable_sort(rows, {}, &TtlPrice::ttl_s);
        rows.erase(std::ranges::unique(rows, {}, &TtlPrice::ttl_s).begin(), rows.end());
        harness::Table table({Left, Right, Right, Right, Right, Right, Left});
        table.row(
            {{"TTL"}, {"takeover"}, {"jobs lost"}, {"losses/mo"}, {"unseen"}, {"lost/mo"}, {""}});
        for (const TtlPrice& row : rows) {
            const bool is_chosen =
                row.ttl_s == chosen.ttl_s && !only_describes() && !is_too_short(row);
            const bool lacks_margin = row.ttl_s < least_ttl_s() && row.lost_s < chosen.lost_s;
            table.row({{ttl_text(row.ttl_s)},
                       {cost_text(row.wait_s)},
                       {number_text(row.chance * 100) + "%"},
                       {number_text(row.losses)},
                       {number_text(row.unseen)},
                       {cost_text(shown(row.lost_s))},
                       {is_now(row)    ? (is_chosen ? "<- now, chosen" : "<- now")
                        : is_chosen    ? "<- chosen"
                        : lacks_margin ? "too little margin"
                                       : ""}});
        }
        std::string text = table.text({});
        text.pop_back();
        return text;
    }

    std::vector<std::string> assumptions() const {
        const Prices& prices = question_.prices;
        std::vector<std::string> all{
            fmt::format("{} jobs a month{}", number_text(jobs_a_month_),
                        question_.jobs_a_day
                            ? ""
                            : ", one after the other (--job '24/day x 2m..10m' gives a rate)"),
            fmt::format(
                "the holder crashes {} during a job, and a loss costs {}{}",
                prices.crashes_stated ? number_text(prices.crashes_a_month) + " times a month"
                                      : "once a week (--crashes)",
                cost_text(prices.loss_cost_s), prices.loss_cost_stated ? "" : " (--loss-cost)")};
        if (prices.allowance)
            all.emplace_back(
                "half of the jobs and pauses may be a quarter longer, which causes the unseen "
                "losses");
        if (question_.pauses.said.empty()) all.emplace_back("the holder never pauses (--pauses)");
        return all;
    }

    const UnrenewedQuestion& question_;
    JobTimes times_;
    JobTimes longer_times_;
    double longest_job_s_;
    double jobs_a_month_;
};

}  // namespace

std::vector<AnswerLine> unrenewed_lines(const UnrenewedQuestion& question) {
    return TtlAdvice(question).lines();
}

}  // namespace lockstep::lease
