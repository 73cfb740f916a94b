#include "harness/judge.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/meters/marks.hpp"
#include "harness/services.hpp"
#include "harness/workers/own_worker.hpp"
#include "properties/locks/updates.hpp"
#include "properties/progress/survival.hpp"
#include "properties/progress/survival_check.hpp"
#include "properties/progress/work_gaps.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "support/text/lists.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {
namespace {

using properties::PropertyId;

/// Returns the Violation::kind of the first violation of property `id`. If the run did not violate
/// the property, returns "". The exception is FENCE-2 with a mailer or an endpoint as the resource,
/// where the default is "call-applied-twice".
std::string_view kind_of_failure(PropertyId id, const Outcome& outcome) {
    for (const properties::Report& report : outcome.reports)
        if (report.id == id && report.first) return report.first->kind;
    const bool has_calls = outcome.traits.resource == scenario::ResourceKind::Mailer ||
                           outcome.traits.resource == scenario::ResourceKind::Endpoint;
    return id == PropertyId::Fence2 && has_calls ? kinds::call_applied_twice.name : "";
}

std::string all_codes() {
    return joined(mapped(properties::all_properties(), properties::code_of));
}

}  // namespace

bool Demands::expects(PropertyId id) const {
    return std::ranges::contains(violated, id);
}

scenario::Checked check_names(const scenario::Scenario& scenario) {
    const auto no_property = [](std::string key, const std::string& code) {
        return scenario::Objection{
            std::move(key), fmt::format("found \"{}\"; the properties are {}", code, all_codes())};
    };
    // Also check expectations whose condition is not met with the current values. A wrong name is
    // then reported at once, not only when the condition is met.
    for (std::size_t i = 0; i < scenario.expect.size(); ++i)
        if (const auto& code = scenario.expect[i].property(); !properties::property_of(code))
            return no_property(fmt::format("expect[{}].{}", i + 1, scenario.expect[i].key()), code);
    for (const auto& [code, share] : scenario.minimum_share)
        if (!properties::property_of(code)) return no_property("properties." + code, code);
    for (const auto& mark : scenario.required_marks) {
        if (mark_of(mark) || is_worker_mark(scenario, mark)) continue;
        std::vector<std::string> names;
        for (std::size_t i = 0; i < mark_count; ++i)
            names.emplace_back(to_string(static_cast<Mark>(i)));
        return scenario::Objection{
            "marks.required", fmt::format("found \"{}\"{} `lockstep list marks` prints all marks",
                                          mark, scenario::did_you_mean(mark, names))};
    }
    return {};
}

Result<Demands> demands_of(const scenario::Scenario& scenario, std::uint64_t seed) {
    if (const auto checked = check_names(scenario); !checked)
        return Error{fmt::format("scenario {}: {}: {}", scenario.name, checked.error().key,
                                 checked.error().message),
                     {}};
    Demands demands;
    const auto known = [](const std::string& code) { return *properties::property_of(code); };
    const scenario::Resolved resolved = harness::resolve(scenario, seed);
    for (const auto& code : resolved.expected_to_hold)
        if (!std::ranges::contains(demands.held, known(code))) demands.held.push_back(known(code));
    for (const auto& code : resolved.expected_violations)
        if (!demands.expects(known(code))) demands.violated.push_back(known(code));
    for (const auto& [code, share] : scenario.minimum_share)
        demands.minimum_share.emplace_back(known(code), share);
    demands.required_marks = scenario.required_marks;
    demands.not_required = scenario.not_required;
    return demands;
}

Judgement judge(const Demands& demands, const Outcome& outcome) {
    Judgement judgement;
    judgement.ended_badly = outcome.end != End::Finished;
    for (const auto& report : outcome.reports) {
        if (report.verdict != properties::Verdict::Violated) continue;
        auto& list = demands.expects(report.id) ? judgement.as_intended : judgement.unexpected;
        list.push_back(report.id);
    }
    return judgement;
}

std::string failure_name(PropertyId id) {
    if (id == PropertyId::Fence2) return "lost update";
    if (id == PropertyId::Belief1) return "two holders at once";
    if (id == PropertyId::Live5) return "too long a wait";
    return fmt::format("violation of {}", properties::code_of(id));
}

std::string failure_name(PropertyId id, std::string_view kind) {
    if (kind == kinds::healthy_holder_lost.name) return "a needless loss of the lock";
    if (kind == kinds::holder_interrupted.name) return "an interrupted holder";
    if (kind == kinds::too_long_without_work.name) return "too long a time without work";
    if (kind == kinds::holder_stays_idle.name) return "an idle holder";
    return kind == kinds::call_applied_twice.name ? "a job that ran twice" : failure_name(id);
}

std::string failure_name(PropertyId id, const Outcome& outcome) {
    return failure_name(id, kind_of_failure(id, outcome));
}

bool ran_job_twice(const Outcome& outcome) {
    return kind_of_failure(PropertyId::Fence2, outcome) == kinds::call_applied_twice.name;
}

std::string reproduced_text(const std::vector<PropertyId>& violated, const Outcome& outcome) {
    std::vector<std::string> names;
    for (const PropertyId id : violated) names.push_back(failure_name(id, outcome));
    return in_a_sentence(names) + " reproduced, as this scenario intends";
}

}  // namespace lockstep::harness
