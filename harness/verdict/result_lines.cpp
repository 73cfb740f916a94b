#include "harness/verdict/result_lines.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/meters/marks.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "harness/verdict/promise_lines.hpp"
#include "harness/verdict/promises.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/facts/named_promises.hpp"
#include "sim/fault_traits.hpp"
#include "support/text/lists.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>

namespace lockstep::harness {
namespace {

using properties::named_promise;
using properties::PromiseId;
using properties::PropertyId;

void add_once(std::vector<std::string>& all, std::string text) {
    if (!std::ranges::contains(all, text)) all.push_back(std::move(text));
}

std::string count_of(std::uint64_t n, std::string_view one, std::string_view many) {
    return fmt::format("{} {}", text::grouped(n), n == 1 ? one : many);
}

// Faults

/// The words in which reports count faults, in their order.
enum FaultFamily : std::uint8_t {
    Pauses,
    ClockDrifts,
    Partitions,
    Crashes,
    MessageFaults,
    ClockJumps,
    StoppedClocks,
    DiskFaults,
    LostZones,
    GroupPowerLosses,
    OtherFaults
};
constexpr std::array<FiredFaults, OtherFaults + 1> fault_words{{
    {"pause", "pauses"},
    {"clock drift", "clock drifts"},
    {"partition", "partitions"},
    {"crash", "crashes"},
    {"message fault", "message faults"},
    {"clock jump", "clock jumps"},
    {"stopped clock", "stopped clocks"},
    {"disk fault", "disk faults"},
    {"lost zone", "lost zones"},
    {"power loss of a whole group", "power losses of whole groups"},
    {"other fault", "other faults"},
}};

FaultFamily family_of(sim::FaultEffect effect) {
    using enum sim::FaultEffect;
    switch (effect) {
        case Pause:
            return Pauses;
        case Crash:
            return Crashes;
        case Cut:
            return Partitions;
        case Loss:
        case Delay:
        case Disorder:
        case Mishap:
            return MessageFaults;
        case ClockRate:
            return ClockDrifts;
        case WallClock:
            return ClockJumps;
        case SlowDisk:
        case BadDisk:
            return DiskFaults;
    }
    return OtherFaults;
}

/// Stored results may name a kind that this program does not have.
FaultFamily family_of(std::string_view name) {
    const auto kind = sim::fault_kind(name);
    if (!kind) return OtherFaults;
    if (kind == sim::FaultKind::ClockFreeze) return StoppedClocks;
    // These crash several processes.
    if (kind == sim::FaultKind::ZoneLoss) return LostZones;
    if (kind == sim::FaultKind::RestartAll) return GroupPowerLosses;
    return family_of(sim::effect_of(*kind));
}

// Promises

PropertyTally sum_of(std::span<const Tally> tallies, PropertyId id) {
    PropertyTally sum;
    for (const Tally& tally : tallies) sum += tally.verdicts(id);
    return sum;
}

/// What the runs of some scenarios say about one promise.
struct Showing {
    std::vector<std::string> held_in;  ///< scenarios
    bool failed = false;
    bool has_excuses = false;

