#pragma once

#include "tools/real/verify/search/case_list.hpp"
#include "tools/real/verify/search/controls.hpp"
#include "tools/real/verify/search/ledger.hpp"
#include "tools/real/verify/search/remarks.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

namespace lockstep::verify {

/// Decides whether a case has passed, has failed, or is set aside, and records that in the Ledger.
/// It may start further runs to examine a failure, a late recovery or a time skip.
class FollowUp {
public:
    /// The parts of the search that FollowUp reads and updates.
    struct Parts {
        const Application& application;
        const Observed& first;  ///< the first run without a fault
        Report& report;
        Ledger& ledger;
        Remarks& remarks;
        CaseList& list;
        Controls& controls;
    };
    /// Runs one episode. Returns std::nullopt after Ctrl-C, or if the budget is used up. The
    /// progress line shows `stage`.
    using Play = std::function<std::optional<Played>(const Episode&, const char* stage)>;

    FollowUp(const Parts& parts, Play play) : parts_(parts), play_(std::move(play)) {}

    /// True if settle() may start more runs. If so, let the current batch end before you call it.
    bool needs_runs(const Played& played) const;
    /// Decides and records the result of a case that ran as `episode`. Returns false if the case
    /// must be tried again.
    bool settle(Case& one, const Episode& episode, Played played);
    /// A time skip can hide a hang. In doubt, this repeats the first run without any skips.
    void judge_first_skip();
    /// True while control runs examine a failure. These runs may exceed the budget.
    bool is_judging() const { return is_judging_; }

private:
    struct Unskipped {
        Episode episode;
        Played played;
        bool hangs = false;
    };

    void add_result(const Case& one, const Episode& episode, Played played);
    bool needs_longer_run(const Observed& run) const;
    bool settle_recovery(const Case& one, const Episode& episode, Played played);
    bool settle_skip(Case& one, const Episode& episode, Played played);
    const Unskipped* unskipped_run(const Case& one, Episode episode, const Observed& run);
    bool judge_unskipped(Case& one, const Unskipped& again);
    bool judge(Case& one, const Episode& episode, Played played);

    const Parts parts_;
    const Play play_;
    std::map<std::uint64_t, Unskipped> unskipped_;                           ///< by key_of_skip()
    std::map<std::uint64_t, std::optional<Recovery>> unskipped_recoveries_;  ///< same key
    std::map<Duration, Observed> longer_runs_;  ///< see working_longer()
    bool is_judging_ = false;
};

}  // namespace lockstep::verify
