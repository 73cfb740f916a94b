// A demand that is met without its cause proves nothing. So each mark and each minimum of the gate
// must be missing from the runs of every world that lacks its cause.
#include "core/base/format.hpp"
#include "harness/meters/marks.hpp"
#include "harness/report/batch.hpp"
#include "tests/support/scenario_text.hpp"
#include "tools/gate/minimums.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace lockstep::test::causes {
namespace {

using gate::Feat;

/// For each cause, the marks and the judged properties that need it. All others need "trouble":
/// some fault or operation. Each kind of fault is its own cause.
std::map<std::string, std::string> needs() {
    const std::map<std::string, std::string> by_cause{
        {"replicas",
         "leader-elected RAFT-1 RAFT-2 RAFT-3 RAFT-5 RAFT-6 RAFT-7 RAFT-8 AVAIL-2 AVAIL-3 AVAIL-4 "
         "COST-3 AUDIT-1"},
        {"workers",
         "write-accepted lock-probed LOCK-1 LOCK-2 LOCK-5 LOCK-6 GRANT-1 ACT-1 FENCE-1 FENCE-2 "
         "BELIEF-1 QUORUM-1 AVAIL-1 LIVE-1 LIVE-2 LIVE-4 TIME-5 COST-4 COST-5 LIN-1"},
        {"rivals", "waiter-queued waiter-granted LOCK-4 WAKE-1 WAKE-2"},
        // Callers of lockstepd repeat calls, hang up and close sessions without any fault.
        {"callers",
         "answer-repeated wait-timed-out waiter-left cancel-crossed-grant http-forwarded "
         "http-grant-repeated http-place-kept http-same-client-refused http-hung-up "
         "http-grant-withdrawn http-listed-lock-used GRANT-2 KEEP-1 TIME-1 HTTP-1"},
        {"second leader", "RAFT-4"},
        {"server crash", "leader-crashed server-restarted tail-lost"},
        {"client crash", "holder-crashed"},
        {"power cut", "power-lost torn-tail-cut"},
        {"crash of all", "all-servers-down unreported-write-recovered"},
        {"crash or cut", "connection-reset"},
        {"pause", "deadline-passed-while-paused worker-stalled"},
        {"bad disk", "disk-hung storage-failed disk-was-full disk-dishonest"},
        {"bad clock", "clock-rate-broken clock-stopped"},
        {"operation",
         "learner-added learner-promoted member-removed leader-removed all-servers-replaced "
         "change-refused change-undone elected-during-change members-from-snapshot "
         "leadership-transferred transfer-aborted log-missing servers-learned operation-failed "
         "RAFT-9"},
        {"setting",
         "stale-write-accepted lost-update row-conflict call-repeated log-compacted "
         "snapshot-installed snapshot-in-pieces hold-ended lock-delayed granted-after-delay "
         "lease-inherited expired-from-checkpoint checkpoint-cleared limit-met turned-away-busy "
         "long-queue granted-beside-stopped-group http-overloaded http-quiet http-bad-request "
         "server-left dial-misdirected both-ends-moved link-busy restored-after-lower-limit "
         "granted-after-restore http-lock-revoked http-large-answer http-bystander-served "
         "http-watch-woken no-work-done LIVE-5 "
         "TIME-2 TIME-3 TIME-7 OWN-1"}};
    std::map<std::string, std::string> by_name;
    for (const auto& [cause, names] : by_cause) {
        std::istringstream words(names);
        for (std::string name; words >> name;) {
            INFO(name);
            REQUIRE((harness::mark_of(name) || properties::property_of(name)));
            by_name[name] = cause;
        }
    }
    return by_name;
}

struct World {
    std::string text;
    std::set<std::string> causes;
};

World with_fault(World world, const std::string& kind, const std::string& aim,
                 std::set<std::string> causes) {
    world.text += fmt::format("[[fault]]\nkind = \"{}\"\naim = \"{}\"\nat = \"4s\"\nfor = \"4s\"\n",
                              kind, aim);
    world.causes.merge(causes);
    // After a fault, every client may repeat or give up a request.
    world.causes.insert({"trouble", "second leader", "callers", "fault " + kind});
    return world;
}

std::vector<World> worlds() {
    std::vector<World> all{{"service = \"redis\"\ncluster.servers = 1\nrun.faults_for = \"10s\"\n",
                            {"workers", "rivals"}}};
    for (const std::string service : {"raft", "lockstepd"}) {
        World calm{
            fmt::format("service = \"{}\"\nrun.faults_for = \"10s\"\nrun.audits = true\n", service),
            {"replicas"}};
        all.push_back(
            {calm.text + "cluster.clients = 0\nrun.budget = \"unlimited\"\n", calm.causes});
        calm.causes.insert({"workers", service == "raft" ? "workers" : "callers"});
        all.push_back({calm.text + "cluster.clients = 1\n", calm.causes});
        calm.causes.insert("rivals");
        all.push_back({calm.text + "cluster.servers = 1\n", calm.causes});
        // A sole lockstepd leads again right after the final power cut, and RAFT-4 judges its log.
        if (service == "lockstepd") all.back().causes.insert("second leader");
        all.push_back(calm);
        all.push_back(with_fault(calm, "pause", "leader", {"pause"}));
        all.push_back(with_fault(calm, "crash-kill", "holder", {"client crash", "crash or cut"}));
        all.push_back(with_fault(calm, "crash-kill", "leader", {"server crash", "crash or cut"}));
    }
    return all;
}

/// Each mark, kind of fault, violation and judged property. Without a rate, no odds are computed.
std::vector<gate::Rate> everything() {
    std::vector<gate::Rate> rates;
    const auto add = [&](Feat feat, std::string_view name) {
        rates.push_back({"world", feat, std::string(name)});
    };
    for (std::size_t i = 0; i < harness::mark_count; ++i)
        add(Feat::Mark, to_string(static_cast<harness::Mark>(i)));
    for (std::size_t i = 0; i < sim::fault_kinds; ++i)
        add(Feat::Fault, sim::to_string(static_cast<sim::FaultKind>(i)));
    for (const properties::PropertyId id : properties::all_properties())
        for (const Feat feat : {Feat::Violation, Feat::Judged}) add(feat, properties::code_of(id));
    return rates;
}

std::vector<gate::Minimum> minimums_in(const World& world) {
    const scenario::Scenario scenario = scenario_from(world.text);
    harness::Batch batch;
    batch.tallies = {{"world", {}}};
    for (std::uint64_t seed = 1; seed <= 4; ++seed)
        batch.tallies[0].add(harness::run(scenario, seed));
    return gate::minimums(batch, everything());
}

TEST_CASE("causes: a run without its cause lacks each mark and each minimum") {
    const auto needed = needs();
    const auto cause_of = [&](Feat feat, const std::string& name) -> std::string {
        if (feat == Feat::Fault) return "fault " + name;
        if (feat == Feat::Violation) return "a bug";
        return needed.contains(name) ? needed.at(name) : "trouble";
    };
    std::set<std::string> tried;
    std::set<std::string> found;
    for (const World& world : worlds())
        for (const gate::Minimum& minimum : minimums_in(world)) {
            const std::string name =
                fmt::format("{} {}", gate::to_string(minimum.feat), minimum.name);
            if (minimum.found > 0) found.insert(name);
            const std::string cause = cause_of(minimum.feat, minimum.name);
            if (world.causes.contains(cause)) continue;
            tried.insert(name);
            INFO(name << " needs " << cause << ", but this scenario has it:\n" << world.text);
            CHECK(minimum.found == 0);
        }
    CHECK(tried.size() == everything().size());
    for (const char* name :
         {"mark leader-crashed", "mark server-restarted", "mark connection-reset",
          "mark holder-crashed", "fault pause", "judged RAFT-7"}) {
        INFO(name);
        CHECK(found.contains(name));
    }
}

}  // namespace
}  // namespace lockstep::test::causes
