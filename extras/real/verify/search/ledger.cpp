#include "extras/real/verify/search/ledger.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "extras/real/verify/results/application_repro.hpp"
#include "extras/real/verify/run/cause.hpp"
#include "extras/real/verify/run/site.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// For JSON. These are in the order of Excuse.
constexpr std::array excuse_names{"late-check",  "long-wait",    "long-outage", "late-workers",
                                  "wrong-clock", "server-clock", "own-restart"};
constexpr const char* slow_recovery = "slow-recovery";
constexpr const char* more_rounds = "more-rounds";
constexpr const char* skipped_time = "skipped-time";
constexpr const char* own_pause = "failed-by-skip";
constexpr const char* not_repeated = "not-repeated";

CaseRow row_of(const Subject& subject, const Case& one, const Episode& episode) {
    CaseRow row;
    row.is_random = std::holds_alternative<RandomSeed>(one.what);
    if (row.is_random) return row;
    for (const RequestFault& fault : episode.choices.faults)
        row.kinds.push_back(family_of(fault.kind));
    if (const auto* const end = std::get_if<EarlyEnd>(&one.what); end && end->head_start)
        row.kinds.pop_back();
    // An overlap is only a timing, so it does not count beside other faults, or twice.
    if (std::erase(row.kinds, FaultKind::Overlap) > 0 && row.kinds.empty())
        row.kinds = {FaultKind::Overlap};
    if (const auto* const at = std::get_if<FaultAt>(&one.what);
        at != nullptr && at->hint != nullptr && !at->hint->text.empty())
        row.request = fmt::format("{} {:>3}  {}", subject.setup.client_names.at(at->fault.program),
                                  at->hint->number, at->hint->text);
    return row;
}

}  // namespace

/// The numbers of all shards differ.
std::uint64_t Ledger::next_number() const {
    const harness::Shard shard = report_.shard.value_or(harness::Shard{});
    return report_.cases.size() * shard.count + shard.index;
}

void Ledger::add_case(const Case& one, const Episode& episode, const Played& played,
                      bool is_set_aside) {
    LOCKSTEP_ASSERT(!is_set_aside || !played.failed(), "case {} both fails and is inconclusive",
                    one.ticket);
    ++report_.coverage[part_of(one.priority.lane)].tried;
    if (played.result.verdict.outcome == Outcome::NotTested) ++report_.coverage.not_judged;
    CaseRow row = row_of(subject_, one, episode);
    static_cast<RunRow&>(row) = report_.count(next_number(), played.common());
    row.requests = played.result.requests();
    if (is_set_aside) row.result = "set-aside";
    report_.cases.push_back(row);
    if (const auto& recovery = played.result.observed.recovery; recovery && !recovery->needs_skip)
        slow_to_recover_from_.emplace(row.is_random || row.kinds.size() > 1 ? "several faults"
                                      : row.kinds.empty() ? "late"
                                                          : traits_of(row.kinds[0]).name);
    if (!played.failed()) return;
    Finding* const finding = add_failure(report_.findings, row.number, played.common(),
                                         groups_failures_ ? group_of(played.result) : "");
    if (finding == nullptr) return;
    finding->example = std::make_shared<ApplicationRepro>(subject_, episode, played.result);
    finding->names_seed = false;
    finding->again = played.repeats == true ? report_.command : "";
}

void Ledger::add_other(const Played& played) {
    ++report_.other_runs;
    report_.processor += played.processor;
}

void Ledger::set_aside(const std::string& kind, const Subject& subject, const Episode& episode,
                       const Played& failure) {
    std::vector<Finding>& all = report_.set_aside;
    auto finding = std::ranges::find(all, kind, &Finding::group);
    if (finding == all.end())
        finding = all.insert(finding, {.kind = failure.result.kind,
                                       .runs = {},
                                       .run = next_number(),
                                       .example = std::make_shared<ApplicationRepro>(
                                           subject, episode, failure.result),
                                       .played = failure.common(),
                                       .names_seed = false,
                                       .group = kind});
    finding->runs.push_back(next_number());
}

void Ledger::excuse(Excuse excuse, const CalmPace& calm, const Episode& episode,
                    const Played& failure) {
    const std::string name = excuse_names.at(static_cast<std::size_t>(excuse));
    excuses_.emplace(name, excuse);
    Subject then = subject_;
    then.application.calm = calm;
    set_aside(name, then, episode, failure);
}

