// The models have the faults of the real client libraries.
#include "harness/services/built_in.hpp"
#include "scenarios/plan/known_systems.hpp"
#include "tests/scenarios/services/model_runs.hpp"

namespace lockstep::test::models {

TEST_CASE("libraries: each lock with a lease loses an unfenced update under a long pause") {
    const char* pause =
        "{kind='pause', aim='trigger', for='55s', when={point='before-write', nth=1}}";
    for (const harness::ServiceEntry& service : harness::services()) {
        if (service.built_in_as.empty() || !service.face.excludes ||
            service.face.locks_by_connection || !harness::engine_of(service.name).has_workers)
            continue;
        INFO(service.name);
        CHECK(Runs(service.name, "", "run.faults_for=20s", 1).held(PropertyId::Fence2));
        CHECK(Runs(service.name, pause, "", 1).always(PropertyId::Fence2));
        if (std::ranges::count(service.face.settings, "careful_client", &world::SettingFace::name) >
            0)
            CHECK(Runs(service.name, pause, careful, 1).always(PropertyId::Fence2));
        if (service.face.gives_tokens)
            CHECK(Runs(service.name, pause, "resource.fencing=fenced", 1).held(PropertyId::Fence2));
    }
}

TEST_CASE("libraries: a cut-off holder works beside the next one, unless it is careful") {
    for (const char* service : {"redis", "redis-failover", "redlock", "consul", "zookeeper"}) {
        INFO(service);
        const Runs ordinary(service, holder_cut_off, leading(), 1);
        CHECK(ordinary.always(PropertyId::Fence2));
        CHECK(ordinary.blames(PropertyId::Belief1, "does not learn in time"));
        CHECK(Runs(service, holder_cut_off, leading(careful), 1).held(PropertyId::Belief1));
    }
}

TEST_CASE("libraries: etcd's holder stops up to a second late, and then unlocks") {
    const Runs runs("etcd", holder_cut_off, leading());
    CHECK(runs.blames(PropertyId::Belief1, "only at"));
    CHECK((runs.times<events::LossTold>().at(0) <
           runs.times<events::GrantTold>().at(1) + seconds(1)));
    CHECK(runs.notes("although it has lost it"));
    const Runs repaired("etcd", holder_cut_off, leading(careful));
    CHECK(repaired.held(PropertyId::Belief1));
    CHECK_FALSE(repaired.notes("although it has lost it"));
}

TEST_CASE("libraries: etcd's holder stays with a paused server") {
    // All clients begin with n1. The cut keeps it from becoming the leader.
    const char* pauses =
        "{kind='cut', aim='n1', peers=['n2', 'n3'], at='0s', for='3s'},"
        "{kind='pause', aim='n1', at='10s', for='25s'}";
    const std::string sets = leading("workload.think=7s run.faults_for=35s ");
    CHECK(Runs("etcd", pauses, sets).blames(PropertyId::Belief1, "only at"));
    CHECK(Runs("etcd", pauses, sets + "service_settings.leaves_silent_server=true")
              .held(PropertyId::Belief1));
    CHECK(Runs("etcd", "{kind='crash-kill', aim='n1', at='10s', for='25s'}", sets, 1)
              .times<events::LossTold>()
              .empty());
}

TEST_CASE("libraries: a cut of a second at its extension gives Redlock two holders") {
    const char* cut = "{kind='cut', aim='holder', peers=['servers'], at='15200ms', for='1s'}";
    const std::string sets = leading("workload.think=1s..1100ms run.faults_for=25s ");
    CHECK(Runs("redlock", "", sets, 1).times<events::LossTold>().empty());
    CHECK(Runs("redlock", cut, sets).blames(PropertyId::Belief1, "only at"));
    CHECK(Runs("redlock", cut, sets + careful).held(PropertyId::Belief1));
}

TEST_CASE("libraries: client-go counts in whole seconds") {
    const char* cut = "{kind='cut', aim='holder', peers=['servers'], at='6s..7s', for='5s'}";
    for (const std::string times : {"lease.ttl=3900ms service_settings.renew_deadline=3600ms",
                                    "lease.ttl=2s service_settings.renew_deadline=1700ms"}) {
        const std::string sets = times +
                                 " service_settings.retry_period=100ms workload.kind=election "
                                 "workload.hold=12s run.faults_for=12s";
        CHECK(Runs("kubernetes", cut, sets).blames(PropertyId::Belief1, "only at"));
        CHECK(Runs("kubernetes", cut, sets + " service_settings.whole_seconds=false")
                  .held(PropertyId::Belief1));
    }
    CHECK(Runs("kubernetes", "", "lease.ttl=900ms run.faults_for=5s", 1).notes("cannot lead"));
}

TEST_CASE(
    "libraries: client-go's release frees the lease of the next leader, but no renewal does") {
    const auto leaders = [](const char* fault, const std::string& sets) {
        const Runs runs("kubernetes", fault, leading("cluster.clients=3 " + sets), 1);
        return std::ranges::count_if(runs.times<events::GrantTold>(),
                                     [](Duration at) { return at < seconds(75); });
    };
    const char* before_release =
        "{kind='pause', aim='trigger', for='25s', when={point='before-release', nth=1}},"
        "{kind='stall-fiber', strand=0, aim='holder', at='33s', for='40s'}";
    // With this start, the third client polls before the second one renews.
    const std::string sets =
        "workload.think=1600ms..2s workload.hold=35s service_settings.release_on_cancel=true";
    CHECK((leaders(before_release, sets) == 3));
    CHECK((leaders(before_release, sets + " service_settings.release_compares=true") == 2));

    const Runs paused("kubernetes", "{kind='pause', aim='holder', at='10s', for='25s'}", leading(),
                      1);
    const std::vector<Duration> losses = paused.times<events::LossTold>();
    CHECK((losses.size() == 1 && losses.front() < seconds(46)));
}

TEST_CASE("libraries: client-go is not told of a leader that came and went during its pause") {
    const char* pause =
        "{kind='stall-fiber', strand=1, aim='holder', at='1s', for='1s'},"
        "{kind='pause', aim='holder', at='1s', for='60s'}";
    const std::string sets =
        "cluster.clients=2 lease.ttl=15s workload.think=100s workload.hold=30s "
        "workload.wait_max=60s run.faults_for=190s service_settings.release_on_cancel=true "
        "fault[1].at=104s fault[1].for=85s fault[2].at=105s";
    const Runs runs("kubernetes", pause, sets, 1);
    REQUIRE((runs.times<events::GrantTold>().at(1) < seconds(130)));
    CHECK(runs.always(PropertyId::Fence2));
    CHECK(runs.times<events::LossTold>().empty());
    CHECK(
        Runs("kubernetes", pause, sets + " fault[2].for=25s", 1).times<events::LossTold>().size() ==
        1);
}

TEST_CASE("libraries: client-go works on during both requests of its release") {
    const auto stops = [](const std::string& faults, const std::string& sets) {
        return Runs("kubernetes", faults, leading("cluster.servers=1 cluster.clients=1 " + sets), 1)
                   .times<events::LossTold>()
                   .at(0)
                   .ns /
               milliseconds(1).ns;
    };
    const char* releases = "service_settings.release_on_cancel=true";
    const std::int64_t deadline = stops(holder_cut_off, "");
    CHECK(stops(holder_cut_off, releases) - deadline == Approx(5'000).margin(100));
    const std::string slow_release =
        "{kind='cut', aim='worker-a', peers=['servers'], at='10s', for='" +
        std::to_string(deadline - 10'050) +
        "ms'}, {kind='delay', aim='worker-a', peers=['servers'], direction='in', extra='4s', "
        "at='11s', for='40s'}";
    CHECK(stops(slow_release, releases) - deadline == Approx(8'000).margin(100));
}

TEST_CASE("libraries: a consumer whose worker hangs for five minutes loses its partition") {
    const char* stall =
        "{kind='stall-fiber', strand=1, aim='trigger', for='1s', when={point='before-write', "
        "nth=1}}";
    const std::string sets =
        "cluster.servers=1 lease.ttl=45s run.faults_for=350s fault[1].for=330s ";
    CHECK(Runs("consumers", stall, sets, 1).always(PropertyId::Fence2));
    CHECK(Runs("consumers", stall, sets + "service_settings.max_poll_interval=400s", 1)
              .held(PropertyId::Fence2));
}

TEST_CASE("libraries: a late copy of etcd's unlock deletes the next key of its session") {
    const char* pause = "{kind='pause', aim='n1', for='5s', when={point='before-release', nth=1}}";
    const std::string sets =
        "workload.hold=2s workload.think=1ms run.faults_for=20s service_settings.keeps_session=";
    CHECK_FALSE(Runs("etcd", pause, sets + "true", 12).held(PropertyId::Belief1));
    CHECK(Runs("etcd", pause, sets + "false", 12).held(PropertyId::Belief1));
}

TEST_CASE("libraries: a stall of strand 0 stops the renewals") {
    const char* stall = "{kind='stall-fiber', strand=0, aim='holder', at='12s', for='60s'}";
    for (const char* service : {"redis", "redlock", "etcd", "zookeeper", "consul", "chubby",
                                "consumers", "kubernetes", "dynamodb"}) {
        INFO(service);
        const Runs runs(service, stall, "lease.ttl=15s workload.hold=80s", 1);
        const Duration moved = runs.times<events::GrantTold>().at(1);
        CHECK((moved < seconds(60)));
        for (const Duration sent : runs.times<events::RenewalSent>())
            CHECK((sent < seconds(12) || sent > moved));
    }
    CHECK(Runs("redis", stall, leading()).always(PropertyId::Belief1));
}

TEST_CASE("libraries: Redis forgets its locks unless appendonly is set") {
    const char* kill = "{kind='crash-kill', aim='n1', at='10s', for='1s'}";
    const std::string sets = leading("service_settings.appendfsync=always run.faults_for=20s");
    for (const PropertyId id : {PropertyId::Lock1, PropertyId::Belief1})
        CHECK(Runs("redis", kill, sets).blames(id, "forgot a lock"));
    CHECK(Runs("redis", kill, sets + " service_settings.appendonly=yes").held(PropertyId::Belief1));
}

TEST_CASE("libraries: a failed health check moves Consul's lock after 21 s") {
    const char* pause = "{kind='pause', aim='holder', at='10s', for='60s'}";
    const auto moves_after = [&](const char* sets) {
        return Runs("consul", pause, leading(sets), 1).times<events::GrantTold>().at(1) -
               seconds(10);
    };
    const Duration with_agent = moves_after("service_settings.agent_fails_too=true");
    CHECK((with_agent > seconds(20) && with_agent < seconds(22)));
    const Duration alone = moves_after("");
    CHECK((alone > seconds(37) && alone < seconds(46)));
}

TEST_CASE("libraries: drawn pauses can outlast Consul's takeover") {
    const auto scenario = scenario_from(
        "service='consul'\nlease.ttl='15s'\nrun.faults_for='200s'\nswarm.kinds=['pause']\n");
    Duration longest;
    for (std::uint64_t seed = 1; seed <= 20; ++seed)
        for (const sim::Fault& fault : harness::resolve(scenario, seed).plan)
            longest = std::max(longest, fault.duration);
    CHECK((longest > seconds(45)));
}

TEST_CASE("libraries: a late unlock frees the lock of the next holder") {
    const std::string sets =
        "cluster.clients=3 lease.ttl=10s workload.hold=7s..14s service_settings.renewal=none "
        "service_settings.release_compares=";
    CHECK(Runs("redis", "", sets + "false").notes("freed the lock of another client"));
    CHECK(Runs("redis", "", sets + "true").held(PropertyId::Lin1));
}

TEST_CASE("libraries: DynamoDB's release waits for a heartbeat") {
    const std::string sets =
        "cluster.clients=1 lease.ttl=20s workload.hold=4995ms..5005ms workload.think=1ms "
        "workload.served_within=10s run.faults_for=30s";
    CHECK(Runs("dynamodb", "", sets, 6).held(PropertyId::Live5));
    CHECK(Runs("dynamodb", "", sets + " service_settings.release_waits=false", 6)
              .blames(PropertyId::Live5, "release is refused"));
}

// The incident dynamodb-unavailable has the answer 503.
TEST_CASE("libraries: DynamoDB's holder does not hold on after a timeout") {
    const std::string sets = leading("service_settings.hold_on_unavailable=true");
    CHECK(Runs("dynamodb", holder_cut_off, sets, 1).held(PropertyId::Belief1));
    CHECK(
        Runs("dynamodb", holder_cut_off, sets + " service_settings.timeout_is_unavailable=true", 1)
            .always(PropertyId::Belief1));
}

TEST_CASE("libraries: the recommended tokens grow although the lock is deleted between turns") {
    CHECK((systems::consul.token.contains("ModifyIndex")));
    CHECK((systems::zookeeper.token.contains("czxid")));
    for (const char* service : {"consul", "zookeeper"})
        CHECK(Runs(service, "", "cluster.clients=1 run.faults_for=20s", 1).held(PropertyId::Lock2));
}

TEST_CASE("libraries: a job runs twice at a mailer, unless the lock outlasts the clocks' offset") {
    const char* behind = "{kind='clock-step', aim='worker-b', step='-2s', for='80s'}";
    const std::string cron =
        "resource.kind=mailer workload.kind=cron workload.period=10s workload.hold=";
    CHECK(Runs("none", "", cron + "3s").always(PropertyId::Fence2));
    for (const char* service : {"redis", "etcd", "raft"}) {
        INFO(service);
        CHECK(
            Runs(service, behind, cron + "10ms", 1).blames(PropertyId::Fence2, "idempotency key"));
        CHECK(Runs(service, behind, cron + "3s", 1).held(PropertyId::Fence2));
    }
}

TEST_CASE("libraries: the cause names a client's old node, a clock jump and a long hold") {
    const Runs latch("zookeeper",
                     "{kind='cut', aim='n1', peers=['n2', 'n3'], at='10s', for='12s'},"
                     "{kind='cut', aim='n2', peers=['n3'], at='10s', for='12s'}",
                     leading("service_settings.checks_owner=false"));
    for (const PropertyId id : {PropertyId::Grant1, PropertyId::Belief1, PropertyId::Fence2})
        CHECK(latch.blames(id, "a client that mistakes"));
    const Runs jump("redis", "{kind='clock-step', aim='n1', step='20s', at='10s', for='20s'}",
                    leading());
    for (const PropertyId id : {PropertyId::Lock3, PropertyId::Belief1, PropertyId::Fence2})
        CHECK(jump.blames(id, "a clock jump ended"));
    for (const char* service : {"raft", "redis"})
        CHECK(Runs(service, "", leading("workload.served_within=9s"), 1)
                  .blames(PropertyId::Live5, "has held job since"));
}

TEST_CASE("libraries: a primary that is deposed while its disk stalls does not answer later") {
    const Runs runs("redis-failover",
                    "{kind='cut', aim='leader', peers=['others'], at='9265ms', for='6790ms'},"
                    "{kind='disk-stall', aim='redis-1', at='13800ms', for='2260ms'}",
                    "cluster.clients=2 lease.ttl=6s run.faults_for=17s workload.hold=1s "
                    "workload.think=10ms..500ms workload.wait_max=forever "
                    "service_settings.appendonly=yes service_settings.appendfsync=always "
                    "service_settings.careful_client=true service_settings.down_after=5s "
                    "service_settings.wait_for_replicas=2",
                    25);
    CHECK(runs.held(PropertyId::Belief1));
}

TEST_CASE("libraries: the text of etcd's requests means what their fields mean") {
    const auto digests = [](const std::string& codec) {
        return Runs("etcd",
                    "{kind='crash-kill', aim='holder', at='2s', for='3s'},"
                    "{kind='pause', aim='leader', at='9s', for='6s'}",
                    "service_settings.client=library service_settings.observes=true "
                    "service_settings.login_lasts=3s cluster.locks=2 lease.ttl=3s "
                    "workload.hold=500ms run.faults_for=20s run.wire_codec=" +
                        codec)
            .digests();
    };
    CHECK(digests("on") == digests("off"));
}

}  // namespace lockstep::test::models
