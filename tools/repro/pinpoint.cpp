#include "tools/repro/pinpoint.hpp"

#include "core/base/hash.hpp"
#include "core/base/prng.hpp"
#include "harness/services.hpp"
#include "tools/repro/every_fault.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::repro {
namespace {

/// How many more instants to test between the two where the failure rate rises most.
constexpr std::uint64_t finer = 8;

/// Makes variants of the scenario that are equal up to an instant. Faults that had not struck by
/// then strike at random later times.
class Variants {
public:
    Variants(const scenario::Scenario& scenario, const scenario::Resolved& settings,
             const harness::Outcome& outcome, sim::SimTime violated)
        : pinned_(scenario::pinned(scenario, settings)),
          strikes_(pinned_.faults.size()),
          violated_(violated),
          latest_(sim::SimTime{} + settings.faults_for) {
        sim::SimTime last{};
        for (const harness::LoggedEvent& logged : outcome.log) {
            const auto* world = std::get_if<sim::WorldEvent>(&logged.what);
            const auto* started = world ? std::get_if<sim::FaultStarted>(world) : nullptr;
            if (started == nullptr || logged.at > violated) continue;
            if (started->fault >= strikes_.size() || strikes_[started->fault]) continue;
            const std::size_t victim = logged.process.value;
            strikes_[started->fault] =
                Strike{logged.at, victim == 0 || victim > outcome.process_names.size()
                                      ? std::string()
                                      : outcome.process_names[victim - 1]};
            last = logged.at;
        }
        // A fault that strikes late must have the time to cause the same failure.
        until_ = violated + (violated - last) + settings.slack;
    }

    /// Returns the time until which a variant has to run. A failure that comes later does not
    /// count.
    sim::SimTime until() const { return until_; }

    scenario::Scenario from(sim::SimTime instant, std::uint64_t number) const {
        scenario::Scenario other = pinned_;
        for (std::size_t i = 0; i < strikes_.size(); ++i) {
            if (!strikes_[i] || strikes_[i]->at < instant) continue;
            sim::Fault& fault = other.faults[i];
            // A fault with a trigger cannot strike before its `start`.
            const sim::SimTime earliest =
                fault.trigger ? std::max(instant, sim::SimTime{} + fault.start) : instant;
            const sim::SimTime end = std::min(violated_, latest_ - fault.duration);
            const Duration room = std::max(end - earliest, Duration{});
            Prng draw(hash_words(number, i));
            fault.start = earliest - sim::SimTime{} + draw.between(Duration{}, room);
            fault.trigger.reset();
            if (fault.aim.by == sim::Aim::By::Trigger)
                fault.aim = {sim::Aim::By::Process, strikes_[i]->victim};
        }
        return other;
    }

private:
    struct Strike {
        sim::SimTime at;
        std::string victim;
    };
    scenario::Scenario pinned_;
    std::vector<std::optional<Strike>> strikes_;  ///< one for each fault of the plan
    sim::SimTime violated_;
    sim::SimTime latest_;
    sim::SimTime until_;
};

class Prober {
public:
    Prober(const Variants& variants, std::uint64_t seed, const properties::Violation& violation,
           const PinpointPlan& plan,
           const std::function<void(const harness::ExploreProgress&)>& on_progress)
        : variants_(variants),
          seed_(seed),
          violation_(violation),
          plan_(plan),
          on_progress_(on_progress) {}

    /// Returns false if the exploration was interrupted.
    bool look_from(const std::vector<sim::SimTime>& instants, std::uint64_t expected_after,
                   std::vector<FailureChance>& chances) {
        std::vector<FailureChance> counted;
        for (const sim::SimTime from : instants) counted.push_back({from, 0, 0});
        harness::ExplorePlan explore_plan;
        explore_plan.subjects = instants.size();
        explore_plan.seeds = plan_.runs;
        explore_plan.jobs = plan_.jobs;
        const std::uint64_t before = done_;
        const std::uint64_t total = before + instants.size() * plan_.runs + expected_after;
        const auto run_seed = [&](std::size_t subject, std::uint64_t number) {
            harness::RunOptions options;
            options.until = variants_.until();
            // Each instant uses the same salts. Only the time from which they apply differs.
            options.reseeds = {{instants[subject], spread(number)}};
            return harness::run(variants_.from(instants[subject], number), seed_, options);
        };
        const auto on_outcome = [&](std::size_t subject, const harness::Outcome& outcome) {
            FailureChance& chance = counted[subject];
            ++chance.runs;
            if (fails(outcome)) ++chance.failed;
        };
        const auto on_progress = [&](const harness::ExploreProgress& progress) {
            harness::ExploreProgress all = progress;
            all.done += before;
            all.total = total;
            all.resumed += before;
            if (on_progress_) on_progress_(all);
        };
        const harness::Exploration exploration =
            harness::explore(explore_plan, run_seed, on_outcome, on_progress);
        done_ += exploration.done;
        std::erase_if(counted, [](const FailureChance& chance) { return chance.runs == 0; });
        chances.append_range(counted);
        std::sort(chances.begin(), chances.end(),
                  [](const auto& a, const auto& b) { return a.from < b.from; });
        return !exploration.interrupted;
    }

private:
    bool fails(const harness::Outcome& outcome) const {
        for (const auto& report : outcome.reports)
            if (report.id == violation_.id && report.first)
                return report.first->is_excused() == violation_.is_excused();
        return false;
    }

