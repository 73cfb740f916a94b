#include "tools/repro/needed_faults.hpp"

#include "harness/explore/isolated.hpp"
#include "harness/services.hpp"
#include "scenarios/format/resolve.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/same_cause.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

namespace lockstep::repro {
namespace {

using Positions = std::vector<std::size_t>;

constexpr std::uint64_t events_for_search = 10'000'000;

Positions injected_until(const harness::Outcome& outcome, sim::SimTime until) {
    Positions injected;
    for (const harness::LoggedEvent& logged : outcome.log)
        if (const auto* started =
                std::get_if<sim::FaultStarted>(std::get_if<sim::WorldEvent>(&logged.what));
            started != nullptr && logged.at <= until)
            injected.push_back(started->fault);
    return injected;
}

/// Runs the seed with some of its faults.
class FewerFaults {
public:
    FewerFaults(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                const properties::Violation& violation, const std::function<bool()>& stop)
        : seed_(outcome.seed), why_(fingerprint_of(outcome, violation)) {
        const scenario::Resolved settings = harness::resolve(scenario, seed_);
        pinned_ = scenario::pinned(scenario, settings);
        pinned_.expect.clear();  // its conditions may name faults
        // Without a harmless fault, the same failure may come a little later.
        options_.until = violation.at + settings.longest_wait();
        options_.stop = stop;
        if (outcome.end != harness::End::Crashed)
            suspect_ = suspect_with(pinned_, violation.at).value_or("");
    }

    bool still_fails(Positions faults) {
        if (gave_up()) return false;
        scenario::Scenario fewer = pinned_;
        fewer.faults.clear();
        std::ranges::sort(faults);
        for (const std::size_t fault : faults) fewer.faults.push_back(pinned_.faults.at(fault));
        const harness::Outcome outcome = harness::run_isolated(fewer, seed_, options_);
        events_ += outcome.events;
        is_stopped_ = outcome.end == harness::End::OutOfTime;
        const auto at = violated_at(outcome, why_, true);
        if (!at || suspect_.empty() || outcome.end == harness::End::Crashed) return at.has_value();
        events_ += outcome.events;
        return suspect_with(fewer, *at).value_or(suspect_) == suspect_;
    }
    /// As for the fault class "no-fault", the failure may come at any time.
    bool fails_without_faults() {
        const auto until = std::exchange(options_.until, harness::RunOptions().until);
        const bool fails = still_fails({});
        options_.until = until;
        return fails;
    }
    /// Some violations are found only when a wait ends, or the run.
    void run_to_end() { options_.until = harness::RunOptions().until; }
    bool gave_up() const { return is_stopped_ || events_ > events_for_search; }

private:
    std::optional<std::string> suspect_with(const scenario::Scenario& scenario,
                                            sim::SimTime at) const {
        return harness::from_child([&] { return suspect_of(scenario, seed_, why_, at, options_); },
                                   options_.stop);
    }

    scenario::Scenario pinned_;
    std::uint64_t seed_;
    Fingerprint why_;
    std::string suspect_;
    harness::RunOptions options_;
    std::uint64_t events_ = 0;
    bool is_stopped_ = false;
};

/// Leaves out each stretch of `length` faults that is not needed. It begins with the latest,
/// because leaving these out does not change what happened before them.
bool leave_out_stretches(FewerFaults& trials, Positions& needed, std::size_t length) {
    const std::size_t before = needed.size();
    for (std::size_t end = needed.size(); end > 0; end -= std::min(end, length)) {
        Positions rest = needed;
        rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(end - std::min(end, length)),
                   rest.begin() + static_cast<std::ptrdiff_t>(end));
        if (trials.still_fails(rest)) needed = std::move(rest);
    }
    return needed.size() < before;
}

}  // namespace

bool needs_each_fault(const scenario::Scenario& scenario, const harness::Outcome& outcome,
                      const properties::Violation& violation, const std::function<bool()>& stop) {
    const Positions injected = injected_until(outcome, violation.at);
    FewerFaults trials(scenario, outcome, violation, stop);
    if (!trials.still_fails(injected)) trials.run_to_end();
    for (const std::size_t fault : injected) {
        Positions rest = injected;
        std::erase(rest, fault);
        if (trials.still_fails(rest)) return false;
    }
    return !trials.gave_up();
}

std::optional<Positions> needed_faults(const scenario::Scenario& scenario,
                                       const harness::Outcome& outcome,
                                       const properties::Violation& violation,
                                       const std::function<bool()>& stop) {
    Positions needed = injected_until(outcome, violation.at);
    FewerFaults trials(scenario, outcome, violation, stop);
    if (!needed.empty() && trials.fails_without_faults()) return Positions();
    if (!trials.still_fails(needed)) trials.run_to_end();
    for (std::size_t length = needed.size() / 2; length > 1; length /= 2)
        (void)leave_out_stretches(trials, needed, length);
    while (leave_out_stretches(trials, needed, 1)) {
    }
    return trials.gave_up() ? std::nullopt : std::optional(needed);
}

}  // namespace lockstep::repro
