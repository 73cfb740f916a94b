// What is drawn from a seed. No process runs here.
#include "extras/real/live/explore/agenda.hpp"
#include "extras/real/live/explore/episode.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <set>
#include <string>

namespace lockstep::real::live {
namespace {

Subject subject_on(const std::string& server, Duration ttl = seconds(2)) {
    Subject subject;
    subject.setup.server = server_kind(server);
    subject.setup.expiry = subject.setup.server->expiry;
    subject.setup.ttl = subject.setup.lease = ttl;
    subject.setup.patience = ttl * 3 + seconds(9);
    return subject;
}

}  // namespace

TEST_CASE("explore-drawing: each drawn episode can be played, and ends its faults in time") {
    for (const ServerKind& kind : server_kinds())
        for (const Duration ttl : {milliseconds(50), seconds(2), seconds(600)})
            for (std::uint64_t seed = 1; seed <= 30; ++seed) {
                Subject subject = subject_on(kind.name, ttl);
                subject.setup.permits = 1 + seed % 3;
                const Episode episode = drawn_episode(subject, seed);
                INFO(kind.name << ", seed " << seed);
                REQUIRE(why_unplayable(subject, episode) == "");
                REQUIRE(episode.clients > subject.setup.permits);
                REQUIRE_FALSE(episode.faults.empty());
                REQUIRE(episode.faults == drawn_episode(subject, seed).faults);
                for (const sim::Fault& fault : episode.faults)
                    REQUIRE(fault.start + fault.duration <= episode.length);
            }
}

TEST_CASE("explore-drawing: seeds differ in their kinds, and together have all") {
    const Subject subject = subject_on("etcd-cluster");
    std::set<std::set<sim::FaultKind>> mixes;
    std::set<std::string> seen;
    std::size_t faults = 0;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        const Episode episode = drawn_episode(subject, seed);
        std::set<sim::FaultKind> mix;
        std::int64_t drift = 0;
        for (const sim::Fault& fault : episode.faults) {
            mix.insert(fault.kind);
            drift += std::abs(fault.ppm);
            seen.insert({std::string(to_string(fault.kind)), fault.aim.name});
            if (fault.trigger) seen.insert(fault.trigger->what);
            if (fault.direction != sim::Direction::Both) seen.insert("one way");
            if (fault.duration > subject.setup.patience && fault.ppm == 0) seen.insert("outage");
        }
        CHECK(drift <= 10'000);
        mixes.insert(mix);
        faults += episode.faults.size();
    }
    CHECK(mixes.size() > 30);
    CHECK(faults > 500);
    for (const char* word : {"pause",
                             "cut",
                             "delay",
                             "reset",
                             "crash-kill",
                             "clock-drift",
                             "clock-step",
                             "leader",
                             "holder",
                             "next-waiter",
                             "n3",
                             "client-d",
                             "call",
                             "call-reply",
                             "acquire-reply",
                             "release",
                             "before-acquire",
                             "after-grant",
                             "before-release",
                             "one way",
                             "outage"}) {
        INFO(word);
        CHECK(seen.contains(word));
    }
}

TEST_CASE("explore-drawing: the wall clock of a holder often jumps back while it is cut off") {
    const Subject subject = subject_on("redis");
    const Duration lease = subject.setup.lease;
    std::ptrdiff_t meetings = 0;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        const sim::FaultPlan faults = drawn_episode(subject, seed).faults;
        for (const sim::Fault& cut : faults) {
            if (cut.kind != sim::FaultKind::Cut || cut.aim.name != "holder" || cut.duration < lease)
                continue;
            meetings += std::ranges::count_if(faults, [&](const sim::Fault& step) {
                return step.amount < -lease && step.duration > lease && step.aim == cut.aim &&
                       step.start >= cut.start && step.start < cut.start + lease / 2;
            });
        }
    }
    CHECK(meetings >= 8);
}

TEST_CASE("explore-drawing: replies to a client are often slow just before it is cut off") {
    const Subject subject = subject_on("redis");
    int pairs = 0;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        const sim::FaultPlan faults = drawn_episode(subject, seed).faults;
        for (const sim::Fault& delay : faults)
            for (const sim::Fault& cut : faults)
                if (delay.kind == sim::FaultKind::Delay && delay.direction == sim::Direction::In &&
                    cut.kind == sim::FaultKind::Cut && cut.aim.name == delay.aim.name &&
                    cut.start == delay.start + delay.duration)
                    ++pairs;
    }
    CHECK(pairs >= 15);
}

TEST_CASE("explore-drawing: an agenda does not depend on when it is read") {
    const Setup setup = subject_on("redis").setup;
    Agenda often(setup, 7, 1);
    for (Duration time; time < seconds(60); time += milliseconds(10))
        REQUIRE(often.errand_after(time).to > time);
    const Duration end = often.errand_after(seconds(60)).to;
    CHECK(Agenda(setup, 7, 1).errand_after(seconds(60)).to == end);
    CHECK(Agenda(setup, 7, 2).errand_after(seconds(60)).to != end);
    CHECK(Agenda(setup, 8, 1).errand_after(seconds(60)).to != end);
}

TEST_CASE("explore-drawing: a fault that cannot be played is named") {
    const Subject subject = subject_on("redis");
    Episode episode{1, 2, seconds(10), {sim::Fault{}}};
    sim::Fault& fault = episode.faults.front();
    const auto names = [&](const char* word) {
        return why_unplayable(subject, episode).contains(word);
    };
    fault.aim.name = "worker-b";
    CHECK(why_unplayable(subject, episode) == "");
    fault.aim.name = "client-c";
    CHECK(names("found 'client-c'"));
    fault.aim.name = "n1";
    fault.peers = {"!n2"};
    CHECK(names("found 'n2'"));
    fault.trigger = sim::Trigger{sim::Trigger::On::Disk, "sync", std::nullopt};
    CHECK(names("found the trigger 'sync'"));
    fault.kind = sim::FaultKind::DiskRot;
    CHECK(names("know only pause"));
}

}  // namespace lockstep::real::live
