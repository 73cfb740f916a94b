#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "scenarios/format/pinned_check.hpp"
#include "scenarios/services/raft/server_settings.hpp"
#include "sim/swarm_patterns.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace lockstep::harness::message_patterns {

using sim::FaultKind;

TEST_CASE("patterns: those of messages are added to a plan, and keep to swarm.kinds") {
    sim::SwarmInput input;
    input.servers = {"n1", "n2", "n3"};
    input.clients = {"a"};
    input.resources = {"store"};
    input.between_servers = {"append"};
    input.from_clients = {"acquire"};
    input.to_clients = {"acquire-reply"};
    input.to = seconds(20);
    input.kinds = {FaultKind::CrashLoop, FaultKind::Loss, FaultKind::Duplicate};
    sim::Rhythm rhythm{milliseconds(500), {"became-leader"}, {"compacted"}};
    std::set<FaultKind> added;
    for (input.seed = 1; input.seed <= 50; ++input.seed) {
        rhythm.message_patterns = false;
        const sim::FaultPlan before = sim::draw_patterns(input, rhythm).faults;
        rhythm.message_patterns = true;
        const sim::FaultPlan after = sim::draw_patterns(input, rhythm).faults;
        REQUIRE(std::ranges::mismatch(before, after).in1 == before.end());
        for (std::size_t i = before.size(); i < after.size(); ++i) added.insert(after[i].kind);
    }
    CHECK(added == std::set(input.kinds.begin(), input.kinds.end()));
}

TEST_CASE("patterns: quick restarts, lasting losses and copies meet the optional features") {
    for (const char* name : {"members-chaos", "shards-chaos", "no-pre-vote-chaos"}) {
        const scenario::Scenario swarm = load_scenario(name, {}).value();
        std::set<FaultKind> met;
        for (std::uint64_t seed = 1; seed <= 200; ++seed) {
            const scenario::Resolved drawn = harness::resolve(swarm, seed);
            CHECK(scenario::check_pinned(scenario::pinned(swarm, drawn)));
            if (drawn.operations.empty() || !drawn.checkpoint_every) continue;
            for (const sim::Fault& fault : drawn.plan)
                if ((fault.kind == FaultKind::CrashLoop && fault.amount < milliseconds(20)) ||
                    (fault.ppm == million && fault.peers == std::vector<std::string>{"servers"}))
                    met.insert(fault.kind);
        }
        INFO(name);
        CHECK(met == std::set{FaultKind::CrashLoop, FaultKind::Loss, FaultKind::Duplicate});
    }
}

TEST_CASE("patterns: servers of no-pre-vote-chaos campaign at once") {
    const auto has_pre_vote = [](const char* name) {
        const scenario::Resolved drawn = harness::resolve(load_scenario(name, {}).value(), 1);
        return services::server_settings(drawn).raft.pre_vote;
    };
    CHECK(has_pre_vote("members-chaos"));
    CHECK_FALSE(has_pre_vote("no-pre-vote-chaos"));
}

}  // namespace lockstep::harness::message_patterns
