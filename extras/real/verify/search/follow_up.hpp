#pragma once

#include "extras/real/verify/search/case_list.hpp"
#include "extras/real/verify/search/controls.hpp"
#include "extras/real/verify/search/ledger.hpp"
#include "extras/real/verify/search/remarks.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

namespace lockstep::real::verify {

/// Decides the result of each test case, and records it in the Ledger. The result is a pass, a
/// failure, or "inconclusive": a failure for which the tested program may not be to blame.
/// Deciding can take extra runs, for example to see whether a failure repeats.
class FollowUp {
public:
    struct Parts {
        const Application& application;
        const Observed& first;  ///< the search's first run, which has no faults
        Report& report;
        Ledger& ledger;
        Remarks& remarks;
        CaseList& list;
        Controls& controls;
    };
    /// Makes one run. `stage` is the label for the progress line. Returns std::nullopt after
    /// Ctrl-C, or if the search is out of time.
    using Play = std::function<std::optional<Played>(const Episode&, const char* stage)>;

    FollowUp(const Parts& parts, Play play) : parts_(parts), play_(std::move(play)) {}

    /// True if settle() may start extra runs for this result. In that case, wait for the runs in
    /// progress to end before you call settle().
    bool needs_runs(const Played& played) const;
    /// Decides and records the result of the test case `one`. `episode` describes its run, and
    /// `played` is what happened. Returns false if the case must run again.
    bool settle(Case& one, const Episode& episode, Played played);
    /// Repeats the search's first run without jumps of simulated time, if these jumps may have
    /// hidden a hang.
    void judge_first_skip();
    /// True while extra runs check whether a failure is real. The time limit of the search does not
    /// apply to these runs.
    bool is_judging() const { return is_judging_; }

private:
    struct Unskipped {
        Episode episode;
        Played played;
        bool hangs = false;
    };

    /// A failure that a run without jumps of simulated time has not confirmed.
    struct Unconfirmed {
        std::optional<Played> again;  ///< has passed, or was cut short
        bool is_shortened = false;    ///< that run had shorter faults
    };

    void add_result(const Case& one, const Episode& episode, Played played);
    bool needs_longer_run(const Observed& run) const;
    bool settle_recovery(const Case& one, const Episode& episode, Played played);
    bool settle_skip(Case& one, const Episode& episode, Played played);
    const Unskipped* unskipped_run(const Case& one, Episode episode, const Observed& run);
    bool judge_unskipped(Case& one, const Unskipped& again);
    std::optional<Unconfirmed> unconfirmed(const Episode& episode, Played& failure);
    bool settle_without_skips(const Case& one, const Episode& episode, Played failure,
                              Unconfirmed doubt);
    bool judge(Case& one, const Episode& episode, Played played);

    const Parts parts_;
    const Play play_;
    /// The next two maps cache runs without jumps of simulated time. Their key is key_of_skip().
    std::map<std::uint64_t, Unskipped> unskipped_;
    std::map<std::uint64_t, std::optional<Recovery>> unskipped_recoveries_;
    std::map<Duration, Observed> longer_runs_;  ///< fault-free runs, keyed by their extra time
    bool is_judging_ = false;
};

}  // namespace lockstep::real::verify
