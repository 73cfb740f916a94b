#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The results of comparing a change with its base commit.
namespace lockstep::harness {

struct ResultLine;  // harness/verdict/result_lines.hpp, which is not installed

/// Statistics of the mixed runs, in which old and new servers share a cluster.
struct Upgrades {
    std::string base;  ///< the commit of the old version
    std::uint64_t planned = 0;
    std::uint64_t least = 0;  ///< with fewer runs, the gate is undecided
    std::uint64_t runs = 0;
    std::uint64_t failed = 0;
    // The runs, counted by the versions that the servers had at the end. A run that ended before
    // any server changed its version is not counted here.
    std::uint64_t upgraded = 0;
    std::uint64_t rolled_back = 0;
    std::uint64_t left_mixed = 0;
    bool out_of_time = false;
    std::string impossible = {};  ///< the reason, if mixed runs are impossible

    std::uint64_t with_both() const { return upgraded + rolled_back + left_mixed; }
};

/// Adjacent changed statements that no run executed.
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
};

/// A measurement whose mean differs clearly between the baseline program and this one.
struct Shift {
    std::string scenario;
    std::string figure;
    bool is_time = false;  ///< the means are in nanoseconds
    std::int64_t before = 0;
    std::int64_t after = 0;
};

struct Comparison {
    std::uint64_t pairs = 0;      ///< seeds that both programs ran
    std::uint64_t differing = 0;  ///< seeds for which the two programs gave different digests
    std::vector<std::string> scenarios = {};
    std::vector<Shift> shifts = {};
    /// Skipped scenarios and figures, with the reasons.
    std::vector<std::string> not_compared = {};
};

/// Each optional member is empty if the gate did not make that comparison.
struct ChangeReport {
    std::optional<Upgrades> upgrades;
    std::optional<ChangedCode> changed;
    std::optional<Comparison> compared;
};

/// Lists the aspects of an upgrade that the mixed runs do not test.
std::vector<std::string> left_out_of_upgrades();
/// Formats the lines as in "core/server/handover.cpp:48-55".
std::string place_of(const UnrunLines& lines);
/// Formats `change` for the gate's verdict. Shortens long lists unless `is_whole` is set.
std::vector<ResultLine> change_lines(const ChangeReport& change, bool is_whole);

}  // namespace lockstep::harness
