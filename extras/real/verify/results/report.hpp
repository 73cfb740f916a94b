#pragma once

#include "extras/real/episodes/tally.hpp"
#include "extras/real/verify/model/coverage.hpp"
#include "extras/real/verify/model/episode.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace lockstep::real::verify {

struct CaseRow : RunRow {
    std::uint64_t requests = 0;
    bool is_random = false;
    std::vector<FaultKind> kinds{};  ///< of its faults, unless it is random
    /// For one fault in the first run: "worker-a   3  redis: GET balance"
    std::string request{};
    std::uint64_t runs = 1;  ///< more only in a shard of 0.6.0
};

/// The Finding::group of failures that are set aside because the runs that judge them were aborted.
inline constexpr const char* cut_short_group = "cut-short";

/// What has come of a search.
struct Report : Tally {
    std::uint64_t workers = 0;
    bool has_servers = true;
    bool stops_workers = false;     ///< --for
    bool takes_turns = false;       ///< the runs share files, so only one may be under way
    std::uint64_t known_cases = 0;  ///< of all shards. A shard knows only those of the first run
    std::vector<CaseRow> cases{};
    Coverage coverage{};
    std::uint64_t other_runs = 0;      ///< that are no cases, such as control runs
    std::vector<Finding> set_aside{};  ///< one for each kind of excuse; none in a pass
    std::set<std::string> allowed_kinds{};
    std::set<std::string> listed_kinds{};  ///< those that have cases, or that --faults names
    std::string limits{};                  ///< see limits_text()
    std::vector<std::string> lowered{};    ///< such as "outages were cut to 50 s"
    /// The key is a kind of fault that the search cannot try, and the value is the reason. For
    /// example, restarts are not tried if "the server keeps no data".
    std::map<std::string, std::string> missing_kinds{};
    /// False if this report was merged from files of an older Lockstep version, which did not store
    /// `missing_kinds`.
    bool has_reasons = true;
    std::set<std::string> warnings{};
    /// The smallest --max-runs that is sure to give a verdict. Zero in a merged report.
    std::uint64_t runs_for_verdict = 0;
    std::string doubt{};  ///< why no search can prove anything: a line, and then details

    std::uint64_t runs() const;
    /// How many faults with this name have struck.
    std::uint64_t fired(std::string_view kind) const;
    std::uint64_t failures_set_aside() const;
    /// How many of those are in the cut_short_group. With any, the search cannot pass.
    std::uint64_t failures_cut_short() const;
    /// The kinds that only random seeds have had.
    std::vector<std::string> sampled_kinds() const;
    std::vector<std::string> sampled() const;
    /// The kinds that could strike, and that no run has had.
    std::vector<std::string> untried_kinds() const;
    /// Why cases without a failure would prove nothing.
    std::vector<std::string> doubts() const;
    std::string why_not_fired(const std::string& kind) const;
    std::vector<std::string> not_tested() const;
    /// True if the search is undecided, and `runs_for_verdict` is all that it needs.
    bool lacks_only_runs() const;
    harness::ExitCode exit_code() const;
};

Report empty_report(const Subject& subject, std::optional<harness::Shard> shard);
/// Joins the files that report_json() wrote. Refuses a missing shard, unless `is_partial`.
Result<Report> merged_report(const std::vector<std::string>& paths, bool is_partial);
bool is_report(const std::string& path);

/// The verdict, with what was tried and what is left.
std::string summary_text(const Report& report, const text::Printing& printing);
std::string report_json(const Report& report);
std::string report_junit(const Report& report);

}  // namespace lockstep::real::verify
