#include "tools/testing/common/needs.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/search.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace lockstep::tools::testing {
namespace {

constexpr std::string_view advice_on_calls =
    "If only the holder may make such a call, put these lines right before it:\n"
    "    if (!lock || !lock->held()) return;\n"
    "    me.check(\"only the holder calls\", lock && lock->held());\n"
    "If the call is only a log line, use me.note().\n";
constexpr std::string_view advice_on_claims =
    "A claim must make the next holder skip the work, so each holder reads its key\n"
    "first. Or give the call an idempotency key that each holder would choose.\n";
constexpr std::string_view advice_on_services =
    "    me.check(\"the reply is right\", !reply || *reply == expected);\n"
    "If the service only logs or counts, use me.note().\n";

const char* words_for(Evidence::Unchecked writes) {
    return writes == Evidence::Unchecked::WritesWithoutLock ? "outside of any lock"
                                                            : "under different locks";
}

const char* words_for(Evidence::UncheckedCalls what) {
    using enum Evidence::UncheckedCalls;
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

void add_calls(const Plan& plan, const Evidence& evidence, std::vector<Need>& needs) {
    const auto of_keys = [](std::uint64_t site) {
        return fmt::format("common keys at {:x}", site);
    };
    for (const auto& [what, calls] : evidence.unchecked_calls)
        for (const auto& [site, name] : calls) {
            const std::string text = fmt::format("{}, such as \"{}\".", words_for(what), name);
            if (what != Evidence::UncheckedCalls::WithOwnKeys)
                needs.push_back({fmt::format("{} at {:x}", words_for(what), site), true, false,
                                 text, advice_on_calls, true});
            else if (!plan.has_common_keys && !evidence.sites_with_common_keys.contains(site))
                needs.push_back(
                    {of_keys(site), true, false,
                     text + " If all holders would choose the same keys, add .common_keys().",
                     advice_on_calls});
        }
    for (const std::uint64_t site : evidence.sites_with_common_keys)
        needs.push_back({of_keys(site), false, true});
    for (const auto& [key, call] : evidence.unread_claims)
        if (!evidence.read_keys.contains(key))
            needs.push_back(
                {"a read of " + key, true, false,
                 fmt::format("late calls such as \"{}\". The write of {} comes before "
                             "them, but it is no claim, because no worker reads that key.",
                             call, key),
                 advice_on_claims});
    if (evidence.has(Evidence::Called))
        for (const std::string& key : evidence.read_keys)
            needs.push_back({"a read of " + key, false, true});
}

void add_services(const Evidence& evidence, const std::vector<std::string>& names,
                  std::vector<Need>& needs) {
    // A check may judge what a service answers. The user says so by asking for that check.
    std::set<std::type_index> checked = evidence.checked_services;
    for (const auto& [service, check] : evidence.checks_of_replies)
        if (std::ranges::contains(names, check)) checked.insert(service);
    const auto subject = [](std::type_index service) {
        return fmt::format("service {}", service.name());
    };
    for (const std::type_index service : checked) needs.push_back({subject(service), false, true});
    for (const auto& [service, call] : evidence.called_services)
        if (!checked.contains(service))
            needs.push_back(
                {subject(service), true, false,
                 fmt::format(
                     "what the remote call \"{}\" does, because no promise reads its service. Add "
                     "a promise "
                     "that reads s.remote<YourService>(). Or, if the call returns a value, match "
                     "Holds(\"the reply is right\") and put this line after the call:",
                     call),
                 advice_on_services});
}

bool is_matcher(std::string_view name) {
    return name == mutual_exclusion || name == no_lost_update || name == no_lost_grant ||
           name == no_violation || name == "FENCE-1" || name == "FENCE-2";
}

void add_needs_of_matcher(const Evidence& evidence, const std::string& name, bool checks_beliefs,
                          std::vector<Need>& needs) {
    const bool is_exclusion = name == mutual_exclusion || name == "FENCE-1";
    if (name == no_lost_update || name == "FENCE-2")
        needs.push_back({"an update", true, evidence.has(Evidence::CheckedUpdate),
                         "no update could have been lost. That needs a key that two workers use, "
                         "and that one of them reads and then writes; or a call()"});
    if (is_exclusion)
        needs.push_back(
            {"rivals", true, evidence.has(Evidence::Contended), std::string(lack_of_rivals)});
    const bool lacks_lock =
        evidence.has(Evidence::Wrote) && !evidence.has(Evidence::WroteUnderLock);
    if (is_exclusion || name == no_violation)
        needs.push_back({"work under a lock", lacks_lock, evidence.has(Evidence::WroteUnderLock),
                         "no worker held a lock while it wrote. Keep the result of acquire() in a "
                         "variable until the work is done"});
    if (is_exclusion)
        needs.push_back({"shared work", !checks_beliefs && !lacks_lock,
                         evidence.has(Evidence::CheckedExclusion),
                         "mutual exclusion could not fail. That needs a call() under a lock, or a "
                         "key that two workers write. State a promise of your own about other "
                         "work, and match it with Holds(\"its name\")"});
}

}  // namespace

std::vector<Need> needs_of(const Plan& plan, const Evidence& evidence,
                           const std::vector<std::string>& names, bool checks_beliefs) {
    std::vector<Need> needs;
    for (std::size_t i = 0; i < plan.promises.size(); ++i) {
        const StatedPromise& promise = plan.promises[i];
        needs.push_back(
            {"promise " + promise.name, true, evidence.promises.contains(i),
             promise.when == StatedPromise::When::Sometimes
                 ? fmt::format("\"{}\" happened in no run", promise.name)
                 : fmt::format("the promise \"{}\" never looked at anything that a worker "
                               "had used; check the names of its keys",
                               promise.name)});
    }
    for (const std::string& name : names) {
        add_needs_of_matcher(evidence, name, checks_beliefs, needs);
        if (!is_matcher(name) && !std::ranges::contains(plan.promises, name, &StatedPromise::name))
            needs.push_back(
                {"check " + name, true, evidence.checks.contains(name),
                 fmt::format("no run reached a promise called \"{}\"; check its spelling", name)});
    }
    return needs;
}

std::vector<Need> needs_of_random_faults(const Evidence& evidence,
                                         const std::vector<std::string>& names) {
    const bool needs_loss =
        evidence.has(Evidence::WroteUnderLock) && std::ranges::contains(names, mutual_exclusion);
    return {{"a loss during work", needs_loss, evidence.has(Evidence::LossMetWork),
             "no write or call ever met a lost lock. Raise run.faults_for, or use verify()"},
            {"a fault during work", !needs_loss, evidence.has(Evidence::FaultMetWork),
             "no fault ever hit a worker's work. Raise run.faults_for, or use verify()"}};
}

std::vector<Need> unchecked_exclusion(const Plan& plan, const Evidence& evidence,
                                      const std::vector<std::string>& names) {
    std::vector<Need> needs;
    if ((rules_behind(names) & only(Rule::Exclusion)) == 0) return needs;
    for (const auto& [what, key] : evidence.unchecked)
        if (what != Evidence::Unchecked::EqualValues)
            needs.push_back({fmt::format("writes {}", words_for(what)), true, false,
                             fmt::format("writes of {} {}.", key, words_for(what)), "", true});
    add_calls(plan, evidence, needs);
    add_services(evidence, names, needs);
    return needs;
}

std::vector<Need> unchecked_updates(const Evidence& evidence,
                                    const std::vector<std::string>& names) {
    std::vector<Need> needs;
    if ((rules_behind(names) & only(Rule::Update)) == 0) return needs;
    if (const auto key = evidence.unchecked.find(Evidence::Unchecked::EqualValues);
        key != evidence.unchecked.end())
        needs.push_back(
            {"equal values", true, false,
             fmt::format("whether a repeated write of {} has the same value.", key->second)});
    add_services(evidence, names, needs);
    return needs;
}

std::string unchecked_text(const std::vector<Need>& needs) {
    // Sorted, because the order of sites and of types depends on the build.
    std::map<std::string_view, std::set<std::string>> texts_by_advice;
    for (const Need& need : needs)
        if (need.is_open()) texts_by_advice[need.advice].insert(need.text);
    std::string out;
    for (const auto& [advice, texts] : texts_by_advice) {
        for (const std::string& text : texts)
            out += text::wrapped(std::string(not_judged) + text::printable(text), 0, report_width) +
                   "\n";
        out += advice;
    }
    return out;
}

}  // namespace lockstep::tools::testing
