// PostgreSQL's advisory locks, and the half-open connections that they depend on.
#include "tests/scenarios/services/model_runs.hpp"

namespace lockstep::test::models {
namespace {

bool moves_within(Duration limit, const std::string& faults, const std::string& sets = "") {
    const auto grants = Runs("postgres", faults, leading(sets), 1).times<events::GrantTold>();
    return grants.size() > 1 && grants[1] < limit;
}

}  // namespace

TEST_CASE("postgres: a paused or cut-off holder keeps its lock") {
    CHECK_FALSE(moves_within(seconds(80), holder_cut_off));
    CHECK_FALSE(moves_within(seconds(80), "{kind='pause', aim='holder', at='10s', for='65s'}",
                             "service_settings.keepalive=5s"));
}

TEST_CASE("postgres: the server notices a dead holder only if a packet tells it") {
    const std::string kill = "{kind='crash-kill', aim='holder', at='11s', for='20s'}";
    const std::string power = "{kind='crash-power', aim='holder', at='11s', for='1s'}";
    CHECK(moves_within(seconds(12), kill));
    for (const std::string& silent : {power, kill + "," + holder_cut_off}) {
        INFO(silent);
        CHECK_FALSE(moves_within(seconds(200), silent));
        CHECK(moves_within(seconds(30), silent, "service_settings.keepalive=20s"));
    }
}

TEST_CASE("postgres: after a dead connection, only the server's keepalive frees the lock") {
    const std::string dead = "{kind='dead-connection', aim='holder', peers=['servers'], at='11s'}";
    for (const std::string client : {"", careful}) {
        INFO(client);
        CHECK_FALSE(moves_within(seconds(200), dead, client));
        CHECK(moves_within(seconds(45), dead, client + " service_settings.keepalive=20s"));
    }
    CHECK_FALSE(moves_within(seconds(200),
                             dead + ",{kind='crash-kill', aim='holder', at='12s', for='20s'}"));
}

TEST_CASE("postgres: an idle holder stays unaware that the server has closed its connection") {
    const std::string probes = leading("service_settings.keepalive=1s ");
    CHECK(Runs("postgres", holder_cut_off, probes).always(PropertyId::Fence2));
    // This client would stop at a reset, but it sends nothing for 40 s.
    const Runs idle("postgres", holder_cut_off, probes + careful + " lease.ttl=120s");
    CHECK((idle.times<events::GrantTold>().at(1) < seconds(18)));
    CHECK((idle.times<events::LossTold>().at(0) > seconds(40)));
    CHECK(Runs("postgres", holder_cut_off, leading(careful) + " service_settings.keepalive=15s")
              .held(PropertyId::Belief1));
}

TEST_CASE("postgres: a restart frees the lock, and the holder goes on") {
    const char* restart = "{kind='crash-kill', aim='n1', at='10s', for='1s'}";
    CHECK(Runs("postgres", restart, leading()).always(PropertyId::Fence2));
    CHECK(Runs("postgres", restart, leading(careful)).held(PropertyId::Belief1));
}

TEST_CASE("postgres: behind a transaction pooler, only a transaction's lock excludes") {
    const std::string sets = "cluster.sessions=2 run.faults_for=20s";
    const Runs shared("postgres-pooled", "", sets);
    CHECK(shared.blames(PropertyId::Belief1, "the pooler chose"));
    CHECK(shared.notes("refuses an unlock"));
    CHECK(Runs("postgres-pooled", "", sets + " service_settings.lock=transaction")
              .held(PropertyId::Belief1));
}

}  // namespace lockstep::test::models
