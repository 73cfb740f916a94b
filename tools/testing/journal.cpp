#include "tools/testing/journal.hpp"

#include "core/base/hash.hpp"

#include <span>
#include <utility>

namespace lockstep::own {

Note Journal::note(sim::ProcessId process, std::string text) {
    world_.fold(hash_bytes(std::as_bytes(std::span(text))));
    recorder_.note(process, text);
    return {now(), process, std::move(text)};
}

void Journal::object(std::string kind, std::string harm, harness::WorkerFailure failure) {
    LOCKSTEP_ASSERT(!failure.notes.empty(), "{} has no story", kind);
    Verdict& verdict = verdicts_[failure.id];
    if (verdict.violations++ > 0) return;
    verdict.first = properties::Violation{failure.id,      now(),        recorder_.events(),
                                          std::move(harm), std::nullopt, std::move(kind)};
    verdict.failure = std::move(failure);
}

void Journal::report(harness::Outcome& outcome) const {
    using enum properties::Verdict;
    for (const auto& [id, verdict] : verdicts_) {
        properties::Report& report = outcome.reports.at(static_cast<std::size_t>(id));
        if (report.verdict == Violated) continue;  // a user's service has its own promises, too
        report = {
            id, verdict.first ? Violated : Held, verdict.first, verdict.violations, verdict.checks,
            {}};
        if (verdict.first) outcome.worker_failures.push_back(verdict.failure);
    }
}

}  // namespace lockstep::own
