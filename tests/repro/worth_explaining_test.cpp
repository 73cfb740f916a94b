#include "tools/repro/worth_explaining.hpp"

#include "harness/report/kind_list.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::worth {
namespace {

using Names = std::vector<std::string>;

/// A name that begins with "then " came only after another failure.
Names explained_of(const Names& names) {
    std::vector<repro::Explainable> candidates;
    for (const std::string& name : names) {
        const bool follows = name.starts_with("then ");
        candidates.push_back(
            {repro::parse_fingerprint(name.substr(follows ? 5 : 0)).value_or(repro::Fingerprint{}),
             !follows});
    }
    Names explained;
    for (const std::size_t i : repro::order_of_explaining(candidates, 5))
        if (explained.size() < 5) explained.push_back(names[i]);
    return explained;
}

harness::Batch one_run(const std::vector<PropertyId>& in_order, harness::End end) {
    Outcome outcome = held_outcome(1);
    outcome.end = end;
    std::int64_t at = 0;
    for (const PropertyId id : in_order) violate(outcome, id, sim::SimTime{++at}, "broke");
    harness::Batch batch;
    batch.tallies = {{"one", {}}};
    batch.tallies[0].add(outcome);
    return batch;
}

TEST_CASE("explaining: the earliest violation of safety stands for a run") {
    using enum PropertyId;
    using harness::End;
    const auto leading = [](const std::vector<PropertyId>& in_order, End end) {
        return repro::leading_name(one_run(in_order, end).tallies[0].failures().at(0));
    };
    CHECK(leading({Cost1, Lock1, Raft5}, End::Finished) == "LOCK-1/broke");
    CHECK(leading({Cost1, Lock1}, End::Stuck) == "LOCK-1/broke");
    CHECK(leading({Cost1}, End::Stuck) == "end/stuck");
    CHECK(leading({}, End::Stuck) == "end/stuck");
    CHECK(leading({Cost1, Avail1}, End::Finished) == "COST-1/broke");
}

TEST_CASE("explaining: a bad end hides no earlier violation") {
    const harness::Batch batch =
        one_run({PropertyId::Lock1, PropertyId::Raft5}, harness::End::Stuck);
    Names rows;
    for (const harness::BatchKind& kind : harness::kinds_in(batch))
        rows.push_back((kind.comes_first ? "" : "then ") + kind.name);
    CHECK(rows == Names{"LOCK-1/broke", "then end/stuck", "then RAFT-5/broke"});
}

TEST_CASE("explaining: the consequences of one bug leave room for other bugs") {
    CHECK(explained_of({"AVAIL-1/a", "RAFT-1/a", "then RAFT-3/a", "then RAFT-5/a", "then LOCK-1/a",
                        "then LOCK-2/a", "end/stuck", "COST-1/a", "FENCE-2/a"}) ==
          Names{"RAFT-1/a", "FENCE-2/a", "end/stuck", "AVAIL-1/a", "COST-1/a"});
}

TEST_CASE("explaining: a rare violation of safety comes before frequent lesser ones") {
    CHECK(explained_of({"AVAIL-1/a", "AVAIL-1/b", "AVAIL-1/c", "LIVE-1/a", "TIME-1/a", "COST-1/a",
                        "LOCK-1/a"}) ==
          Names{"LOCK-1/a", "AVAIL-1/a", "LIVE-1/a", "TIME-1/a", "COST-1/a"});
}

TEST_CASE("explaining: another cause comes before a consequence, and each fingerprint comes once") {
    CHECK(explained_of({"LOCK-1/a/delay", "then LOCK-2/a/delay", "then LOCK-1/a/failover",
                        "LOCK-1/a/delay", "LOCK-1/a/failover"}) ==
          Names{"LOCK-1/a/delay", "LOCK-1/a/failover", "then LOCK-2/a/delay"});
}

}  // namespace
}  // namespace lockstep::test::worth
