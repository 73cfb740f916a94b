#include "harness/verdict/promises.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/meters/marks.hpp"
#include "harness/result/effects.hpp"
#include "properties/facts/named_promises.hpp"
#include "support/text/lists.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <span>

namespace lockstep::harness {
namespace {

using properties::PropertyId;

/// What must happen in a run before a promise means anything.
struct PromiseRisk {
    std::string_view words;
    bool (*arose)(const Outcome&) = nullptr;
};

constexpr PromiseRisk risk_of_rivals{"two workers that want the same lock", had_rivals};
// The first of them may get the lock at once.
constexpr PromiseRisk risk_of_queue{
    "three workers that wait for one lock",
    [](const Outcome& outcome) { return outcome.figures.longest_queue >= 3; }};
constexpr PromiseRisk risk_of_late_write{
    "a write that arrives after a newer token",
    [](const Outcome& outcome) { return run_reached(outcome, Mark::StaleWriteRefused); }};
constexpr PromiseRisk risk_of_minority{
    "a leader that loses its majority", [](const Outcome& outcome) {
        return run_reached(outcome, Mark::QuorumLost) ||
               run_reached(outcome, Mark::RenewalAtDeposedLeader);
    }};
// In stored results without figures, the power cuts at the end of each run reached marks.
constexpr PromiseRisk risk_of_outage{
    "a new leader or a restart of a server", [](const Outcome& outcome) {
        return run_reached(outcome, Mark::LeaderChanged) ||
               (outcome.figures.runs > 0 && run_reached(outcome, Mark::ServerRestarted));
    }};

PromiseRisk risk_to(PropertyId id) {
    using enum PropertyId;
    switch (id) {
        case Belief1:
        case Fence2:
            return risk_of_rivals;
        case Fence1:
            return risk_of_late_write;
        case Wake1:
            return risk_of_queue;
        case Quorum1:
            return risk_of_minority;
        case Avail1:
            return risk_of_outage;
        default:
            return {};
    }
}

/// Leaves out exclusion under fencing, because no single property stands for it.
std::span<const properties::NamedPromise> main_promises() {
    return properties::named_promises().subspan(1);
}

/// Leaves out the runs in which one part of the promise could not have failed.
std::uint64_t runs_that_checked(const Tally& tally, properties::PromiseId id) {
    if (!std::ranges::contains(counted_promises, id)) return tally.runs();
    const PromiseCounts& counts = tally.promise(id);
    return tally.runs() - counts[PromiseResult::WouldBeExcused] - counts[PromiseResult::Unchecked];
}

bool is_spoilt(const Tally& tally, const properties::NamedPromise& promise) {
    const auto broke = [&](PropertyId id) { return runs_that_broke(tally, id) > 0; };
    if (promise.shown_by == PropertyId::Fence1 &&
        tally.effects()[Effect::RunsWithAcceptedLateWrite] > 0)
        return true;
    return std::ranges::any_of(promise.parts, broke) ||
           std::ranges::any_of(promise.spoilt_by, broke);
}

}  // namespace

bool had_rivals(const Outcome& outcome) {
    // The stored results of earlier releases have only the weakness.
    return outcome.figures.runs > 0 && outcome.exercise.weakness != Weakness::NoRival &&
           outcome.effects[Effect::RunsWithoutRival] == 0;
}

bool shows_promise(const Outcome& outcome, const properties::Report& report) {
    if (outcome.end != End::Finished || report.verdict != properties::Verdict::Held ||
        report.excusable)
        return false;
    // A store that fences only writes keeps FENCE-1, although it accepts a write after a newer
    // read.
    if (report.id == PropertyId::Fence1 && outcome.effects[Effect::RunsWithAcceptedLateWrite] > 0)
        return false;
    const PromiseRisk risk = risk_to(report.id);
    return risk.arose == nullptr || risk.arose(outcome);
}

const std::vector<PropertyId>& main_promise_ids() {
    static const auto ids = mapped(main_promises(), &properties::NamedPromise::shown_by);
    return ids;
}

std::string_view promise_words(PropertyId id) {
    const auto all = main_promises();
    const auto promise = std::ranges::find(all, id, &properties::NamedPromise::shown_by);
    return promise == all.end() ? properties::describe(id).name : promise->words;
}

std::vector<HeldPromise> held_promises(const Tally& tally) {
    std::vector<HeldPromise> held;
    const auto add = [&](PropertyId id, std::string_view words, std::uint64_t most) {
        const std::uint64_t runs = std::min(tally.verdicts(id).shown, most);
        if (runs > 0 && runs_that_broke(tally, id) == 0 &&
            !std::ranges::contains(held, id, &HeldPromise::id))
            held.push_back({id, words, runs});
    };
    for (const properties::NamedPromise& promise : main_promises())
        if (!is_spoilt(tally, promise))
            add(promise.shown_by, promise.words, runs_that_checked(tally, promise.id));
    for (const PropertyId id : tally.demands().held)
        add(id, properties::describe(id).name, tally.runs());
    return held;
}

std::string held_text(const Tally& tally) {
    std::vector<std::string> parts;
    for (const auto& [id, words, runs] : held_promises(tally)) {
        std::string note(properties::code_of(id));
        const std::string count = text::counted(runs, "run");
        // If the table of properties shows a higher count, say which runs are counted here.
        const std::string_view risk = runs < tally.verdicts(id).held ? risk_to(id).words : "";
        if (runs < tally.runs())
            note += risk.empty() ? ", exercised in " + count
                                 : fmt::format(", in {} with {}", count, risk);
        parts.push_back(fmt::format("{} ({})", words, note));
    }
    return joined(parts);
}

std::uint64_t runs_that_broke(const Tally& tally, PropertyId id) {
    return tally.verdicts(id).violated + tally.verdicts(id).excused;
}

std::string why_not_held(const Tally& tally, PropertyId id) {
    const PropertyTally& verdicts = tally.verdicts(id);
    if (verdicts.violated > 0) return "it was violated, as another [[expect]] intends";
    if (verdicts.excused > 0) return "it was violated, although with an excuse";
    if (verdicts.held > 0 && verdicts.judged == 0) return "a fault broke one of its assumptions";
    if (verdicts.judged == 0 || risk_to(id).arose == nullptr) return "it was not exercised";
    return fmt::format("it was not exercised: that needs {}", risk_to(id).words);
}

Tally tally_of_run(const Outcome& outcome, const Demands& demands) {
    Tally tally("", demands);
    tally.add(outcome);
    return tally;
}

}  // namespace lockstep::harness
