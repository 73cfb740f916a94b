#include "tools/testing/common/unjudged.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/search.hpp"

#include <algorithm>
#include <set>

namespace lockstep::own {
namespace {

std::string unjudged_entry(const std::string& text) {
    return harness::wrapped(std::string(not_judged) + harness::printable(text), 0, report_width) +
           "\n";
}

/// Takes a set, because the order of sites and of types depends on the build.
std::string quoted_examples(const std::set<std::string>& names) {
    return '"' + joined(names, "\", \"") + '"';
}

const char* words_for(Evidence::Unjudged writes) {
    return writes == Evidence::Unjudged::WritesWithoutLock ? "outside of any lock"
                                                           : "under different locks";
}

const char* words_for(Evidence::UnjudgedCalls what) {
    using enum Evidence::UnjudgedCalls;
    switch (what) {
        case WithoutLock:
            return "calls after a failed acquire";
        case AfterUsedClaim:
            return "further late calls after a claim";
        case AfterPossibleClaim:
            return "late calls after a request that may be no claim (a write with another lock's "
                   "token, or a remote call whose change Lockstep did not see in this grant)";
        case OfTurnAfterRelease:
            return "late calls after the worker has released its lock";
        case OfTaskAfterRelease:
            return "the first late call of a task after the release";
        case WithOwnKeys:
            return "late calls with idempotency keys that no other worker sent";
    }
    return "";
}

std::string unjudged_calls(const Plan& plan, const Evidence& evidence) {
    std::string text;
    for (const auto& [what, calls] : evidence.unjudged_calls) {
        std::set<std::string> names;
        for (const auto& [site, name] : calls)
            if (what != Evidence::UnjudgedCalls::WithOwnKeys ||
                (!plan.has_common_keys && !evidence.sites_with_common_keys.contains(site)))
                names.insert(name);
        if (names.empty()) continue;
        text += unjudged_entry(
            fmt::format("{}, such as {}.{}", words_for(what), quoted_examples(names),
                        what == Evidence::UnjudgedCalls::WithOwnKeys
                            ? " If all holders would choose the same keys, add .common_keys()."
                            : ""));
    }
    if (text.empty()) return "";
    return text +
           "If only the holder may make such a call, put this line right before it:\n"
           "    me.check(\"only the holder calls\", lock && lock->held());\n"
           "A right worker stops before that line if it has no lock, or if held() is false.\n"
           "If the call is only a log line, use me.note().\n";
}

std::string unjudged_services(const Evidence& evidence, const std::vector<std::string>& names) {
    // A check may judge what a service answers. The user says so by asking for that check.
    const auto asks_for_check = [&evidence](const std::string& name) {
        return name == no_violation ? !evidence.checks.empty() : evidence.checks.contains(name);
    };
    std::set<std::string> calls;
    for (const auto& [service, call] : evidence.called_services)
        if (!evidence.judged_services.contains(service)) calls.insert(call);
    if (calls.empty() || std::ranges::any_of(names, asks_for_check)) return "";
    return unjudged_entry(fmt::format(
               "what the remote call {} does, because no promise reads its service. Add a promise "
               "that reads s.remote<YourService>(). Or, if the call returns a value, match "
               "Holds(\"the reply is right\") and put this line after the call:",
               quoted_examples(calls))) +
           "    me.check(\"the reply is right\", !reply || *reply == expected);\n"
           "If the service only logs or counts, use me.note().\n";
}

}  // namespace

std::string unjudged_exclusion(const Plan& plan, const Evidence& evidence,
                               const std::vector<std::string>& names) {
    if ((rules_behind(names) & only(Rule::Exclusion)) == 0) return "";
    std::string text;
    for (const auto& [what, key] : evidence.unjudged)
        if (what != Evidence::Unjudged::EqualValues)
            text += unjudged_entry(fmt::format("writes of {} {}.", key, words_for(what)));
    text += unjudged_calls(plan, evidence) + unjudged_services(evidence, names);
    if (text.empty()) return "";
    return text +
           "If such a request does no harm without the lock, say so after workers():\n"
           "    .harmless(\"the beginning of its text or key\")";
}

std::string unjudged_updates(const Evidence& evidence, const std::vector<std::string>& names) {
    if ((rules_behind(names) & only(Rule::Update)) == 0) return "";
    std::string text;
    if (const auto key = evidence.unjudged.find(Evidence::Unjudged::EqualValues);
        key != evidence.unjudged.end())
        text = unjudged_entry(
            fmt::format("whether a repeated write of {} has the same value.", key->second));
    text += unjudged_services(evidence, names);
    if (!text.empty()) text.pop_back();
    return text;
}

std::vector<std::string> unjudged_kinds(const Evidence& evidence) {
    std::vector<std::string> kinds;
    for (const auto& [what, key] : evidence.unjudged)
        if (what != Evidence::Unjudged::EqualValues)
            kinds.push_back(fmt::format("writes {}", words_for(what)));
    for (const auto& [what, calls] : evidence.unjudged_calls)
        if (what != Evidence::UnjudgedCalls::WithOwnKeys) kinds.emplace_back(words_for(what));
    return kinds;
}

}  // namespace lockstep::own
