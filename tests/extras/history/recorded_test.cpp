// Histories recorded from real servers under known faults, and runs of their models
// (scenarios/histories) under the same faults.
#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "support/input/line_source.hpp"
#include "tests/extras/history/histories.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::test::histories {
namespace {

struct Recorded {
    const char* name;         ///< of the history, and of the scenario with the same fault
    const char* violated;     ///< by the real server
    double second_grant = 0;  ///< s, as the recorder saw it; zero: none
    double lost_update = 0;
    const char* by_model = violated;  ///< in some of its runs
};

// Where a service forgot a lock, it also refused a renewal before the TTL was over: LOCK-3. Where
// two had a lock, no order of the calls explains that: LIN-1. And no store here refuses a write for
// its token: FENCE-1, where one came too late.
//
// The recorded clients of etcd take the revision of the answer as their token. Two answers can have
// the same one: LOCK-2. In the model, the token is the revision that created the client's key.
constexpr auto all_recorded = std::to_array<Recorded>({
    {"redis-calm", ""},
    {"redis-stall", "FENCE-2", 0, 2.910},
    {"redis-stall-careful", ""},
    {"redis-kill", "LOCK-1 LOCK-3 FENCE-2 BELIEF-1 LIN-1", 1.235, 1.892},
    {"redis-promote-lag", "LOCK-1 LOCK-3 FENCE-2 BELIEF-1 LIN-1", 5.026, 5.168},
    {"etcd-calm", ""},
    {"etcd-stall-fenced", ""},
    {"etcd-stop-leader-asis", "LOCK-1 LOCK-2 LOCK-3 FENCE-1 FENCE-2 BELIEF-1 LIN-1", 6.291, 6.301,
     "LOCK-1 LOCK-3 FENCE-1 FENCE-2 BELIEF-1 LIN-1"},
    {"zk-calm", ""},
    {"zk-stall", "FENCE-1 FENCE-2", 0, 5.691},
    {"zk-cut-leader", ""},
});

/// The lines of a history, without the numbers of that name.
std::string without(const std::vector<std::string>& names, int fd) {
    input::LineSource source(fd, "");
    std::string out;
    for (std::string_view text; source.next(text);) {
        std::string line(text);
        for (const std::string& name : names) {
            const std::size_t at = line.find(", \"" + name + "\": ");
            if (at != std::string::npos) line.erase(at, line.find_first_of(",}", at + 1) - at);
        }
        out += line + "\n";
    }
    return out;
}

}  // namespace

/// Recorded from servers of Debian 12. Those of Redis end soon after their first lost update.
TEST_CASE("histories: what real servers did") {
    const std::filesystem::path folder =
        std::filesystem::path(places::source_dir) / "tests/extras/history/recorded";
    for (const std::string_view name : {"redis-stall", "redis-kill", "etcd-stall-fenced",
                                        "etcd-stop-leader-asis", "zk-stall", "zk-cut-leader"}) {
        const Recorded& recorded = *std::ranges::find(all_recorded, name, &Recorded::name);
        const std::string path = (folder / recorded.name).string() + ".jsonl.gz";
        std::FILE* file = std::fopen(path.c_str(), "rb");
        INFO(path);
        REQUIRE(file != nullptr);
        const auto judged = history::judge_file(::fileno(file), recorded.name, {});
        // What is lost shows without tokens and versions, too.
        std::rewind(file);
        const HistoryReport bare =
            report_of(without({"token", "version", "read_version"}, ::fileno(file)));
        std::fclose(file);
        CHECK(state(bare, PropertyId::Fence1) ==
              (recorded.lost_update > 0 ? State::Violated : State::Held));
        REQUIRE(judged.has_value());
        const HistoryReport& report = judged.value();
        CHECK(in_state(report, State::Violated) == recorded.violated);
        CHECK(in_state(report, State::Undecidable).empty());
        const auto first_near = [&](PropertyId id, double second) {
            if (second == 0) return true;
            const std::int64_t at = of(report, id).violation.time - report.first_time;
            return std::abs(static_cast<double>(at) / 1e9 - second) < 0.005;
        };
        CHECK(first_near(PropertyId::Lock1, recorded.second_grant));
        CHECK(first_near(PropertyId::Belief1, recorded.second_grant));
        CHECK(first_near(PropertyId::Fence2, recorded.lost_update));
    }
}

TEST_CASE("histories: the models break the promises that the real servers broke", "[long]") {
    constexpr std::uint64_t seeds = 10;
    for (const Recorded& recorded : all_recorded) {
        const auto scenario = harness::load_scenario(recorded.name, {}).value();
        std::set<PropertyId> violated;
        for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
            INFO(recorded.name << " seed " << seed);
            const Written run = written(recorded.name, {}, seed);
            CHECK(harness::judge(harness::demands_of(scenario, seed).value(), run.outcome)
                      .as_expected());
            const HistoryReport report = report_of(run.text);
            CHECK(in_state(report, State::Undecidable).empty());
            for (const Finding& finding : report.findings)
                if (finding.state == State::Violated) violated.insert(finding.id);
        }
        std::string codes;
        for (const PropertyId id : violated)
            codes += (codes.empty() ? "" : " ") + std::string(properties::code_of(id));
        INFO(recorded.name);
        CHECK(codes == recorded.by_model);
    }
}

}  // namespace lockstep::test::histories
