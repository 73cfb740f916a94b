// Decides whether runs have kept the promises that a test asks about.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/records.hpp"
#include "tools/testing/common/search.hpp"

#include <algorithm>
#include <cstdio>
#include <ostream>
#include <utility>

namespace lockstep {
namespace own {
namespace {

std::string doubt_about_services(const Evidence& evidence, const std::string& name,
                                 const std::vector<std::string>& names) {
    // A check may judge what a service answers, but only the user knows if it does.
    if (name == no_violation && !evidence.checks.empty()) return "";
    for (const std::string& other : names)
        if (evidence.checks.contains(other)) return "";
    for (const auto& [service, call] : evidence.called_services)
        if (!evidence.judged_services.contains(service))
            return fmt::format(
                "the matcher \"{}\" cannot see what remote(\"{}\") does at your service, and no "
                "promise looks there. Add one that reads s.remote<YourService>(), or name a check "
                "with Holds()",
                name, call);
    return "";
}

/// Returns calls without the lock whose keys the holder may not choose, or null.
const Evidence::Reliance* calls_with_own_keys(const Plan& plan, const Evidence& evidence) {
    const auto is_own = [&](const Evidence::Reliance& calls) {
        return !plan.has_common_keys && !calls.rests_on(evidence.common_keys);
    };
    for (const auto& [site, calls] : evidence.doubtful_keys)
        if (is_own(calls)) return &calls;
    for (const auto& [site, calls] : evidence.claimed_keys)
        if (evidence.sites_with_free_keys.contains(site) && is_own(calls)) return &calls;
    for (const auto& [call, calls] : evidence.calls_of_outsiders)
        if (evidence.calls_of_holders.contains(call) && !calls.keys.contains(hash_of("")) &&
            is_own(calls))
            return &calls;
    return nullptr;
}

std::string doubt_about_claims(const Plan& plan, const Evidence& evidence) {
    // The order of functions depends on the compiler, but that of their names does not.
    std::set<std::string> functions;
    std::set<std::string> writes;
    for (const auto& [lines, claims] : evidence.doubtful_claims) {
        if (evidence.bears_out(claims)) continue;
        for (const auto& [function, name] : claims.functions) functions.insert(name);
        if (claims.functions.empty() && plan.turns.size() > 1) writes.insert(claims.writes.example);
    }
    if (!functions.empty())
        return fmt::format(
            "a late call() is harmless only if {} has claimed its work, and Lockstep cannot see "
            "whether that changes your service. If it only reads, take the service as a const "
            "reference. If it claims work, let it count the successful claims in a member of the "
            "service",
            harness::printable(*functions.begin()));
    if (writes.empty()) return "";
    return fmt::format(
        "a late call() is harmless only if the write of {} has claimed its work, but no "
        "other worker ever used that key. Claim the work with a key that the next holder "
        "reads, or give the call an idempotency key that each holder would choose",
        harness::printable(*writes.begin()));
}

std::set<std::string> accepted_claims(const Evidence& evidence) {
    std::set<std::string> functions;
    for (const auto& [lines, claims] : evidence.doubtful_claims)
        for (const auto& [function, name] : claims.functions)
            if (evidence.changing_functions.contains(function)) functions.insert(name);
    std::set<std::string> names = evidence.claims;
    for (const std::string& name : functions)
        if (names.size() < Evidence::most_named_claims) names.insert(name);
    return names;
}

/// Says what to declare if a late call was harmless only by something that no run has shown.
std::string doubt_about_late_calls(const Plan& plan, const Evidence& evidence) {
    if (std::string doubt = doubt_about_claims(plan, evidence); !doubt.empty()) return doubt;
    const Evidence::Reliance* calls = calls_with_own_keys(plan, evidence);
    if (calls != nullptr)
        return fmt::format(
            "a worker without the lock made the call \"{}\". That is harmless only if the "
            "holder would choose the same idempotency key, and no two workers ever did. End "
            "the work if acquire() returns nothing or held() is false. Or declare such keys "
            "with .common_keys()",
            harness::printable(calls->example));
    for (const auto& [call, one] : evidence.calls_of_outsiders)
        if (evidence.calls_of_holders.contains(call) && one.keys.contains(hash_of("")))
            return fmt::format(
                "a worker made the call \"{}\" after its acquire had failed, and in another run a "
                "holder made it. End the turn if acquire() returns nothing. If these are two "
                "effects, name them differently",
                harness::printable(one.example));
    return "";
}

/// Names what the judges of these rules had to let pass.
std::vector<std::string> unjudged_things(const Plan& plan, const Evidence& evidence, Rules rules) {
    using enum Evidence::Unjudged;
    std::vector<std::string> things;
    const auto add = [&](Rule rule, const std::string& thing) {
        if ((rules & only(rule)) != 0) things.push_back(harness::printable(thing));
    };
    for (const auto& [what, name] : evidence.unjudged) switch (what) {
            case WritesWithoutLock:
                add(Rule::Exclusion, fmt::format("writes of {} outside of any lock", name));
                break;
            case WritesUnderTwoLocks:
                add(Rule::Exclusion, fmt::format("writes of {} under different locks", name));
                break;
            case CallsWithoutLock:
                add(Rule::Exclusion,
                    fmt::format("calls after a failed acquire, such as \"{}\"", name));
                break;
            case EqualValues:
                add(Rule::Update,
                    fmt::format("whether a repeated write of {} has the same value", name));
                break;
        }
    const auto own = std::ranges::find_if(evidence.late_keys, [&](const auto& site) {
        return !plan.has_common_keys && !site.second.rests_on(evidence.common_keys);
    });
    if (own != evidence.late_keys.end())
        add(Rule::Exclusion,
            fmt::format("late calls with keys that no other worker sent, such as \"{}\"",
                        own->second.example));
    return things;
}

}  // namespace

Rules rules_behind(const std::vector<std::string>& names) {
    Rules rules = only(Rule::Own) | only(Rule::Deadlock);
    for (const std::string& name : names) {
        if (name == mutual_exclusion || name == "FENCE-1") rules |= only(Rule::Exclusion);
        if (name == no_lost_update || name == "FENCE-2") rules |= only(Rule::Update);
        if (name == no_violation) rules = all_rules;
    }
    return rules;
}

std::string doubt_about_promises(const Plan& plan, const Evidence& evidence) {
    for (std::size_t i = 0; i < plan.promises.size(); ++i) {
        const StatedPromise& promise = plan.promises[i];
        if (evidence.promises.contains(i)) continue;
        if (promise.when == StatedPromise::When::Sometimes)
            return fmt::format("\"{}\" happened in no run", promise.name);
        return fmt::format(
            "the promise \"{}\" never looked at anything that a worker had used; "
            "check the names of its keys",
            promise.name);
    }
    return "";
}

std::string doubt_about(const Plan& plan, const Evidence& evidence, const std::string& name,
                        const std::vector<std::string>& names) {
    if (name == no_lost_grant) return "";
    if (name == no_violation) {
        const std::string doubt = doubt_about_late_calls(plan, evidence);
        return doubt.empty() ? doubt_about_services(evidence, name, names) : doubt;
    }
    if (name == no_lost_update || name == "FENCE-2") {
        if (evidence.has(Evidence::JudgedUpdate))
            return doubt_about_services(evidence, name, names);
        return "no update could have been lost. That needs a key that two workers use, and that "
               "one of them reads and then writes; or a call()";
    }
    if (name == mutual_exclusion || name == "FENCE-1") {
        if (!evidence.has(Evidence::Contended))
            return "no two workers ever wanted one lock at the same time, so mutual exclusion "
                   "could not fail. Add a worker, or hold the lock for longer";
        if (evidence.has(Evidence::Wrote) && !evidence.has(Evidence::WroteUnderLock))
            return "no worker held a lock while it wrote. Keep the result of acquire() in a "
                   "variable until the work is done";
        if (std::string doubt = doubt_about_late_calls(plan, evidence); !doubt.empty())
            return doubt;
        return doubt_about_services(evidence, name, names);
    }
    if (evidence.checks.contains(name) ||
        std::ranges::count(plan.promises, name, &StatedPromise::name) > 0)
        return "";
    return fmt::format("no run reached a promise called \"{}\"; check its spelling", name);
}

CheckResult saying(CheckResult::Kind kind, const std::string& text) {
    return {kind, [lines = harness::wrapped(text, 0, report_width)] { return lines; }};
}

CheckResult held(const Plan& plan, const Evidence& evidence, std::vector<std::string> names,
                 const std::string& how) {
    for (const StatedPromise& stated : plan.promises)
        if (std::ranges::count(names, stated.name) == 0) names.push_back(stated.name);
    std::string text = "held: " + joined(names) + how;
    std::string limits;
    if (evidence.has(Evidence::EndlessTurn))
        limits += " Some turns never ended, so only their beginning was tested.";
    if (const auto things = unjudged_things(plan, evidence, rules_behind(names)); !things.empty())
        limits += " Not judged: " + joined(things, "; ") + ".";
    const bool judges_exclusion = (rules_behind(names) & only(Rule::Exclusion)) != 0;
    const std::set<std::string> claims = accepted_claims(evidence);
    if (judges_exclusion && !claims.empty())
        limits += fmt::format(
            " Late calls were accepted because of a claim: {}. That protects them only if the next "
            "holder looks at it.",
            harness::printable(joined(claims)));
    if (judges_exclusion && plan.has_common_keys)
        limits += " Declared: all holders choose the same idempotency keys.";
    if (!limits.empty()) text += (how.empty() ? "." : "") + limits;
    return saying(CheckResult::Kind::Held, text);
}

std::string why_no_repeat() {
    return "does not repeat: its second run differs from its first. Look for a static variable or "
           "a capture by reference that a worker changes, and for real clocks, random numbers or "
           "threads. Use me.shared<T>(), me.now() and me.random() instead";
}

}  // namespace own

Runs::Runs(std::shared_ptr<own::Search> search) : search_(std::move(search)) {}

CheckResult Runs::check(const Promise& promise) const {
    return search_->check(promise.names_);
}

std::ostream& operator<<(std::ostream& out, const Runs& runs) {
    return out << runs.search_->summary();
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
    const std::size_t line = report.rfind("\nLOCKSTEP_");
    if (line != std::string::npos && report.size() - line > own::report_width)
        fmt::print(stderr, "{}", report.substr(line));
    return "\n" + report;
}

}  // namespace lockstep
