#include "tools/gate/junit.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/promise_lines.hpp"

#include <algorithm>
#include <string>

namespace lockstep::gate {
namespace {

using properties::PropertyId;
using CaseResult = text::JunitCase::Result;

/// A case lists this many failing seeds, and then only those of another kind.
constexpr std::size_t seeds_listed = 20;

constexpr const char* endings_name = "every run ends";
constexpr const char* demands_name = "marks, faults and expectations";

std::string group_of(PropertyId id) {
    const std::string code(properties::code_of(id));
    return code.substr(0, code.find('-'));
}

/// Returns the groups in the order of the properties.
std::vector<std::string> groups() {
    std::vector<std::string> all;
    for (const PropertyId id : properties::all_properties())
        if (!std::ranges::contains(all, group_of(id))) all.push_back(group_of(id));
    return all;
}

std::string again(const harness::Repeat& repeat, std::uint64_t seed) {
    return fmt::format("  reproduce: {}\n", harness::repeat_command(repeat, seed));
}

/// Decides which failures a case lists.
class ListedSeeds {
public:
    explicit ListedSeeds(const harness::Tally& tally)
        : first_of_kinds_(harness::varied_failures(tally, 0)) {}

    bool admit(const harness::Failure& failure) {
        const bool listed =
            listed_ < seeds_listed || std::ranges::contains(first_of_kinds_, &failure);
        ++(listed ? listed_ : left_out_);
        return listed;
    }
    std::string rest() const {
        return left_out_ == 0 ? "" : fmt::format("and {} more seeds\n", left_out_);
    }

private:
    std::vector<const harness::Failure*> first_of_kinds_;
    std::size_t listed_ = 0;
    std::size_t left_out_ = 0;
};

text::JunitCase endings(const harness::Batch& batch, std::size_t subject) {
    const harness::Tally& tally = batch.tallies[subject];
    text::JunitCase one;
    one.name = endings_name;
    ListedSeeds seeds(tally);
    for (const harness::Failure& failure : tally.failures()) {
        if (failure.end == harness::End::Finished) continue;
        const std::string how = failure.end == harness::End::Stuck ? "stuck" : "crashed";
        if (!seeds.admit(failure)) continue;
        const std::string line =
            fmt::format("seed {} {}: {}", failure.seed, how, failure.end_detail);
        if (one.message.empty()) one.message = line;
        one.body += line + "\n" + again(batch.repeats[subject], failure.seed);
        one.kind = how;
        one.result = CaseResult::Failed;
    }
    one.body += seeds.rest();
    for (const harness::GivenUp& seed : batch.exploration.given_up) {
        if (seed.subject != subject) continue;
        const std::string line =
            fmt::format("seed {} had no result within the time limit", seed.seed);
        if (one.message.empty()) one.message = line;
        one.body += line + "\n" + again(batch.repeats[subject], seed.seed);
        if (one.result == CaseResult::Passed) one.result = CaseResult::Error;
        if (one.kind.empty()) one.kind = "gave-up";
    }
    for (const harness::StrayCrash& crash : tally.stray_crashes()) {
        const std::string line = harness::stray_crash_text(crash);
        if (one.message.empty()) one.message = line;
        one.body += line + "\n";
        if (one.result == CaseResult::Passed) one.result = CaseResult::Error;
        if (one.kind.empty()) one.kind = "untrustworthy";
    }
    return one;
}

text::JunitCase group_case(const harness::Batch& batch, std::size_t subject,
                           const std::string& group) {
    const harness::Tally& tally = batch.tallies[subject];
    text::JunitCase one;
    one.name = group;
    std::uint64_t exercised = 0;
    for (const PropertyId id : properties::all_properties()) {
        if (group_of(id) != group) continue;
        const auto& property = tally.verdicts(id);
        exercised += property.held + property.violated + property.excused;
    }
    ListedSeeds seeds(tally);
    for (const harness::Failure& failure : tally.failures())
        for (const auto& report : failure.violated) {
            if (group_of(report.id) != group) continue;
            const auto& property = properties::describe(report.id);
            one.result = CaseResult::Failed;
            if (!seeds.admit(failure)) continue;
            std::string line =
                fmt::format("{} {}, seed {}", property.code, property.name, failure.seed);
            if (report.first)
                line += fmt::format(", at {}: {}", text::seconds_text(report.first->at.ns),
                                    report.first->evidence);
            if (one.message.empty()) one.message = line;
            if (one.kind.empty()) one.kind = property.code;
            one.body += line + "\n" + again(batch.repeats[subject], failure.seed);
        }
    one.body += seeds.rest();
    // The suite's own case decides whether such a violation makes the result inconclusive.
    for (const harness::DoubtfulKind& kind : tally.doubtful())
        if (one.result == CaseResult::Passed && kind.fingerprint.starts_with(group + "-")) {
            one.result = CaseResult::Skipped;
            one.message = harness::doubt_text(kind, tally);
        }
    if (exercised == 0 && one.result == CaseResult::Passed) {
        one.result = CaseResult::Skipped;
        one.message = "not exercised in any run";
    }
    return one;
}

/// Returns one entry for each scenario that violated the guarantee `id`. An entry describes the
/// first violation, and gives the command that reproduces it.
std::string broken_by(properties::PromiseId id, std::span<const harness::Tally> tallies,
                      std::span<const harness::Repeat> repeats) {
    const auto is_part = [id](const properties::Report& report) {
        return report.first &&
               std::ranges::contains(properties::named_promise(id).parts, report.id);
    };
    std::string text;
    for (std::size_t i = 0; i < tallies.size(); ++i)
        for (const harness::Failure& failure : tallies[i].failures()) {
            const auto report = std::ranges::find_if(failure.violated, is_part);
            if (report == failure.violated.end()) continue;
            text += fmt::format("{} seed {}: {}\n{}", tallies[i].scenario(), failure.seed,
                                report->first->evidence, again(repeats[i], failure.seed));
            break;
        }
    return text;
}

}  // namespace

text::JunitCase error_case(std::string name, const char* kind,
                           const std::vector<std::string>& errors,
                           const std::vector<std::string>& unchecked) {
    text::JunitCase one;
    one.name = std::move(name);
    for (const auto& demand : unchecked) one.body += "not checked: " + demand + "\n";
    if (errors.empty()) return one;
    one.result = CaseResult::Error;
    one.kind = kind;
    one.message = errors.front();
    one.body += joined(errors, "\n") + "\n";
    return one;
}

text::JunitSuite promise_suite(std::span<const harness::Tally> tallies,
                               std::span<const harness::Repeat> repeats, bool of_worker) {
    text::JunitSuite suite{"promises", {}};
    for (const harness::PromiseLine& line : harness::promise_lines(tallies, of_worker)) {
        text::JunitCase& one = suite.cases.emplace_back();
        one.name = properties::named_promise(line.id).words;
        one.message = fmt::format("{}: {}", harness::word_for(line.result), line.text);
        one.body = one.message + "\n";
        if (line.has_failed) {
            one.result = CaseResult::Failed;
            one.kind = "broken";
            one.body += broken_by(line.id, tallies, repeats);
        } else if (line.result != harness::PromiseResult::Held) {
            one.result = CaseResult::Skipped;
            if (line.result == harness::PromiseResult::Broken)
                one.message += ", as the scenario intends";
        }
    }
    return suite;
}

std::string junit_case_of(const std::optional<PropertyId>& property) {
    return property ? group_of(*property) : endings_name;
}

std::vector<text::JunitSuite> junit_suites(const harness::Batch& batch) {
    std::vector<text::JunitSuite> suites;
    for (std::size_t i = 0; i < batch.tallies.size(); ++i) {
        text::JunitSuite suite{batch.tallies[i].scenario(), {}};
        suite.cases.push_back(endings(batch, i));
        for (const auto& group : groups()) suite.cases.push_back(group_case(batch, i, group));
        suites.push_back(std::move(suite));
    }
    return suites;
}

std::string batch_junit(const harness::SettledBatch& batch) {
    auto suites = junit_suites(batch);
    for (std::size_t i = 0; i < suites.size() && !batch.shard; ++i)
        suites[i].cases.push_back(error_case(demands_name, "untrustworthy",
                                             harness::doubts_of(batch, i),
                                             batch.settled.not_checked(i)));
    suites.insert(suites.begin(), promise_suite(batch.tallies, batch.repeats, false));
    if (!batch.shard)
        suites.push_back(
            {"all scenarios",
             {error_case(demands_name, "untrustworthy",
                         harness::verdict_of(batch).texts(harness::Status::Undecided))}});
    return text::junit_text("lockstep", suites);
}

}  // namespace lockstep::gate
