// What `lockstep lease SCENARIO` answers, and what it refuses.
#include "tests/lease/month_case.hpp"

namespace lockstep::test::month_answer {
namespace {

using month_case::daily_pauses;
using month_case::one_lock;
using month_case::Report;
using month_case::weekly_crash;
using program::Answer;
using program::Folder;
using program::refuses;
using program::says;

/// What `lockstep lease fleet.toml` says about a scenario.
struct Month : Report {
    Answer answer;

    Month(const std::string& scenario, const std::string& arguments, int code = 0) : answer{} {
        const Folder folder;
        folder.write("fleet.toml", scenario);
        answer = folder.lockstep_says("lease fleet.toml --json l.json " + arguments);
        INFO(answer.out);
        REQUIRE(answer.code == code);
        report = nlohmann::json::parse(folder.read("l.json"));
    }
    bool says(const std::string& words) const { return program::says(answer, words); }
};

const std::string fleet = one_lock(weekly_crash + daily_pauses);

TEST_CASE("month-answer: the first line names the cheapest lease that has a margin") {
    const Month month(fleet, "--lease 10s,15s,20s,60s --loss-cost 10m");
    CHECK(month.answer.out.starts_with("Use a lease of 20 s."));
    CHECK(month.says("but survives only a pause of 9.7 s"));
    CHECK(month.report.at("chosen_lease_s") == 20);
    CHECK(std::abs(month.value("cost_s") - month.value("blocked_s") - month.value("stalled_s") -
                   600 * month.value("interruptions")) < 1e-6);
    CHECK(Month(fleet, "--lease 10s,15s").report.at("chosen_lease_s") == 15);
    CHECK(Month(fleet, "--lease 5s,20s --loss-cost 0s").report.at("chosen_lease_s") == 5);
}

TEST_CASE("month-answer: a target is met only by its whole interval, and a miss gives 3") {
    CHECK(Month(fleet, "--lease 20s --want 'interruptions < 1/month'").says("meets the targets"));
    const Month missed(fleet, "--lease 10s --want 'losses < 1/month'", 3);
    CHECK(missed.answer.out.starts_with("No lease meets the targets."));
    CHECK(missed.report.at("chosen_lease_s").is_null());
    // Only pauses above 7.9 s can interrupt, and a pilot may see none.
    const Month rare(fleet, "--lease 12100ms --want 'losses < 0.001/month'", 3);
    CHECK(rare.figure("interruptions").at("high") > 0.001);
    CHECK(Month(fleet, "--lease 15s,40s --want 'crash takeover p99 < 20s'")
              .report.at("chosen_lease_s") == 15);
    // No deadline proves that a short partition is harmless.
    const std::string holes =
        R"({ kind = "black-hole", aim = "each-client", frequency = "1/day", for = "1s" })";
    CHECK(Month(one_lock(holes), "--lease 20s").figure("interruptions").at("high") > 0);
    CHECK(Month(fleet, "--lease 20s --want 'pause survived > 14s'", 3).says("misses"));
}

TEST_CASE("month-answer: the jobs change no figure, and the page begins with the answer") {
    const Folder folder;
    folder.write("fleet.toml", fleet);
    const std::string command = "lease fleet.toml --lease 10s,20s ";
    CHECK(folder.lockstep_says(command + "--jobs 1 --json l.json --html l.html --csv l.csv").code ==
          0);
    CHECK(folder.lockstep_says(command + "--jobs 3 --json - 2>/dev/null").out ==
          folder.read("l.json"));
    const std::string page = folder.read("l.html");
    CHECK(page.find("Use a lease of 20 s") < page.find("<figure id=\"cost\""));
    CHECK(page.contains(">chosen</text>"));
    const std::string table = folder.read("l.csv");
    CHECK(table.contains(",cost_s,cost_s_low,cost_s_high,chosen\n"));
    CHECK(table.ends_with(",1\n"));
}

TEST_CASE("month-answer: a sweep that must stop prints what it knows, and proves no target") {
    const Folder folder;
    folder.write("big.toml",
                 "cluster = { clients = 1000, locks = 100 }\nfault = [" + daily_pauses + "]");
    const Answer late =
        folder.lockstep_says("lease big.toml --budget 200ms --want 'losses < 9/day'");
    CHECK(late.code == 3);
    CHECK(says(late, "--budget has run out"));
    const Answer stopped = folder.interrupt("lease four-faults --lease 2s,60s --seeds 100000");
    CHECK(stopped.code == 3);
    CHECK(says(stopped, "The sweep was interrupted"));
    CHECK(says(stopped, "60 s"));
}

TEST_CASE("month-answer: a run that breaks a promise gives 1, and a command that repeats it") {
    const Folder folder;
    folder.write("fleet.toml",
                 "resource.fencing = \"none\"\nworkload.mistake = \"never-checks\"\n" +
                     one_lock(daily_pauses));
    const Answer sweep = folder.lockstep_says("lease fleet.toml --lease 2s --json l.json");
    INFO(sweep.out);
    REQUIRE(sweep.code == 1);
    const auto report = nlohmann::json::parse(folder.read("l.json"));
    CHECK(report.at("chosen_lease_s").is_null());
    const std::string again = report.at("rows").at(0).at("again");
    CHECK(says(folder.lockstep_says(again.substr(again.find(' '))), "FENCE-2"));
}

TEST_CASE("month-answer: each value of --vary gets its own lease, and none is recommended") {
    const Month month(fleet, "--lease 20s,30s --vary lease.margin=50ms,5s");
    CHECK(month.says("With lease.margin=50ms: Use a lease of 20 s."));
    CHECK(month.says("With lease.margin=5s: Use a lease of 30 s."));
    CHECK(month.report.at("chosen_lease_s").is_null());
    CHECK(month.report.at("rows").at(2).at("varied").at(0) == "lease.margin=5s");
    const Month halved(fleet, "--lease 15s,20s --renew lease/3,lease/6");
    CHECK(halved.says("With a renewal every lease/6: Use a lease of 15 s."));
    CHECK(halved.value("renewals_per_s", 2) > 1.7 * halved.value("renewals_per_s"));
}

TEST_CASE("month-answer: without frequencies, it names the shortest lease that interrupts nobody") {
    const std::string pauses = R"(workload.hold = "20s..40s"
fault = [{ kind = "gc-pause", aim = "holder", at = "10s..30s", for = "6s..8s" }])";
    const Month table(pauses, "--lease 5s,15s,30s --seeds 4 --vary lease.margin=50ms,3s");
    CHECK(table.answer.out.starts_with("With lease.margin=50ms: 15 s is the shortest lease"));
    CHECK(table.report.at("rows").at(4).at("deadline_s") < 12);
    CHECK_FALSE(table.says("A takeover lasts from"));
    CHECK(Month(pauses, "--lease 5s --seeds 2 --verbose").says("A takeover lasts from"));
}

TEST_CASE("month-answer: no_interruptions lets the gate protect a lease") {
    const Folder folder;
    folder.write("s.toml",
                 R"(workload = { hold = "20s..40s", must_survive = true, no_interruptions = true }
fault = [{ kind = "gc-pause", aim = "holder", at = "10s..30s", for = "6s..8s" }])");
    const auto gate = [&](const std::string& sets) {
        return folder.lockstep_says("gate s.toml --seeds 0 --corpus 4 --shrink-for 1s " + sets);
    };
    const Answer blocked = gate("--set lease.ttl=5s");
    CHECK(blocked.code == 1);
    CHECK(says(blocked, "LIVE-5/holder-interrupted"));
    CHECK(says(blocked, "a lease that is too short for this pause"));
    CHECK(gate("--set lease.ttl=15s").code == 0);
    CHECK(gate("--set lease.ttl=15s --set 'fault[1].kind=crash-kill'").code == 4);
    CHECK(
        folder.lockstep_says("lease s.toml --lease 5s --seeds 2 --set workload.must_survive=false")
            .code == 0);
}

TEST_CASE("month-answer: other commands inject each fault once") {
    const Folder folder;
    folder.write("fleet.toml", fleet);
    const Answer gate = folder.lockstep_says("gate fleet.toml --seeds 0 --corpus 5");
    CHECK(gate.code == 0);
    CHECK(says(gate, "5 pauses, 5 crashes"));
}

TEST_CASE("month-answer: data prints the pauses of a log as faults that lease takes") {
    const Folder folder;
    const Answer faults = program::lockstep_says(std::string("data --faults ") + places::test_dir +
                                                 "/../examples/lease/gc.log.gz 2>/dev/null");
    REQUIRE(faults.code == 0);
    // The longest pause is 6.64 s.
    CHECK(Month("cluster.servers = 1\n" + faults.out,
                "--lease 10s,12s,15s --want 'losses < 0.1/month'")
              .report.at("chosen_lease_s") == 15);
    refuses("data --faults --unit ms --as pause " + folder.write("n.txt", "5\n900\n"),
            "has no times");
}

TEST_CASE("month-answer: what cannot be priced is refused with its reason") {
    const Folder folder;
    const std::string lease = "lease " + folder.write("fleet.toml", fleet) + " --lease 20s ";
    refuses(lease + "--set workload.hold=2h", "an hour or more");
    refuses(lease + "--set workload.kind=herd", "ticks or nested locks");
    refuses(lease + "--set cluster.sessions=2", "raise cluster.clients");
    refuses(lease + "--set service=etcd", "Lockstep's own service");
    refuses(lease + "--set swarm.kinds=pause", "Remove [swarm]");
    refuses(lease + "--set 'fault[1].aim=holder'", "each-client");
    refuses(lease + "--set 'fault[1].at=5s'", "comes at any time");
    refuses(lease + "--set 'fault[2].frequency=60/hour'", "incidents overlap");
    refuses(lease + "--set 'fault[2].frequency=4/fortnight'", "such as \"4/day\"");
    refuses(lease + "--set 'fault[2].frequency='", "needs a frequency");
    refuses(lease + "--set 'fault[2].kind=disk-stall'", "Keep only pauses");
    refuses(lease + "--want 'double belief < 1s/year'", "no such figure");
    refuses(lease + "--vary lease.margin=1s", "different values");
    refuses(lease + "--vary lease.ttl=5s,9s", "--lease");
    refuses(lease + "--vary lease.margn=1s,2s", "--vary lease.margn");
    refuses("lease four-faults --want 'losses < 1/month'", "give each fault a frequency");
    const std::string outage =
        R"(fault = [{ kind = "crash-kill", aim = "n1", frequency = "1/day", for = "8h" }])";
    refuses("lease " + folder.write("down.toml", outage), "the majority is lost");
    const std::string once = R"({ kind = "pause", aim = "any-client", for = "1s" })";
    refuses("lease " + folder.write("mixed.toml", one_lock(weekly_crash + once)),
            "fault[2] has no frequency");
}

}  // namespace
}  // namespace lockstep::test::month_answer
