// Decides whether runs have kept the promises that a test asks about.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/testing/application.hpp"
#include "tools/testing/exploration.hpp"

#include <algorithm>
#include <cstdio>
#include <ostream>
#include <utility>

namespace lockstep {
namespace own {
namespace {

using properties::PropertyId;

constexpr std::string_view mutual_exclusion = "mutual exclusion";
constexpr std::string_view no_lost_grant = "no lost grant";
constexpr std::string_view no_lost_update = "no lost update";
constexpr std::string_view no_violation = "no violation";

/// None of these may be violated, and the first must have been exercised. Empty for other names.
std::vector<PropertyId> properties_behind(std::string_view name) {
    using enum PropertyId;
    if (name == mutual_exclusion) return {Belief1, Lock1, Lock2, Fence1, Act1};
    if (name == no_lost_grant) return {Grant1, Lock3};
    if (name == no_lost_update) return {Fence2};
    if (const auto id = properties::property_of(name)) return {*id};
    return {};
}

bool breaks(const Exploration& runs, const Exploration::Failure& failure, const std::string& name) {
    const auto& id = failure.why.property;
    // A paused holder of etcd still believes in its lock. Under fencing, only its writes count.
    if (name == mutual_exclusion && id == PropertyId::Belief1 && runs.marks.contains(fenced_mark))
        return false;
    if (!id || std::ranges::count(properties_behind(name), *id) > 0) return true;
    return !failure.expected &&
           (name == no_violation || id == PropertyId::Own1 || failure.why.kind == "deadlock");
}

std::string doubt_about(const Exploration& runs, const std::string& name) {
    const std::vector<PropertyId> ids = properties_behind(name);
    if (name == no_violation) return "";
    if (ids.empty())
        return runs.marks.contains(mark_of_promise(name)) ||
                       runs.marks.contains(mark_of_check(name))
                   ? ""
                   : fmt::format("no run reached a promise called \"{}\"; check its spelling",
                                 name);
    if (name == mutual_exclusion && !runs.contended)
        return "no two workers ever wanted one lock at the same time, so mutual exclusion could "
               "not "
               "fail. Add a worker, or hold the lock for longer";
    if (name == mutual_exclusion && runs.marks.contains(wrote_mark) &&
        !runs.marks.contains(wrote_under_lock_mark))
        return "no worker held a lock while it wrote. Keep the result of acquire() in a variable "
               "until the work is done";
    if (runs.judged.contains(ids.front())) return "";
    if (name == mutual_exclusion && runs.judged.contains(PropertyId::Fence1)) return "";
    if (ids.front() == PropertyId::Fence2)
        return "no update could have been lost. That needs a key that two workers use, and that "
               "one "
               "of them reads and then writes; or a call()";
    return fmt::format(
        "no run could judge {0}: the service {1} does not show it, or the runs never came to it. "
        "`lockstep explain {0}` says what it needs",
        properties::code_of(ids.front()), runs.scenario.service);
}

/// Returns why the runs prove too little, or "".
std::string doubt_about(const Exploration& runs, const std::vector<std::string>& names) {
    if (runs.seed_was_given) return "";  // one seed only shows whether its failure is gone
    if (!runs.granted) return "no worker ever got a lock";
    if (!runs.scenario.faults.empty() && !runs.faults_fired)
        return "no fault of the scenario ever struck; check their aims, times and triggers";
    for (const StatedPromise& promise : runs.plan->promises) {
        if (runs.marks.contains(mark_of_promise(promise.name))) continue;
        if (promise.when == StatedPromise::When::Sometimes)
            return fmt::format("\"{}\" happened in no run", promise.name);
        return fmt::format(
            "the promise \"{}\" never looked at anything that a worker had used; "
            "check the names of its keys",
            promise.name);
    }
    // A scenario demands its marks of a batch, not of each run.
    for (const std::string& mark : runs.scenario.required_marks)
        if (runs.runs > 1 && !runs.marks.contains(mark))
            return fmt::format("no run reached the scenario's mark '{}'; try more seeds", mark);
    for (const std::string& name : names)
        if (std::string doubt = doubt_about(runs, name); !doubt.empty()) return doubt;
    return "";
}

CheckResult saying(CheckResult::Kind kind, const std::string& text) {
    return {kind, [lines = harness::wrapped(text, 0, report_width)] { return lines; }};
}

}  // namespace
}  // namespace own

Runs Test::explore(std::uint64_t seeds, std::uint64_t first_seed) const {
    return Runs(std::make_shared<own::Exploration>(plan_, first_seed, seeds, true));
}

Runs Test::run(std::uint64_t seed) const {
    return Runs(std::make_shared<own::Exploration>(plan_, seed, 1, false));
}

Runs::Runs(std::shared_ptr<own::Exploration> exploration) : exploration_(std::move(exploration)) {}

CheckResult Runs::check(const Promise& promise) const {
    using enum CheckResult::Kind;
    own::Exploration& runs = *exploration_;
    std::vector<std::string> names = promise.names_;
    for (const auto id : runs.must_hold) names.emplace_back(properties::code_of(id));
    auto* failure = runs.find([&](const own::Exploration::Failure& one) {
        return std::ranges::any_of(
            names, [&](const std::string& name) { return own::breaks(runs, one, name); });
    });
    if (failure == nullptr && runs.invalid.empty()) runs.stop_in_first_run();
    if (!runs.invalid.empty()) return own::saying(Invalid, "INVALID: " + runs.invalid);
    if (failure != nullptr)
        return {Violated, [all = exploration_, failure] { return all->report_of(*failure); }};
    if (const std::string doubt = own::doubt_about(runs, names); !doubt.empty())
        return own::saying(NotExercised, "NOT EXERCISED: " + doubt);
    for (const own::StatedPromise& stated : runs.plan->promises) names.push_back(stated.name);
    return own::saying(Held, "held: " + joined(names));
}

std::ostream& operator<<(std::ostream& out, const Runs& runs) {
    const own::Exploration& all = *runs.exploration_;
    return out << fmt::format("{} run{} of {}", all.runs, all.runs == 1 ? "" : "s",
                              all.plan->scenario);
}

CheckResult::CheckResult(Kind kind, std::function<std::string()> tell)
    : kind_(kind), tell_(std::move(tell)) {}

std::string CheckResult::text() const {
    return tell_();
}

std::ostream& operator<<(std::ostream& out, const CheckResult& result) {
    return out << result.text();
}

Promise::Promise(std::string_view name) : names_{std::string(name)} {}
MutualExclusion::MutualExclusion() : Promise(own::mutual_exclusion) {}
NoLostGrant::NoLostGrant() : Promise(own::no_lost_grant) {}
NoLostUpdate::NoLostUpdate() : Promise(own::no_lost_update) {}
NoViolation::NoViolation() : Promise(own::no_violation) {}

Promise operator&&(Promise first, const Promise& second) {
    first.names_.insert(first.names_.end(), second.names_.begin(), second.names_.end());
    return first;
}

bool Promise::match(const Runs& runs) const {
    matched_ = std::make_shared<CheckResult>(runs.check(*this));
    return static_cast<bool>(*matched_);
}

std::string Promise::toString() const {
    if (!matched_) return joined(names_);
    const std::string report = matched_->text();
    // Catch2 would break a long command into lines that cannot be pasted.
    const std::size_t line = report.rfind("\nLOCKSTEP_SEED=");
    if (line != std::string::npos && report.size() - line > own::report_width)
        fmt::print(stderr, "{}", report.substr(line));
    return "\n" + report;
}

}  // namespace lockstep
