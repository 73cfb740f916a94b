#include "extras/compare/cell.hpp"

#include "extras/compare/vacancy.hpp"
#include "harness/services.hpp"
#include "harness/verdict/exercise.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/facts/property_traits.hpp"

#include <algorithm>

namespace lockstep::compare {
namespace {

using properties::PropertyId;
using properties::Verdict;

/// True for the promises of progress after all faults are over.
bool is_liveness(PropertyId id) {
    const properties::Traits& traits = properties::traits_of(id);
    return traits.concern == properties::Concern::Liveness &&
           traits.setting == properties::Requires::Healing;
}

/// Of faults that are drawn at random, some always miss. Of the others, each kind must happen.
bool had_trouble(const harness::Outcome& outcome, bool random_faults) {
    const auto started = [](const harness::FaultCount& fault) { return fault.started > 0; };
    const auto& faults = outcome.faults;
    return faults.empty() || (random_faults ? std::ranges::any_of(faults, started)
                                            : std::ranges::all_of(faults, started));
}

}  // namespace

Harm harm_of(PropertyId id) {
    if (id == PropertyId::Fence2) return Harm::LostUpdate;
    if (id == PropertyId::Belief1) return Harm::TwoHolders;
    return is_liveness(id) ? Harm::Stuck : Harm::BrokenPromise;
}

bool shows(const CellRun& outcome, Harm harm, Duration normal) {
    if (harm == Harm::Stuck && outcome.vacancy > normal) return true;
    return std::ranges::any_of(outcome.reports, [&](const properties::Report& report) {
        return harm_of(report.id) == harm &&
               (report.verdict == Verdict::Violated ||
                (report.verdict == Verdict::Excused && harm <= Harm::TwoHolders));
    });
}

std::string Cell::doubt() const {
    if (runs_ == 0) return "";
    if (made_progress() && is_in_doubt_)
        return "a time limit was missed, but the settings may be too tight";
    if (made_progress()) return harness::weakness_text(exercise_);
    return exercise_.no_grant * 2 >= runs_ ? "no worker got the lock"
                                           : "no worker finished its work";
}

void Cell::add(const CellRun& outcome, Duration normal, bool random_faults, Strength strength) {
    const Sample sample{outcome.seed, strength};
    if (outcome.end != harness::End::Finished) return failed_.add(sample);
    // A lock that nobody gets is a result, although a fault that waits for a holder never fires.
    const bool has_result =
        outcome.exercise.no_grant ||
        (had_trouble(outcome, true) &&
         (shows(outcome, Harm::LostUpdate, normal) || shows(outcome, Harm::TwoHolders, normal)));
    if (!has_result && !had_trouble(outcome, random_faults)) {
        ++missed_;
        return;
    }
    ++runs_;
    exercise_.add(outcome);
    for (const properties::Report& report : outcome.reports)
        is_in_doubt_ |= doubt_about(report) != nullptr;
    if (!outcome.exercise.no_work) strongest_ = std::max(strongest_, strength);
    for (const properties::Report& report : outcome.reports)
        if (report.verdict == Verdict::Violated && harm_of(report.id) > Harm::TwoHolders)
            promises_[report.id].add(sample);
    for (std::size_t i = 0; i < harm_count; ++i)
        if (shows(outcome, static_cast<Harm>(i), normal)) harms_[i].add(sample);
    const Duration vacant = outcome.vacancy;
    if (vacant > std::max(normal, stuck_)) {
        stuck_ = vacant;
        harms_[static_cast<std::size_t>(Harm::Stuck)].seed = outcome.seed;
    }
}

std::optional<Harm> Cell::worst() const {
    for (std::size_t i = 0; i < harm_count; ++i)
        if (harms_[i].runs > 0) return static_cast<Harm>(i);
    return std::nullopt;
}

CellRun run_for_cell(const scenario::Scenario& scenario, std::uint64_t seed) {
    const scenario::Resolved settings = harness::resolve(scenario, seed);
    // While all servers are without power, or random faults go on, no service can promise a holder.
    const bool blackout =
        std::ranges::contains(settings.plan, sim::FaultKind::RestartAll, &sim::Fault::kind);
    Vacancy vacancy(settings.servers.size(), blackout || scenario.swarm.has_value());
    harness::RunOptions options;
    options.observer = &vacancy;
    CellRun run{harness::run(scenario, seed, options)};
    run.vacancy = vacancy.longest(sim::SimTime{} + run.simulated);
    return run;
}

}  // namespace lockstep::compare
