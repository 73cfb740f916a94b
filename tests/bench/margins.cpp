// Shows how close the runs of correct code come to each time limit of the judges.
//   bench_margins FIRST_SEED SEEDS SCENARIO...
// Prints each run that fails, and then the closest run for each limit.

#include "properties/facts/margins.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "harness/run.hpp"
#include "harness/services/built_in.hpp"
#include "tools/adversary/settings.hpp"
#include "tools/program/services/all_services.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep {
namespace {

/// For each limit: the highest share in percent, and the run that has used it.
using Closest = std::map<std::string_view, std::pair<std::int64_t, std::string>>;

/// Returns zero if the text is no number.
std::uint64_t number_in(std::string_view text) {
    std::uint64_t number = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
    return read.ptr == std::to_address(text.end()) ? number : 0;
}

/// Returns false if the run fails.
bool measure(const scenario::Scenario& scenario, std::uint64_t seed, Closest& closest) {
    const properties::Margins margins;
    const harness::Outcome outcome = harness::run(scenario, seed);
    const auto judgement = harness::judge(harness::demands_of(scenario, seed).value(), outcome);
    const std::string run = fmt::format("{} seed {}", scenario.name, seed);
    if (!judgement.as_expected()) {
        std::string why = outcome.end_detail;
        for (const properties::PropertyId id : judgement.unexpected)
            if (const auto& first = outcome.reports.at(static_cast<std::size_t>(id)).first)
                why += fmt::format(" {}/{}: {}", code_of(id), first->kind, first->evidence);
        fmt::print("FAIL  {}  {}\n", run, why);
        return false;
    }
    // After a broken assumption, the limits promise nothing.
    if (std::ranges::any_of(outcome.reports, &properties::Report::excusable)) return true;
    for (const auto& [limit, percent] : margins.highest())
        if (percent >= closest[limit].first) closest[limit] = {percent, run};
    return true;
}

int measure_all(const std::vector<std::string>& words) {
    const std::uint64_t first = words.size() < 3 ? 0 : number_in(words[0]);
    const std::uint64_t seeds = words.size() < 3 ? 0 : number_in(words[1]);
    if (first == 0 || seeds == 0) {
        fmt::print(stderr, "usage: bench_margins FIRST_SEED SEEDS SCENARIO...\n");
        return 2;
    }
    program::add_all_services();
    Closest closest;
    std::uint64_t failed = 0;
    for (auto name = words.begin() + 2; name != words.end(); ++name) {
        const auto scenario = harness::load_scenario(*name, {});
        if (!scenario) {
            fmt::print(stderr, "bench_margins: {}\n", scenario.error().message);
            return 2;
        }
        for (std::uint64_t seed = first; seed < first + seeds; ++seed)
            failed += measure(scenario.value(), seed, closest) ? 0 : 1;
    }
    for (const auto& [limit, run] : closest)
        fmt::print("{:4}%  {:28}  {}\n", run.first, limit, run.second);
    fmt::print("{} runs, {} failed\n", seeds * (words.size() - 2), failed);
    return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace lockstep

// NOLINTNEXTLINE(bugprone-exception-escape): a broken benchmark should end with its exception
int main(int argc, char** argv) {
    return lockstep::measure_all({argv + 1, argv + argc});
}
