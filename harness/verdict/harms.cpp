#include "harness/verdict/harms.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "properties/facts/property_traits.hpp"
#include "properties/progress/survival.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <string_view>
#include <utility>

namespace lockstep::harness {
namespace {

using properties::PropertyId;

/// The violations that users of the lock would notice, with the text that reports print for each.
/// Causes are listed before their consequences.
constexpr std::array<std::pair<PropertyId, std::string_view>, 8> harms_to_users{{
    {PropertyId::Grant1, "a grant was lost"},
    {PropertyId::Lock3, "a lease ended early"},
    {PropertyId::Lock1, "a held lock was granted again"},
    {PropertyId::Lock2, "a token did not rise"},
    {PropertyId::Act1, "a holder overran its deadline"},
    {PropertyId::Belief1, "two holders overlapped"},
    {PropertyId::Fence1, "the store let an old request through"},
    {PropertyId::Fence2, "an update was lost"},
}};

std::string_view what_went_wrong(properties::Topic topic) {
    using enum properties::Topic;
    switch (topic) {
        case Elections:
            return "an election broke Raft's rules";
        case Logs:
            return "the servers' logs or states broke Raft's rules";
        case Storage:
            return "a server could not recover what it had stored";
        case Members:
            return "a change of members was unsafe";
        case Quorum:
            return "a leader answered without a majority";
        case Progress:
            return "a client did not get its turn or its answer in time";
        case Timers:
            return "a timer was early or late";
        case Effort:
            return "the service was too slow or too busy";
        case OwnReport:
            return "a check inside the tested code failed";
        case Grants:
        case EarlyEnd:
        case LateAct:
        case Resource:
        case Beliefs:
        case Answers:
            break;
    }
    return "a client got a wrong answer";
}

std::string first_failure_in_words(const Outcome& outcome, std::span<const PropertyId> unexpected) {
    const auto time_of = [&](PropertyId id) {
        const auto report = std::ranges::find(outcome.reports, id, &properties::Report::id);
        return report != outcome.reports.end() && report->first ? report->first->at
                                                                : sim::SimTime::never();
    };
    if (unexpected.empty())
        return outcome.end == End::Stuck ? "the run got stuck" : "the run crashed";
    const PropertyId first = std::ranges::min(unexpected, {}, time_of);
    const auto report = std::ranges::find(outcome.reports, first, &properties::Report::id);
    if (report != outcome.reports.end() && report->first &&
        kinds::holder_interrupted.describes(*report->first))
        return "a holder was interrupted (LIVE-5)";
    return fmt::format("{} ({})", what_went_wrong(properties::traits_of(first).topic),
                       properties::code_of(first));
}

}  // namespace

Harm harm_of(const Outcome& outcome, std::span<const PropertyId> unexpected) {
    std::vector<std::string> parts;
    for (const auto& [id, words] : harms_to_users) {
        if (!std::ranges::contains(unexpected, id)) continue;
        parts.emplace_back(id == PropertyId::Fence2 && ran_job_twice(outcome) ? "a job ran twice"
                                                                              : words);
    }
    if (parts.empty()) return {first_failure_in_words(outcome, unexpected), 1};
    using enum properties::PromiseId;
    const bool spared_store = result_of(NoLostUpdate, outcome) == PromiseResult::Held &&
                              result_of(LateWritesRefused, outcome) != PromiseResult::Broken &&
                              result_of(LateWritesRefused, outcome) != PromiseResult::Excused;
    return {joined(parts) + (spared_store ? "; the store came to no harm" : ""), 1};
}

void add_harm(std::vector<Harm>& all, const Harm& harm) {
    const auto same = std::ranges::find(all, harm.words, &Harm::words);
    if (same == all.end())
        all.push_back(harm);
    else
        same->runs += harm.runs;
}

std::vector<Harm> harms_of(std::span<const Tally> tallies) {
    std::vector<Harm> all;
    for (const Tally& tally : tallies)
        for (const Harm& harm : tally.harms()) add_harm(all, harm);
    std::ranges::stable_sort(all, std::greater(), &Harm::runs);
    return all;
}

}  // namespace lockstep::harness
