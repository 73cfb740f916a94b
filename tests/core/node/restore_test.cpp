#include "core/node/backup.hpp"
#include "tests/core/node/nodes.hpp"
#include "tests/support/catch.hpp"

#include <array>
#include <cstdint>
#include <string>

namespace lockstep::test::restore {
namespace {

node::Backup backup_at(Nodes& nodes, std::uint32_t member) {
    const auto backup =
        node::parse_backup(nodes.call(member, "GET", "/cluster/backup").body.dump());
    REQUIRE(backup.has_value());
    return backup.value();
}

Duration quiet_after(const node::Backup& backup, const node::RestoreWishes& wishes = {}) {
    return node::plan_restore(backup, wishes, backup.taken_at_us).value().quiet;
}

std::int64_t quiet_for_ms(Nodes& nodes, std::uint32_t member) {
    return nodes.call(member, "GET", "/cluster").body.value("quietForMs", std::int64_t{-1});
}

}  // namespace

TEST_CASE("node: a backup covers the longest session, and the delay after it") {
    server::Config config;
    config.ttl_max = seconds(2);
    config.lock_delay = seconds(5);
    lock::Table table;
    CHECK(node::longest_promise(table, config) == seconds(7));
    lock::Outcome outcome;
    table.apply({.kind = lock::Order::Kind::Open, .key = 1, .ttl = seconds(600)}, LogIndex(1),
                outcome);
    CHECK(node::longest_promise(table, config) == seconds(605));
}

TEST_CASE("node: a backup of a cluster that is still quiet covers the leases before it") {
    Nodes nodes(3, [](node::Config& config) { config.server.ttl_max = seconds(2); }, seconds(600));
    CHECK(quiet_after(backup_at(nodes, nodes.follower())) >= seconds(590));
}

TEST_CASE(
    "node: a backup that may miss a lease gets a long quiet time, unless the operator knows") {
    Nodes nodes(1, [](node::Config& config) { config.server.ttl_max = seconds(2); });
    node::Backup backup = backup_at(nodes, 1);
    CHECK(backup.taken_at_us == nodes.now().unix_ms * 1'000);
    CHECK(quiet_after(backup) == seconds(2));

    backup.covers_leases = false;  // as in a backup of 0.2.0
    CHECK(quiet_after(backup) == seconds(3'600));
    CHECK(quiet_after(backup, {seconds(1)}) == seconds(1));
    backup.lease_max = seconds(7'200);
    CHECK(quiet_after(backup) == seconds(7'200));
}

TEST_CASE("node: the quiet time goes on after a failover, and every member shows it") {
    Nodes nodes(3, [](node::Config& config) { config.groups = 2; }, seconds(60));
    const auto pass_until = [&](Duration time) {
        nodes.pass(LocalTime{time.ns} - nodes.now().local);
    };
    pass_until(seconds(40));
    for (std::uint32_t member = 1; member <= 3; ++member)
        CHECK(quiet_for_ms(nodes, member) == 20'000);
    const HttpAnswer refusal =
        nodes.call(nodes.follower(), "POST", "/locks/a/acquire", wanting("a"));
    CHECK(refusal.body.value("error", "").ends_with("try again in 20 s"));

    const std::uint32_t other = nodes.follower();
    nodes.isolate(nodes.leader());
    pass_until(milliseconds(59'900));
    CHECK(nodes.call(other, "POST", "/locks/a/acquire", wanting("a")).status == 503);
    pass_until(seconds(61));
    CHECK(nodes.call(other, "POST", "/locks/a/acquire", wanting("a")).status == 200);
    CHECK(quiet_for_ms(nodes, other) == -1);
}

}  // namespace lockstep::test::restore
