#include "extras/advisor/command/lease_emit.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/plot_text.hpp"
#include "extras/advisor/advice/support.hpp"
#include "tools/lease/settings/emit.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>

namespace lockstep::advisor::command {
namespace {

using advisor::AnswerLine;

LeaseSettings only_a_sentence(const std::string& sentence, bool found) {
    return {sentence + "\n", found, {{AnswerLine::Kind::Plain, sentence}}};
}

/// True if a lease outside a list of several would save more than half, without more losses.
bool is_far_from_best(const SettingResult& recommended, const Sweep& sweep,
                      const Conclusions& conclusions) {
    const SettingResult* better = better_unlisted(sweep, conclusions);
    if (better == nullptr || sweep.results.size() == 1 ||
        better->figures.losses.value > recommended.figures.losses.value)
        return false;
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    return 2 * chooser.cost(*better) < chooser.cost(recommended);
}

/// Returns the options that describe this setting alone.
std::string options_for(const lease::Setting& setting) {
    const std::string lease = fmt::format("--lease {:.10g}s", lease::in_seconds(setting.lease));
    if (lease::is_of_own_clients(setting) && setting.deadline.ns == 0)
        return fmt::format("{} --renew {:.10g}s", lease, lease::in_seconds(setting.renew_every));
    if (setting.deadline.ns == 0) return lease;
    return fmt::format("{} --deadline {:.10g}s --renew {:.10g}s", lease,
                       lease::in_seconds(setting.deadline), lease::in_seconds(setting.renew_every));
}

/// The first form of the settings is essential. Other forms and the notes follow if there is room.
std::vector<AnswerLine> brief_settings(const std::string& system, const lease::Emitted& emitted) {
    using Kind = AnswerLine::Kind;
    using Rank = AnswerLine::Rank;
    std::vector<AnswerLine> lines{{Kind::Plain, fmt::format("Settings for {}:", system)}};
    const std::string& text = emitted.text;
    const std::size_t first_end = std::min(text.find("\n\n"), text.size() - 1);
    lines.push_back({Kind::Verbatim, text.substr(0, first_end)});
    if (first_end + 2 < text.size()) {
        const std::string flags = text.substr(first_end + 2, text.size() - first_end - 3);
        const bool fits = flags.size() <= screen_columns;
        lines.push_back({Kind::Verbatim, flags, {}, false, fits ? Rank::Detail : Rank::Verbose});
    }
    for (const std::string& note : emitted.notes) {
        // The settings are safe only with the first sentence of this note.
        if (note.contains("ReleaseOnCancel"))
            lines.front().text =
                fmt::format("Settings for {}. {}", system, note.substr(0, note.find('.') + 1));
        else
            lines.push_back({Kind::Plain,
                             note,
                             {},
                             false,
                             note.starts_with("In Go") ? Rank::Detail : Rank::Warning});
    }
    return lines;
}

/// True if the sweep has simulated the emitted times. Reports of earlier versions name no system.
bool was_simulated(const lease::Setting& emitted, const lease::Setting& swept) {
    return (swept.system.empty() || swept.system == emitted.system) &&
           swept.lease == emitted.lease && swept.deadline == emitted.deadline &&
           swept.renew_every == emitted.renew_every && swept.lock_delay == emitted.lock_delay &&
           swept.poll_every == emitted.poll_every && swept.expires_late == emitted.expires_late &&
           swept.failover_extends == emitted.failover_extends;
}

}  // namespace

Result<LeaseSettings> lease_emit(const std::string& system, const Sweep& sweep,
                                 const Conclusions& conclusions) {
    const SettingResult* recommended = recommended_setting(sweep, conclusions);
    if (recommended == nullptr)
        return only_a_sentence(
            fmt::format("Nothing is recommended, so there are no settings for {}.", system), false);
    const lease::Setting& setting = recommended->setting;
    const auto emitted = lease::emit(system, setting, sweep.round_trips.slowest, sweep.drift);
    if (conclusions.answer.keep_now && setting.system == system &&
        !(emitted && was_simulated(emitted.value().setting, setting) &&
          support_of(sweep, conclusions).is_full()))
        return only_a_sentence(fmt::format("Keep your current settings for {}.", system), true);
    if (const std::string why = why_not_emitted(*recommended, sweep, conclusions); !why.empty())
        return only_a_sentence(
            fmt::format("No settings for {}, because {}. To insist, give {}{}.", system, why,
                        options_for(setting), sweep.now ? " without --now" : ""),
            false);
    if (is_far_from_best(*recommended, sweep, conclusions))
        return only_a_sentence(
            fmt::format("No settings for {}, because a lease outside your list is much better. "
                        "Leave out --lease, or insist with --lease {}s.",
                        system, length_text(setting.lease)),
            false);
    if (!emitted) return emitted.error();
    if (!was_simulated(emitted.value().setting, setting))
        return Error{
            fmt::format(
                "--emit {}: {} would be rounded to {}, which was not simulated; simulate again "
                "with --emit {}",
                system, setting_text(setting), setting_text(emitted.value().setting), system),
            "", 0, 0};
    // A stored report may be for another client, whose deadline is safe with the same times.
    if (const lease::Setting& real = emitted.value().setting;
        setting.system != system &&
        (!fits_inputs(real, sweep) ||
         lease::can_overlap(real, sweep.drift, sweep.round_trips.slowest)))
        return only_a_sentence(
            fmt::format("No settings for {0}, because its client can have two holders with these "
                        "times. Simulate again with --emit {0}.",
                        system),
            false);
    LeaseSettings out{fmt::format("Settings for {}:\n\n{}", system, emitted.value().text)};
    for (const std::string& note : emitted.value().notes) out.text += "# " + note + "\n";
    out.found = true;
    out.brief = brief_settings(system, emitted.value());
    if (setting.system == system) return out;
    const std::string warning = fmt::format(
        "The figures are not those of this system's client. Simulate again with --emit {}.",
        system);
    out.text += "# " + warning + "\n";
    out.brief.push_back({AnswerLine::Kind::Plain, warning, text::Tone::Warn});
    return out;
}

std::vector<AnswerLine> plain_settings(const Sweep& sweep, const Conclusions& conclusions) {
    const SettingResult* recommended = recommended_setting(sweep, conclusions);
    if (recommended == nullptr || conclusions.answer.keep_now ||
        !why_not_emitted(*recommended, sweep, conclusions).empty())
        return {};
    const lease::Setting& s = recommended->setting;
    const bool is_own = lease::is_of_own_clients(s);
    // Such a deadline is typical of Kubernetes, where one close to the lease lets two leaders work.
    const auto used_share = [](const lease::Setting& one) {
        return lease::in_seconds(one.stops_working_after()) / lease::in_seconds(one.lease);
    };
    if ((is_own || s.system.empty()) && sweep.now && sweep.now->setting.deadline.ns > 0 &&
        used_share(sweep.now->setting) < 0.9 * used_share(s))
        return {warning_line(
            "These times are for Lockstep's clients. For Kubernetes or Patroni, add --preset.")};
    std::string text;
    if (s.system.empty())
        text = "For the settings of another client, add --emit.";
    else if (is_own)
        text = "--emit lockstep prints the options to paste. For another system, add --preset.";
    else if (std::ranges::contains(lease::emit_names(), s.system))
        text = fmt::format("--emit {} prints the settings to paste.", s.system);
    else if (s.system == lease::patroni.name)
        text = fmt::format("ttl: {}, retry_timeout: {}, loop_wait: {}", length_text(s.lease),
                           length_text(s.deadline), length_text(s.renew_every));
    else
        return {};
    if (s.system == lease::patroni.name)
        return {{AnswerLine::Kind::Plain, text, {}, false, AnswerLine::Rank::Essential, "set"}};
    // One next step is enough.
    if (!knows_outages(sweep, conclusions.wants) || better_unlisted(sweep, conclusions) != nullptr)
        return {};
    return {{AnswerLine::Kind::Plain, text, {}, false, AnswerLine::Rank::Basis, "next"}};
}

}  // namespace lockstep::advisor::command
