#include "scenarios/audit/call_audit.hpp"
#include "scenarios/audit/change_audit.hpp"
#include "scenarios/audit/command_audit.hpp"
#include "scenarios/audit/log_file_audit.hpp"
#include "scenarios/audit/order_audit.hpp"
#include "scenarios/audit/outbox_audit.hpp"
#include "scenarios/audit/resource_audit.hpp"
#include "scenarios/audit/retry_audit.hpp"
#include "scenarios/audit/server_audit.hpp"
#include "scenarios/audit/table_audit.hpp"
#include "tests/support/catch.hpp"

/// Each case shows an audit a correct step, and the same step with an effect added or left out.
namespace lockstep::audit::tests {

bool objects(auto&& check) {
    try {
        check();
        return false;
    } catch (const AssertionFailed&) {
        return true;
    }
}

TEST_CASE("audit: a server must answer clients and peers, and store its vote") {
    const server::Input open = server::ClientRequest{NodeId(9), wire::Open{}};
    const server::Input pre_vote =
        server::PeerMessage{NodeId(2), raft::VoteRequest{Term(1), {}, {}, true}};
    const server::Input vote =
        server::PeerMessage{NodeId(2), raft::VoteRequest{Term(1), {}, {}, false}};
    const bool forgets = GENERATE(false, true);
    for (const server::Input& input : {open, pre_vote, vote}) {
        server::Config config;
        config.raft.self = NodeId(1);
        config.raft.members = {NodeId(1), NodeId(2)};
        server::Effects effects;
        server::Server server(config, {}, Prng(1), {}, effects);
        TableAudit table;
        ServerAudit audit(server, config, table, {});
        audit.before(input, {});
        server.step(server::Input(input), {}, effects);
        if (forgets) effects.clear();
        CHECK(objects([&] { audit.after(effects, {}); }) == forgets);
    }
}

TEST_CASE("audit: a client must neither repeat at once nor invent a result") {
    const bool wrong = GENERATE(false, true);
    client::Config config;
    config.servers = {NodeId(1), NodeId(2)};
    client::Client client(config, Prng(1));
    client::Effects effects;
    client.open({}, effects);
    if (wrong) {
        effects.send.push_back(effects.send.at(0));
        effects.notices.emplace_back(client::ReleaseDone{});
    }
    CHECK(objects([&] { RetryAudit(client, config).after(effects, {}); }) == wrong);
    CHECK(objects([&] { CallAudit(client).after(effects, nullptr); }) == wrong);
}

TEST_CASE("audit: a table must keep the limits of the model") {
    const bool other_limit = GENERATE(false, true);
    lock::Table table({other_limit ? 0U : 1U});
    LockModel model({1});
    lock::Outcome out;
    const lock::Command open = lock::Open{Nonce(1), seconds(1), NodeId(9)};
    table.apply(open, LogIndex(1), Term(1), out);
    const LockModel::Told told = model.apply(open, LogIndex(1), Term(1));
    CHECK(objects([&] { compare_answers(open, out, told, model); }) == other_limit);
    CHECK(objects([&] { compare_states(table, model); }) == other_limit);
}

TEST_CASE("audit: a store must not take an old write again") {
    using resource::Fencing;
    const Fencing fencing = GENERATE(Fencing::Fenced, Fencing::None);
    resource::Machine store = resource::recover(resource::Kind::Store, fencing, {}).machine;
    ResourceAudit audit(resource::Kind::Store, Fencing::Fenced, store);
    const auto write_often = [&] {
        for (std::uint64_t n = 1; n <= 12; ++n) {
            resource::Effects effects;
            const wire::Write write{LockId(1), FencingToken(1), n, n, n - 1, n};
            audit.step(store, resource::Request{NodeId(9), write}, effects);
        }
    };
    CHECK(objects(write_often) == (fencing == Fencing::None));
}

TEST_CASE("audit: the core's parts pass their random inputs") {
    Prng luck(1);
    for (const auto play :
         {play_commands, play_orders, play_log_file, play_outbox, play_resource, check_placement})
        for (int turn = 0; turn < 200; ++turn) REQUIRE_FALSE(objects([&] { play(luck); }));
}

}  // namespace lockstep::audit::tests
