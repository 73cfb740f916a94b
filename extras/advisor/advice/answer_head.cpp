// The first lines of the answer: what to set, what that survives, and what it costs.
#include "core/base/format.hpp"
#include "extras/advisor/advice/allowance.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/system_notes.hpp"
#include "extras/advisor/advice/upper_bounds.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {
namespace {

/// Keeps a time that somebody may have typed, and rounds a computed one down. That is the safe
/// direction for deadlines and renewals.
std::string typed_time(Duration length) {
    // "lease/3" has six digits, so a third of 60 s is just below 20 s.
    const std::int64_t ms =
        (length + (length.ns % 10'000'000 == 0 ? Duration{} : length / 500'000)).ns / 1'000'000;
    if (ms == 0) return text::span_text(length);
    const std::int64_t step = ms % 10 == 0 || ms < 100 ? 1 : ms < 1'000 ? 10 : 100;
    return fmt::format("{:.10g} s", static_cast<double>(ms - ms % step) / 1'000);
}

std::string lease_words(const lease::Setting& setting) {
    return fmt::format("a lease of {:.10g} s", lease::in_seconds(setting.lease));
}

bool sets_own_deadline(const lease::Setting& setting) {
    return lease::is_of_own_clients(setting) && setting.deadline.ns == 0;
}

bool has_no_deadline(const lease::Setting& setting) {
    return !lease::notices_late(setting, {});
}

std::string other_times_words(const lease::Setting& setting) {
    const std::string delay =
        setting.lock_delay.ns > 0 ? "a lock delay of " + typed_time(setting.lock_delay) + ", " : "";
    if (has_no_deadline(setting))
        return fmt::format("{}{}a renewal every {}", delay, delay.empty() ? "" : "and ",
                           typed_time(setting.renew_every));
    if (sets_own_deadline(setting))
        return fmt::format("{}a renewal every {} (the client sets a deadline of {})", delay,
                           typed_time(setting.renew_every),
                           typed_time(setting.stops_working_after()));
    return fmt::format("{}a deadline of {} and a renewal every {}", delay,
                       typed_time(setting.stops_working_after()), typed_time(setting.renew_every));
}

/// "unless you must survive outages of more than 10 s; yours survives 40 s"
std::string condition_text(const SettingResult& of, const Support& support, const Sweep& sweep) {
    const auto survived = [&support](const SettingResult& result) {
        return support.hangs_on_outages ? outage_survived(result) : pause_survived(result);
    };
    const char* stops = !support.hangs_on_pauses    ? "outages"
                        : !support.hangs_on_outages ? "pauses"
                                                    : "pauses or outages";
    std::string text = fmt::format("unless you must survive {} of more than {}", stops,
                                   lease::survived_text(survived(of)));
    if (sweep.now && survived(*sweep.now) > survived(of))
        text += "; yours survives " + lease::survived_text(survived(*sweep.now));
    return text;
}

/// Returns the end of a sentence that says when another lease would be better, or "". Example:
/// " if an expiry costs less than 55 min (otherwise 765 s)", where 765 s is the other lease.
std::string price_condition(const SettingResult& of, const Sweep& sweep,
                            const Conclusions& conclusions) {
    const std::optional<BreakEven> even = deciding_price(of, sweep, conclusions);
    if (!even) return "";
    const lease::Setting& rival = even->rival->setting;
    return fmt::format(" if an expiry costs {} than {} (otherwise {})",
                       even->loss_cost_s >= conclusions.answer.prices.loss_cost_s ? "less" : "more",
                       lease::cost_text(even->loss_cost_s),
                       rival.lease == of.setting.lease
                           ? setting_text(rival)
                           : fmt::format("{:.10g} s", lease::in_seconds(rival.lease)));
}

std::vector<AnswerLine> setting_lines(const SettingResult& of, const Support& support,
                                      const Sweep& sweep, const Conclusions& conclusions) {
    using Kind = AnswerLine::Kind;
    const text::Tone tone = support.is_full() ? text::Tone::Good : text::Tone::Warn;
    if (!makes_choice(sweep, conclusions))
        return {{Kind::Headline, "You asked about " + setting_words(of.setting) + ".", tone}};
    const bool keeps = sweep.now && &of == &*sweep.now;
    const std::string verb = keeps ? "Keep " : sweep.now ? "Change to " : "Use ";
    const std::string on_price = price_condition(of, sweep, conclusions);
    std::string conditions = on_price;
    if (support.hangs_on_pauses || support.hangs_on_outages)
        conditions += ", " + condition_text(of, support, sweep);
    if (conditions.empty()) return {{Kind::Headline, verb + setting_words(of.setting) + ".", tone}};
    const bool keeps_lease = sweep.now && sweep.now->setting.lease == of.setting.lease;
    if (keeps_lease && !keeps && on_price.empty())
        return {{Kind::Headline, verb + other_times_words(of.setting) + conditions + ".", tone},
                {Kind::Plain, fmt::format("With it, keep {}.", lease_words(of.setting)), tone}};
    const bool is_settable =
        lease::can_set_renewal(of.setting) || lease::has_own_deadline(of.setting);
    const char* with_it = !is_settable ? "That means" : keeps ? "With it, keep" : "With it, set";
    return {{Kind::Headline,
             (keeps_lease ? "Keep " : verb) + lease_words(of.setting) + conditions + ".", tone},
            {Kind::Plain, fmt::format("{} {}.", with_it, other_times_words(of.setting)), tone}};
}

/// Names the stated stops that the setting does not survive, or survives only just.
std::vector<AnswerLine> limit_lines(const SettingResult& of, const Sweep& sweep,
                                    const std::vector<lease::Want>& wants) {
    const Candidate one = candidate_of(of, sweep, false);
    const auto name = [](const StatedStop& stop) { return stop.is_pause ? "pauses" : "outages"; };
    std::string text;
    for (const StatedStop& stop : given_up_by(of, sweep))
        text +=
            fmt::format("It gives up on {} of more than {}; yours last up to {}. ", name(stop),
                        lease::survived_text(stop.survived_by(one)), seconds_text(stop.length_s));
    const std::vector<StatedStop> stops = stated_stops(sweep, wants);
    const auto narrow = std::ranges::find_if(
        stops, [&one](const StatedStop& stop) { return lacks_margin(one, stop); });
    if (narrow != stops.end())
        text += fmt::format(
            "It has little margin: {} of {} may cost the lease if they grow by a "
            "quarter. ",
            name(*narrow), seconds_text(narrow->length_s));
    if (text.empty()) return {};
    text.pop_back();
    return {{AnswerLine::Kind::Plain, text, text::Tone::Warn}};
}

std::string survival_text(const SettingResult& of) {
    return fmt::format("It survives a pause of {} and an outage of {}.",
                       lease::survived_text(pause_survived(of)),
                       lease::survived_text(outage_survived(of)));
}

std::string expected_losses_text(const SettingResult& result, const Sweep& sweep) {
    const Figure& losses = result.figures.losses;
    const double most = std::max(losses.data.high, losses.simulation.high);
    const bool open = open_ended_input(sweep) != nullptr;
    const bool short_log = sweep.observed.ns > 0 && sweep.observed < telling_log;
    if (losses.value == 0 && (open || short_log))
        return "No stop of known length costs this lease.";
    if (!open && is_upper_bound(result, sweep))
        return fmt::format("Expect at most {} from your inputs. This is an upper bound.",
                           monthly_losses_text(result.figures));
    std::string text = fmt::format("Expect {}{} from your inputs", open ? "at least " : "",
                                   monthly_losses_text(result.figures));
    if (!open && !short_log && most > losses.value)
        text += fmt::format(
            " ({}{})",
            std::isinf(most) ? "no upper limit is known" : "at most " + lease::number_text(most),
            sweep.observed.ns > 0 ? fmt::format(", from {} of data", rough_span(sweep.observed))
                                  : "");
    return text + ".";
}

}  // namespace

std::string setting_words(const lease::Setting& setting) {
    const bool only_renewal =
        (sets_own_deadline(setting) || has_no_deadline(setting)) && setting.lock_delay.ns == 0;
    return lease_words(setting) + (only_renewal ? " and " : ", ") + other_times_words(setting);
}

std::string takeover_text(const SettingResult& of) {
    const Figure& simulated = of.figures.crash_mean;
    return happened(simulated) || !of.expected ? seconds_text(simulated)
                                               : "about " + seconds_text(crash_wait(of));
}

std::string caveats_text(const SettingResult& of, const Sweep& sweep,
                         const Conclusions& conclusions) {
    std::string text = overlap_text(of.setting, sweep);
    text += (text.empty() ? "" : " ") + survival_text(of);
    if (const std::string change = lease::server_change_for(of.setting); !change.empty())
        text += " " + change;
    for (const AnswerLine& line : limit_lines(of, sweep, conclusions.wants))
        text += " " + line.text;
    for (const auto& lines :
         {remedy_lines(of, sweep, conclusions), notes_on_less_room(sweep, of.setting)})
        for (const AnswerLine& line : lines)
            if (line.kind == AnswerLine::Kind::Warning) text += " " + line.text;
    return text;
}

std::vector<AnswerLine> head_lines(const SettingResult& of, const Sweep& sweep,
                                   const Conclusions& conclusions) {
    using Kind = AnswerLine::Kind;
    std::vector<AnswerLine> lines =
        setting_lines(of, support_of(sweep, conclusions), sweep, conclusions);
    if (std::string change = lease::server_change_for(of.setting); !change.empty())
        lines.push_back({Kind::Plain, std::move(change), text::Tone::Warn});
    lines.push_back({Kind::Plain, survival_text(of) + " Any lease needs fencing."});
    for (AnswerLine& line : limit_lines(of, sweep, conclusions.wants))
        lines.push_back(std::move(line));
    const Figure& p99 = of.figures.crash_p99;
    if (happened(of.figures.crash_mean) || of.expected)
        lines.push_back(
            {Kind::Plain,
             fmt::format("After a crash, the takeover takes {} on average{}.", takeover_text(of),
                         happened(p99) ? " (p99: " + seconds_text(p99) + ")" : "")});
    lines.push_back({Kind::Plain, expected_losses_text(of, sweep)});
    return lines;
}

}  // namespace lockstep::advisor