    bool held() const { return !held_in.empty() && !failed; }
};

/// A violation of any of `parts` breaks the promise. `shown` counts the runs of a scenario that
/// could have broken it.
template <class Shown>
Showing showing_of(std::span<const Tally> tallies, std::span<const PropertyId> parts, Shown shown) {
    Showing all;
    for (const Tally& tally : tallies) {
        bool violated = false;
        std::uint64_t excused = 0;
        for (const PropertyId id : parts) {
            excused += tally.verdicts(id).excused;
            if (tally.verdicts(id).violated == 0) continue;
            violated = true;
            all.failed = all.failed || !tally.demands().expects(id);
        }
        // With fewer excused runs than that, some run had no violation at all.
        if (violated || excused >= shown(tally)) continue;
        all.held_in.push_back(tally.scenario());
        all.has_excuses = all.has_excuses || excused > 0;
    }
    return all;
}

Showing showing_of(std::span<const Tally> tallies, PromiseId id) {
    Showing all;
    for (const Tally& tally : tallies) {
        const PromiseCounts counts = promise_counts(std::span(&tally, 1), id);
        all.failed = all.failed || counts.failures > 0;
        if (counts.result() != PromiseResult::Held) continue;
        all.held_in.push_back(tally.scenario());
        all.has_excuses = all.has_excuses || counts[PromiseResult::Excused] > 0;
    }
    return all;
}

Showing showing_of(std::span<const Tally> tallies, PropertyId id) {
    return showing_of(tallies, std::span(&id, 1),
                      [id](const Tally& tally) { return tally.verdicts(id).shown; });
}

/// Names the scenarios that showed the promise, unless all did.
std::string with_place(const std::string& promise, const Showing& showing, std::size_t scenarios) {
    constexpr std::size_t named = 2;
    const std::size_t held = showing.held_in.size();
    if (held == scenarios) return promise;
    return fmt::format("{} (in {})", promise,
                       held > named ? fmt::format("{} of {} scenarios", held, scenarios)
                                    : in_a_sentence(showing.held_in));
}

constexpr const char* with_excuses = ", except in excused runs";

/// Names mutual exclusion and "no lost grant".
std::string two_promises(std::span<const Tally> tallies) {
    const Showing fenced = showing_of(tallies, PromiseId::ExclusionUnderFencing);
    const auto words_of = [](PromiseId id) { return std::string(named_promise(id).words); };
    const std::array promises{
        fenced.held() ? std::pair(words_of(PromiseId::ExclusionUnderFencing), fenced)
                      : std::pair(words_of(PromiseId::Exclusion) + " (never two holders at once)",
                                  showing_of(tallies, PromiseId::Exclusion)),
        std::pair(words_of(PromiseId::NoLostGrant), showing_of(tallies, PromiseId::NoLostGrant))};
    std::vector<std::string> parts;
    bool has_excuses = false;
    for (const auto& [words, showing] : promises) {
        if (!showing.held()) continue;
        parts.push_back(with_place(words, showing, tallies.size()));
        has_excuses = has_excuses || showing.has_excuses;
    }
    return joined(parts, ", and ") + (has_excuses ? with_excuses : "");
}

/// Returns report text with two counts: the runs that had a write with an outdated token, and the
/// runs in which a grant outlived its leader. Returns "" for a single run, whose report already
/// shows these events.
std::string risks_of_two_promises(std::span<const Tally> tallies) {
    std::vector<std::string> parts;
    for (const PromiseId id : {PromiseId::ExclusionUnderFencing, PromiseId::NoLostGrant}) {
        const PromiseCounts counts = promise_counts(tallies, id);
        // Leave out fencing if no run tested it. The report has a separate note for that case.
        if (counts.result() == PromiseResult::Held && counts[PromiseResult::Held] > 1 &&
            (id == PromiseId::NoLostGrant || !fencing_never_acted(counts)))
            parts.push_back(risk_text(tallies, id));
    }
    return joined(parts, "; ");
}

/// Names the other main promises, and those that a single scenario demands.
std::string further_promises(std::span<const Tally> tallies) {
    std::vector<PropertyId> ids = main_promise_ids();
    const std::size_t main = ids.size();
    if (tallies.size() == 1)
        for (const PropertyId id : tallies.front().demands().held)
            if (!std::ranges::contains(ids, id)) ids.push_back(id);
    std::vector<std::string> parts;
    bool has_excuses = false;
    for (std::size_t i = 0; i < ids.size(); ++i) {
        const Showing showing = showing_of(tallies, ids[i]);
        if (ids[i] == PropertyId::Belief1 || ids[i] == PropertyId::Grant1 || !showing.held())
            continue;
        if (ids[i] == PropertyId::Fence1 &&
            effects_of(tallies)[Effect::RunsWithAcceptedLateWrite] > 0)
            continue;
        parts.emplace_back(promise_words(ids[i]));
        if (i >= main) parts.back() += fmt::format(" ({})", properties::code_of(ids[i]));
        has_excuses = has_excuses || showing.has_excuses;
    }
    if (parts.empty()) return "";
    return (tallies.size() > 1 ? "in some scenarios: " : "") + joined(parts) +
           (has_excuses ? with_excuses : "");
}

std::string property_counts(std::span<const Tally> tallies) {
    std::size_t held = 0;
    std::size_t not_exercised = 0;
    for (const PropertyId id : properties::all_properties()) {
        const PropertyTally sum = sum_of(tallies, id);
        if (sum.held + sum.violated + sum.excused == 0) ++not_exercised;
        const auto conclusive = [id](const Tally& tally) { return tally.verdicts(id).judged; };
        if (showing_of(tallies, std::span(&id, 1), conclusive).held()) ++held;
    }
    std::string text = fmt::format("of all properties, {} held", held);
    if (not_exercised > 0) text += "; " + count_of(not_exercised, "was", "were") + " not exercised";
    return text;
}

/// Names the properties that held only in runs in which a violation would have been excused.
std::string unproven_text(std::span<const Tally> tallies) {
    const auto is_unproven = [&](PropertyId id) {
        const PropertyTally sum = sum_of(tallies, id);
        return sum.held > 0 && sum.judged + sum.violated + sum.excused == 0;
    };
    const auto count = std::ranges::count_if(properties::all_properties(), is_unproven);
    if (count == 0) return "";
    const auto main = std::ranges::find_if(main_promise_ids(), [&](PropertyId id) {
        return id != PropertyId::Belief1 && is_unproven(id);
    });
    return fmt::format(
        "a broken assumption leaves {} inconclusive{}",
        count_of(static_cast<std::uint64_t>(count), "more property", "more properties"),
        main == main_promise_ids().end() ? ""
                                         : fmt::format(", including \"{}\"", promise_words(*main)));
}

/// Tallies know an excuse only by its excuse_name(). Returns null for a name of a later version.
const properties::ExcuseRow* row_called(const std::string& name) {
    const auto excuse = properties::excuse_called(name.substr(0, name.find('(')));
    return excuse ? &row_of(*excuse) : nullptr;
}

}  // namespace

std::string subject_text(std::span<const scenario::Scenario> scenarios) {
    std::vector<std::string> parts;
    std::vector<std::string> models;
    for (const scenario::Scenario& scenario : scenarios) {
        const ServiceEntry* service = find_service(scenario.service);
        const std::string usual = service == nullptr ? "" : service->built_in_as;
        if (!scenario.workload.worker.empty())
            add_once(parts, "your worker " + text::printable(scenario.workload.worker));
        else if (usual.empty())
            add_once(parts, "the service " + text::printable(scenario.service));
        else if (const std::string_view own = rules_of(scenario.service).traits.subject;
                 !own.empty())
            add_once(parts, std::string(own));
        else
            add_once(models, usual);
    }
    if (models.size() > 2)
        parts.push_back(fmt::format("models of {} other locks", models.size()));
    else
        for (const std::string& model : models) parts.push_back("a model of " + model);
    return in_a_sentence(parts);
}

std::vector<scenario::Scenario> those_that_ran(std::span<const scenario::Scenario> scenarios,
                                               std::span<const Tally> tallies) {
    std::vector<scenario::Scenario> ran;
    for (std::size_t i = 0; i < std::min(scenarios.size(), tallies.size()); ++i)
        if (tallies[i].runs() > 0) ran.push_back(scenarios[i]);
    return ran;
}

std::string client_text(const scenario::Scenario& scenario) {
    return rules_of(scenario.service).client_text(scenario);
}

std::string subject_and_client(std::span<const scenario::Scenario> scenarios) {
    const std::string client = scenarios.size() == 1 ? client_text(scenarios.front()) : "";
    return subject_text(scenarios) + (client.empty() ? "" : ", with " + client);
}

std::vector<FiredFaults> fired_faults(std::span<const Tally> tallies) {
    std::vector<FiredFaults> all(fault_words.begin(), fault_words.end());
    for (const Tally& tally : tallies) {
        for (const auto& [kind, fault] : tally.faults())
            all[family_of(kind)].count += fault.started;
        for (const auto& [kind, count] : tally.without_effect())
            all[family_of(kind)].count -= count;
    }
    return all;
}

ResultLine faults_line(std::span<const Tally> tallies) {
    std::vector<std::string> parts;
    for (const auto& [one, many, count] : fired_faults(tallies))
        if (count > 0) parts.push_back(count_of(count, one, many));
    if (std::ranges::any_of(tallies, &Tally::has_adversary))
        parts.emplace_back("the adversary's moves");
    std::string text = parts.empty() ? "none" : joined(parts);
    // Whoever aims at the leader wants to know if no other server took over.
    const auto hit_leader = [](const Tally& tally) {
        return tally.roles().contains("leader") && tally.effects()[Effect::Runs] > 0 &&
               tally.marks().contains(std::string(to_string(Mark::LeaderElected)));
    };
    if (const std::uint64_t failovers = effects_of(tallies)[Effect::Failovers];
        failovers > 0 || std::ranges::any_of(tallies, hit_leader))
        text += "; " + count_of(failovers, "leader failover", "leader failovers");
    return {"faults", text};
}

ResultLine price_line(std::span<const Tally> tallies) {
    const Effects effects = effects_of(tallies);
    if (effects[Effect::Grants] == 0) return {};
    return {"cost",
            count_of(effects[Effect::LeasesLost], "holder was interrupted by the loss of its lock",
                     "holders were interrupted by the loss of their lock")};
}

std::vector<ResultLine> held_lines(std::span<const Tally> tallies) {
    std::vector<ResultLine> lines;
    for (std::string text : {two_promises(tallies), further_promises(tallies)})
        if (!text.empty())
            lines.push_back({lines.empty() ? "held" : "", std::move(text), text::Tone::Good});
    if (std::string text = risks_of_two_promises(tallies); !text.empty())
        lines.push_back({"", std::move(text), text::Tone::Good});
    lines.push_back({lines.empty() ? "held" : "", property_counts(tallies), text::Tone::Good});
    if (std::string text = unproven_text(tallies); !text.empty())
        lines.push_back({"note", std::move(text)});
    if (fencing_never_acted(promise_counts(tallies, PromiseId::ExclusionUnderFencing)))
        lines.push_back({"note", "no write came too late, so fencing had none to refuse"});
    for (ResultLine& line : not_checked_lines(tallies, false)) lines.push_back(std::move(line));
    return lines;
}

std::vector<ResultLine> not_checked_lines(std::span<const Tally> tallies, bool are_routine) {
    using enum properties::ExcuseId;
    std::map<properties::ExcuseId, std::vector<std::string>> codes;
    for (const PropertyId id : properties::all_properties()) {
        const PropertyTally sum = sum_of(tallies, id);
        if (!sum.not_judged || sum.held + sum.violated + sum.excused > 0) continue;
        const properties::ExcuseId why = *sum.not_judged;
        if (are_routine == (why == NotReported || why == OwnWorker || why == LeftOut))
            codes[why].emplace_back(properties::code_of(id));
    }
    std::vector<ResultLine> lines;
    lines.reserve(codes.size());
    for (const auto& [why, ids] : codes)
        lines.push_back({"note", fmt::format("{} {} not apply: {}", in_a_sentence(ids),
                                             ids.size() == 1 ? "does" : "do", row_of(why).reason)});
    return lines;
}

ResultLine excused_line(std::span<const Tally> tallies) {
    constexpr std::size_t named = 3;
    std::vector<std::string> parts;
    std::vector<std::string> others;
    std::ptrdiff_t of_exclusion = 0;  // these come first among the others
    std::vector<std::string> reasons;
    for (const PropertyId id : properties::all_properties()) {
        PropertyTally sum = sum_of(tallies, id);
        for (const auto& [name, count] : sum.excused_by) {
            const properties::ExcuseRow* row = row_called(name);
            // Tight settings are among the doubts.
            if (row != nullptr && row->kind == properties::ExcuseKind::TightSettings)
                sum.excused -= count;
            else
                add_once(reasons, row != nullptr ? std::string(row->reason) : name);
        }
        if (sum.excused == 0) continue;
        const std::string runs = count_of(sum.excused, "run", "runs");
        if (id == PropertyId::Grant1)
            parts.push_back("lost grant in " + runs);
        else if (id == PropertyId::Belief1)
            parts.push_back("two clients believed they held the lock in " + runs);
        else if (id == PropertyId::Fence2)
            parts.push_back("lost update in " + runs);
        else if (id == PropertyId::Lock1 || id == PropertyId::Lock2 || id == PropertyId::Fence1)
            others.emplace(others.begin() + of_exclusion++, properties::code_of(id));
        else
            others.emplace_back(properties::code_of(id));
    }
    if (const std::size_t all = others.size(); all > named + 1) {
        others.resize(named);
        others.push_back(fmt::format("{} more", all - named));
    }
    if (!others.empty()) parts.push_back("violations of " + in_a_sentence(others));
    if (parts.empty()) return {};
    return {"excused",
            fmt::format("{}, but only after {}", joined(parts), in_a_sentence(reasons, "or")),
            text::Tone::Warn};
}

ResultLine losses_line(std::span<const Tally> tallies) {
    std::uint64_t runs = 0;
    std::uint64_t with_losses = 0;
    for (const Tally& tally : tallies) {
        runs += tally.runs();
        with_losses += tally.runs_with_mark(to_string(Mark::HealthyHolderLost));
    }
    // A lock that ended too early is no cost of safety. Its promise has its own line.
    const PropertyTally early = sum_of(tallies, PropertyId::Lock3);
    if (with_losses == 0 || early.violated > 0) return {};
    return {"cost",
            fmt::format("a healthy holder's lock ended in {} of {}. That is safe, and a failure "
                        "only with workload.must_survive = true",
                        text::grouped(with_losses), count_of(runs, "run", "runs")),
            text::Tone::Warn};
}

ResultLine intended_line(std::span<const Tally> tallies) {
    constexpr std::size_t named = 3;
    std::vector<std::string> scenarios;
    std::vector<std::string> harms;
    for (const Tally& tally : tallies) {
        if (tally.intended_runs() == 0) continue;
        scenarios.push_back(tally.scenario());
        for (const PropertyId id : tally.demands().violated)
            if (tally.verdicts(id).violated > 0)
                add_once(harms, failure_name(id, tally.verdicts(id).first_kind));
    }
    if (scenarios.empty()) return {};
    if (harms.size() > named) harms = {harms.front(), "more"};
    return {"violated",
            fmt::format("on purpose in {}: {}",
                        scenarios.size() > named ? fmt::format("{} scenarios", scenarios.size())
                                                 : in_a_sentence(scenarios),
                        in_a_sentence(harms)),
            text::Tone::Warn};
}

}  // namespace lockstep::harness
