#include "core/wire/shards.hpp"

#include "core/base/blob.hpp"
#include "core/base/prng.hpp"
#include "core/wire/roster.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// How a client finds the servers of a lock: groups, their places, and rosters.
namespace lockstep::test::shards {
namespace {

std::vector<NodeId> nodes(std::initializer_list<std::uint32_t> ids) {
    std::vector<NodeId> all;
    for (const std::uint32_t id : ids) all.emplace_back(id);
    return all;
}

Blob raw(const std::vector<std::uint8_t>& bytes) {
    return Blob::copy_of(std::as_bytes(std::span(bytes)));
}

}  // namespace

// The values are the last three digits of XXH3_64bits(), called in libxxhash 0.8.1 from Python.
TEST_CASE("wire: the slot and the group of a name never change") {
    CHECK(wire::slot_of("") == 0x4c2);
    CHECK(wire::slot_of("a") == 0xe1f);
    CHECK(wire::slot_of("job") == 0xdd9);
    CHECK(wire::slot_of("job-1") == 0x6cc);
    CHECK(wire::slot_of("job-2") == 0x02e);
    CHECK(wire::slot_of("orders/2024/eu-west") == 0x9d6);
    CHECK(wire::slot_of(std::string_view("a\0b", 3)) == 0x351);
    CHECK(wire::slot_of("\xff\xfe") == 0x786);
    CHECK(wire::slot_of(std::string(200, 'x')) == 0xe53);
    CHECK(wire::slot_of(std::string(1'024, 'x')) == 0x64a);

    // The group follows from the slot. Taking the hash itself modulo 3 would give 1, 2 and 2.
    CHECK(wire::group_of("job", 3) == 2);
    CHECK(wire::group_of("job-1", 3) == 0);
    CHECK(wire::group_of("job-2", 3) == 1);
    CHECK(wire::group_of("job", 1) == 0);
    CHECK(wire::group_of("job", 16) == 9);
}

TEST_CASE("wire: similar names spread evenly over the groups") {
    const std::uint32_t groups = GENERATE(2U, 3U, 8U, 16U);
    std::vector<std::uint32_t> counts(groups);
    for (std::uint32_t i = 1; i <= 1'000 * groups; ++i)
        ++counts.at(wire::group_of("job-" + std::to_string(i), groups));
    CHECK(std::ranges::min(counts) > 900);
    CHECK(std::ranges::max(counts) < 1'100);
}

TEST_CASE("wire: groups take the next servers in a circle") {
    const auto placed = wire::place_groups(3, 5, 3);
    REQUIRE(placed.size() == 3);
    CHECK(placed[0].voters == nodes({1, 2, 3}));
    CHECK(placed[1].voters == nodes({1, 4, 5}));
    CHECK(placed[2].voters == nodes({2, 3, 4}));
    CHECK(std::vector{placed[0].leader, placed[1].leader, placed[2].leader} == nodes({1, 4, 2}));
}

TEST_CASE("wire: every placement spreads voters and leaders over the servers") {
    const std::uint32_t servers = GENERATE(1U, 2U, 3U, 4U, 5U, 6U, 9U);
    const std::uint32_t groups = GENERATE(1U, 2U, 3U, 4U, 8U, 16U);
    for (std::uint32_t size = 1; size <= servers; ++size) {
        CAPTURE(servers, groups, size);
        std::vector<int> votes(servers);
        std::vector<int> leads(servers);
        for (const wire::Placement& group : wire::place_groups(groups, servers, size)) {
            REQUIRE(group.voters.size() == size);
            CHECK(std::ranges::adjacent_find(group.voters, std::ranges::greater_equal()) ==
                  group.voters.end());
            CHECK(std::ranges::count(group.voters, group.leader) == 1);
            for (const NodeId voter : group.voters) ++votes.at(voter.value - 1);
            ++leads.at(group.leader.value - 1);
        }
        CHECK(std::ranges::max(votes) - std::ranges::min(votes) <= 1);
        CHECK(std::ranges::max(leads) - std::ranges::min(leads) <= 1);
    }
}

TEST_CASE("wire: a roster has a fixed encoding, and only whole ones are read") {
    const std::vector<std::uint8_t> bytes{0xac, 0x02, 3, 2, 4, 0xc8, 0x01};
    CHECK(wire::encode(wire::Roster{LogIndex(300), nodes({2, 4, 200})}) == raw(bytes));
    const wire::Roster read = wire::decode_roster(raw(bytes)).value_or(wire::Roster());
    CHECK(read.since == LogIndex(300));
    CHECK(read.servers == nodes({2, 4, 200}));

    for (auto end = bytes.begin(); end != bytes.end(); ++end)
        CHECK_FALSE(wire::decode_roster(raw({bytes.begin(), end})));
    CHECK_FALSE(wire::decode_roster(raw({7, 1, 2, 3})));                       // a byte too many
    CHECK_FALSE(wire::decode_roster(raw({7, 0})));                             // no server
    CHECK_FALSE(wire::decode_roster(raw({7, 2, 1, 0})));                       // server zero
    CHECK_FALSE(wire::decode_roster(raw({7, 0xff, 0xff, 0xff, 0xff, 0x7f})));  // an absurd count
}

TEST_CASE("wire: any bytes are a usable roster or none") {
    Prng luck(1);
    int usable = 0;
    for (int i = 0; i < 5'000; ++i) {
        std::vector<std::uint8_t> bytes(luck.below(8));
        for (std::uint8_t& byte : bytes)
            byte = static_cast<std::uint8_t>(luck.below(luck.below(3) == 0 ? 256 : 5));
        const auto roster = wire::decode_roster(raw(bytes));
        if (!roster) continue;
        ++usable;
        REQUIRE_FALSE(roster->servers.empty());
        CHECK(!std::ranges::contains(roster->servers, NodeId()));
        CHECK(wire::decode_roster(wire::encode(*roster)).value_or(wire::Roster()).servers ==
              roster->servers);
    }
    CHECK(usable > 100);
}

}  // namespace lockstep::test::shards
