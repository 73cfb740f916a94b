#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/verdict.hpp"
#include "extras/real/live/adapter/schedule.hpp"
#include "harness/judge.hpp"
#include "support/text/text.hpp"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::real::live {

/// A failure that the user knows of.
struct Expectation {
    const Situation* situation = nullptr;
    std::optional<Outcome> outcome = {};  ///< nothing: any failure
};

/// What came of one situation, in all its trials.
struct Row {
    std::string name;
    std::string title;
    Verdict verdict;  ///< the worst one that is not expected, or else the worst one
    bool is_expected = false;
    bool misses_expected = false;  ///< a failure was expected, and none came
    std::string stem;              ///< of the files of the trial with that verdict
    std::string advice;
    std::string again;  ///< the command that repeats that trial
    std::size_t runs = 0;
    std::size_t runs_alike = 0;   ///< that had the outcome of the verdict
    std::optional<bool> repeats;  ///< see FinishedTrial
    std::vector<FinishedTrial> trials;
    std::vector<std::string> missed = {};  ///< the messages that were not disturbed
    std::string difference = {};           ///< see FinishedTrial
    const Situation* also_in = nullptr;    ///< see FinishedTrial
    std::vector<Row> other_causes = {};    ///< each with one trial that shows it
};

struct Report {
    std::string server;  ///< product and version
    Setup setup;
    std::string folder;
    std::vector<Row> rows;
    bool interrupted = false;
    std::string error = {};  ///< why the test has ended early
    bool has_tokens = false;
    std::set<std::string> faults = {};       ///< see TrialResult
    std::optional<Duration> simulated = {};  ///< given: so much time has passed in the sandbox
    std::set<std::string> lacks = {};        ///< see sandbox::World
};

/// `command` is the user's command line without the options that choose situations.
std::vector<Row> rows_of(const Plan& plan, const Setup& setup, const Results& results,
                         const std::vector<Expectation>& expectations, const std::string& command);
/// Names what the rows say nothing about. The brief form joins gaps of one kind.
std::vector<std::string> not_tested(const Report& report, bool is_brief);
harness::ExitCode exit_code_of(const Report& report);

/// "two-holders in 1 of 3, as expected"
std::string result_words(const Row& row);
std::string report_text(const Report& report, const text::Printing& printing);
std::string report_json(const Report& report);
std::string report_junit(const Report& report);

}  // namespace lockstep::real::live
