#include "extras/real/verify/results/limits.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/verify/run/site.hpp"

#include <algorithm>

namespace lockstep::real::verify {

std::vector<std::string> options_that_limit(const Runner& runner, const Episode& episode,
                                            Outcome outcome) {
    const auto has = [&](bool (*is_kind)(FaultKind), sim::FaultKind timed,
                         Duration longer_than = {}) {
        return std::ranges::contains(episode.faults, timed, &sim::Fault::kind) ||
               std::ranges::any_of(episode.choices.faults, [&](const RequestFault& fault) {
                   return is_kind(fault.kind) && fault.lasts > longer_than;
               });
    };
    std::vector<std::string> all;
    if (has(is_wait, sim::FaultKind::Pause, longest_hiccup))
        all.emplace_back("If your machines never stall for that long, set --longest-pause.");
    if (has(is_outage, sim::FaultKind::Cut))
        all.emplace_back(
            "A shorter outage may do the same harm; to limit them, set --longest-outage.");
    if (has(is_skew, sim::FaultKind::ClockStep))
        all.emplace_back(
            "If your clocks are never that wrong, set --clock-error. If the check compares the "
            "clocks of two machines, let it use only one.");
    for (const FaultKind kind : {FaultKind::Restart, FaultKind::Failover, FaultKind::Forget,
                                 FaultKind::Replace, FaultKind::Vanish})
        if (std::ranges::any_of(
                episode.choices.faults,
                [&](const RequestFault& fault) { return family_of(fault.kind) == kind; }) ||
            (kind == FaultKind::Restart &&
             std::ranges::contains(episode.faults, sim::FaultKind::CrashKill, &sim::Fault::kind)))
            all.push_back(fmt::format("If you accept that risk, leave `{}` out of --faults.",
                                      traits_of(kind).name));
    const Application& application = runner.subject.application;
    Episode patient = episode;
    patient.is_hasty = true;
    patient.recoveries = recoveries_between(application.longest_recovery(), Duration::max());
    if (application.stop_after == Duration() || patient.recoveries.empty() ||
        (!episode.has_faults() && !episode.choices.is_serial) ||
        (outcome != Outcome::CheckFailed && outcome != Outcome::Crashed))
        return all;
    const auto observed = [&](const Episode& other) {
        return runner.play(other).value_or(Played()).result.observed;
    };
    Observed run = observed(patient);
    if (const auto unskipped = recovering_without_skips(patient, run)) run = observed(*unskipped);
    if (run.recovery)
        set_last_news(run, observed(working_longer(application, run.recovery->given)));
    if (const std::optional<Recovery> recovery = run.recovery)
        all.push_back(fmt::format(
            "It passes with a longer recovery: {} of work after --for, where {} are allowed. {}",
            length_text(recovery->given),
            application.longest_recovery() == Duration()
                ? "0 s"
                : length_text(application.longest_recovery()),
            recovery->last_news == Duration()
                ? "But the workers do nothing new in that time, so --longest-recovery may only "
                  "hide the failure."
                : fmt::format("If that is soon enough, add --longest-recovery {}.",
                              option_text(recovery->given))));
    return all;
}

std::string limits_text(const Application& application) {
    std::vector<std::string> all;
    if (application.allows(FaultKind::Outage))
        all.push_back(fmt::format("outages of up to {} (--longest-outage)",
                                  length_text(application.longest_outage)));
    if (application.allows(FaultKind::ClockAhead) || application.allows(FaultKind::ClockStep))
        all.push_back(fmt::format("clocks wrong by {} (--clock-error)",
                                  length_text(application.clock_error)));
    return joined(all, "; ");
}

}  // namespace lockstep::real::verify
