#include "tools/repro/fingerprint.hpp"

#include "harness/verdict/crash_kind.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/promises.hpp"
#include "properties/facts/excuses.hpp"
#include "tools/repro/migrations/fingerprints.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace lockstep::repro {
namespace {

/// Replaces the property's code if the run crashed or got stuck. No property has this code.
constexpr std::string_view bad_end = "end";

bool covers_kind(const Fingerprint& named, const std::string& found) {
    return (named.property ? named.kind == found : harness::is_same_crash(named.kind, found)) ||
           was_split_into(named.property, named.kind, found);
}

bool is_kind(std::string_view text) {
    return !text.empty() && !text.starts_with('-') && !text.ends_with('-') &&
           !text.contains("--") &&
           text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == text.npos;
}

/// Adds each kind of the violations that do, or do not, give way. The first violations of all
/// properties come before their other kinds.
void add_fingerprints(const harness::Outcome& outcome, bool giving_way,
                      std::vector<Fingerprint>& all) {
    std::vector<std::pair<bool, const properties::Violation*>> violations;
    for (const auto& report : outcome.reports)
        for (const properties::Violation* violation : harness::failing_kinds(report))
            if (violation->gives_way == giving_way)
                violations.emplace_back(violation != &*report.first, violation);
    std::ranges::stable_sort(violations, {}, [](const auto& one) {
        return std::tuple(one.first, one.second->at, one.second->ordinal);
    });
    for (const auto& one : violations) all.push_back(fingerprint_of(outcome, *one.second));
}

/// Returns the violation that stands for this kind in the report, or null.
const properties::Violation* find_kind(const harness::Outcome& outcome,
                                       const properties::Report& report, const Fingerprint& why,
                                       bool with_excused) {
    if (report.id != why.property || !report.first) return nullptr;
    auto candidates = harness::failing_kinds(report);
    if (with_excused) candidates.push_back(&*report.first);
    for (const properties::Violation* violation : candidates)
        if (covers_kind(why, fingerprint_of(outcome, *violation).kind)) return violation;
    return nullptr;
}

}  // namespace

bool covers(const Fingerprint& named, const Fingerprint& found) {
    return named.property == found.property && covers_kind(named, found.kind) &&
           (!named.cause || named.cause == found.cause);
}

std::string to_string(const Fingerprint& fingerprint) {
    const std::string_view code =
        fingerprint.property ? properties::code_of(*fingerprint.property) : bad_end;
    const std::string text = std::string(code) + "/" + fingerprint.kind;
    return fingerprint.cause ? text + "/" + to_string(*fingerprint.cause) : text;
}

std::optional<Fingerprint> parse_fingerprint(std::string_view text) {
    const auto slash = text.find('/');
    if (slash == text.npos) return std::nullopt;
    const std::string_view code = text.substr(0, slash);
    std::string_view kind = text.substr(slash + 1);
    std::optional<Cause> cause;
    if (const auto end = kind.find('/'); end != kind.npos) {
        cause = parse_cause(kind.substr(end + 1));
        if (!cause) return std::nullopt;
        kind = kind.substr(0, end);
    }
    Fingerprint fingerprint{properties::property_of(code), std::string(kind), cause};
    if (!is_kind(kind) || (!fingerprint.property && code != bad_end)) return std::nullopt;
    if (fingerprint.property) fingerprint.kind = stable_kind(*fingerprint.property, kind);
    return fingerprint;
}

Fingerprint fingerprint_of(const harness::Outcome& outcome,
                           const properties::Violation& violation) {
    if (!violation.kind.empty()) return {violation.id, violation.kind};
    return {violation.id, stable_kind(violation.id, kind_from_words(outcome, violation.evidence))};
}

std::vector<Fingerprint> fingerprints(const harness::Outcome& outcome) {
    std::vector<Fingerprint> all;
    if (outcome.end == harness::End::Stuck)
        all.push_back({std::nullopt, harness::stuck_kind(outcome.end_detail)});
    if (outcome.end == harness::End::Crashed)
        all.push_back({std::nullopt, harness::crash_kind(outcome.end_detail)});
    add_fingerprints(outcome, false, all);
    return all;
}

std::vector<Fingerprint> all_fingerprints(const harness::Outcome& outcome) {
    std::vector<Fingerprint> all = fingerprints(outcome);
    add_fingerprints(outcome, true, all);
    return all;
}

std::vector<Fingerprint> doubtful_fingerprints(const harness::Outcome& outcome) {
    std::vector<Fingerprint> all;
    for (const auto& report : outcome.reports)
        if (doubt_about(report) != nullptr) all.push_back(fingerprint_of(outcome, *report.first));
    return all;
}

std::string first_doubt_text(const harness::Outcome& outcome) {
    const harness::Tally tally = harness::tally_of_run(outcome, {});
    return tally.doubtful().empty() ? "" : harness::doubt_text(tally.doubtful().front(), tally);
}

std::optional<sim::SimTime> failed_at(const harness::Outcome& outcome, const Fingerprint& why,
                                      bool with_excused) {
    if (outcome.end == harness::End::OutOfTime) return std::nullopt;
    const bool ended_badly =
        outcome.end == harness::End::Stuck || outcome.end == harness::End::Crashed;
    if (ended_badly != !why.property) return std::nullopt;
    if (ended_badly) {
        if (!covers_kind(why, fingerprints(outcome).front().kind)) return std::nullopt;
        return sim::SimTime{} + outcome.simulated;
    }
    return violated_at(outcome, why, with_excused);
}

std::optional<sim::SimTime> violated_at(const harness::Outcome& outcome, const Fingerprint& why,
                                        bool with_excused) {
    if (outcome.end == harness::End::OutOfTime) return std::nullopt;
    for (const auto& report : outcome.reports)
        if (const auto* violation = find_kind(outcome, report, why, with_excused))
            return violation->at;
    return std::nullopt;
}

const properties::Violation* violation_of(const harness::Outcome& outcome, const Fingerprint& why) {
    for (const auto& report : outcome.reports) {
        if (const auto* violation = find_kind(outcome, report, why, true)) return violation;
        if (why.property == report.id && report.first) return &*report.first;
    }
    return nullptr;
}

}  // namespace lockstep::repro
