#include "harness/explore/idle_faults.hpp"

#include "core/base/codec.hpp"
#include "core/base/hash.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

namespace lockstep::harness {
namespace {

/// Limits the simulation steps spent on repeating one scenario's runs to find faults without
/// effect. compare_sample() adds the steps of four average runs to this limit.
constexpr std::uint64_t steps_to_compare = 5'000'000;
constexpr std::size_t many_faults = 30;
/// Before a listed fault makes a verdict inconclusive, it gets so many further seeds, or fewer if
/// they take more than `steps_of_further_seeds`. It gets at least `enough_to_see`.
constexpr std::uint64_t most_further_seeds = 1'000;
constexpr std::uint64_t steps_of_further_seeds = 50'000'000;
constexpr std::uint64_t first_further_seed = 1'000'001;
/// A fault that has fired in so many runs without an effect needs no further ones.
constexpr std::uint64_t enough_comparisons = 100;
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
    bool only_has_to_fire = false;

    bool wants_seeds() const {
        return fault.is_demanded && !is_cleared && fault.compared_runs < enough_comparisons;
    }
};

std::vector<Suspect> suspects_of(const scenario::Scenario& scenario, const Tally& tally,
                                 bool demands_effects) {
    std::vector<Suspect> all;
    for (std::size_t i = 0; i < tally.written_faults().size(); ++i) {
        const sim::Fault& fault = scenario.faults.at(i);
        const bool has_fired = tally.written_faults()[i].started > 0;
        // Correct code times nothing by its wall clock.
        const bool is_exempt = sim::effect_of(fault.kind) == sim::FaultEffect::WallClock;
        const bool is_demanded =
            demands_effects && !fault.may_be_harmless && !(is_exempt && has_fired);
        if (has_fired || is_demanded)
            all.push_back({.fault = {.kind = fault.kind, .listed = i, .is_demanded = is_demanded},
                           .only_has_to_fire = is_exempt && is_demanded});
    }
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
        suspect.is_cleared = has_fired && suspect.only_has_to_fire;
        if (!has_fired || suspect.is_cleared) return 0;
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

/// Repeats some runs of the tally without each suspect.
void compare_sample(const scenario::Scenario& scenario, const Tally& tally,
                    std::vector<Suspect>& suspects) {
    std::uint64_t allowed = steps_to_compare + tally.steps() / tally.runs() * 4;
    // Each comparison repeats the run up to its fault. A single run only warns of idle faults, and
    // with hundreds of faults that warning must not take far longer than the run.
    if (tally.runs() == 1 && suspects.size() > many_faults) allowed = tally.steps() * 3 / 2;
    std::uint64_t steps = 0;
    const auto is_open = [&](const Suspect& suspect) {
        if (suspect.fault.listed && tally.written_faults()[*suspect.fault.listed].started == 0)
            return false;
        return !suspect.is_cleared &&
               (steps <= allowed ||
                (suspect.fault.is_demanded && suspect.fault.compared_runs < enough_to_see));
    };
    for (const auto& [seed, digest] : tally.sample()) {
        if (std::ranges::none_of(suspects, is_open)) break;
        SeedComparison comparison(scenario, seed);
        steps += comparison.original().steps;
        if (comparison.original().digest != digest) continue;
        for (Suspect& suspect : suspects)
            if (is_open(suspect)) steps += comparison.compare(suspect);
    }
}

void try_further_seeds(const scenario::Scenario& scenario, std::vector<Suspect>& suspects,
                       IdleFaults& found) {
    std::uint64_t steps = 0;
    while (std::ranges::any_of(suspects, &Suspect::wants_seeds) &&
           found.further_seeds < most_further_seeds &&
           (steps <= steps_of_further_seeds || found.further_seeds < enough_to_see)) {
        const std::uint64_t seed = first_further_seed + found.further_seeds++;
        SeedComparison comparison(scenario, seed);
        steps += comparison.original().steps;
        bool is_telling = false;
        for (Suspect& suspect : suspects) {
            if (!suspect.wants_seeds()) continue;
            steps += comparison.compare(suspect);
            is_telling = is_telling || suspect.is_cleared;
        }
        if (is_telling) found.telling_seeds.push_back(seed);
    }
}

/// What the child has found out about one suspect.
struct SuspectResult {
    bool is_cleared = false;
    std::uint64_t compared_runs = 0;
    std::uint64_t fired = 0;
};
auto members_of(SuspectResult& result) {
    return std::tie(result.is_cleared, result.compared_runs, result.fired);
}

struct IdleSearch {
    std::vector<SuspectResult> suspects;
    std::uint64_t further_seeds = 0;
    std::vector<std::uint64_t> telling_seeds;
};
auto members_of(IdleSearch& search) {
    return std::tie(search.suspects, search.further_seeds, search.telling_seeds);
}

/// Runs in the child.
IdleSearch search(const scenario::Scenario& scenario, const Tally& tally,
                  std::vector<Suspect> suspects) {
    IdleFaults found;
    compare_sample(scenario, tally, suspects);
    try_further_seeds(scenario, suspects, found);
    IdleSearch result{{}, found.further_seeds, found.telling_seeds};
    for (const Suspect& one : suspects)
        result.suspects.push_back({one.is_cleared, one.fault.compared_runs, one.fault.fired});
    return result;
}

/// Estimates how often the fault fired in all runs together. The result can exceed the number of
/// runs, because a fault can fire once for each of its targets.
std::uint64_t fired_in_all_runs(const IdleFault& fault, const Tally& tally) {
    if (!fault.listed) return tally.faults().at(std::string(sim::to_string(fault.kind))).started;
    return fault.fired * tally.written_faults()[*fault.listed].started / fault.compared_runs;
}

IdleFaults faults_found(const IdleSearch& search, const std::vector<Suspect>& suspects,
                        const Tally& tally) {
    IdleFaults found;
    for (std::size_t i = 0; i < suspects.size(); ++i) {
        IdleFault fault = suspects[i].fault;
        const auto [is_cleared, compared_runs, fired] = search.suspects.at(i);
        fault.compared_runs = compared_runs;
        fault.fired = fired;
        const bool never_fired =
            fault.is_demanded && fault.listed && tally.written_faults()[*fault.listed].started == 0;
        if (is_cleared || (fault.compared_runs == 0 && !never_fired)) continue;
        if (fault.compared_runs > 0) fault.fired = fired_in_all_runs(fault, tally);
        found.faults.push_back(fault);
    }
    found.further_seeds = search.further_seeds;
    found.telling_seeds = search.telling_seeds;
    return found;
}

}  // namespace

std::optional<IdleFaults> idle_faults(const scenario::Scenario& scenario, const Tally& tally,
                                      bool demands_effects,
                                      const std::function<bool()>& out_of_time) {
    const std::vector<Suspect> suspects = suspects_of(scenario, tally, demands_effects);
    if (suspects.empty()) return IdleFaults();
    const auto end = std::chrono::steady_clock::now() + longest_comparison;
    const auto stop = [&] {
        return StopSignals::caught() || out_of_time() || std::chrono::steady_clock::now() > end;
    };
    if (stop()) return std::nullopt;
    const auto found = from_child([&] { return search(scenario, tally, suspects); }, stop);
    return found ? std::optional(faults_found(*found, suspects, tally)) : std::nullopt;
}

}  // namespace lockstep::harness
