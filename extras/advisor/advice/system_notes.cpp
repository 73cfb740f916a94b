#include "extras/advisor/advice/system_notes.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/report.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cstdlib>

namespace lockstep::advisor {
namespace {

std::string fencing_advice(const systems::System& system) {
    if (system.token.empty()) return "The lock has no token that can fence.";
    if (system.false_token.empty()) return fmt::format("Fence writes with {}.", system.token);
    return fmt::format("Fence writes with {}, not with {}, which can start again.", system.token,
                       system.false_token);
}

/// Allows for rounding, as in 13.3 s for a third of 40 s.
bool has_own_renewal(const lease::Setting& setting) {
    const systems::System* system = lease::system_named(setting.system);
    if (system == nullptr || system->renewal_is_setting) return false;
    const Duration usual = system->renew_every.of(setting.lease);
    return std::abs((setting.renew_every - usual).ns) > usual.ns / 100;
}

/// Rounds down, so that the room is never less than the text says.
std::string room_text(Duration room) {
    const std::int64_t hundredths = std::max<std::int64_t>(room.ns, 0) / milliseconds(10).ns;
    return fmt::format("{:.10g} s", static_cast<double>(hundredths) / 100);
}

bool any_setting(const Sweep& sweep, bool (*has)(const lease::Setting&)) {
    return std::ranges::any_of(sweep.results, has, &SettingResult::setting) ||
           (sweep.now && has(sweep.now->setting));
}

/// The deadline of Lockstep's clients bears less drift with longer leases.
void add_note_on_longest_lease(const Sweep& sweep, std::vector<AnswerLine>& notes) {
    const lease::Setting& base = sweep.results.front().setting;
    if (!lease::has_fixed_deadline(base) || sweep.drift.value <= base.drift_bound.value) return;
    for (const Duration lease : lease::grid_leases(seconds(86'400)))
        if (lease::overlaps_avoidably(lease::with_times(base, lease, {}, base.renew_every),
                                      sweep.drift)) {
            notes.push_back(warning_line(
                fmt::format("Leases from {} on are ruled out: the client's fixed deadline does not "
                            "bear this --drift with them. Try --preset embedded.",
                            text::span_text(lease)),
                AnswerLine::Rank::Essential));
            return;
        }
}

void add_notes_of_own_clients(const Sweep& sweep, std::vector<AnswerLine>& notes) {
    add_note_on_longest_lease(sweep, notes);
    if (any_setting(sweep, lease::has_own_deadline))
        notes.push_back(
            warning_line("Lockstep's clients cannot be set to your deadline. Its figures hold "
                         "for a client that stops at that time."));
    if (any_setting(sweep,
                    [](const lease::Setting& one) { return !lease::own_clients_can_renew(one); }))
        notes.push_back(warning_line(
            "Lockstep's clients renew at least three times in a lease. The figures for rarer "
            "renewals hold for a client that retries as they do."));
}

/// Returns why the setting leaves too little time for a reply, or an empty text.
std::string why_too_tight(const lease::Setting& setting, const Sweep& sweep) {
    if (std::string why = lease::why_unfit(setting, sweep.round_trips); !why.empty()) return why;
    if (std::string why = lease::why_unsafe(setting); !why.empty()) return why;
    if (lease::overlaps_avoidably(setting, sweep.drift, sweep.round_trips.slowest) &&
        !lease::overlaps_avoidably(setting, sweep.drift))
        return "with this --rtt, a cut-off leader works beside the next one";
    if (!lacks_usual_room(setting, sweep)) return "";
    return fmt::format("{}a reply that takes over {} can give two leaders; expected room for {}",
                       sweep.drift.value > 0 ? "with this --drift, " : "",
                       room_text(lease::room_for_answer(setting, sweep.drift)),
                       room_text(lease::usual_room()));
}

/// Warns about settings that leave too little time for the round trips. Adds at most one warning
/// for the user's current setting, and one for the other settings of the sweep.
void add_notes_on_round_trips(const Sweep& sweep, std::vector<AnswerLine>& notes) {
    const auto add = [&](const char* words, const lease::Setting& setting) {
        const std::string why = why_too_tight(setting, sweep);
        if (!why.empty())
            notes.push_back(
                warning_line(fmt::format(fmt::runtime(words), setting_text(setting), why),
                             AnswerLine::Rank::Essential));
        return !why.empty();
    };
    if (sweep.now && why_now_is_unsafe(sweep).empty())
        add("Your current setting, {}, has too little room: {}.", sweep.now->setting);
    for (const SettingResult& one : sweep.results)
        if (add("{} is ruled out: {}.", one.setting)) break;
}

/// True for a report of an earlier release, whose search has kept settings that are ruled out.
/// Reports from Lockstep 0.8.0 or earlier lack the 99.9th percentile of the round trips.
bool is_outdated(const Sweep& sweep) {
    const bool lacks_percentile =
        sweep.round_trips.slow.ns == 0 && sweep.round_trips.slowest.ns > 0;
    return (sweep.searched || lacks_percentile) &&
           std::ranges::any_of(sweep.results, [&sweep](const SettingResult& one) {
               return !fits_inputs(one.setting, sweep);
           });
}

/// Old reports name their system only in their command.
bool names_other_system(std::string_view command) {
    const auto has = [command](std::string_view option) { return command.contains(option); };
    return has(" --emit ") || (has(" --preset ") && !has(" --preset embedded"));
}

void add_notes_on_own_times(const Sweep& sweep, const systems::System& system,
                            std::vector<AnswerLine>& notes) {
    if (any_setting(sweep, lease::has_own_deadline))
        notes.push_back(warning_line(
            "The library does not stop the holder at the deadline that you gave. The figures for "
            "this deadline hold only if your program stops by its own timer."));
    if (any_setting(sweep, has_own_renewal))
        notes.push_back(warning_line(fmt::format(
            "The library always renews after {}/{} of the lease. The figures for other intervals "
            "hold only if your program renews by itself.",
            system.renew_every.times, system.renew_every.over)));
}

void add_notes_on_hangs(const Sweep& sweep, const systems::System& system,
                        std::vector<AnswerLine>& notes) {
    const bool hangs = any_setting(sweep, lease::waits_for_timeout);
    if (&system == &systems::kubernetes && !hangs)
        notes.push_back(
            warning_line("If requests hang in an outage instead of failing, a shorter outage can "
                         "cost the lease. To allow for that, use --partitions."));
    if (&system == &systems::dynamodb)
        notes.push_back(warning_line(
            hangs
                ? "Any outage costs the lease if a heartbeat is stored, but not confirmed."
                : "A far shorter outage can cost the lease: if a heartbeat is stored but answered "
                  "with an error, or if it hangs. To allow for a hang, use --partitions."));
}

void add_notes_on_safety(const Sweep& sweep, const systems::System& system,
                         std::vector<AnswerLine>& notes) {
    add_notes_on_round_trips(sweep, notes);
    if (sweep.now && lease::has_own_deadline(sweep.now->setting) &&
        lease::overlaps_after_cut(system) &&
        !lease::has_own_deadline(sweep.results.front().setting))
        notes.push_back(warning_line(
            "Keep the timer of your program, and let it end before the new lease does. Without it, "
            "a cut-off holder works beside the next one.",
            AnswerLine::Rank::Essential));
}

}  // namespace

std::vector<AnswerLine> client_lines(const Sweep& sweep, std::string_view command,
                                     const SettingResult* advised) {
    using Rank = AnswerLine::Rank;
    const lease::Setting& setting = sweep.results.front().setting;
    std::vector<AnswerLine> lines;
    const auto assume = [&lines](std::string text, Rank rank) {
        lines.push_back({AnswerLine::Kind::Basis, std::move(text), {}, false, rank, "assumed"});
    };
    if (setting.system.empty() && sweep.drift.value > setting.drift_bound.value)
        assume("the embedded client (core/client); to get this deadline, set its drift_bound to " +
                   scenario::text_of(sweep.drift),
               Rank::Essential);
    else if (setting.system.empty() && !names_other_system(command))
        assume(
            fmt::format("the embedded client (core/client) with a drift bound of {}; a scenario's "
                        "default is {}",
                        scenario::text_of(setting.drift_bound),
                        scenario::text_of(scenario::Lease().drift_bound)),
            Rank::Comparison);
    if (sweep.searched && setting.system == systems::kubernetes.name && !sweep.room_is_given &&
        sweep.round_trips.slowest.ns == 0) {
        const Duration today =
            sweep.now ? lease::room_for_answer(sweep.now->setting, sweep.drift) : Duration{};
        const Duration wanted = std::max(today, lease::usual_room());
        const Duration left =
            advised != nullptr ? lease::room_for_answer(advised->setting, sweep.drift) : wanted;
        assume(fmt::format("a reply may take {}, as {} allows (--rtt)",
                           room_text(std::min(wanted, left)),
                           left < wanted     ? "this setting"
                           : today == wanted ? "today's setting"
                                             : "client-go's default"),
               Rank::Comparison);
    }
    if (any_setting(sweep, lease::waits_for_timeout) && setting.system != systems::zookeeper.name)
        assume(setting.system == systems::kubernetes.name
                   ? "packets may vanish. A lost renewal then hangs for half of renewDeadline, or "
                     "for 45 s if your client has no timeout; the worse case counts"
                   : "packets may vanish. A lost heartbeat then hangs for 30 s, unless you have "
                     "shortened the SDK's timeout; the worse case counts",
               Rank::Comparison);
    if (!lease::is_of_own_clients(setting)) return lines;
    assume("Lockstep's HTTP client (C++, Python, lockstepctl); for core/client: --preset embedded",
           Rank::Comparison);
    const lease::Setting usual = lease::own_client_defaults();
    if (!lease::has_own_deadline(setting))
        assume(fmt::format("its deadline is up to {}% early, to let running work end and to allow "
                           "for slow clocks",
                           (usual.lease - usual.stops_working_after()).ns * 100 / usual.lease.ns),
               Rank::Detail);
    return lines;
}

std::string overlap_text(const lease::Setting& setting, const Sweep& sweep) {
    const Duration round_trip = sweep.round_trips.slowest;
    // In leaderelection.go, renew() calls release() before Run() cancels the leader's context. A
    // candidate may take the lease as soon as the release is stored.
    if (setting.release_on_cancel)
        return fmt::format(
            "Two holders are possible with ReleaseOnCancel, with any lease: a leader that gives up "
            "works beside the next one until its release is answered{}.",
            round_trip.ns > 0 ? ", for up to " + text::span_text(round_trip) : "");
    if (!lease::has_fixed_deadline(setting) ||
        !lease::can_overlap(setting, sweep.drift, round_trip))
        return "";
    const std::string_view client = lease::system_named(setting.system)->client;
    if (const std::optional<Ppm> borne = lease::drift_borne(setting, round_trip))
        return fmt::format(
            "Two holders are possible at a drift of {}: the deadline of {} is fixed, and bears a "
            "drift of {}{}.",
            scenario::text_of(sweep.drift), client, scenario::text_of(*borne),
            borne->value > 0 ? " with a lease of " + text::span_text(setting.lease) : "");
    return fmt::format(
        "Two holders are possible with any lease: {} {}, and bears no drift.", client,
        lease::notices_late(setting, round_trip) ? "stops too late" : "has no deadline");
}

std::vector<AnswerLine> notes_on_less_room(const Sweep& sweep, const lease::Setting& advised) {
    // If the user gave round trips with --rtt, the advised setting already leaves time for the
    // slowest of them, so no warning is needed.
    if (advised.system != systems::kubernetes.name || sweep.round_trips.slowest.ns > 0) return {};
    const Duration room = lease::room_for_answer(advised, sweep.drift);
    if (!sweep.now && lease::is_short_of_room(advised, sweep.drift))
        return {warning_line(fmt::format(
            "A reply that takes over {} can give two leaders. Give your slowest with --rtt.",
            room_text(room)))};
    if (!sweep.now || room >= lease::room_for_answer(sweep.now->setting, sweep.drift)) return {};
    return {warning_line(
        "The change adds a risk of two leaders if replies are slow. Give your slowest with --rtt.",
        AnswerLine::Rank::Caveat)};
}

std::vector<AnswerLine> system_notes(const Sweep& sweep, std::string_view command) {
    using Rank = AnswerLine::Rank;
    if (sweep.results.empty()) return {};
    const systems::System* system = lease::system_named(sweep.results.front().setting.system);
    if (system == nullptr && names_other_system(command))
        return {warning_line(
            "An earlier version made this report, without the limits and deadlines of the real "
            "system. Simulate again before you rely on its figures.",
            Rank::Essential)};
    std::vector<AnswerLine> notes;
    if (is_outdated(sweep))
        notes.push_back(warning_line(
            "This report's settings were chosen without room for slow replies or clocks, so those "
            "that are left may be far from the best. Ask again, without --from.",
            Rank::Essential));
    if (const std::string why = why_now_is_unsafe(sweep); sweep.now && !why.empty())
        notes.push_back(warning_line(
            fmt::format("Your current setting, {}, is not safe{}: {}.",
                        setting_text(sweep.now->setting),
                        sweep.now->setting.release_on_cancel ? " with ReleaseOnCancel" : "", why),
            Rank::Essential));
    if (system == nullptr) return notes;
    if (system == &lease::own_clients) {
        add_notes_of_own_clients(sweep, notes);
        return notes;
    }
    add_notes_on_safety(sweep, *system, notes);
    const std::string library = system == &lease::patroni
                                    ? std::string(system->version)
                                    : fmt::format("({} {})", system->client, system->version);
    notes.push_back(warning_line(fmt::format("{} {}: {} {}", system->title, library,
                                             system->warning, fencing_advice(*system)),
                                 Rank::Essential));
    if (sweep.results.front().setting.release_on_cancel)
        notes.push_back(warning_line(
            "With ReleaseOnCancel, a cut-off leader tries to release for a second renewDeadline, "
            "and can free the next leader's lease. So the preset's deadline is cut to fit into the "
            "lease twice.",
            Rank::Essential));
    add_notes_on_hangs(sweep, *system, notes);
    if (const std::string change = sweep.now ? lease::server_change_for(sweep.now->setting) : "";
        !change.empty())
        notes.push_back(warning_line("Your current lease holds only with this: " + change));
    if (const auto* usual = systems::find(system->name);
        usual != nullptr && usual->longest_lease != Duration::max())
        notes.push_back(
            warning_line(fmt::format("By default, {} grants only leases from {} to {}.",
                                     system->title, text::span_text(system->shortest_lease),
                                     text::span_text(usual->longest_lease)),
                         Rank::Basis));
    add_notes_on_own_times(sweep, *system, notes);
    return notes;
}

}  // namespace lockstep::advisor
