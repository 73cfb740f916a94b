// The part of the answer that says how firm the advice is, and what would change it.
#include "core/base/format.hpp"
#include "extras/advisor/advice/allowance.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/support.hpp"
#include "extras/advisor/advice/target_limits.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {
namespace {

std::string open_ended_text(const Input& input) {
    const std::uint64_t count = open_ended(input);
    return fmt::format(
        "The expiries are unknown: {} of the {} took over {}, and the histogram does not say how "
        "long. Give a log with their lengths.",
        text::grouped(count), input.kind() == Input::Kind::Disk ? "syncs" : input.name,
        seconds_text(lease::in_seconds(input.longest)));
}

/// Says what to use until a log gives a rate. Empty if other inputs may need a longer lease.
std::string meanwhile_text(const Sweep& sweep) {
    // A lease of 15 s survives a stop of this length, even with Kubernetes' deadline of 10 s.
    constexpr Duration harmless_stop = seconds(8);
    const Duration survived = sweep.now ? sweep.now->figures.outage_borne : harmless_stop;
    if (!why_now_is_unsafe(sweep).empty() ||
        (sweep.now && !fits_inputs(sweep.now->setting, sweep)) ||
        std::ranges::any_of(sweep.inputs, [survived](const Input& input) {
            const bool is_open = may_be_one_incident(input) && input.kind() != Input::Kind::Pauses;
            return costs_leases(input) && !is_open && longest_event(input) > survived;
        }))
        return "";
    return sweep.now ? fmt::format(" Keep {}.", setting_words(sweep.now->setting))
                     : " Start from the usual lease of 10 to 15 s.";
}

}  // namespace

std::vector<AnswerLine> incident_lines(const Input& input, const Sweep& sweep) {
    const bool is_disk = input.kind() == Input::Kind::Disk;
    std::vector<AnswerLine> lines{
        {AnswerLine::Kind::Headline, "Too little data to choose." + meanwhile_text(sweep),
         text::Tone::Warn},
        {AnswerLine::Kind::Doubt,
         fmt::format("The log of {} covers only {}. It may show one incident, so it gives no rate. "
                     "A log of {} would settle it.",
                     is_disk ? "syncs" : input.name, rough_span(input.observed),
                     rough_span(telling_log)),
         text::Tone::Warn}};
    lines.push_back(
        {AnswerLine::Kind::Plain,
         costs_leases(input)
             ? fmt::format(
                   "To survive such an incident, add --want 'outage survived > {1:.0f}s'. Or "
                   "state a rate in place of the log, such as --{0} '1/month x {1:.0f}s'.",
                   is_disk ? "outages" : input.name, std::ceil(lease::in_seconds(input.longest)))
             : fmt::format("Or state a rate in place of the log, such as --{} 1/week.",
                           input.name)});
    if (const std::string why = why_now_is_unsafe(sweep); !why.empty())
        lines.push_back(warning_line(fmt::format("Your current setting is not safe: {}.", why)));
    return lines;
}

std::vector<AnswerLine> support_lines(const Support& support, const Sweep& sweep) {
    if (support.open_ended != nullptr)
        return {{AnswerLine::Kind::Doubt, open_ended_text(*support.open_ended), text::Tone::Warn}};
    if (!support.short_log) return {};
    return {{AnswerLine::Kind::Doubt,
             fmt::format("Too little data to be sure: a log covers only {}. A log of {} would "
                         "settle it.",
                         rough_span(sweep.observed), rough_span(telling_log)),
             text::Tone::Warn}};
}

std::vector<AnswerLine> remedy_lines(const SettingResult& recommended, const Sweep& sweep,
                                     const Conclusions& conclusions) {
    std::vector<AnswerLine> lines;
    if (recommended.figures.outage_borne <= election_outage)
        lines.push_back(warning_line(
            fmt::format(
                "This setting may not survive an election of the service, an outage of about {}.",
                seconds_text(lease::in_seconds(election_outage))),
            AnswerLine::Rank::Essential));
    if (recommended.setting.system == systems::etcd.name)
        lines.push_back(warning_line(
            fmt::format("If etcd's leader hangs for more than {}, the lease can expire, even after "
                        "an election. Give such hangs with --outages, not --failovers.",
                        lease::survived_text(outage_survived(recommended))),
            AnswerLine::Rank::Essential));
    const Duration renewal = recommended.setting.renew_every;
    if (sweep.now && sweep.searched && !sweep.now_is_scaled &&
        lease::can_set_renewal(recommended.setting) &&
        sweep.now->setting.renew_every >= renewal * 3) {
        const double today_s = lease::in_seconds(sweep.now->setting.renew_every);
        std::string text = fmt::format("It renews {:.0f} times as often as yours.",
                                       today_s / lease::in_seconds(renewal));
        // A limit for takeovers may need these renewals.
        if (std::ranges::none_of(conclusions.wants, limits_waits))
            text += fmt::format(" To keep today's load, add --renew {:.10g}s.", today_s);
        lines.push_back(warning_line(std::move(text)));
    }
    if (lease::releases_at_exit(recommended.setting) || sweep.deploys_a_month == 0) return lines;
    lines.push_back({AnswerLine::Kind::Plain,
                     "A deploy takes as long as a crash, unless the leader releases: try "
                     "--release-on-cancel.",
                     {},
                     false,
                     conclusions.answer.prices.deploys_stated ? AnswerLine::Rank::Essential
                                                              : AnswerLine::Rank::Basis});
    return lines;
}

}  // namespace lockstep::advisor
