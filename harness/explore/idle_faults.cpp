#include "harness/explore/idle_faults.hpp"

#include "core/base/hash.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "scenarios/world/recorder.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

namespace lockstep::harness {
namespace {

/// Limits the simulation steps spent on repeating one scenario's runs to find faults without
/// effect. compare_sample() adds the steps of four average runs to this limit.
constexpr std::uint64_t steps_to_compare = 5'000'000;
/// Wall-clock timeout for repeating runs without a fault. The tested code might hang in such a run.
constexpr std::chrono::minutes longest_comparison(5);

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

struct Suspect {
    IdleFault fault;  ///< here, `fired` is summed over the compared runs, not over all runs
    bool is_cleared = false;
};

std::vector<Suspect> suspects_of(const scenario::Scenario& scenario, const Tally& tally) {
    std::vector<Suspect> all;
    for (std::size_t i = 0; i < tally.written_faults().size(); ++i)
        if (tally.written_faults()[i].started > 0) all.push_back({{scenario.faults.at(i).kind, i}});
    if (!scenario.swarm) return all;
    for (const sim::FaultKind kind : scenario.swarm->kinds)
        if (std::ranges::count(scenario.faults, kind, &sim::Fault::kind) == 0)
            all.push_back({{kind, std::nullopt}});
    return all;
}

std::uint64_t faults_fired_in(const Outcome& outcome) {
    std::uint64_t count = 0;
    for (const FaultCount& kind : outcome.faults) count += kind.started;
    return count;
}

/// Repeats one seed with faults left out, and compares the events with the original run.
class SeedComparison {
public:
    SeedComparison(const scenario::Scenario& scenario, std::uint64_t seed)
        : settings_(harness::resolve(scenario, seed)),
          pinned_(scenario::pinned(scenario, settings_)),
          is_left_out_(settings_.plan.size()),
          original_(run(pinned_, seed, {.observer = &trail_})),
          still_fired_(faults_fired_in(original_)),
          resets_(trail_.resets()) {}

    const Outcome& original() const { return original_; }

    /// Repeats the run without the fault `suspect`, and returns the number of simulation steps.
    ///
    /// A fault without effect stays removed in later comparisons. So if a scenario has two
    /// identical faults, only the first is reported as having no effect.
    std::uint64_t compare(Suspect& suspect) {
        std::vector<bool> is_left_out = is_left_out_;
        bool has_fired = false;
        pinned_.faults.clear();
        for (std::size_t i = 0; i < settings_.plan.size(); ++i) {
            if (belongs_to(suspect.fault, i)) {
                is_left_out[i] = true;
                has_fired = has_fired || (i < trail_.fired().size() && trail_.fired()[i]);
            }
            if (!is_left_out[i]) pinned_.faults.push_back(settings_.plan[i]);
        }
        if (!has_fired) return 0;
        EventTrail trail(&trail_);
        const Outcome control =
            run(pinned_, settings_.seed,
                {.stop = [&] { return trail.has_differed(); }, .observer = &trail});
        // A fault that broke a connection has tested its client, even if no event has changed.
        const bool broke_connection = (suspect.fault.kind == sim::FaultKind::Reset ||
                                       suspect.fault.kind == sim::FaultKind::DeadConnection) &&
                                      trail.resets() != resets_;
        suspect.is_cleared =
            control.end != End::Finished || !trail.equals(trail_) || broke_connection;
        if (suspect.is_cleared) return control.steps;
        const std::uint64_t fired = std::min(still_fired_, faults_fired_in(control));
        ++suspect.fault.compared_runs;
        suspect.fault.fired += std::exchange(still_fired_, fired) - fired;
        is_left_out_ = std::move(is_left_out);
        resets_ = trail.resets();
        return control.steps;
    }

private:
    bool belongs_to(const IdleFault& fault, std::size_t planned) const {
        if (planned < settings_.listed_positions.size())
            return fault.listed == settings_.listed_positions[planned];
        return !fault.listed && settings_.plan[planned].kind == fault.kind;
    }

    const scenario::Resolved settings_;
    scenario::Scenario pinned_;
    std::vector<bool> is_left_out_;  ///< one flag for each fault in `settings_.plan`
    EventTrail trail_;
    const Outcome original_;
    std::uint64_t still_fired_;
    std::uint64_t resets_;  ///< in a run without the faults in `is_left_out_`
};

/// Repeats some runs without each suspect fault. Returns two numbers for each fault:
/// 1. The number of runs compared, or zero if removing the fault changed a run.
/// 2. How often the fault fired in the compared runs.
std::vector<std::int64_t> compare_sample(const scenario::Scenario& scenario, const Tally& tally,
                                         std::vector<Suspect> suspects) {
    const std::uint64_t allowed = steps_to_compare + tally.steps() / tally.runs() * 4;
    std::uint64_t steps = 0;
    for (const auto& [seed, digest] : tally.sample()) {
        if (steps > allowed || std::ranges::all_of(suspects, &Suspect::is_cleared)) break;
        SeedComparison comparison(scenario, seed);
        steps += comparison.original().steps;
        if (comparison.original().digest != digest) continue;
        for (Suspect& suspect : suspects)
            if (!suspect.is_cleared && steps <= allowed) steps += comparison.compare(suspect);
    }
    std::vector<std::int64_t> numbers;
    for (const auto& [fault, is_cleared] : suspects) {
        numbers.push_back(is_cleared ? 0 : static_cast<std::int64_t>(fault.compared_runs));
        numbers.push_back(static_cast<std::int64_t>(fault.fired));
    }
    return numbers;
}

/// Estimates how often the fault fired in all runs together. The result can exceed the number of
/// runs, because a fault can fire once for each of its targets.
std::uint64_t fired_in_all_runs(const IdleFault& fault, const Tally& tally) {
    if (!fault.listed) return tally.faults().at(std::string(sim::to_string(fault.kind))).started;
    return fault.fired * tally.written_faults()[*fault.listed].started / fault.compared_runs;
}

}  // namespace

std::optional<std::vector<IdleFault>> idle_faults(const scenario::Scenario& scenario,
                                                  const Tally& tally,
                                                  const std::function<bool()>& out_of_time) {
    std::vector<IdleFault> idle;
    const std::vector<Suspect> suspects = suspects_of(scenario, tally);
    if (suspects.empty() || tally.sample().empty() || StopSignals::caught()) return idle;
    if (out_of_time()) return std::nullopt;
    IsolatedJobs child([&](std::size_t) {
        Outcome answer;
        answer.measured = compare_sample(scenario, tally, suspects);
        return answer;
    });
    const auto end = std::chrono::steady_clock::now() + longest_comparison;
    const Outcome answer = child.run(0, [&] {
        return StopSignals::caught() || out_of_time() || std::chrono::steady_clock::now() > end;
    });
    if (answer.end == End::OutOfTime && !StopSignals::caught() && out_of_time())
        return std::nullopt;
    for (std::size_t i = 0; i < answer.measured.size() / 2; ++i) {
        IdleFault fault = suspects.at(i).fault;
        fault.compared_runs = static_cast<std::uint64_t>(answer.measured[2 * i]);
        fault.fired = static_cast<std::uint64_t>(answer.measured[2 * i + 1]);
        if (fault.compared_runs == 0) continue;
        fault.fired = fired_in_all_runs(fault, tally);
        idle.push_back(fault);
    }
    return idle;
}

}  // namespace lockstep::harness