    const Variants& variants_;
    std::uint64_t seed_;
    const properties::Violation& violation_;
    const PinpointPlan& plan_;
    const std::function<void(const harness::ExploreProgress&)>& on_progress_;
    std::uint64_t done_ = 0;
};

/// Returns `count` evenly spaced instants from `from` to `to`, both included, without duplicates.
std::vector<sim::SimTime> spaced(sim::SimTime from, sim::SimTime to, std::uint64_t count) {
    std::vector<sim::SimTime> instants;
    const auto steps = static_cast<std::int64_t>(std::max<std::uint64_t>(count, 2) - 1);
    for (std::int64_t i = 0; i <= steps; ++i) {
        const auto part = static_cast<__int128>((to - from).ns) * i / steps;
        instants.push_back(from + Duration{static_cast<std::int64_t>(part)});
    }
    instants.erase(std::unique(instants.begin(), instants.end()), instants.end());
    return instants;
}

/// Returns how much the failure rate rose since the instant before, in per mille.
std::int64_t rise(const std::vector<FailureChance>& chances, std::size_t i) {
    const auto share = [](const FailureChance& chance) {
        return chance.runs == 0 ? std::int64_t{0}
                                : static_cast<std::int64_t>(chance.failed * 1'000 / chance.runs);
    };
    return share(chances[i]) - share(chances[i - 1]);
}

/// Returns the index of the largest rise, or zero if the failure rate never rises.
std::size_t largest_rise(const std::vector<FailureChance>& chances) {
    std::size_t best = 0;
    for (std::size_t i = 1; i < chances.size(); ++i)
        if (rise(chances, i) > (best == 0 ? 0 : rise(chances, best))) best = i;
    return best;
}

bool told_apart(const FailureChance& a, const FailureChance& b) {
    return interval_95(a.failed, a.runs).second < interval_95(b.failed, b.runs).first;
}

/// Returns a step of the story between the two instants, if possible the decisive one. If there is
/// none, returns the next step after them.
std::optional<ExplainedStep> step_between(const Explanation& explanation, sim::SimTime after,
                                          sim::SimTime to) {
    const ExplainedStep* found = nullptr;
    for (const ExplainedStep& step : explanation.story) {
        if (step.at <= after || step.at > to) continue;
        if (found == nullptr || step.decisive || !found->decisive) found = &step;
    }
    if (found == nullptr)
        for (const ExplainedStep& step : explanation.story)
            if (found == nullptr && step.at > to) found = &step;
    return found != nullptr ? std::optional(*found) : std::nullopt;
}

}  // namespace

std::pair<std::uint64_t, std::uint64_t> interval_95(std::uint64_t failed, std::uint64_t runs) {
    if (runs == 0) return {0, 1'000};
    const double z = 1.959964;
    const auto n = static_cast<double>(runs);
    const double p = static_cast<double>(failed) / n;
    const double centre = (p + z * z / (2 * n)) / (1 + z * z / n);
    const double half = z * std::sqrt(p * (1 - p) / n + z * z / (4 * n * n)) / (1 + z * z / n);
    const auto least = std::clamp(std::floor((centre - half) * 1'000 + 1e-6), 0.0, 1'000.0);
    const auto most = std::clamp(std::ceil((centre + half) * 1'000 - 1e-6), 0.0, 1'000.0);
    return {static_cast<std::uint64_t>(least), static_cast<std::uint64_t>(most)};
}

Pinpoint pinpoint(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                  const properties::Violation& violation, const PinpointPlan& plan,
                  const std::function<void(const harness::ExploreProgress&)>& on_progress) {
    const auto settings = harness::resolve(scenario, outcome.seed);
    Pinpoint out;
    out.violation = violation;
    out.explanation = explain_with_faults(scenario, outcome, violation);
    const Variants variants(scenario, settings, outcome, violation.at);
    Prober prober(variants, outcome.seed, violation, plan, on_progress);
    out.interrupted = !prober.look_from(spaced(sim::SimTime{}, violation.at, plan.points),
                                        finer * plan.runs, out.chances);
    if (out.interrupted) return out;
    std::size_t jump = largest_rise(out.chances);
    if (jump == 0) return out;
    const sim::SimTime before = out.chances[jump - 1].from;
    const sim::SimTime after = out.chances[jump].from;
    auto between = spaced(before, after, finer + 2);
    std::erase_if(between, [&](sim::SimTime t) { return t == before || t == after; });
    if (!between.empty()) out.interrupted = !prober.look_from(between, 0, out.chances);
    jump = largest_rise(out.chances);
    // If the failure rate rises slowly, neighbouring instants hardly differ. So also compare the
    // first instant with the last.
    const bool sure = told_apart(out.chances[jump - 1], out.chances[jump]) ||
                      told_apart(out.chances.front(), out.chances.back());
    if (!sure) return out;
    out.jump = jump;
    out.happened =
        step_between(out.explanation, out.chances[jump - 1].from, out.chances[jump].from);
    return out;
}

}  // namespace lockstep::repro
