#include "harness/verdict/failure_kinds.hpp"

#include "core/base/format.hpp"
#include "harness/explore/worker.hpp"
#include "harness/report/batch.hpp"
#include "harness/report/kind_list.hpp"
#include "harness/verdict/crash_kind.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/settled.hpp"
#include "tools/gate/junit.hpp"
#include "tools/repro/fingerprint.hpp"

#include <csignal>
#include <set>
#include <string>

namespace lockstep::test::kinds {
namespace {

std::string kind_at(const std::string& function, const std::string& file = "", int line = 0) {
    harness::CrashPlace place;
    place.function = function;
    place.file = file;
    place.line = line;
    return harness::crash_kind(fatal_detail("signal 11 (Segmentation fault)", place));
}

TEST_CASE("kinds: a worker that was killed from outside is no sign of damaged memory") {
    const auto text_after = [](int signal) {
        harness::StrayCrash crash;
        crash.end_detail = "the process that ran it ended with " + harness::signal_text(signal);
        crash.times = 1;
        return harness::stray_crash_text(crash);
    };
    CHECK(text_after(SIGKILL).starts_with("a worker process was killed from outside"));
    CHECK(text_after(SIGSEGV).contains("damaged memory"));
}

TEST_CASE("kinds: a crash is named after its function and file, and not after its line") {
    CHECK(kind_at("apply", "log.c", 10) == kind_at("apply", "log.c", 99));
    const std::set<std::string> different{
        kind_at("apply", "log.c"), kind_at("apply", "vote.c"), kind_at("step1"),
        kind_at("step2"),          kind_at("A::run()"),        kind_at("B::run()"),
        kind_at("A::run(int)"),    kind_at("a_run"),           kind_at("libraft.so.2+0x1170")};
    CHECK(different.size() == 9);
    // A build without debug information does not know the file.
    CHECK(harness::is_same_crash(kind_at("apply"), kind_at("apply", "log.c")));
    CHECK(harness::is_same_crash(kind_at("apply", "log.c"), kind_at("apply")));
    CHECK_FALSE(harness::is_same_crash(kind_at("apply", "log.c"), kind_at("apply", "vote.c")));
    CHECK_FALSE(harness::is_same_crash(kind_at("apply"), kind_at("apply_all")));
    CHECK_FALSE(harness::is_same_crash("crashed-out", "crashed-out-of-range"));
    CHECK(kind_at("") == "crashed-the-process-that-ran-it-ended-with-signal-segmentation-fault");
    const repro::Fingerprint anywhere{std::nullopt, kind_at("")};
    const repro::Fingerprint in_apply{std::nullopt, kind_at("apply")};
    CHECK(repro::covers(anywhere, in_apply));
    CHECK_FALSE(repro::covers(in_apply, anywhere));
}

TEST_CASE("kinds: g++ and clang give the function of an assert the same name") {
    for (const char* signature :
         {"void my::{anonymous}::Log<T>::append(int) const [with T = int]",
          "void my::(anonymous namespace)::Log<int>::append(int) const [T = int]",
          "static const char *my::Log::append(std::vector<int> &)"})
        CHECK(harness::qualified_name(signature) == "my::Log::append");
    CHECK(harness::qualified_name("int raft_step(struct raft *)") == "raft_step");
    CHECK(harness::qualified_name("raft_step") == "raft_step");
}

TEST_CASE("kinds: a rare violation is kept and shown beside a frequent one") {
    harness::Batch batch;
    batch.tallies = {{"one", {}}};
    batch.repeats = {{"one", {}}};
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        Outcome outcome = held_outcome(seed);
        violate(outcome, PropertyId::Lock1, sim::SimTime{1}, "two holders");
        if (auto& first = report_of(outcome, PropertyId::Lock1).first)
            first->kind = seed == 250 ? "rare" : "frequent";
        // This one never comes alone.
        if (seed == 270) violate(outcome, PropertyId::Lock2, sim::SimTime{2}, "token");
        batch.tallies[0].add(outcome);
    }
    const harness::Tally& tally = batch.tallies[0];
    CHECK(tally.failures().size() == harness::Tally::failures_kept + 2);
    std::vector<std::uint64_t> seeds;
    for (const harness::Failure* failure : varied_failures(tally, 5))
        seeds.push_back(failure->seed);
    CHECK(seeds == std::vector<std::uint64_t>{1, 2, 3, 250, 270});
    CHECK(varied_failures(tally, 1).size() == 3);
    CHECK(kinds_by_name(tally).front().runs == 299);
    for (const std::string& text :
         {harness::batch_text(settled(batch), {}), gate::batch_junit(settled(batch))})
        for (const char* command : {"--seed 250\n", "--seed 270\n"}) CHECK(text.contains(command));
}

TEST_CASE("kinds: many kinds are listed once each, with consequences last") {
    harness::Batch batch;
    batch.tallies = {{"one", {}}, {"two", {}}};
    batch.repeats = {{"one", {}}, {"two", {}}};
    const auto fail = [&](std::size_t subject, std::uint64_t seed,
                          std::initializer_list<PropertyId> in_order) {
        Outcome outcome = held_outcome(seed);
        std::int64_t at = 0;
        for (const PropertyId id : in_order) violate(outcome, id, sim::SimTime{++at}, "broke");
        batch.tallies[subject].add(outcome);
    };
    fail(0, 1, {PropertyId::Raft4, PropertyId::Raft1, PropertyId::Raft5});
    fail(0, 7, {PropertyId::Raft4});
    fail(1, 3, {PropertyId::Raft5, PropertyId::Lock1});
    fail(1, 4, {PropertyId::Lock2});
    fail(1, 5, {PropertyId::Raft4, PropertyId::Lock3});
    CHECK(harness::batch_text(settled(batch), {}).contains("FAIL  one seed 1"));
    for (std::uint64_t seed = 10; seed < 16; ++seed) fail(0, seed, {PropertyId::Raft4});

    std::vector<std::string> rows;
    for (const harness::BatchKind& kind : harness::kinds_in(batch))
        rows.push_back(
            fmt::format("{} {} {} {}", kind.name, kind.runs, kind.example->seed, kind.comes_first));
    CHECK(rows == std::vector<std::string>{"RAFT-4/broke 9 1 true", "RAFT-5/broke 2 3 true",
                                           "LOCK-2/broke 1 4 true", "RAFT-1/broke 1 1 false",
                                           "LOCK-1/broke 1 3 false", "LOCK-3/broke 1 5 false"});
    const std::string text = harness::batch_text(settled(batch), {});
    CHECK(text.contains("FAIL  6 kinds"));
    CHECK(text.contains("LOCK-3/broke (after another failure)"));
    CHECK(!text.contains("FAIL  one seed 7"));
}

}  // namespace
}  // namespace lockstep::test::kinds
