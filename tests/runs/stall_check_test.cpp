#include "properties/progress/stall_check.hpp"

#include "harness/catalogue.hpp"
#include "harness/checks/work_checks.hpp"
#include "harness/judge.hpp"
#include "harness/services.hpp"
#include "properties/facts/decide.hpp"
#include "properties/facts/ledger.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <utility>
#include <vector>

namespace lockstep::harness::stall_tests {

using properties::PropertyId;

constexpr sim::ProcessId server(1);
constexpr sim::ProcessId worker(2);
constexpr sim::ProcessId rude(4);
constexpr LockId job(1);
constexpr SessionId own(1);
constexpr SessionId other(2);

scenario::Resolved settings_with(const std::string& set) {
    const std::vector<std::string> sets{"cluster.servers=1",
                                        "cluster.clients=1",
                                        "cluster.locks=1",
                                        "lease.ttl=60s",
                                        "workload.hold=1s",
                                        "workload.wait_max=forever",
                                        set};
    return harness::resolve(load_scenario("calm", sets).value(), 1);
}

/// A leader and a worker with a session. A gap may last about 40 s, and a lease 60 s.
struct Story {
    explicit Story(const std::string& set = "service=raft") : settings(settings_with(set)) {
        check.write_to(ledger);
        at(0, server, events::BecameLeader{});
        at(0, server, events::SessionOpened{own, {}, {}, worker});
    }
    template <class Event>
    Story& at(std::int64_t second, sim::ProcessId process, const Event& event) {
        check.on({{sim::SimTime() + seconds(second), process, ++ordinal}}, event);
        return *this;
    }
    Story& asks(std::int64_t second) {
        return at(second, worker, events::AcquireCalled{job, own, {}, {}});
    }
    Story& fails(int times, events::AcquireOutcome outcome = events::AcquireOutcome::TimedOut) {
        for (std::int64_t i = 1; i <= times; ++i)
            asks(i * 10).at(i * 10, worker, events::AcquireReturned{job, own, {}, outcome});
        return *this;
    }
    Outcome end(std::int64_t second) {
        at(second, {}, sim::Stopping{});
        Outcome outcome;
        outcome.reports = decide(ledger);
        return outcome;
    }
    bool stalls(std::int64_t second = 90) { return !judge({}, end(second)).as_expected(); }

    const scenario::Resolved settings;
    properties::Ledger ledger;
    properties::StallCheck check = make_stall_check(settings);
    std::uint64_t ordinal = 0;
};

TEST_CASE("stalls: a worker that waits for a free lock violates LIVE-4, unless that is expected") {
    const Outcome outcome = Story().asks(1).end(90);
    const auto first = outcome.reports.at(static_cast<std::size_t>(PropertyId::Live4))
                           .first.value_or(properties::Violation{});
    CHECK(first.kind == "work-stalls");
    CHECK(first.evidence.ends_with("client worker-a had waited for lock job since 1.000000 s"));
    Demands demands;
    CHECK_FALSE(judge(demands, outcome).as_expected());
    demands.violated = {PropertyId::Live4};
    CHECK(judge(demands, outcome).as_expected());
    CHECK_FALSE(Story().asks(1).stalls(20));
}

TEST_CASE("stalls: many acquires in vain are a stall, but few are chance, and none are a rest") {
    CHECK(Story().fails(8).stalls());
    CHECK(Story().fails(8, events::AcquireOutcome::Granted).stalls());
    CHECK_FALSE(Story().fails(7).stalls());
    CHECK_FALSE(Story().stalls());
    CHECK_FALSE(Story().fails(8, events::AcquireOutcome::LimitReached).stalls());
}

TEST_CASE("stalls: work and elections begin a new gap") {
    const auto stalls_despite = [](sim::ProcessId process, const auto& event) {
        return Story().asks(1).at(30, process, event).at(60, process, event).stalls();
    };
    CHECK(stalls_despite(worker, events::RenewalSent{}));
    CHECK_FALSE(stalls_despite(worker, events::WriteSent{}));
    CHECK_FALSE(stalls_despite(worker, events::ReleaseCalled{}));
    CHECK_FALSE(stalls_despite(server, events::BecameLeader{}));
}

TEST_CASE("stalls: no time counts during a fault, without a leader, or after lost data") {
    CHECK_FALSE(Story().asks(1).at(2, worker, sim::FaultStarted{}).stalls());
    CHECK(Story()
              .asks(1)
              .at(2, worker, sim::FaultStarted{})
              .at(3, worker, sim::FaultEnded{})
              .stalls());
    CHECK_FALSE(Story().asks(1).at(2, worker, sim::LinkTroubled{server, true, false}).stalls());
    CHECK_FALSE(Story().asks(1).at(2, server, events::SteppedDown{}).stalls());
    CHECK_FALSE(Story().asks(1).at(2, server, sim::AssumptionBroken{}).stalls());
}

TEST_CASE("stalls: a lost message excuses the time for its repeat, and no more") {
    const auto stalls_with_a_loss_every = [](std::int64_t every, std::int64_t end) {
        Story story;
        story.asks(0);
        for (std::int64_t second = 1; second < end; second += every)
            story.at(second, worker, sim::LinkHiccup{server, {}});
        return story.stalls(end);
    };
    CHECK(stalls_with_a_loss_every(35, 300));
    CHECK_FALSE(stalls_with_a_loss_every(5, 300));
}

TEST_CASE("stalls: an unused grant excuses one lease, and a rude client's grant any time") {
    const events::Granted grant{job, other, {}, {}};
    const auto stalls_behind = [&](sim::ProcessId holder, std::int64_t end) {
        return Story()
            .at(0, server, events::SessionOpened{other, {}, {}, holder})
            .at(0, server, grant)
            .asks(1)
            .stalls(end);
    };
    CHECK_FALSE(stalls_behind(worker, 90));
    CHECK(stalls_behind(worker, 150));
    CHECK_FALSE(stalls_behind(rude, 150));

    Story chain;
    chain.asks(0);
    for (const std::int64_t second : {0, 60, 120})
        chain.at(second, server, events::SessionOpened{other, {}, {}, worker})
            .at(second, server, grant)
            .at(second + 60, server, events::SessionEnded{other, {}, {}, {}});
    CHECK_FALSE(chain.stalls(190));
}

TEST_CASE("stalls: models, mistakes and waits shorter than a request are not judged") {
    for (const char* set :
         {"service=redis", "workload.mistake=never-checks", "workload.wait_max=1ms"})
        CHECK_FALSE(Story(set).asks(1).stalls(900));
}

}  // namespace lockstep::harness::stall_tests
