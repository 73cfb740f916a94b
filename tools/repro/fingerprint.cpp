#include "tools/repro/fingerprint.hpp"

#include "harness/verdict/crash_kind.hpp"
#include "harness/verdict/promises.hpp"
#include "properties/facts/excuses.hpp"
#include "tools/repro/migrations/fingerprints.hpp"

#include <algorithm>
#include <cstddef>

namespace lockstep::harness {
namespace {

using properties::Verdict;

/// Replaces the property's code if the run crashed or got stuck. No property has this code.
constexpr std::string_view bad_end = "end";

bool covers_kind(const Fingerprint& named, const std::string& found) {
    return (named.property ? named.kind == found : is_same_crash(named.kind, found)) ||
           was_split_into(named.property, named.kind, found);
}

bool is_kind(std::string_view text) {
    return !text.empty() && !text.starts_with('-') && !text.ends_with('-') &&
           text.find("--") == text.npos &&
           text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == text.npos;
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

Fingerprint fingerprint_of(const Outcome& outcome, const properties::Violation& violation) {
    if (!violation.kind.empty()) return {violation.id, violation.kind};
    return {violation.id, stable_kind(violation.id, kind_from_words(outcome, violation.evidence))};
}

std::vector<Fingerprint> fingerprints(const Outcome& outcome) {
    std::vector<Fingerprint> all;
    if (outcome.end == End::Stuck) all.push_back({std::nullopt, stuck_kind(outcome.end_detail)});
    if (outcome.end == End::Crashed) all.push_back({std::nullopt, crash_kind(outcome.end_detail)});
    std::vector<const properties::Violation*> violations;
    for (const auto& report : outcome.reports)
        if (report.verdict == Verdict::Violated && report.first && !report.first->gives_way)
            violations.push_back(&*report.first);
    std::stable_sort(violations.begin(), violations.end(), [](const auto* a, const auto* b) {
        return a->at != b->at ? a->at < b->at : a->ordinal < b->ordinal;
    });
    for (const auto* violation : violations) all.push_back(fingerprint_of(outcome, *violation));
    return all;
}

std::vector<Fingerprint> doubtful_fingerprints(const Outcome& outcome) {
    std::vector<Fingerprint> all;
    for (const auto& report : outcome.reports)
        if (doubt_about(report) != nullptr) all.push_back(fingerprint_of(outcome, *report.first));
    return all;
}

std::string first_doubt_text(const Outcome& outcome) {
    const Tally tally = tally_of_run(outcome, {});
    return tally.doubtful().empty() ? "" : doubt_text(tally.doubtful().front(), tally);
}

std::optional<sim::SimTime> failed_at(const Outcome& outcome, const Fingerprint& why,
                                      bool with_excused) {
    if (outcome.end == End::OutOfTime) return std::nullopt;
    const bool ended_badly = outcome.end == End::Stuck || outcome.end == End::Crashed;
    if (ended_badly != !why.property) return std::nullopt;
    if (ended_badly) {
        if (!covers_kind(why, fingerprints(outcome).front().kind)) return std::nullopt;
        return sim::SimTime{} + outcome.simulated;
    }
    return violated_at(outcome, why, with_excused);
}

std::optional<sim::SimTime> violated_at(const Outcome& outcome, const Fingerprint& why,
                                        bool with_excused) {
    if (outcome.end == End::OutOfTime) return std::nullopt;
    for (const auto& report : outcome.reports)
        if (report.id == why.property && report.first &&
            (report.verdict == Verdict::Violated || with_excused) &&
            covers_kind(why, fingerprint_of(outcome, *report.first).kind))
            return report.first->at;
    return std::nullopt;
}

const properties::Violation* violation_of(const Outcome& outcome, const Fingerprint& why) {
    for (const auto& report : outcome.reports)
        if (why.property == report.id && report.first) return &*report.first;
    return nullptr;
}

}  // namespace lockstep::harness
