#include "extras/real/verify/search/search.hpp"

#include "core/base/hash.hpp"
#include "extras/real/verify/model/fault_text.hpp"
#include "extras/real/verify/results/application_repro.hpp"
#include "extras/real/verify/run/subject.hpp"
#include "support/text/packed.hpp"
#include "tests/extras/verify/search/made_up_runs.hpp"
#include "tests/support/catch.hpp"

#include <set>

namespace lockstep::real::verify {
namespace {

struct MadeUpSearch {
    made_up::Sends sends;
    std::vector<FaultKind> kinds;
    SearchOptions options{.seeds = {1, 0}, .most_faults = 1};
    std::optional<harness::Shard> shard{};
    /// The check's last line; empty if it passes.
    std::string (*complaint)(const Episode&) = [](const Episode&) { return std::string(); };
    /// This many runs of a batch are under way at a time.
    std::size_t jobs = 1;
    std::uint64_t failed_runs = 0;  ///< with a fault, also those whose result nobody took

    Played play(const Episode& episode) const {
        Played played;
        RunResult& result = played.result;
        result.observed = made_up::with_hints(made_up::run_of(sends, episode), 7);
        if (sends.size() > 1)
            result.observed.hints.at(2) = {
                .first_receive = 2, .last_receive = 2, .shape = 9, .relevance = Relevance::Checked};
        result.digest =
            hash_words(episode.seed, std::hash<std::string>()(lockstep::packed(episode.choices) +
                                                              lockstep::packed(episode.starts)));
        for (const RequestFault& fault : episode.choices.faults)
            result.faults.push_back({std::string(traits_of(fault.kind).name), 1, 1, 0});
        for (const sim::Fault& fault : episode.faults)
            result.faults.push_back({std::string(to_string(fault.kind)), 1, 1, 0});
        result.observed.complaint = complaint(episode);
        if (!result.observed.complaint.empty())
            result.kind = name_of(result.verdict.outcome = Outcome::CheckFailed);
        return played;
    }

