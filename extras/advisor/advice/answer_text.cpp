#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/advice/system_notes.hpp"
#include "extras/advisor/advice/upper_bounds.hpp"
#include "extras/advisor/model/account.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>

namespace lockstep::advisor {
namespace {

using text::Paint;
using text::Tone;

std::string days_text(double days) {
    if (days < 2) return fmt::format("{:.1f} h", days * 24);
    return days < 10 ? fmt::format("{:.1f} days", days) : fmt::format("{:.0f} days", days);
}

class Teller {
public:
    Teller(const Sweep& sweep, const Conclusions& conclusions)
        : sweep_(sweep), conclusions_(conclusions) {}

    std::vector<AnswerLine> tell() {
        const SettingResult* recommended = recommended_setting(sweep_, conclusions_);
        tell_overlap(recommended);
        const bool advises = tell_verdict(recommended);
        if (conclusions_.checked && conclusions_.checked->consistent)
            line(observed_text() + (static_cast<double>(conclusions_.observed->losses) <
                                            conclusions_.checked->least
                                        ? ": consistent, because the model gives an upper bound."
                                        : ": consistent."),
                 Kind::Checked, Tone::Good);
        space();
        if (advises) tell_warnings(recommended);
        add(client_lines(sweep_, conclusions_.command, recommended));
        add(basis_lines(sweep_, conclusions_, recommended != nullptr));
        if (advises) add(doubt_lines(sweep_, conclusions_.wants));
        return std::move(out_);
    }

private:
    using Kind = AnswerLine::Kind;
    using Rank = AnswerLine::Rank;
    void line(std::string text, Kind kind = Kind::Plain, Tone tone = Tone::Plain) {
        // Targets and items come in any number, so they cannot all be essential.
        const bool listed = kind == Kind::Want || kind == Kind::Item;
        out_.push_back(
            {kind, std::move(text), tone, listed, listed ? Rank::Caveat : Rank::Essential});
    }
    void ranked(Rank rank, std::string text, Kind kind = Kind::Plain) {
        line(std::move(text), kind);
        out_.back().rank = rank;
    }
    void space() { ranked(Rank::Spacing, "", Kind::Verbatim); }
    void harm_line(std::string text, bool indented) {
        out_.push_back({Kind::Harm, std::move(text), Tone::Plain, indented, Rank::Verbose});
    }
    void add(std::vector<AnswerLine> lines) { std::ranges::move(lines, std::back_inserter(out_)); }
    std::string label(const SettingResult& of) const { return setting_label(of.setting, sweep_); }

    /// Without a recommendation, speaks of the setting that bears the most drift.
    void tell_overlap(const SettingResult* of) {
        if (of == nullptr)
            of = &*std::ranges::max_element(sweep_.results, {}, [this](const SettingResult& one) {
                return lease::drift_borne(one.setting, sweep_.round_trips.slowest)
                    .value_or(Ppm{-1})
                    .value;
            });
        if (std::string text = overlap_text(of->setting, sweep_); !text.empty())
            line(std::move(text), Kind::Doubt, Tone::Bad);
    }

    /// Returns false if the figures allow no advice at all.
    bool tell_verdict(const SettingResult* recommended) {
        const auto refuse = [this](std::string why) {
            line(std::move(why), Kind::Headline, Tone::Bad);
            return false;
        };
        if (sweep_.shards > 1)
            return refuse(fmt::format("Part {}/{}: the recommendation needs all parts.",
                                      sweep_.shard + 1, sweep_.shards));
        if (withholds_advice(sweep_)) return refuse(unreadable_text(sweep_));
        if (conclusions_.checked && !conclusions_.checked->consistent) {
            tell_disagreement();
            return false;
        }
        if (std::ranges::none_of(sweep_.results, lease::is_granted, &SettingResult::setting)) {
            refuse(lease::server_change_for(result(0).setting));
            add(unlisted_lines(sweep_, conclusions_));
            return true;
        }
        if (recommended == nullptr &&
            std::ranges::none_of(sweep_.results, works, &SettingResult::figures)) {
            refuse(std::ranges::all_of(sweep_.results, cannot_be_kept)
                       ? "With these settings, the holder could never renew its lease, because "
                         "answers come too late."
                       : "The simulation ended before the first renewal. Raise --span.");
            add(unlisted_lines(sweep_, conclusions_));
            return false;
        }
        if (recommended == nullptr && none_fits(sweep_)) {
            refuse(lease::has_fixed_deadline(result(0).setting)
                       ? "None of these settings is safe with this --drift. Try shorter leases."
                       : "None of these settings leaves room for slow replies and clocks. Try "
                         "longer leases, or a shorter deadline.");
            add(unlisted_lines(sweep_, conclusions_));
            return true;
        }
        if (!has_trouble(sweep_, conclusions_.wants)) {
            add(lines_without_inputs(sweep_));
            return false;
        }
        if (const Prices& prices = conclusions_.answer.prices;
            lacks_rate(sweep_, conclusions_.wants, prices)) {
            add(incident_lines(*input_without_rate(sweep_, conclusions_.wants, prices), sweep_));
            return false;
        }
        if (conclusions_.answer.ended_too_early)
            return refuse(
                "No recommendation: --budget ended the simulation before it could show how often "
                "the cheapest setting lets its lease expire. Raise --budget, or try fewer "
                "settings.");
        if (recommended != nullptr)
            tell_recommended(*recommended);
        else
            tell_none();
        return true;
    }

