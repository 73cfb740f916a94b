#include "extras/real/verify/search/controls.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/drivers/server_group.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/verify/run/calm_runs.hpp"
#include "extras/real/verify/run/site.hpp"
#include "extras/real/verify/search/case_list.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <numeric>

namespace lockstep::real::verify {
namespace {

/// The lengths of all that Lockstep makes the programs wait for.
std::vector<Duration> waits_in(const Episode& episode) {
    std::vector<Duration> waits{episode.choices.patience};
    for (const sim::Fault& fault : episode.faults) waits.push_back(fault.duration);
    for (const RequestFault& fault : episode.choices.faults)
        if (!is_skew(fault.kind)) waits.push_back(fault.lasts);
    return waits;
}

/// Lowers the limit to the longest of shorter_pauses that passes, or else to the shortest.
void lower(Duration& limit, const std::function<bool(Duration)>& passes) {
    const auto* const found =
        std::partition_point(shorter_pauses.begin(), shorter_pauses.end() - 1,
                             [&](Duration length) { return length >= limit || !passes(length); });
    limit = std::min(limit, *found);
}

std::string faults_without(FaultKind unwanted, const Application& application) {
    std::vector<std::string> names;
    for (const FaultKind kind : application.kinds)
        if (kind != unwanted) names.emplace_back(traits_of(kind).name);
    return "--faults " + (names.empty() ? "none" : joined(names, ","));
}

}  // namespace

Controls::Controls(const Setup& setup, Application& application, const Observed& first,
                   FailsCheck fails_check)
    : setup_(setup),
      application_(application),
      first_(first),
      fails_check_(std::move(fails_check)),
      wanted_pause_(application.calm.longest_pause),
      check_{first.checked_at} {}

bool Controls::passes_with(KnownLengths& known, Duration wait, const Episode& control) {
    if (wait > known.passed && wait < known.too_long)
        (fails_check_(control) ? known.too_long : known.passed) = wait;
    return wait <= known.passed;
}

bool Controls::passes_with_check_at(Duration time) {
    Episode control = led_by(application_, 0, {});
    control.check_at = time;
    return passes_with(check_, time, control);
}

/// A paused worker may wake when the mark of another one's work has expired. A user who gives the
/// longest pause demands that such marks outlast it.
bool Controls::passes_with_late_workers(Duration wait) {
    return application_.workers() == 1 || application_.has_own_longest_pause ||
           application_.stop_after != Duration() ||
           passes_with(late_workers_, wait, led_by(application_, 0, wait));
}

bool Controls::passes_with(const sim::Fault& fault) {
    const auto [known, is_new] = has_passed_.try_emplace(
        fault.kind == sim::FaultKind::CrashKill ? fault.aim.name : fault.label());
    if (is_new) {
        Episode control = together(application_);
        control.choices.has_faults_after_work = true;
        sim::Fault& alone = control.faults.emplace_back(fault);
        alone.start = {};
        // A clock must stay wrong until the server has looked at it. A restart needs no time.
        alone.duration = milliseconds(fault.kind == sim::FaultKind::CrashKill ? 1 : 500);
        known->second = !fails_check_(control);
    }
    return known->second;
}

/// True for the start of a worker that is to meet another one's long wait.
bool Controls::is_late_start(const Episode& episode, Duration start) const {
    return episode.has_faults() && !episode.choices.is_serial &&
           start > rounded_work(first_) * static_cast<std::int64_t>(application_.workers());
}

bool Controls::passes_after_wait(Duration wait) {
    return passes_with_check_at(first_.checked_at + wait + wait / 25);
}

bool Controls::passes_with_clock_step(Duration step) {
    Episode control = together(application_);
    control.clock_step = step;
    return passes_with(clock_steps_[step > Duration()], std::max(step, -step), control);
}

/// True if the episode passes when its clock steps last as long, but move no clock.
bool Controls::passes_with_idle_steps(Episode episode, std::optional<Duration> check_at) {
    for (sim::Fault& fault : episode.faults)
        if (fault.kind == sim::FaultKind::ClockStep) fault.amount = {};
    episode.check_at = check_at;
    episode.is_hasty = true;
    return !fails_check_(episode);
}

bool Controls::is_at_server(const sim::Fault& fault) const {
    return party_called(fault.aim.name, setup_, 0).has_value();
}

void Controls::limit_clock_steps() {
    if (!application_.allows(FaultKind::ClockStep)) return;
    // Data that a server gets while its clock is behind ages by the jump and by its duration.
    if (!passes_after_wait(application_.clock_error + longest_drawn_span))
        lower(step_of_servers_.emplace(application_.clock_error), [this](Duration step) {
            return passes_after_wait(step + std::min(step, longest_drawn_span));
        });
    // Workers that run until SIGTERM may keep their data alive while the step lasts.
    const auto passes = [this](Duration length) {
        if (passes_after_wait(length)) return true;
        if (application_.stop_after == Duration()) return false;
        Episode control = together(application_);
        sim::Fault& step = control.faults.emplace_back();
        step.kind = sim::FaultKind::ClockStep;
        step.aim = {sim::Aim::By::Process, setup_.client_names.at(0)};
        step.start = first_.places.empty() ? Duration() : first_.places.back().at;
        step.duration = length;
        return passes_with_idle_steps(control, std::nullopt);
    };
    if (!passes(longest_drawn_span)) lower(longest_step_.emplace(longest_drawn_span), passes);
}

void Controls::limit_pauses() {
    // With --for, the longest pause is also the time that workers get to recover.
    if (!application_.allows_waits() &&
        (application_.stop_after == Duration() || application_.own_longest_recovery))
        return;
    if (!passes_after_wait(application_.calm.longest_pause))
        lower(application_.calm.longest_pause,
              [this](Duration wait) { return passes_after_wait(wait); });
}

void Controls::limit_outages() {
    if (application_.allows(FaultKind::Outage) && !application_.servers.empty() &&
        !application_.has_own_longest_outage && !passes_after_wait(application_.longest_outage))
        lower(application_.longest_outage,
              [this](Duration wait) { return passes_after_wait(wait); });
}

void Controls::limit_restarts() {
    if (!application_.allows(FaultKind::Restart) || setup_.parts.back().server != nullptr) return;
    sim::Fault restart;
    restart.kind = sim::FaultKind::CrashKill;
    restart.aim.name = name_of(Party{true, setup_.servers() - 1});
    if (passes_with(restart)) return;
    left_out_.emplace(restart.kind, restart.aim.name);
    application_.servers.back().restarts = false;
}

/// The check may compare a worker's time stamps with its own clock, or with that of the setup.
std::optional<Controls::Blame> Controls::blame_clocks(const Episode& episode) {
    std::vector<Duration> errors;
    for (const RequestFault& fault : episode.choices.faults)
        if (is_skew(fault.kind))
            errors.push_back(fault.kind == FaultKind::ClockAhead ? fault.lasts : -fault.lasts);
    for (const sim::Fault& fault : episode.faults)
        if (fault.kind == sim::FaultKind::ClockStep && !is_at_server(fault))
            errors.push_back(fault.amount);
    for (const Duration error : errors) {
        const auto passes = [&](Duration size) {
            return passes_with_clock_step(error > Duration() ? -size : size);
        };
        const Duration size = std::max(error, -error);
        if (passes(size)) continue;
        lower(application_.clock_error, passes);
        return Blame{Excuse::WrongClock, application_.clock_error < size};
    }
    return std::nullopt;
}

/// Workers that start one after the other are a case of their own. If that fails, it is a bug.
std::optional<Controls::Blame> Controls::blame_late_workers(const Episode& episode) {
    Episode unasked = episode;
    if (application_.has_own_longest_outage)
        std::erase_if(unasked.choices.faults,
                      [](const RequestFault& fault) { return is_outage(fault.kind); });
    Duration apart = std::ranges::max(waits_in(unasked));
    for (const Duration start : episode.starts)
        if (is_late_start(episode, start)) apart = std::max(apart, start);
    if (apart <= rounded_work(first_) || passes_with_late_workers(apart)) return std::nullopt;
    Duration& pause = application_.calm.longest_pause;
    Duration& outage = application_.longest_outage;
    const Duration before = pause + outage;
    lower(pause, [this](Duration wait) { return passes_with_late_workers(wait); });
    if (!application_.has_own_longest_outage) outage = std::min(outage, pause);
    return pause + outage < before ? std::optional(Blame{Excuse::LateWorkers, true}) : std::nullopt;
}

bool Controls::is_own(std::size_t server) const {
    return server + 1 == setup_.servers() && setup_.parts.back().server == nullptr;
}

/// True if a server was killed, and an equally late check without faults prints another complaint.
bool Controls::has_lost_data(const Episode& episode, const Observed& failure) {
    if (std::ranges::none_of(episode.choices.faults, kills_server, &RequestFault::kind) &&
        !std::ranges::contains(episode.faults, sim::FaultKind::CrashKill, &sim::Fault::kind))
        return false;
    Episode control = led_by(application_, 0, {});
    control.check_at = failure.checked_at;
    return fails_check_(control) != failure.complaint;
}

Controls::Blame Controls::blame(Case& one, const Episode& episode, const RunResult& failure) {
    for (const sim::Fault& fault : episode.faults) {
        const auto server = party_called(fault.aim.name, setup_, 0);
        const bool is_restart = fault.kind == sim::FaultKind::CrashKill;
        // A built-in database loses only what the program has not made durable.
        if (!server || (is_restart && !is_own(server->number)) || passes_with(fault)) continue;
        left_out_.emplace(fault.kind, fault.aim.name);
        return {is_restart ? Excuse::OwnRestart : Excuse::ServerClock, true};
    }
    if (!is_users_objection(failure.verdict.outcome)) return {};
    if (const auto blame = blame_late_workers(episode)) return *blame;
    if (failure.verdict.outcome != Outcome::CheckFailed) return {};
    if (const auto blame = blame_clocks(episode)) return *blame;
    const Duration checked_at = failure.observed.checked_at;
    if (passes_with_check_at(checked_at)) return {};
    if (std::ranges::contains(episode.faults, sim::FaultKind::ClockStep, &sim::Fault::kind) &&
        passes_with_idle_steps(episode, checked_at))
        return {};
    const std::vector<Duration> waits = waits_in(episode);
    const Duration longest = std::ranges::max(waits);
    const Duration limit = std::min(longest, one.longest_wait);
    const auto* const shorter = std::ranges::find_if(
        shorter_pauses, [&](Duration pause) { return pause < std::min(limit, check_.too_long); });
    if (shorter == shorter_pauses.end() ||
        !passes_with_check_at(checked_at - std::accumulate(waits.begin(), waits.end(), Duration())))
        return has_lost_data(episode, failure.observed) ? Blame() : Blame{Excuse::LateCheck};
    const bool is_of_outage = std::ranges::any_of(
        episode.choices.faults,
        [&](const RequestFault& fault) { return is_outage(fault.kind) && fault.lasts == longest; });
    const Excuse excuse = is_of_outage ? Excuse::LongOutage : Excuse::LongWait;
    Duration& shortest = shortest_waits_.try_emplace(excuse, *shorter).first->second;
    shortest = std::min(shortest, *shorter);
    one.longest_wait = *shorter;
    return {excuse, true};
}

std::string Controls::text_of(Excuse excuse) const {
    const auto limited = [&](const char* option, Duration limit) {
        if (const auto found = shortest_waits_.find(excuse); found != shortest_waits_.end())
            limit = std::min(limit, found->second);
        return fmt::format("{} {}", option, option_text(limit));
    };
    const std::string late_check =
        "A run without faults fails, too, if its check comes as late. Let the data live longer, "
        "or let the check read when the work ended, in the server's time";
    switch (excuse) {
        case Excuse::LateCheck:
            return late_check +
                   ". But the workers themselves took this long after the fault: if that is too "
                   "slow, shorten their lease or timeout.";
        case Excuse::LongWait:
            return fmt::format("{}. Or, if no machine stalls longer, set {}.", late_check,
                               limited("--longest-pause", application_.calm.longest_pause));
        case Excuse::LongOutage:
            return fmt::format("{}. Or, if no outage lasts longer, set {}.", late_check,
                               limited("--longest-outage", application_.longest_outage));
        case Excuse::LateWorkers:
            return fmt::format(
                "A run without faults fails, too, if its workers start as far apart, perhaps "
                "because a mark of finished work expires. Let it live longer. Or, if no machine "
                "stalls longer, set {}.",
                limited("--longest-pause", application_.calm.longest_pause));
        case Excuse::WrongClock:
            return fmt::format(
                "A run without faults fails, too, if only the clock of the setup and the check is "
                "that wrong. Take all times from one clock, such as the server's. Or, if no clock "
                "is further off, set {}.",
                limited("--clock-error", application_.clock_error > shorter_pauses.back()
                                             ? application_.clock_error
                                             : Duration()));
        case Excuse::ServerClock:
            return fmt::format(
                "A run without faults fails, too, if the server's clock jumps after the work. Let "
                "the data live longer, or set {}.",
                faults_without(FaultKind::ClockStep, application_));
        default:
            return fmt::format(
                "A run without faults fails, too, if your server restarts after the work. Let it "
                "keep its data in {{dir}}, or set {}.",
                faults_without(FaultKind::Restart, application_));
    }
}

Episode Controls::within_limits(Episode episode, Duration longest_wait) const {
    const Duration longest = std::min(longest_wait, application_.calm.longest_pause);
    std::erase_if(episode.faults, [this](const sim::Fault& fault) {
        return left_out_.contains({fault.kind, fault.aim.name});
    });
    for (sim::Fault& fault : episode.faults) {
        if (fault.kind != sim::FaultKind::ClockStep) {
            fault.duration = std::min(fault.duration, longest);
            continue;
        }
        fault.duration =
            std::min({fault.duration, longest_wait, longest_step_.value_or(longest_wait)});
        Duration furthest = application_.clock_error;
        if (step_of_servers_ && is_at_server(fault)) {
            furthest = std::min(furthest, *step_of_servers_);
            fault.duration = std::min(fault.duration, *step_of_servers_);
        }
        fault.amount = std::clamp(fault.amount, -furthest, furthest);
    }
    for (RequestFault& fault : episode.choices.faults)
        if (is_skew(fault.kind))
            fault.lasts = std::min(fault.lasts, application_.clock_error);
        else if (is_outage(fault.kind))
            fault.lasts = std::min({fault.lasts, longest_wait, application_.longest_outage});
        else if (is_failover(fault.kind))
            fault.lasts = std::min({fault.lasts, longest_wait,
                                    std::max(application_.longest_outage, short_life_after_cut)});
        else if (fault.kind != FaultKind::Deploy)
            fault.lasts = std::min(fault.lasts, longest);
    for (Duration& start : episode.starts)
        if (is_late_start(episode, start) && start > longest) start = late_start(longest, first_);
    episode.choices.patience =
        std::min(episode.choices.patience, std::max(longest, longest_hiccup));
    return episode;
}

std::string Controls::server_called(const std::string& party) const {
    const auto server = party_called(party, setup_, 0);
    const std::string name = server_name(setup_, server ? server->number : 0);
    return name == "server" ? "the server" : name;
}

std::vector<std::string> Controls::lowered() const {
    std::vector<std::string> all;
    const auto add = [&](const char* what, bool is_used, Duration limit, Duration wanted) {
        if (is_used && limit < wanted)
            all.push_back(fmt::format("{} were cut to {}", what, length_text(limit)));
    };
    const Duration pause = application_.calm.longest_pause;
    add("pauses", application_.allows_waits(), pause, wanted_pause_);
    add("outages", application_.allows(FaultKind::Outage), application_.longest_outage,
        wanted_outage_);
    add("clock errors", true, application_.clock_error, wanted_clock_error_);
    if (step_of_servers_)
        add("clock jumps of servers", true, *step_of_servers_, application_.clock_error);
    if (longest_step_) all.push_back("clocks jumped back within " + length_text(*longest_step_));
    add("recoveries", application_.stop_after != Duration() && !application_.own_longest_recovery,
        pause, wanted_pause_);
    for (const auto& [excuse, shortest] : shortest_waits_)
        add(excuse == Excuse::LongOutage ? "some outages" : "some waits", true, shortest,
            Duration::max());
    for (const auto& [kind, name] : left_out_)
        all.push_back(fmt::format("{} of {} were left out",
                                  kind == sim::FaultKind::CrashKill ? "restarts" : "clock steps",
                                  server_called(name)));
    return all;
}

std::vector<std::string> Controls::warnings() const {
    std::vector<std::string> all;
    const Duration longest = application_.calm.longest_pause;
    if (longest < wanted_pause_ && application_.allows_waits())
        all.push_back(
            fmt::format("no pause lasted longer than {}, because more time alone makes the check "
                        "fail, perhaps as data expires. So a longer lease never expired. To test "
                        "one, let the data live longer",
                        length_text(longest)));
    if (longest < wanted_pause_ && !application_.allows_waits() &&
        application_.stop_after != Duration() && !application_.own_longest_recovery)
        all.push_back(
            fmt::format("after --for, workers got at most {} to recover, because more time alone "
                        "makes the check fail. To give them longer, let the data live longer",
                        length_text(longest)));
    if (application_.longest_outage < wanted_outage_ && application_.allows(FaultKind::Outage))
        all.push_back(fmt::format(
            "no outage lasted longer than {}, because more time alone makes the check fail. "
            "To test the full length, let the data live longer, or add --longest-outage {}",
            length_text(application_.longest_outage), option_text(wanted_outage_)));
    if (application_.clock_error < wanted_clock_error_)
        all.push_back(
            fmt::format("clocks were then wrong by only {}, because the check itself depends on "
                        "the time. To test larger errors, let it take all times from the server",
                        length_text(application_.clock_error)));
    if (!shortest_waits_.empty())
        all.emplace_back(
            "some cases had shorter waits than planned, because that much time alone makes the "
            "check fail. To test the full length, let the data live longer");
    for (const auto& [kind, name] : left_out_) {
        all.push_back(fmt::format(
            "{} of {} were not exercised, because one after a run without faults makes the check "
            "fail, too{}",
            kind == sim::FaultKind::CrashKill ? "restarts" : "clock steps", server_called(name),
            kind == sim::FaultKind::CrashKill ? ". To test them, let it keep its data in {dir}"
                                              : ""));
    }
    return all;
}

}  // namespace lockstep::real::verify