    Report until(std::uint64_t most_runs) {
        Subject subject = made_up::subject_with(sends.size(), kinds);
        Report report = empty_report(subject, shard);
        const auto play_batch = [&](const Batch& batch) {
            std::size_t end = batch.episodes.size();
            bool wants_more = true;
            for (std::size_t i = 0; i < end; ++i) {
                const Played played = play(batch.episodes[i]);
                if (played.failed() && batch.episodes[i].has_faults()) ++failed_runs;
                if (wants_more && !batch.take(i, played)) {
                    wants_more = false;
                    end = std::min(end, i + jobs);
                }
                if (played.failed()) batch.on_failure(i, played.result);
            }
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
    return summary_text(report, {}).contains(text);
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

TEST_CASE("search: each kind runs within 20 runs, and again in each 40 after that") {
    MadeUpSearch search{{120, 120}, {}};
    for (std::size_t i = 0; i < optional_kinds; ++i)
        search.kinds.push_back(static_cast<FaultKind>(i));
    search.options.seeds = {1, 16};
    Report before = search.until(20);
    CHECK(before.untried_kinds().empty());
    for (const std::uint64_t runs : {60, 100, 140}) {
        const Report later = search.until(runs);
        for (const std::string& kind : later.allowed_kinds) {
            INFO(kind << " until run " << runs);
            CHECK(later.fired(kind) > before.fired(kind));
        }
        before = later;
    }
}

TEST_CASE("search: a case that needs further runs takes no turn from another kind") {
    using enum FaultKind;
    MadeUpSearch search{{120, 120}, {Kill, Pause, LostReply, Deploy, Outage, Restart, ClockAhead}};
    search.options.keeps_going = true;
    search.complaint = [](const Episode& episode) -> std::string {
        return episode.has_faults() ? "lost" : "";
    };
    CHECK(search.until(20).untried_kinds().empty());
}

TEST_CASE("search: a limit of 120 runs or more is a pass") {
    using enum FaultKind;
    MadeUpSearch search{{120, 120}, {Kill, Pause, Outage, Restart, ClockAhead}};
    const Report report = search.until(150);
    CHECK(report.exit_code() == harness::ExitCode::AsExpected);
    CHECK(report.coverage[Part::Infrastructure].tried >= 30);
    CHECK(search.until(120).exit_code() == harness::ExitCode::AsExpected);
    CHECK(search.until(100).exit_code() == harness::ExitCode::Undecided);
}

TEST_CASE("search: a limit drops no failed run, and the number of jobs changes no verdict") {
    using enum FaultKind;
    std::set<harness::ExitCode> seen;
    for (std::uint64_t limit = 1; limit < 40; ++limit) {
        std::set<std::pair<harness::ExitCode, std::uint64_t>> ends;
        for (const std::size_t jobs : {1, 8}) {
            MadeUpSearch search{{6, 6}, {Kill, LostRequest, LostReply, Deploy}};
            search.jobs = jobs;
            search.complaint = [](const Episode& episode) -> std::string {
                const auto& faults = episode.choices.faults;
                return !faults.empty() && faults[0].kind == LostReply && faults[0].program == 1
                           ? "lost"
                           : "";
            };
            const Report report = search.until(limit);
            INFO(jobs << " jobs, --max-runs " << limit);
            CHECK((search.failed_runs > 0) == (report.exit_code() == harness::ExitCode::Violated));
            ends.emplace(report.exit_code(), report.runs());
            seen.insert(report.exit_code());
        }
        CHECK(ends.size() == 1);
    }
    CHECK(seen.size() > 1);
}

TEST_CASE("search: a failure that is set aside is no pass") {
    MadeUpSearch search{{2}, {FaultKind::Kill}};
    Report report = search.until(100);
    REQUIRE(report.exit_code() == harness::ExitCode::AsExpected);
    report.set_aside.emplace_back().runs = {1};
    CHECK(report.exit_code() == harness::ExitCode::Inconclusive);
    CHECK(report_junit(report).contains("<error"));
}

TEST_CASE("search: the first outage strikes all programs, and a later one a single program") {
    MadeUpSearch search{{3, 3}, {FaultKind::Kill, FaultKind::Outage}};
    search.complaint = [](const Episode& episode) -> std::string {
        return episode.has_faults() && episode.choices.faults[0].strikes_all ? "lost" : "";
    };
    const Report report = search.until(20);
    CHECK((report.failed() == 1 && report.fired("outage") == 1));
    search.complaint = [](const Episode& episode) -> std::string {
        const bool is_of_one = episode.has_faults() && is_outage(episode.choices.faults[0].kind) &&
                               !episode.choices.faults[0].strikes_all;
        return is_of_one ? "lost" : "";
    };
    CHECK(search.until(20).failed() == 1);
}

TEST_CASE("search: the first line names each limit that a control run has lowered") {
    MadeUpSearch search{{1}, {FaultKind::Pause, FaultKind::Outage}};
    search.complaint = [](const Episode& episode) -> std::string {
        return episode.check_at > seconds(60) ? "expired" : "";
    };
    const std::string text = summary_text(search.until(40), {});
    CHECK(text.find("pauses were cut to 50 s, outages were cut to 50 s") < text.find('\n'));
}

TEST_CASE("search: the verdict has the true reason for each kind that did not fire") {
    using enum FaultKind;
    MadeUpSearch search{{2}, {Kill, Cut, Deploy}};
    const Report report = search.until(4);
    CHECK(report.why_not_fired("pause") == "not in --faults");
    CHECK(report.why_not_fired("cut").ends_with("--seeds is 0"));
    CHECK(search.until(3).why_not_fired("deploy") == "the search ended before its turn");
    CHECK(std::ranges::count(report.not_tested(),
                             "forget, replace, vanish (--faults default,forget,replace,vanish)") ==
          1);
}

TEST_CASE("search: the first line says when only cases with several faults are left") {
    constexpr std::uint32_t requests = 8;
    MadeUpSearch search{{requests}, {FaultKind::LostRequest}};
    search.options.most_faults = 2;
    std::set<bool> seen;
    for (std::uint64_t runs = 4; runs < 25; ++runs) {
        const Report report = search.until(runs);
        const bool has_all = std::ranges::count(report.cases, 1U, &CaseRow::faults) == requests;
        CHECK(verdict_has(report, "left; all cases with one fault were tried\n") == has_all);
        seen.insert(has_all);
    }
    CHECK(seen.size() == 2);
}

TEST_CASE("search: a repro keeps each variant of a fault, and refuses an impossible one") {
    const std::vector<std::string> programs = program_names(2, 0);
    for (const char* text : {"outage at send 2 of worker-b for 5s",
                             "outage at connect 1 of worker-a for 5s everywhere",
                             "silent-outage at receive 2 of worker-a for 5s delayed 1s everywhere",
                             "vanish at send 1 of worker-a delayed 1s",
                             "planned-failover at send 1 of worker-a for 3s"})
        CHECK(text_of(fault_in(text, programs).value_or(RequestFault()), programs) == text);
    for (const char* text :
         {"kill at receive 1 of worker-a everywhere", "pause at connect 1 of worker-a for 1s",
          "vanish at send 1 of worker-a", "outage at connect 1 of worker-a for 5s delayed 1s",
          "outage at send 1 of worker-a delayed soon", "everywhere"})
        CHECK_FALSE(fault_in(text, programs));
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

}  // namespace lockstep::real::verify
