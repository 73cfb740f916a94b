#include "harness/meters/findings.hpp"

#include "scenarios/world/early_warnings.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <utility>

namespace lockstep::harness {

void add_findings(const world::Recorder& recorder, std::vector<properties::Report>& reports) {
    using properties::PropertyId;
    using properties::Verdict;
    constexpr std::array judged{std::pair(world::Judge::Audits, PropertyId::Audit1),
                                std::pair(world::Judge::Http, PropertyId::Http1),
                                std::pair(world::Judge::Own, PropertyId::Own1)};
    for (const auto& [judge, id] : judged) {
        const world::Findings& found = recorder.findings(judge);
        properties::Report& report = reports.at(static_cast<std::size_t>(id));
        report.checks = found.checks;
        report.violations = found.violations;
        if (found.checks > 0) report.verdict = Verdict::Held;
        if (found.violations == 0) continue;
        report.verdict = Verdict::Violated;
        report.first = properties::Violation{
            id, found.stamp.at, found.stamp.ordinal, found.evidence, std::nullopt, found.promise};
        if (found.stamp.process) report.first->mentions.processes.insert(found.stamp.process);
    }
}

void drop_needless_warnings(const world::Recorder& recorder,
                            const std::vector<std::string>& intended, bool is_stuck,
                            std::vector<properties::Report>& reports) {
    using properties::PropertyId;
    using properties::Verdict;
    const auto warns = [&](PropertyId id) {
        return (id == PropertyId::Audit1 && has_early_warning(recorder, world::Judge::Audits)) ||
               (id == PropertyId::Http1 && has_early_warning(recorder, world::Judge::Http));
    };
    const auto fails = [&](const properties::Report& report) {
        return report.verdict == Verdict::Violated && !warns(report.id) &&
               std::ranges::none_of(intended, [&](const std::string& code) {
                   return properties::property_of(code) == report.id;
               });
    };
    if (!is_stuck && std::ranges::none_of(reports, fails)) return;
    for (properties::Report& report : reports)
        if (warns(report.id)) report = {report.id, Verdict::NotExercised, {}, 0, 0, report.needs};
}

}  // namespace lockstep::harness
