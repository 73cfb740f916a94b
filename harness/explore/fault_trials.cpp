#include "harness/explore/fault_trials.hpp"

#include "core/base/hash.hpp"
#include "harness/services.hpp"
#include "scenarios/world/recorder.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace lockstep::harness {
namespace {

/// Hashes the events of a run, so that two runs can be compared. Skips the simulator's own events,
/// such as the start of a fault. Saves the hash after each simulated second, so that the second run
/// can stop as soon as it differs.
class EventTrail final : public world::Observer {
public:
    explicit EventTrail(const EventTrail* other = nullptr) : other_(other) {}

    bool has_differed() const { return has_differed_; }
    bool equals(const EventTrail& other) const { return hash_ == other.hash_; }
    const std::vector<bool>& fired() const { return fired_; }
    /// How often a process learned that one of its connections broke.
    std::uint64_t resets() const { return resets_; }

    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        while (seconds(static_cast<std::int64_t>(by_second_.size())).ns < stamp.at.ns) {
            const std::size_t second = by_second_.size();
            by_second_.push_back(hash_);
            if (other_ != nullptr && second < other_->by_second_.size())
                has_differed_ = other_->by_second_[second] != hash_;
        }
        hash_ = hash_words(hash_, stamp.at.ns, stamp.process.value, event.index());
        const auto add = [this](const char*, const auto& field) {
            hash_ = fold(hash_, events::word_of(field));
        };
        std::visit([&](const auto& one) { one.visit(add); }, event);
    }
    void on_world_event(const world::Stamp&, const sim::WorldEvent& event) override {
        if (std::holds_alternative<sim::LinkWasReset>(event)) ++resets_;
        const auto* started = std::get_if<sim::FaultStarted>(&event);
        if (started == nullptr) return;
        fired_.resize(std::max<std::size_t>(fired_.size(), started->fault + 1));
        fired_[started->fault] = true;
    }

private:
    const EventTrail* other_;
    std::uint64_t hash_ = 0;
    std::uint64_t resets_ = 0;
    std::vector<std::uint64_t> by_second_;
    /// `fired_[i]` is true if fault i of the plan fired. Faults past the vector's end did not fire.
    std::vector<bool> fired_;
    bool has_differed_ = false;
};

std::uint64_t faults_fired_in(const Outcome& outcome) {
    std::uint64_t count = 0;
    for (const FaultCount& kind : outcome.faults) count += kind.started;
    return count;
}

/// Repeats one seed with faults left out, and compares the events with the original run.
class SeedComparison {
public:
    /// With `until`, a comparison can only show that a fault has an effect, and not the opposite.
    SeedComparison(scenario::Scenario pinned, const scenario::Resolved& settings,
                   std::optional<sim::SimTime> until = std::nullopt)
        : until_(until),
          seed_(settings.seed),
          listed_(settings.listed_positions),
          pinned_(std::move(pinned)),
          plan_(pinned_.faults),
          is_left_out_(plan_.size()) {
        const Outcome original = run(pinned_, seed_, {.until = until_, .observer = &trail_});
        steps_ = original.steps;
        still_fired_ = faults_fired_in(original);
        resets_ = trail_.resets();
    }

    std::uint64_t steps() const { return steps_; }

    /// A fault without effect stays removed in later comparisons. So if a scenario has two
    /// identical faults, only the first is reported as having no effect.
    void compare(FaultTrial& trial) {
        std::vector<bool> is_left_out = is_left_out_;
        bool has_fired = false;
        bool breaks_connections = false;
        pinned_.faults.clear();
        for (std::size_t i = 0; i < plan_.size(); ++i) {
            if (belongs_to(trial, i)) {
                is_left_out[i] = true;
                has_fired = has_fired || (i < trail_.fired().size() && trail_.fired()[i]);
                breaks_connections = plan_[i].kind == sim::FaultKind::Reset ||
                                     plan_[i].kind == sim::FaultKind::DeadConnection;
            }
            if (!is_left_out[i]) pinned_.faults.push_back(plan_[i]);
        }
        if (!has_fired) return;
        EventTrail trail(&trail_);
        const Outcome control = run(
            pinned_, seed_,
            {.until = until_, .stop = [&] { return trail.has_differed(); }, .observer = &trail});
        steps_ += control.steps;
        if (until_) {
            trial.has_effect = !trail.equals(trail_);
            return;
        }
        trial.has_effect = control.end != End::Finished || !trail.equals(trail_) ||
                           (breaks_connections && trail.resets() != resets_);
        if (trial.has_effect) return;
        const std::uint64_t fired = std::min(still_fired_, faults_fired_in(control));
        ++trial.idle_runs;
        trial.fired_in_vain += std::exchange(still_fired_, fired) - fired;
        is_left_out_ = std::move(is_left_out);
        resets_ = trail.resets();
    }

private:
    bool belongs_to(const FaultTrial& trial, std::size_t planned) const {
        if (planned < listed_.size()) return trial.listed == listed_[planned];
        return !trial.listed && sim::to_string(plan_[planned].kind) == trial.kind;
    }

    std::optional<sim::SimTime> until_;
    std::uint64_t seed_;
    std::vector<std::size_t> listed_;  ///< see Resolved::listed_positions
    scenario::Scenario pinned_;
    sim::FaultPlan plan_;
    std::vector<bool> is_left_out_;  ///< one flag for each fault in `plan_`
    EventTrail trail_;
    std::uint64_t steps_ = 0;
    std::uint64_t still_fired_ = 0;
    std::uint64_t resets_ = 0;  ///< in a run without the faults in `is_left_out_`
};

}  // namespace

std::vector<FaultTrial> trials_for(const scenario::Scenario& scenario) {
    std::vector<FaultTrial> all;
    all.reserve(scenario.faults.size());
    for (const sim::Fault& fault : scenario.faults)
        all.push_back(
            {std::string(sim::to_string(fault.kind)), static_cast<std::uint32_t>(all.size())});
    for (const sim::FaultKind kind : scenario.swarm.value_or(scenario::Swarm()).kinds)
        if (!std::ranges::contains(scenario.faults, kind, &sim::Fault::kind))
            all.push_back({std::string(sim::to_string(kind))});
    return all;
}

TrialsOfRun try_without(std::vector<FaultTrial> faults, const scenario::Scenario& scenario,
                        std::uint64_t seed, std::optional<scenario::Scenario> variant,
                        std::uint64_t most_steps) {
    const scenario::Resolved settings = harness::resolve(scenario, seed);
    const scenario::Scenario pinned =
        variant ? *std::move(variant) : scenario::pinned(scenario, settings);
    std::uint64_t steps = 0;
    const auto compare = [&](std::optional<sim::SimTime> until) {
        if (std::ranges::all_of(faults, &FaultTrial::has_effect)) return;
        SeedComparison comparison(pinned, settings, until);
        for (FaultTrial& fault : faults)
            if (!fault.has_effect && comparison.steps() <= most_steps) comparison.compare(fault);
        steps += comparison.steps();
    };
    // The run of a fleet is dear, and so busy that most faults show at once.
    if (settings.is_fleet() && !pinned.faults.empty())
        compare(sim::SimTime() + std::ranges::max(pinned.faults, {}, &sim::Fault::start).start +
                seconds(2));
    compare(std::nullopt);
    return {std::move(faults), steps};
}

}  // namespace lockstep::harness
