#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// What a gate has learned about a change, by comparing it with its base.
namespace lockstep::harness {

struct ResultLine;  // harness/verdict/result_lines.hpp, which is not installed

/// The runs in which servers of both versions met.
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
    std::string impossible = {};  ///< why no such run could be made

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
    std::vector<std::string> not_measured = {};  ///< each names a place and the reason
};

/// A figure whose mean differs clearly between the two programs.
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
    std::vector<std::string> not_compared = {};  ///< each names a scenario or figure, and why
};

/// A part is absent if the gate had no base to compare it with.
struct ChangeReport {
    std::optional<Upgrades> upgrades;
    std::optional<ChangedCode> changed;
    std::optional<Comparison> compared;
};

/// Lists the aspects of an upgrade that the mixed runs do not test.
std::vector<std::string> left_out_of_upgrades();
/// "core/server/handover.cpp:48-55"
std::string place_of(const UnrunLines& lines);
/// Returns the lines of the verdict. Unless `is_whole`, long lists are cut short.
std::vector<ResultLine> change_lines(const ChangeReport& change, bool is_whole);

}  // namespace lockstep::harness
