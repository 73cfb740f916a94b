#pragma once

#include "extras/real/verify/results/report.hpp"
#include "extras/real/verify/search/controls.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace lockstep::real::verify {

/// Enters the runs of a search into its report: cases, failures, and failures that are set aside.
class Ledger {
public:
    /// With `groups_failures`, failures of one kind are told apart by group_of().
    Ledger(Report& report, const Subject& subject, bool groups_failures)
        : report_(report), subject_(subject), groups_failures_(groups_failures) {}

    /// `is_set_aside` is for a case that has not passed by itself, but whose run looks so.
    void add_case(const Case& one, const Episode& episode, const Played& played,
                  bool is_set_aside = false);
    /// For a run that is no case, or whose case is still to be tried.
    void add_other(const Played& played);
    std::uint64_t runs() const { return report_.cases.size() + report_.other_runs; }

    /// These set a failure aside. The first of each kind gets a story.
    /// `calm` is that of the failed run, before its control runs lowered any limit.
    void excuse(Excuse excuse, const CalmPace& calm, const Episode& episode, const Played& failure);
    void excuse_by_recovery(const Recovery& recovery, Episode episode, Played played);
    void excuse_by_skip(const Episode& unskipped, const Played& failure);
    /// For a run that fails only because a skip of time has paused all machines.
    void excuse_by_own_pause(const Episode& episode, const Played& failure);
    /// For a failure without faults, where the same run has also gone otherwise.
    void excuse_by_difference(const Episode& episode, const Played& failure);
    /// For a failure that a limit or Ctrl-C has kept from being judged.
    void cut_short(Episode episode, const RunResult& failure);
    /// For each failure that the report lists as "inconclusive", adds the reason and advice for the
    /// user. Call this after the search, because the advice depends on all runs.
    void finish(const Controls& controls);

private:
    std::uint64_t next_number() const;
    void set_aside(const std::string& kind, const Subject& subject, const Episode& episode,
                   const Played& failure);
    std::string recovery_text(bool has_news) const;

    Report& report_;
    const Subject& subject_;
    const bool groups_failures_;
    std::map<std::string, Excuse> excuses_;  ///< by their names
    Duration longest_recovery_;
    std::set<std::string> slow_to_recover_from_;
};

}  // namespace lockstep::real::verify