void Ledger::excuse_by_recovery(const Recovery& recovery, Episode episode, Played played) {
    // More than the workers need costs time in each run, and may overwrite evidence.
    const Duration with_margin = seconds(
        (recovery.last_news * 5 / 4 + subject_.application.stop_after).ns / seconds(1).ns + 1);
    if (recovery.last_news > Duration() && !recovery.needs_skip)
        longest_recovery_ = std::max(longest_recovery_, std::min(recovery.given, with_margin));
    episode.is_hasty = true;
    episode.recoveries.clear();
    played.result.verdict = played.result.excused;
    played.result.kind = name_of(played.result.verdict.outcome);
    set_aside(recovery.needs_skip               ? skipped_time
              : recovery.last_news > Duration() ? slow_recovery
                                                : more_rounds,
              subject_, episode, played);
}

void Ledger::excuse_by_skip(const Episode& unskipped, const Played& failure) {
    set_aside(skipped_time, subject_, unskipped, failure);
}

void Ledger::excuse_by_own_pause(const Episode& episode, const Played& failure) {
    set_aside(own_pause, subject_, episode, failure);
}

void Ledger::excuse_by_difference(const Episode& episode, const Played& failure) {
    set_aside(not_repeated, subject_, episode, failure);
    report_.set_aside.back().excuse =
        "This may be a bug, or come from what an earlier run has left behind. Make the runs "
        "repeat, and search again.";
}

void Ledger::cut_short(Episode episode, const RunResult& failure) {
    episode.is_hasty = true;
    episode.recoveries.clear();
    set_aside(cut_short_group, subject_, episode, {failure});
    Finding& finding = *std::ranges::find(report_.set_aside, cut_short_group, &Finding::group);
    if (finding.runs.size() > 1) return;
    finding.excuse =
        "This may be a bug. The wait for a late recovery, or another run that would show whether "
        "the program is to blame, was cut short. Search again with more time (--budget, "
        "--watchdog).";
    if (subject_.application.stop_after != Duration())
        finding.excuse += " With --longest-recovery 0s, a failed check needs no wait.";
    if (failure.observed.has_unasked_pause && is_users_objection(failure.verdict.outcome))
        finding.doubt = "Lockstep skipped time in this run. A replay does not, so it may pass.";
}

std::string Ledger::recovery_text(bool has_news) const {
    if (!has_news)
        return "The check passes after more work than --for allows. But the workers only repeat "
               "their rounds in that time, which may just overwrite the evidence. Add "
               "--longest-recovery 0s to make this a failure. If the check only misses work, let "
               "it demand less.";
    const bool may_hide = std::ranges::contains(report_.set_aside, more_rounds, &Finding::group);
    return fmt::format(
        "The check passes later: after {}, the workers needed longer than --for to recover. If "
        "that is soon enough, set --for {}. If not, or if the check has seen harm that further "
        "work must not hide, add --longest-recovery 0s to make this a failure.{}",
        listed({slow_to_recover_from_.begin(), slow_to_recover_from_.end()}),
        option_text(subject_.application.stop_after + longest_recovery_),
        may_hide ? " But first look at the other inconclusive failure, which a longer --for "
                   "may hide."
                 : "");
}

void Ledger::finish(const Controls& controls) {
    for (Finding& finding : report_.set_aside)
        if (const auto found = excuses_.find(finding.group); found != excuses_.end())
            finding.excuse = controls.text_of(found->second);
        else if (finding.group == slow_recovery || finding.group == more_rounds)
            finding.excuse = recovery_text(finding.group == slow_recovery);
        else if (finding.group == own_pause)
            finding.excuse =
                "This run fails only if Lockstep skips time, which pauses all machines, perhaps "
                "beyond a timeout. With --longest-pause 50m, skips come only after an hour.";
        else if (finding.group == skipped_time)
            finding.excuse =
                "This run passes if Lockstep skips time, because a lease then expires between two "
                "renewals. Without a skip, the holder may keep it for ever. Stop the renewals on "
                "each path "
                "that leaves the work. If the work really takes this long, give the workers less "
                "of it.";
}

}  // namespace lockstep::real::verify
