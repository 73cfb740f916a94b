#include "harness/verdict/result_lines.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/services.hpp"
#include "harness/verdict/promises.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>

namespace lockstep::harness {
namespace {

using properties::PropertyId;

void add_once(std::vector<std::string>& all, std::string text) {
    if (std::ranges::count(all, text) == 0) all.push_back(std::move(text));
}

std::string count_of(std::uint64_t n, std::string_view one, std::string_view many) {
    return fmt::format("{} {}", grouped(n), n == 1 ? one : many);
}

/// "a, b and c"
std::string in_a_sentence(std::vector<std::string> parts, std::string_view word = "and") {
    if (parts.size() < 2) return joined(parts);
    const std::string last = std::move(parts.back());
    parts.pop_back();
    return fmt::format("{} {} {}", joined(parts), word, last);
}

// Faults

struct FaultWords {
    std::string_view one;
    std::string_view many;
};
constexpr std::array fault_words{
    FaultWords{"pause", "pauses"},
    FaultWords{"crash", "crashes"},
    FaultWords{"partition", "partitions"},
    FaultWords{"message fault", "message faults"},
    FaultWords{"clock fault", "clock faults"},
    FaultWords{"disk fault", "disk faults"},
    FaultWords{"other fault", "other faults"},
};

/// Returns a place in `fault_words`.
std::size_t family_of(sim::FaultEffect effect) {
    using enum sim::FaultEffect;
    switch (effect) {
        case Pause:
            return 0;
        case Crash:
            return 1;
        case Cut:
            return 2;
        case Loss:
        case Delay:
        case Disorder:
        case Mishap:
            return 3;
        case ClockRate:
        case WallClock:
            return 4;
        case SlowDisk:
        case BadDisk:
            return 5;
    }
    return fault_words.size() - 1;
}

/// Stored results may name a kind that this program does not have.
std::size_t family_of(std::string_view name) {
    for (std::size_t i = 0; i < sim::fault_kinds; ++i)
        if (const auto kind = static_cast<sim::FaultKind>(i); sim::to_string(kind) == name)
            return family_of(sim::effect_of(kind));
    return fault_words.size() - 1;
}

// Promises

const PropertyTally& counts_of(const Tally& tally, PropertyId id) {
    return tally.properties()[static_cast<std::size_t>(id)];
}

PropertyTally sum_of(std::span<const Tally> tallies, PropertyId id) {
    PropertyTally sum;
    for (const Tally& tally : tallies) sum += counts_of(tally, id);
    return sum;
}

enum class Showing : std::uint8_t { Nothing, Held, Failed };

/// `shown` runs could have broken the promise and did not. A violation of any of `parts` breaks it.
Showing showing_of(const Tally& tally, std::uint64_t shown, std::span<const PropertyId> parts) {
    bool on_purpose = false;
    std::uint64_t excused = 0;
    for (const PropertyId id : parts) {
        excused += counts_of(tally, id).excused;
        if (counts_of(tally, id).violated == 0) continue;
        if (!tally.demands().expects(id)) return Showing::Failed;
        on_purpose = true;
    }
    // With fewer excused runs than `shown`, some run had no violation at all.
    return !on_purpose && excused < shown ? Showing::Held : Showing::Nothing;
}

template <class Show>
bool held_in(std::span<const Tally> tallies, Show show) {
    const auto any = [&](Showing one) {
        return std::ranges::any_of(tallies, [&](const Tally& tally) { return show(tally) == one; });
    };
    return any(Showing::Held) && !any(Showing::Failed);
}

/// Two clients may believe that they hold the lock, as long as the store lets only one of them act.
bool exclusion_under_fencing(std::span<const Tally> tallies) {
    using enum PropertyId;
    static constexpr std::array parts{Lock1, Lock2, Grant1, Lin1, Act1, Fence1, Fence2};
    const auto has_surprise = [](const Tally& tally) {
        return counts_of(tally, Belief1).violated > 0 && !tally.demands().expects(Belief1);
    };
    if (std::ranges::any_of(tallies, has_surprise)) return false;
    return held_in(tallies, [](const Tally& tally) {
        const bool fenced = counts_of(tally, Fence1).judged > 0;
        return showing_of(tally, fenced ? counts_of(tally, Fence2).shown : 0, parts);
    });
}

bool exclusion_of_beliefs(std::span<const Tally> tallies) {
    using enum PropertyId;
    static constexpr std::array parts{Belief1, Lock1, Grant1, Lin1, Act1, Fence1, Fence2};
    return held_in(tallies, [](const Tally& tally) {
        return showing_of(tally, counts_of(tally, Belief1).shown, parts);
    });
}

bool property_held(std::span<const Tally> tallies, PropertyId id) {
    return held_in(tallies, [id](const Tally& tally) {
        return showing_of(tally, counts_of(tally, id).shown, std::span(&id, 1));
    });
}

/// The main promises besides mutual exclusion and no lost grant, then those that scenarios demand.
std::vector<std::string> further_promises(std::span<const Tally> tallies) {
    std::vector<std::string> all;
    for (const PropertyId id : main_promise_ids())
        if (id != PropertyId::Belief1 && id != PropertyId::Grant1 && property_held(tallies, id))
            add_once(all, std::string(promise_words(id)));
    if (tallies.size() > 1) return all;
    for (const Tally& tally : tallies)
        for (const PropertyId id : tally.demands().held)
            if (std::ranges::count(main_promise_ids(), id) == 0 && property_held(tallies, id))
                add_once(all, fmt::format("{} ({})", promise_words(id), properties::code_of(id)));
    return all;
}

std::string property_counts(std::span<const Tally> tallies) {
    std::size_t held = 0;
    std::size_t not_exercised = 0;
    for (const PropertyId id : properties::all_properties()) {
        const PropertyTally sum = sum_of(tallies, id);
        if (sum.judged + sum.violated + sum.excused == 0) ++not_exercised;
        const auto show = [id](const Tally& tally) {
            return showing_of(tally, counts_of(tally, id).judged, std::span(&id, 1));
        };
        if (held_in(tallies, show)) ++held;
    }
    return count_of(held, "property", "properties") +
           (not_exercised == 0 ? "" : fmt::format("; {} not exercised", not_exercised));
}

/// Tallies know an assumption only by its need_text().
std::string what_broke(const std::string& need) {
    using enum sim::Assumption;
    for (const auto assumption : {DiskHonest, ClockRate, ClockRuns, MajorityLives})
        if (need.starts_with(properties::to_string(assumption))) {
            const std::string text = broken_text({assumption, sim::ProcessKind::Server});
            return text.substr(0, text.rfind(" ("));
        }
    return "a fault broke " + need;
}

}  // namespace

std::string subject_text(std::span<const scenario::Scenario> scenarios) {
    std::vector<std::string> parts;
    std::vector<std::string> models;
    for (const scenario::Scenario& scenario : scenarios) {
        const ServiceEntry* service = find_service(scenario.service);
        const std::string usual = service == nullptr ? "" : service->built_in_as;
        if (!scenario.workload.worker.empty())
            add_once(parts, "your worker " + printable(scenario.workload.worker));
        else if (usual.empty())
            add_once(parts, "the service " + printable(scenario.service));
        else if (usual == "raft" || usual == "lockstepd" || usual == "adversary")
            add_once(parts, "Lockstep's own lock service");
        else if (usual == "none")
            add_once(parts, "workers without a lock");
        else
            add_once(models, usual);
    }
    if (models.size() > 2)
        parts.push_back(fmt::format("models of {} other locks", models.size()));
    else
        for (const std::string& model : models) parts.push_back("a model of " + model);
    return in_a_sentence(parts);
}

ResultLine faults_line(std::span<const Tally> tallies) {
    std::array<std::uint64_t, fault_words.size()> counts{};
    for (const Tally& tally : tallies)
        for (const auto& [kind, fault] : tally.faults())
            counts.at(family_of(kind)) += fault.started;
    std::vector<std::string> parts;
    for (std::size_t i = 0; i < counts.size(); ++i)
        if (counts.at(i) > 0)
            parts.push_back(count_of(counts.at(i), fault_words.at(i).one, fault_words.at(i).many));
    return {"faults", parts.empty() ? "none" : joined(parts)};
}

std::vector<ResultLine> held_lines(std::span<const Tally> tallies) {
    std::vector<std::string> first;
    const bool fenced = exclusion_under_fencing(tallies);
    if (fenced)
        first.emplace_back("mutual exclusion under fencing");
    else if (exclusion_of_beliefs(tallies))
        first.emplace_back("mutual exclusion (never two holders at once)");
    if (property_held(tallies, PropertyId::Grant1)) first.emplace_back("no lost grant");

    std::vector<ResultLine> lines;
    if (!first.empty()) lines.push_back({"held", joined(first, ", and "), Tone::Good});
    if (const auto further = further_promises(tallies); !further.empty())
        lines.push_back({lines.empty() ? "held" : "", joined(further), Tone::Good});
    lines.push_back({lines.empty() ? "held" : "",
                     (lines.empty() ? "" : "in all, ") + property_counts(tallies), Tone::Good});
    if (fenced && !property_held(tallies, PropertyId::Fence1))
        lines.push_back({"note", "no write came too late, so fencing had none to refuse"});
    return lines;
}

ResultLine excused_line(std::span<const Tally> tallies) {
    constexpr std::size_t named = 3;
    std::vector<std::string> parts;
    std::vector<std::string> others;
    std::vector<std::string> reasons;
    for (const PropertyId id : properties::all_properties()) {
        const PropertyTally sum = sum_of(tallies, id);
        if (sum.excused == 0) continue;
        for (const auto& reason : sum.excused_by) add_once(reasons, what_broke(reason.first));
        const std::string runs = count_of(sum.excused, "run", "runs");
        if (id == PropertyId::Grant1)
            parts.push_back("lost grant in " + runs);
        else if (id == PropertyId::Belief1 || id == PropertyId::Fence2)
            parts.push_back(fmt::format("{} in {}", failure_name(id), runs));
        else
            others.emplace_back(properties::code_of(id));
    }
    if (others.size() > named)
        parts.push_back(fmt::format("violations of {} {}properties", others.size(),
                                    parts.empty() ? "" : "more "));
    else if (!others.empty())
        parts.push_back("violations of " + in_a_sentence(others));
    if (parts.empty()) return {};
    return {"excused",
            fmt::format("{}, but only after {}", joined(parts), in_a_sentence(reasons, "or")),
            Tone::Warn};
}

ResultLine intended_line(std::span<const Tally> tallies) {
    constexpr std::size_t named = 3;
    std::vector<std::string> scenarios;
    for (const Tally& tally : tallies)
        if (tally.intended_runs() > 0) scenarios.push_back(tally.scenario());
    if (scenarios.empty()) return {};
    const std::string where = scenarios.size() > named
                                  ? fmt::format("{} scenarios", scenarios.size())
                                  : in_a_sentence(scenarios);
    return {"violated",
            fmt::format("on purpose in {}{}", where,
                        scenarios.size() < tallies.size() ? "; `held` is about the others" : ""),
            Tone::Warn};
}

}  // namespace lockstep::harness
