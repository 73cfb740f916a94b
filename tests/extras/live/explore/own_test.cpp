// `lockstep live --simulate` with Lockstep's own clients and real servers.
#include "extras/real/live/explore/disturbances.hpp"
#include "extras/real/live/explore/own_episode.hpp"
#include "extras/real/live/explore/own_verdict.hpp"
#include "extras/real/live/own/service.hpp"
#include "extras/real/sandbox/world.hpp"
#include "support/posix/child.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

namespace lockstep::test::program {
namespace {

bool can_simulate_own(const std::string& name) {
    const real::live::Service& service = *real::live::service_named(name);
    std::string why = sandbox::why_unavailable();
    const auto beside =
        std::filesystem::path(places::program).replace_filename(service.servers->program);
    if (!posix::installed(service.servers->program) && !std::filesystem::exists(beside))
        why = std::string(service.servers->program) + " is missing";
    if (service.reach == nullptr) why = "this build has no client for " + name;
    if (!why.empty()) skipped(why);
    return why.empty();
}

/// The rest of the line after this text.
std::string own_line_after(const Answer& answer, const std::string& text) {
    const std::size_t at = answer.out.find(text);
    INFO(answer.out);
    REQUIRE(at != std::string::npos);
    const std::size_t begin = answer.out.find_first_not_of(' ', at + text.size());
    return answer.out.substr(begin, answer.out.find('\n', begin) - begin);
}

real::live::Subject own_subject_for(const std::string& service, const std::string& kind) {
    real::live::Subject subject{{}, real::live::TestOptions(), service};
    subject.setup.server = real::server_kind(kind);
    subject.setup.ttl = subject.setup.lease = seconds(2);
    subject.setup.patience = seconds(20);
    return subject;
}

sim::Fault own_fault(sim::FaultKind kind, const std::string& process, std::int64_t ppm = 0) {
    sim::Fault fault;
    fault.kind = kind;
    fault.aim = {sim::Aim::By::Process, process};
    fault.duration = seconds(1);
    fault.ppm = ppm;
    return fault;
}

}  // namespace

TEST_CASE("own-clients: one seed gives one run, whatever the history is called") {
    if (!can_simulate_own("redis")) return;
    const Folder folder;
    const std::string calm = "live redis --simulate --faults none --run-for 2s --seed ";
    const Answer first = folder.lockstep_says(calm + "7 --history a.jsonl");
    const Answer again = folder.lockstep_says(calm + "7 --history a-longer-name.jsonl");
    const Answer other = folder.lockstep_says(calm + "8 --history b.jsonl");
    INFO(first.out);
    CHECK(first.code == 0);
    CHECK(own_line_after(first, "digest") == own_line_after(again, "digest"));
    CHECK(own_line_after(first, "digest") != own_line_after(other, "digest"));
    CHECK(folder.read("a.jsonl") == folder.read("a-longer-name.jsonl"));
    CHECK(folder.read("a.jsonl") != folder.read("b.jsonl"));
    CHECK(folder.lockstep_says("check a.jsonl").code == 0);
    CHECK(folder.lockstep_says(calm + "7 --history b.jsonl").code == 0);
    CHECK(folder.read("a.jsonl") == folder.read("b.jsonl"));
}

TEST_CASE("own-clients: a killed Redis forgets the lock, and the printed command repeats that") {
    if (!can_simulate_own("redis")) return;
    const Folder folder;
    const Answer found =
        folder.lockstep_says("live redis --simulate --faults crash-kill --clients 2 --ttl 3s");
    INFO(found.out);
    CHECK(found.code == 1);
    CHECK(says(found, "gave the lock to two clients at the same time"));
    const std::string command = own_line_after(found, "reproduce");
    const Answer again = folder.lockstep_says(command.substr(command.find(' ')));
    CHECK(again.code == 1);
    CHECK(own_line_after(again, "digest") == own_line_after(found, "digest"));
}

TEST_CASE("own-clients: a cut and a delay in the sandbox cost the holder its lease") {
    if (!can_simulate_own("redis")) return;
    const Folder folder;
    const std::string holder = "live redis --simulate --aim holder --clients 2 --run-for 3s ";
    for (const char* fault : {"--faults cut", "--faults delay"}) {
        const Answer careless = folder.lockstep_says(holder + fault);
        INFO(careless.out);
        CHECK(careless.code == 1);
        CHECK(says(careless, "wrote after its lease was over"));
    }
    CHECK(folder.lockstep_says(holder + "--faults cut --careful").code == 0);
}

TEST_CASE("own-clients: exploring finds a limit of Redis, and names it") {
    if (!can_simulate_own("redis")) return;
    const Folder folder;
    const Answer found = folder.lockstep_says(
        "live redis --simulate --seeds 30 --jobs 1 --fail-fast --no-shrink -v");
    INFO(found.out);
    CHECK(found.code == 1);
    CHECK((says(found, "a restart forgets them") || says(found, "by its wall clock")));

    // The story ends with the violation, at the time that the history has for it.
    const std::string evidence = own_line_after(found, "FAIL seed");
    const std::string violation = evidence.substr(evidence.find("  "));
    const std::size_t end = found.out.rfind(violation);
    const std::size_t begin = found.out.rfind(' ', end - 1) + 1;
    const Answer checked = folder.lockstep_says("check " + own_line_after(found, "\n  history"));
    INFO(checked.out);
    CHECK(says(checked, "at " + found.out.substr(begin, end - begin) +
                            violation.substr(violation.find(':'))));
}

TEST_CASE("own-clients: a slow start is named as such") {
    if (!can_simulate_own("redis")) return;
    const Folder folder;
    folder.write("server", "#!/bin/sh\nexec sleep 600\n");
    std::filesystem::permissions(folder.path() + "/server", std::filesystem::perms::owner_all);
    const Answer answer = folder.lockstep_says("live redis --simulate --server server");
    INFO(answer.out);
    CHECK(answer.code == 2);
    CHECK(says(answer, "the server was not ready"));
}

TEST_CASE("own-clients: lockstepd passes explored seeds") {
    if (!can_simulate_own("lockstepd")) return;
    const Answer answer = Folder().lockstep_says("live lockstepd --simulate --seeds 2 --jobs 1");
    INFO(answer.out);
    CHECK(answer.code == 0);
}

TEST_CASE("own-clients: a service that runs already cannot be simulated") {
    refuses("live redis --simulate --endpoints 127.0.0.1:1", "--simulate and --endpoints");
}

TEST_CASE("own-clients: only servers drift, and only as far as their service promises") {
    using Kind = sim::FaultKind;
    const real::live::Subject ours = own_subject_for("lockstepd", "lockstepd-cluster");
    const real::live::Subject etcd = own_subject_for("etcd", "etcd-cluster");
    const auto is_refused = [](const real::live::Subject& subject, const sim::FaultPlan& plan) {
        return !real::live::why_unplayable(subject, {1, 3, seconds(5), plan}).empty();
    };
    CHECK_FALSE(is_refused(ours, {own_fault(Kind::ClockDrift, "n1", 10'000)}));
    CHECK(is_refused(ours, {own_fault(Kind::ClockDrift, "n1", 6'000),
                            own_fault(Kind::ClockDrift, "n2", -6'000)}));
    CHECK(is_refused(ours, {own_fault(Kind::ClockDrift, "client-a", 100)}));
    CHECK(is_refused(etcd, {own_fault(Kind::ClockDrift, "n1", 100)}));
    std::size_t drifts = 0;
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        const real::live::Episode episode = real::live::drawn_episode(ours, seed);
        CHECK(real::live::why_unplayable(ours, episode).empty());
        CHECK(real::live::why_unplayable(etcd, real::live::drawn_episode(etcd, seed)).empty());
        for (const sim::Fault& fault : episode.faults)
            drifts += fault.kind == Kind::ClockDrift ? 1 : 0;
    }
    CHECK(drifts > 0);
}

TEST_CASE("own-clients: servers may be silent after a cut for as long as TCP backs off") {
    const auto left = [](sim::FaultKind kind, Duration now) {
        return real::live::back_off_left(
            {{own_fault(kind, "n1"), {true, 0}, {}, seconds(2).ns, seconds(58).ns}}, now.ns);
    };
    // After this cut, ZooKeeper grants a lock again only 54 s later.
    CHECK(left(sim::FaultKind::Cut, seconds(58)) == seconds(57));
    CHECK(left(sim::FaultKind::Cut, seconds(200)) == Duration{});
    CHECK(left(sim::FaultKind::Pause, seconds(58)) == Duration{});
}

TEST_CASE("own-clients: an expected violation hides no other") {
    using properties::PropertyId;
    history::HistoryReport report;
    for (const PropertyId id : {PropertyId::Lock2, PropertyId::Lock1}) {
        history::Finding& finding = report.findings.emplace_back();
        finding.id = id;
        finding.state = history::State::Violated;
    }
    const auto kind = [&](const std::vector<std::string>& known) {
        return real::live::worst_of(report, known).value_or(real::live::BrokenPromise()).kind;
    };
    CHECK(kind({}) == "LOCK-1");
    CHECK(kind({"LOCK-1"}) == "LOCK-2");
    CHECK(kind({"LOCK-1", "LOCK-2"}) == "LOCK-1");
}

TEST_CASE("own-clients: a known bug is named only for its version, and only after its fault") {
    const real::live::Subject etcd = own_subject_for("etcd", "etcd-cluster");
    const real::PlayedFault pause{
        own_fault(sim::FaultKind::Pause, "n1"), {true, 0}, {}, seconds(1).ns, seconds(6).ns};
    const auto cause = [&](const std::string& version, Duration at) {
        return real::live::known_causes(etcd, version,
                                        {"LOCK-1", {real::Outcome::TwoHolders}, at.ns}, {pause});
    };
    CHECK(cause("etcd 3.4.23", milliseconds(6'100)).contains("15247"));
    CHECK(cause("etcd 3.5.16", milliseconds(6'100)).contains("has the fix"));
    CHECK(cause("ZooKeeper 3.8.0", milliseconds(6'100)).empty());
    CHECK(cause("etcd 3.4.23", milliseconds(500)).empty());
    CHECK(cause("etcd 3.4.23", seconds(60)).empty());

    const real::PlayedFault jump{own_fault(sim::FaultKind::ClockStep, "n1"), {true, 0}, {}};
    const real::live::BrokenPromise stuck{"stuck", {real::Outcome::Stuck}, seconds(30).ns};
    CHECK_FALSE(real::live::known_causes(etcd, "etcd 3.4.23", stuck, {jump}).empty());
    CHECK(real::live::known_causes(etcd, "etcd 3.4.23", stuck, {pause}).empty());
    CHECK(real::live::known_causes(etcd, "etcd 3.5.16", stuck, {jump}).empty());
}

TEST_CASE("own-clients: no library is blamed for the old leader of any etcd 3") {
    const real::live::Subject etcd = own_subject_for("etcd", "etcd-cluster");
    for (const char* const version : {"etcd 3.4.23", "etcd 3.5.16", "etcd 3.6.0"})
        CHECK_FALSE(real::old_leader_limit(*etcd.setup.server, version).empty());
    CHECK(real::old_leader_limit(*etcd.setup.server, "ZooKeeper 3.8.0").empty());
}

}  // namespace lockstep::test::program
