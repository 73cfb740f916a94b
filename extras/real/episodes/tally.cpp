#include "extras/real/episodes/tally.hpp"

#include <algorithm>

namespace lockstep::real {

RunRow Tally::count(std::uint64_t number, const Played& played) {
    const EpisodeResult& result = played.result;
    processor = processor + played.processor;
    lacks.insert(result.lacks.begin(), result.lacks.end());
    RunRow row{number};
    if (!played.has_verdict()) {
        row.result = played.timed_out ? "timed-out" : "error";
        if (error.empty()) error = result.error;
        return row;
    }
    row.result = played.failed() ? result.kind : std::string(name_of(result.verdict.outcome));
    row.digest = result.digest;
    row.repeats = played.repeats;
    row.simulated = result.simulated;
    for (const harness::FaultCount& count : result.faults) {
        row.faults += count.started;
        harness::FaultCount& sum = faults[count.kind];
        sum.planned += count.planned;
        sum.started += count.started;
        sum.missed += count.missed;
    }
    if (server.empty()) server = result.version;
    if (result.verdict.outcome == Outcome::DidNotHit) ++did_not_hit[result.verdict.text];
    return row;
}

std::uint64_t Tally::failed() const {
    std::uint64_t count = 0;
    for (const Finding& finding : findings)
        if (!finding.is_expected) count += finding.runs.size();
    return count;
}

std::string Tally::processor_text() const {
    return processor < seconds(10) ? rough_text(processor) : text::long_span_text(processor);
}

Finding* add_failure(std::vector<Finding>& findings, std::uint64_t number, const Played& played,
                     const std::string& group) {
    auto finding = std::ranges::find_if(findings, [&](const Finding& one) {
        return one.kind == played.result.kind && one.group == group;
    });
    if (finding == findings.end()) finding = findings.insert(finding, Finding());
    finding->runs.push_back(number);
    // An example that repeats is worth more than an earlier one that does not.
    if (finding->runs.size() > 1 && (finding->played.repeats != false || played.repeats == false))
        return nullptr;
    finding->kind = played.result.kind;
    finding->group = group;
    finding->run = number;
    finding->played = played;
    return &*finding;
}

}  // namespace lockstep::real
