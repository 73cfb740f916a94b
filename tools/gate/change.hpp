#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::harness {
// Declared here, because its header, harness/verdict/result_lines.hpp, is not installed.
struct ResultLine;
}  // namespace lockstep::harness

/// The results of comparing the changed code with an older commit.
namespace lockstep::gate {

/// Statistics of the mixed runs, in which old and new servers share a cluster.
struct Upgrades {
    std::string base;  ///< the commit of the old version
    std::uint64_t planned = 0;
    /// The minimum number of runs. With fewer runs, the gate's result is UNDECIDED.
    std::uint64_t least = 0;
    std::uint64_t runs = 0;
    std::uint64_t failed = 0;
    // These three counters classify the runs by the servers' versions at the end: all new, all old
    // again, or some of each. They leave out runs in which no server ever ran the new version.
    std::uint64_t upgraded = 0;
    std::uint64_t rolled_back = 0;
    std::uint64_t left_mixed = 0;
    bool out_of_time = false;
    /// The base has the same core/. Then the runs have one version, and the three counters stay
    /// zero.
    bool has_same_core = false;
    /// Sentences about what this base lacks, and about changed files that the runs leave out.
    std::vector<std::string> gaps = {};
    std::int64_t wall_ms = 0;  ///< the time that the runs took

    std::uint64_t with_both() const { return upgraded + rolled_back + left_mixed; }
};

/// A range of consecutive statements that were changed, but that no run executed.
struct UnrunLines {
    std::string file;
    int first = 0;
    int last = 0;
    std::string function;
    std::uint64_t statements = 0;
};

struct ChangedCode {
    std::uint64_t statements = 0;  ///< the number of changed statements that were measured
    std::vector<UnrunLines> never_ran = {};
    /// Changes whose coverage is unknown, each with the reason: "core/a.hpp:12 (a header)".
    std::vector<std::string> not_measured = {};
    /// If the gate stops early, this counts the statements that had not run, in place of
    /// `never_ran`.
    std::uint64_t not_reached = 0;
};

/// A metric, such as the takeover time, whose mean differs clearly between the old program and the
/// new program.
struct Shift {
    std::string scenario;
    std::string figure;
    bool is_time = false;  ///< if true, `before` and `after` are in nanoseconds
    std::int64_t before = 0;
    std::int64_t after = 0;
};

struct Comparison {
    std::uint64_t pairs = 0;      ///< seeds that both programs ran
    std::uint64_t differing = 0;  ///< seeds for which the two programs behaved differently
    std::vector<std::string> scenarios = {};
    std::vector<Shift> shifts = {};
    /// The scenarios and metrics that could not be compared, each with the reason.
    std::vector<std::string> not_compared = {};
};

/// Each optional member is empty if the gate did not make that comparison.
struct ChangeReport {
    std::optional<Upgrades> upgrades;
    std::optional<ChangedCode> changed;
    std::optional<Comparison> compared;
};

/// Returns a list, for the user, of what the upgrade tests do not cover.
std::vector<std::string> left_out_of_upgrades();
/// Groups the files that lie in such a part: "core/a.cpp, core/a.hpp (the owners of grants)".
std::vector<std::string> files_left_out(const std::vector<std::string>& files);
/// Returns those of the files that the old processes of a mixed run take from the new version.
std::vector<std::string> files_shared_with_old(std::vector<std::string> files,
                                               bool has_old_clients);
/// For a gate that has stopped early. Its remaining runs might have reached any statement.
void forget_never_ran(ChangedCode& code);
/// Formats the lines as in "core/server/handover.cpp:48-55".
std::string place_of(const UnrunLines& lines);
/// Formats `change` for the gate's verdict. Shortens long lists unless `is_whole` is set.
std::vector<harness::ResultLine> change_lines(const ChangeReport& change, bool is_whole);

}  // namespace lockstep::gate
