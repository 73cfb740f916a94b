#include "tools/real/verify/search/search.hpp"

#include "core/base/hash.hpp"
#include "tests/support/catch.hpp"
#include "tests/verify/search/made_up_runs.hpp"
#include "tools/real/engine/common/packed.hpp"
#include "tools/real/verify/results/application_repro.hpp"
#include "tools/real/verify/run/subject.hpp"

#include <set>

namespace lockstep::verify {
namespace {

struct MadeUpSearch {
    made_up::Sends sends;
    std::vector<FaultKind> kinds;
    SearchOptions options{.seeds = {1, 0}, .most_faults = 1};
    std::optional<harness::Shard> shard{};
    /// The check's last line; empty if it passes.
    std::string (*complaint)(const Episode&) = [](const Episode&) { return std::string(); };

    Played play(const Episode& episode) const {
        Played played;
        RunResult& result = played.result;
        result.observed = made_up::with_hints(made_up::run_of(sends, episode), 7);
        if (sends.size() > 1)
            result.observed.hints.at(2) = {
                .first_receive = 2, .last_receive = 2, .shape = 9, .relevance = Relevance::Checked};
        result.digest = hash_words(
            episode.seed,
            std::hash<std::string>()(live::packed(episode.choices) + live::packed(episode.starts)));
        for (const RequestFault& fault : episode.choices.faults)
            result.faults.push_back({std::string(traits_of(fault.kind).name), 1, 1, 0});
        for (const sim::Fault& fault : episode.faults)
            result.faults.push_back({std::string(to_string(fault.kind)), 1, 1, 0});
        result.observed.complaint = complaint(episode);
        if (!result.observed.complaint.empty())
            result.kind = name_of(result.verdict.outcome = adapter::Outcome::CheckFailed);
        return played;
    }

    Report until(std::uint64_t most_runs) {
        Subject subject = made_up::subject_with(sends.size(), kinds);
        Report report = empty_report(subject, shard);
        const auto play_batch = [&](const Batch& batch) {
            for (std::size_t i = 0; i < batch.episodes.size(); ++i)
                if (!batch.take(i, play(batch.episodes[i]))) break;
        };
        options.most_runs = most_runs;
        search(report, subject, {play_batch}, options);
        return report;
    }
};

std::multiset<std::uint64_t> digests_of(const Report& report) {
    std::multiset<std::uint64_t> all;
    for (const CaseRow& row : report.cases) all.insert(row.digest.value_or(0));
    return all;
}

bool verdict_has(const Report& report, const char* text) {
    return summary_text(report, {}).find(text) != std::string::npos;
}

}  // namespace

TEST_CASE("search: the shards together have each case once") {
    using enum FaultKind;
    MadeUpSearch search{{2, 2}, {Kill, Pause, Late, Outage, Restart, ClockAhead}};
    const Report whole = search.until(UINT64_MAX);
    REQUIRE(whole.coverage.all().left == 0);
    std::multiset<std::uint64_t> of_shards;
    for (const std::uint64_t index : {1, 2, 3}) {
        search.shard = {index, 3};
        of_shards.merge(digests_of(search.until(UINT64_MAX)));
    }
    CHECK(of_shards == digests_of(whole));
}

TEST_CASE("search: the infrastructure gets the last 30 of 150 runs, and a limit there is a pass") {
    using enum FaultKind;
    MadeUpSearch search{{120, 120}, {Kill, Pause, Outage, Restart, ClockAhead}};
    const Report first_part = search.until(150);
    CHECK(first_part.coverage[Part::Infrastructure].tried == 30);
    CHECK(first_part.untried_kinds().empty());
    const Report earlier = search.until(120);
    CHECK(earlier.exit_code() == harness::ExitCode::AsExpected);
    CHECK(verdict_has(earlier, "not tried  restart, outage, clock-skew\n"));
    CHECK(search.until(100).exit_code() == harness::ExitCode::Undecided);
}

TEST_CASE("search: the infrastructure delays no case of the first 40 runs") {
    using enum FaultKind;
    MadeUpSearch search{{3, 2}, {Kill, Pause, LostReply}};
    const auto without = digests_of(search.until(40));
    search.kinds.insert(search.kinds.end(), {Outage, Restart, Failover, ClockAhead});
    CHECK(digests_of(search.until(40)) == without);
}

TEST_CASE("search: the first part has a pause that a connection to MariaDB outlives") {
    MadeUpSearch search{{120, 120}, {FaultKind::Kill, FaultKind::Pause}};
    search.complaint = [](const Episode& episode) -> std::string {
        const Duration lasts = episode.has_faults() ? episode.choices.faults[0].lasts : Duration();
        return lasts > seconds(60) && lasts < seconds(3'600) * 8 ? "a stale read" : "";
    };
    CHECK(search.until(150).failed() == 1);
}

TEST_CASE("search: all cases are never claimed without the kinds that have none") {
    MadeUpSearch search{{1}, {FaultKind::Kill, FaultKind::Cut}};
    CHECK(verdict_has(search.until(100), " cases; cut was not tried\n"));
    search.options.seeds.count = 2;
    CHECK(verdict_has(search.until(100), " cases; cut was only sampled\n"));
}

TEST_CASE("search: with --keep-going, failures that differ only in numbers are one") {
    MadeUpSearch search{{3}, {FaultKind::Kill, FaultKind::LostReply}};
    search.complaint = [](const Episode& episode) -> std::string {
        if (!episode.has_faults()) return "";
        const RequestFault& fault = episode.choices.faults[0];
        return fault.kind != FaultKind::Kill
                   ? "charged twice"
                   : std::array{"lost: 1", "lost: -2.5, 17", "lost: 9f3a77c0d1"}.at(fault.number -
                                                                                    1);
    };
    CHECK(search.until(100).failed() == 1);
    search.options.keeps_going = true;
    const Report report = search.until(100);
    CHECK(report.findings.size() == 2);
    CHECK(report.failed() == 9);
    CHECK(report.exit_code() == harness::ExitCode::Violated);
}

TEST_CASE("search: a list of faults gets no further kind, and the limits follow the pause") {
    Options options{};
    options.servers = "file";
    options.workers.push_back(options.check = "true");
    const auto application = [&] { return subject_of(options).value().application; };
    CHECK(application().allows(FaultKind::SilentOutage));
    CHECK_FALSE(application().allows(FaultKind::Forget));
    options.faults = {"default", "forget"};
    CHECK((application().allows(FaultKind::Forget) && application().allows(FaultKind::Kill)));
    options.faults = {"cut", "clock-step"};
    CHECK(application().kinds.size() == 2);
    options.longest_pause = seconds(60);
    CHECK(application().longest_outage == seconds(60));
    CHECK(application().clock_error == seconds(45));
    options.longest_outage = seconds(600);
    CHECK(application().longest_outage == seconds(600));
}

}  // namespace lockstep::verify