    void tell_warnings(const SettingResult* recommended) {
        if (unreadable_lines(sweep_) > 0)
            out_.push_back(warning_line(unreadable_text(sweep_), Rank::Essential));
        add(system_notes(sweep_, conclusions_.command));
        if (recommended != nullptr) add(notes_on_less_room(sweep_, recommended->setting));
        if (recommended != nullptr && !happened(recommended->figures.crash_mean))
            out_.push_back(warning_line("No takeover after a crash was simulated. Raise --span."));
    }

    const SettingResult& result(std::size_t i) const { return sweep_.results[i]; }
    double observed_days() const { return static_cast<double>(sweep_.observed.ns) / 86'400e9; }

    std::string observed_text() const {
        const Checked& checked = *conclusions_.checked;
        const Duration in = conclusions_.observed->in;
        return fmt::format(
            "Now {}: the model says {} expiries in {} ({:.0f} to {:.0f}), you saw {}",
            setting_text(sweep_.now->setting), lease::number_text(checked.expected), rough_span(in),
            checked.least, checked.most, conclusions_.observed->losses);
    }

    void tell_disagreement() {
        const Checked& checked = *conclusions_.checked;
        line("The model disagrees with the expiries that you saw, so there is no recommendation.",
             Kind::Headline, Tone::Bad);
        line(observed_text() + ".");
        if (static_cast<double>(conclusions_.observed->losses) > checked.most)
            tell_missing();
        else
            line(
                "The logs contain more pauses or outages than the holder had. They may come from "
                "another machine, from a worse time, or from another process.");
        tell_harms(*sweep_.now, "cost the lease, according to your logs");
    }

    /// Lists what is probably missing from the data, if more losses were observed than the data
    /// explain.
    void tell_missing() {
        using enum Input::Kind;
        const auto given = [this](Input::Kind kind) {
            return find_input(sweep_.inputs, kind) != nullptr;
        };
        line("Something that costs leases is missing from your logs, probably one of these:");
        if (!given(Outages))
            line("outages of the lock service or its API server, upgrades included (--outages)",
                 Kind::Item);
        if (!given(Partitions))
            line("outages of the network between the holder and the service (--partitions)",
                 Kind::Item);
        if (!given(Failovers))
            line("failovers of the lock service (--failovers 1/week)", Kind::Item);
        if (!given(RoundTrips)) line("slow answers under load (--rtt)", Kind::Item);
        line(fmt::format("pauses of the whole machine or of a throttled container, which {} not "
                         "show (`lockstep probe` measures them)",
                         given(Pauses) ? "this log does" : "your data do"),
             Kind::Item);
        if (sweep_.now->setting.deadline.ns > 0)
            line("a holder that released the lock for other reasons, and was counted as an expiry",
                 Kind::Item);
    }

    void tell_recommended(const SettingResult& of) {
        const Support support = support_of(sweep_, conclusions_);
        // Advice from an excerpt is hardly better than a guess, so the reader learns that first.
        const bool doubts_first = support.short_log && covers_an_excerpt(sweep_.observed);
        if (doubts_first) add(support_lines(support, sweep_));
        add(head_lines(of, sweep_, conclusions_));
        const Prices& prices = conclusions_.answer.prices;
        if (conclusions_.wants.empty() && support.open_ended == nullptr)
            line(lost_time_text(candidate_of(of, sweep_, prices.allowance), prices));
        if (!doubts_first) add(support_lines(support, sweep_));
        add(unlisted_lines(sweep_, conclusions_));
        for (const lease::Want& want : conclusions_.wants)
            line(verdict(want, judge(want, of.figures, sweep_.observed)), Kind::Want);
        tell_comparison(&of);
        if (std::string why = upper_bound_text(sweep_); !why.empty())
            out_.push_back(
                {Kind::Warning, std::move(why), Tone::Warn, false, Rank::Caveat, "note"});
        add(weighing_lines(of, sweep_, conclusions_));
        if (conclusions_.answer.binds && !conclusions_.answer.keep_now)
            tell_what_binds();
        else
            tell_harms(of, "would cost the lease");
        add(remedy_lines(of, sweep_, conclusions_));
    }

    void tell_comparison(const SettingResult* recommended) {
        std::vector<AnswerLine> table = comparison_lines(recommended, sweep_, conclusions_);
        if (!table.empty()) space();
        add(std::move(table));
    }

    void tell_what_binds() {
        const std::size_t w = *conclusions_.answer.binds;
        const std::size_t i = *conclusions_.answer.cheaper;
        const lease::Want& want = conclusions_.wants[w];
        const Judged& judged = conclusions_.answer.judged[i][w];
        const std::string why = want.metric->rare ? causes_text(result(i)) : "";
        ranked(
            Rank::Basis,
            fmt::format("The deciding target is {}: the next cheaper setting, {}, {} it{}.",
                        want.text, label(result(i)), judged.met == Met::No ? "misses" : "may miss",
                        why.empty() ? "" : " because of " + why));
        ranked(Rank::Verbose, verdict(want, judged), Kind::Item);
        if (want.metric->rare) tell_harms(result(i), "would cost the lease");
    }

    /// Names the causes of losses: "outages over 8 s, not stops".
    std::string causes_text(const SettingResult& of) const {
        std::uint64_t all = 0;
        for (const Cause& cause : of.causes) all += cause.losses;
        std::string text;
        for (const Cause& cause : of.causes)
            if (cause.losses * 10 >= all)
                text +=
                    fmt::format("{}{}s over {}", text.empty() ? "" : " and ",
                                cause.kind == Harm::Kind::Pause ? "pause" : to_string(cause.kind),
                                seconds_text(floor_of(cause.shortest)));
        for (const auto& [kind, input] : {std::pair{Harm::Kind::Pause, Input::Kind::Pauses},
                                          {Harm::Kind::Outage, Input::Kind::Outages}}) {
            const auto it = std::ranges::find(of.causes, kind, &Cause::kind);
            if (find_input(sweep_.inputs, input) != nullptr && !text.empty() &&
                it == of.causes.end())
                text += fmt::format(", not {}", name_of(input));
        }
        return text;
    }
    /// Rounds down to whole seconds, or to tenths below 3 s.
    static double floor_of(Duration d) {
        const double s = static_cast<double>(d.ns) / 1e9;
        return s >= 3 ? std::floor(s) : std::floor(s * 10) / 10;
    }

    bool has_tried_all() const {
        return sweep_.searched && std::ranges::equal(sweep_.searched_for, conclusions_.wants, {},
                                                     {}, &lease::Want::text);
    }

    void tell_none() {
        const std::size_t i = conclusions_.answer.nearest;
        line(has_tried_all() ? "No setting meets all targets."
                             : "No setting meets all targets among those that were simulated.",
             Kind::Headline, Tone::Bad);
        add(unlisted_lines(sweep_, conclusions_));
        line(fmt::format("The closest is {}:", label(result(i))));
        for (std::size_t w = 0; w < conclusions_.wants.size(); ++w)
            line(verdict(conclusions_.wants[w], conclusions_.answer.judged[i][w]), Kind::Want);
        tell_apart();
        for (const std::string& lever : conclusions_.levers)
            out_.push_back({Kind::Warning, lever, Tone::Warn, false,
                            &lever == &conclusions_.levers.front() ? Rank::Essential : Rank::Caveat,
                            "lever"});
        tell_now_misses();
        tell_comparison(nullptr);
        tell_harms(result(i), "would cost the lease");
    }

    void tell_now_misses() {
        if (!sweep_.now) return;
        for (const lease::Want& want : conclusions_.wants) {
            const Judged judged = judge(want, sweep_.now->figures, sweep_.observed);
            if (judged.met == Met::Yes) continue;
            ranked(Rank::Basis, fmt::format("Your current setting, {}: {}", label(*sweep_.now),
                                            verdict(want, judged)));
            return;
        }
    }

    /// Judges each target alone, to show which targets exclude each other.
    void tell_apart() {
        if (conclusions_.wants.size() < 2) return;
        for (std::size_t w = 0; w < conclusions_.wants.size(); ++w) {
            const auto rank = [&](std::size_t i) {
                const Judged& judged = conclusions_.answer.judged[i][w];
                if (!is_option(result(i), sweep_)) return std::pair{2, 0.0};
                // The cheapest setting that meets the target. If none does, the one that comes
                // closest.
                const bool more_is_better = conclusions_.wants[w].at_least > 0;
                return judged.met == Met::Yes
                           ? std::pair{0, conclusions_.answer.costs[i]}
                           : std::pair{1, more_is_better ? -judged.most : judged.most};
            };
            std::size_t best = 0;
            for (std::size_t i = 1; i < sweep_.results.size(); ++i)
                if (rank(i) < rank(best)) best = i;
            const Judged& judged = conclusions_.answer.judged[best][w];
            const std::string setting = label(result(best));
            line(judged.met == Met::Yes
                     ? fmt::format("{} alone: {} meets it", conclusions_.wants[w].text, setting)
                     : fmt::format("{} alone: no setting meets it{}; the closest is {}: {}",
                                   conclusions_.wants[w].text,
                                   has_tried_all() ? "" : " among those that were simulated",
                                   setting, outcome(conclusions_.wants[w], judged)),
                 Kind::Item);
        }
    }

    std::string verdict(const lease::Want& want, const Judged& judged) const {
        return want.text + ": " + outcome(want, judged);
    }

    std::string outcome(const lease::Want& want, const Judged& judged) const {
        const std::string value = amount_text(want, judged.value);
        switch (judged.met) {
            case Met::Yes:
                if (want.at_least > 0) return "yes, " + value;
                return fmt::format("yes, {} (at most {})", value, amount_text(want, judged.most));
            case Met::No:
                return fmt::format("no, {}", value);
            case Met::NotSeen:
                return fmt::format(
                    "{} in the simulation, but {} is possible; simulate a longer --span", value,
                    std::isinf(judged.most) ? "more" : "up to " + amount_text(want, judged.most));
            case Met::NotInTheData:
                break;
        }
        std::string text = fmt::format(
            "{}, but this is not certain{}: {} is possible", value,
            sweep_.observed.ns > 0 ? " from " + days_text(observed_days()) : "",
            std::isinf(judged.most) ? "more" : "up to " + amount_text(want, judged.most));
        if (judged.days > 0)
            text += fmt::format("; a log of about {} without a further expiry would be enough",
                                days_text(judged.days));
        return text;
    }

    void tell_harms(const SettingResult& of, std::string_view what) {
        if (of.harms.empty()) return;
        harm_line(
            fmt::format("With {}, these {}, the worst first:", setting_text(of.setting), what),
            false);
        for (const Harm& harm : of.harms) {
            // An assumed source has no place in a log, and no single length.
            harm_line(harm.where.empty()
                          ? fmt::format("{}s: {}{} cost the lease; the shortest of them took {}",
                                        to_string(harm.kind), harm.losses,
                                        harm.times > 0 ? fmt::format(" of {}", harm.times) : "",
                                        seconds_text(static_cast<double>(harm.length.ns) / 1e9))
                          : fmt::format("{} of {}: {} of {} cost the lease  {}",
                                        to_string(harm.kind), text::span_text(harm.length),
                                        harm.losses, harm.times, harm.where),
                      true);
        }
    }

    const Sweep& sweep_;
    const Conclusions& conclusions_;
    std::vector<AnswerLine> out_;
};

}  // namespace

std::vector<AnswerLine> answer_lines(const Sweep& sweep, const Conclusions& conclusions) {
    return sweep.results.empty() ? std::vector<AnswerLine>{} : Teller(sweep, conclusions).tell();
}

std::string answer_text(const Sweep& sweep, const Conclusions& conclusions, const Paint& paint,
                        std::size_t width) {
    return lines_text(answer_lines(sweep, conclusions), paint, width);
}

}  // namespace lockstep::advisor
