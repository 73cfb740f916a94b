#include "harness/explore/summary.hpp"

#include "harness/result/effects.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "properties/facts/excuses.hpp"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

namespace lockstep::harness {
namespace {

using properties::Need;
using properties::Report;
using properties::Violation;

constexpr std::size_t process_kinds = 3;
constexpr std::size_t ends = 5;
constexpr std::size_t weaknesses = static_cast<std::size_t>(Weakness::EarlyOutage) + 1;

bool was_reached(const MarkCount& mark) {
    return mark.reached > 0;
}

template <class E>
void put_enumerator(Writer& out, E value) {
    out.u8(static_cast<std::uint8_t>(value));
}

void put(Writer& out, const Need& need) {
    put_enumerator(out, need.assumption);
    put_enumerator(out, need.kind);
}

Need get_need(Reader& in) {
    return {.assumption = in.enumerator<sim::Assumption>(256),
            .kind = in.enumerator<sim::ProcessKind>(process_kinds)};
}

void put(Writer& out, std::optional<properties::ExcuseId> excuse) {
    out.text(excuse ? row_of(*excuse).name : "");
}

std::optional<properties::ExcuseId> get_excuse(Reader& in) {
    const std::string name(in.text());
    const auto excuse = properties::excuse_called(name);
    if (!excuse && !name.empty()) in.fail();
    return excuse;
}

void put(Writer& out, const Violation& violation) {
    put_property(out, violation.id);
    out.i64(violation.at.ns);
    out.varint(violation.ordinal);
    out.text(violation.evidence);
    out.text(violation.kind);
    out.boolean(violation.excused_by.has_value());
    if (violation.excused_by) put(out, *violation.excused_by);
    put(out, violation.excuse);
    out.boolean(violation.gives_way);
}

Violation get_violation(Reader& in, ResultsLayout layout) {
    Violation violation{};
    violation.id = get_property(in, layout);
    violation.at = sim::SimTime{in.i64()};
    violation.ordinal = in.varint();
    violation.evidence = in.text();
    if (layout >= ResultsLayout::Third) violation.kind = in.text();
    if (in.boolean()) violation.excused_by = get_need(in);
    if (layout >= ResultsLayout::Eighth) {
        violation.excuse = get_excuse(in);
        violation.gives_way = in.boolean();
    }
    return violation;
}

void put(Writer& out, const Report& report) {
    put_property(out, report.id);
    put_enumerator<properties::Verdict>(out, report.verdict);
    out.varint(report.violations);
    out.varint(report.checks);
    out.boolean(report.excusable);
    out.varint(report.needs.size());
    for (const Need& need : report.needs) put(out, need);
    out.boolean(report.forgone);
    put(out, report.not_judged);
    out.boolean(report.first.has_value());
    if (!report.first) return;
    put(out, *report.first);
    const auto kinds = failing_kinds(report);
    out.varint(kinds.empty() ? 0 : kinds.size() - 1);
    for (std::size_t i = 1; i < kinds.size(); ++i) put(out, *kinds[i]);
}

Report get_report(Reader& in, ResultsLayout layout) {
    Report report{};
    report.id = get_property(in, layout);
    read_stored_verdict(in, report);
    report.violations = in.varint();
    report.checks = in.varint();
    report.excusable = in.boolean();
    for (auto n = in.count(); n > 0 && !in.failed(); --n) report.needs.push_back(get_need(in));
    if (layout >= ResultsLayout::Eighth) {
        report.forgone = in.boolean();
        report.not_judged = get_excuse(in);
    }
    if (!in.boolean()) return report;
    report.first = get_violation(in, layout);
    if (layout >= ResultsLayout::Ninth)
        for (auto n = in.count(); n > 0 && !in.failed(); --n)
            report.others.push_back(get_violation(in, layout));
    return report;
}

void put(Writer& out, const Exercise& exercise) {
    const bool usual = exercise == Exercise{};
    out.boolean(usual);
    if (usual) return;
    out.boolean(exercise.no_grant);
    out.boolean(exercise.no_work);
    out.duration(exercise.idle);
    out.i64(exercise.idle_from.ns);
    put_enumerator(out, exercise.weakness);
    out.duration(exercise.found);
    out.duration(exercise.needed);
}

Exercise get_exercise(Reader& in) {
    Exercise exercise;
    if (in.boolean()) return exercise;
    exercise.no_grant = in.boolean();
    exercise.no_work = in.boolean();
    exercise.idle = in.duration();
    exercise.idle_from = sim::SimTime{in.i64()};
    exercise.weakness = in.enumerator<Weakness>(weaknesses);
    exercise.found = in.duration();
    exercise.needed = in.duration();
    return exercise;
}

/// Writes each used bucket as the number of empty buckets before it, and its count.
void put(Writer& out, const Latencies& latencies) {
    const auto& counts = latencies.counts;
    out.varint(counts.size() - static_cast<std::size_t>(std::ranges::count(counts, 0U)));
    std::size_t next = 0;
    for (std::size_t bucket = 0; bucket < counts.size(); ++bucket) {
        if (counts[bucket] == 0) continue;
        out.varint(bucket - next);
        out.varint(counts[bucket]);
        next = bucket + 1;
    }
}

Latencies get_latencies(Reader& in) {
    Latencies latencies;
    for (auto n = in.count(); n > 0; --n) {
        const std::uint64_t empty = in.varint();
        if (empty >= Latencies::buckets - latencies.counts.size()) in.fail();
        if (in.failed()) break;
        latencies.counts.resize(latencies.counts.size() + empty);
        latencies.counts.push_back(in.varint());
    }
    return latencies;
}

void put(Writer& out, const Figures& figures) {
    out.boolean(figures.runs > 0);
    if (figures.runs == 0) return;
    out.duration(figures.measured);
    out.varint(figures.messages);
    put(out, figures.acquires);
    out.varint(figures.not_granted);
    out.varint(figures.still_waiting);
    out.varint(figures.longest_queue);
    out.duration(figures.without_service.length);
    out.duration(figures.without_service.from);
    out.boolean(figures.without_work.has_value());
    if (!figures.without_work) return;
    out.duration(figures.without_work->length);
    out.duration(figures.without_work->from);
}

Figures get_figures(Reader& in, std::uint64_t seed, ResultsLayout layout) {
    Figures figures;
    if (!in.boolean()) return figures;
    figures.runs = 1;
    figures.measured = in.duration();
    figures.messages = in.varint();
    figures.acquires = get_latencies(in);
    figures.not_granted = in.varint();
    figures.still_waiting = in.varint();
    figures.longest_queue = in.varint();
    figures.without_service.length = in.duration();
    figures.without_service.from = in.duration();
    figures.without_service.seed = seed;
    if (layout < ResultsLayout::Eighth || !in.boolean()) return figures;
    const Duration length = in.duration();
    figures.without_work = {length, in.duration(), seed};
    return figures;
}

void put(Writer& out, const std::vector<FaultCount>& faults) {
    out.varint(faults.size());
    for (const auto& fault : faults) {
        out.text(fault.kind);
        out.varint(fault.planned);
        out.varint(fault.started);
        out.varint(fault.missed);
    }
}

std::vector<FaultCount> get_faults(Reader& in) {
    std::vector<FaultCount> faults;
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        faults.push_back({.kind = in.text(),
                          .planned = in.varint(),
                          .started = in.varint(),
                          .missed = in.varint()});
    return faults;
}

void put_effects(Writer& out, const RunResult& outcome) {
    out.varint(outcome.effects.counts.size());
    for (const std::uint64_t count : outcome.effects.counts) out.varint(count);
    out.varint(outcome.takeovers.size());
    for (const Duration takeover : outcome.takeovers) out.duration(takeover);
    put(out, outcome.written_faults);
}

void get_effects(Reader& in, Outcome& outcome) {
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        outcome.effects.counts.push_back(in.varint());
    if (outcome.effects.counts.size() > effect_count) in.fail();
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        outcome.takeovers.push_back(in.duration());
    outcome.written_faults = get_faults(in);
}

void put_breaks(Writer& out, const std::vector<AssumptionBreak>& breaks) {
    out.varint(breaks.size());
    for (const AssumptionBreak& one : breaks) {
        put_enumerator(out, one.assumption);
        out.u32(one.fault);
        out.boolean(one.is_listed);
    }
}

std::vector<AssumptionBreak> get_breaks(Reader& in) {
    std::vector<AssumptionBreak> breaks;
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        breaks.push_back({in.enumerator<sim::Assumption>(256), in.u32(), in.boolean()});
    return breaks;
}

/// A run of an earlier release has not exercised the properties that were added later.
void add_missing_reports(std::vector<Report>& reports) {
    if (reports.empty()) return;  // the run crashed
    std::vector<Report> all(properties::property_count);
    for (const auto id : properties::all_properties()) all[static_cast<std::size_t>(id)].id = id;
    for (const Report& report : reports) all[static_cast<std::size_t>(report.id)] = report;
    reports = std::move(all);
}

void migrate_to_ninth(Reader& in, RunResult& result) {
    constexpr std::string_view stray_words = "crashed only after other runs: ";
    if (result.end == End::Finished && result.end_detail.starts_with(stray_words))
        result.stray_crash = std::exchange(result.end_detail, "").substr(stray_words.size());
    result.is_of_adversary = result.steps > 0 && result.events == 0;
    while (!in.done() && !in.failed()) in.i64();  // numbers that no reader has used
}

/// Up to layout 9, a mark named each request of a worker that no checker could judge.
void migrate_to_tenth(RunResult& result) {
    constexpr std::string_view unjudged = "not judged: ";
    for (const MarkCount& mark : result.marks)
        if (mark.mark.starts_with(unjudged))
            result.raised.push_back(
                {DemandKind::Unchecked, mark.mark,
                 "mutual exclusion is inconclusive: " + mark.mark.substr(unjudged.size())});
}

}  // namespace

void encode_summary(const RunResult& outcome, Writer& out) {
    out.u64(outcome.seed);
    put_enumerator(out, outcome.end);
    out.text(outcome.end_detail);
    out.u64(outcome.digest);
    out.varint(outcome.steps);
    out.varint(outcome.events);
    out.varint(outcome.messages);
    out.duration(outcome.simulated);
    out.varint(outcome.reports.size());
    for (const auto& report : outcome.reports) put(out, report);
    // Omit marks that were not reached. Most runs reach few marks, and an exploration stores a
    // summary of each run.
    out.varint(static_cast<std::uint64_t>(std::ranges::count_if(outcome.marks, was_reached)));
    for (const auto& mark : outcome.marks) {
        if (!was_reached(mark)) continue;
        out.text(mark.mark);
        out.varint(mark.reached);
    }
    put(out, outcome.faults);
    out.varint(outcome.roles.size());
    for (const auto& role : outcome.roles) {
        out.text(role.role);
        out.varint(role.hits);
    }
    out.varint(outcome.triggers.waited);
    out.varint(outcome.triggers.met);
    out.varint(outcome.checkpoints.size());
    for (const std::uint64_t checkpoint : outcome.checkpoints) out.u64(checkpoint);
    put(out, outcome.exercise);
    put(out, outcome.figures);
    put_effects(out, outcome);
    put_breaks(out, outcome.breaks);
    out.text(outcome.stray_crash);
    out.boolean(outcome.is_of_adversary);
    for (const FaultCount& fault : outcome.written_faults) out.varint(fault.successors);
    put_demands(out, outcome.raised);
    out.varint(outcome.shown.size());
    for (const std::string& subject : outcome.shown) out.text(subject);
}

bool decode_summary(std::span<const std::byte> bytes, Outcome& outcome, ResultsLayout layout) {
    Reader in(bytes);
    outcome = Outcome();
    outcome.seed = in.u64();
    outcome.end = in.enumerator<End>(ends);
    outcome.end_detail = in.text();
    outcome.digest = in.u64();
    outcome.steps = in.varint();
    outcome.events = in.varint();
    outcome.messages = in.varint();
    outcome.simulated = in.duration();
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        outcome.reports.push_back(get_report(in, layout));
    if (layout < current_layout) add_missing_reports(outcome.reports);
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        outcome.marks.push_back({.mark = in.text(), .reached = in.varint()});
    outcome.faults = get_faults(in);
    for (auto n = in.count(); n > 0 && !in.failed(); --n)
        outcome.roles.push_back({.role = in.text(), .hits = in.varint()});
    outcome.triggers.waited = in.varint();
    outcome.triggers.met = in.varint();
    for (auto n = in.count(); n > 0 && !in.failed(); --n) outcome.checkpoints.push_back(in.u64());
    if (layout >= ResultsLayout::Third) outcome.exercise = get_exercise(in);
    if (layout >= ResultsLayout::Fifth) outcome.figures = get_figures(in, outcome.seed, layout);
    if (layout >= ResultsLayout::Sixth) get_effects(in, outcome);
    if (layout < ResultsLayout::Tenth) migrate_to_tenth(outcome);
    if (layout < ResultsLayout::Ninth) {
        migrate_to_ninth(in, outcome);
        return in.done();
    }
    outcome.breaks = get_breaks(in);
    outcome.stray_crash = in.text();
    outcome.is_of_adversary = in.boolean();
    if (layout < ResultsLayout::Tenth) return in.done();
    for (FaultCount& fault : outcome.written_faults) fault.successors = in.varint();
    outcome.raised = get_demands(in);
    for (auto n = in.count(); n > 0 && !in.failed(); --n) outcome.shown.push_back(in.text());
    return in.done();
}

}  // namespace lockstep::harness
