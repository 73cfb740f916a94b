#include "harness/services/mixed_variants.hpp"

#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "scenarios/format/choices.hpp"

#include <vector>

namespace lockstep::harness {
namespace {

/// Returns random choices for the server's internal limits. Clients cannot notice these limits, so
/// the choices are safe in any scenario.
std::vector<scenario::Choice> unseen_limits() {
    return {{"limits.ended_nonces", {"32", "1", "1..4"}},
            {"limits.idle_clients", {"1000", "0..2"}},
            {"raft.large_table", {"4096", "0..8"}}};
}

/// Returns random settings that make the clients hit the limits of the lock table. Each limit is
/// low in only half of the seeds, so that one limit does not always hide the others.
///
/// Some workers never get all their locks with these settings. So `run.budget` is "unlimited",
/// which turns off the liveness checks.
std::vector<scenario::Choice> full_table() {
    return {{"service_settings.client", {"session", "session", "drawn", "library"}},
            {"service_settings.name_bytes", {"67108864"}},
            {"cluster.servers", {"2", "3", "3"}},
            {"cluster.shards", {"1"}},
            {"cluster.clients", {"3", "4"}},
            {"cluster.locks", {"3", "8"}},
            {"workload.kind", {"many_locks"}},
            {"workload.locks_at_once", {"2", "3"}},
            {"run.faults_for", {"10s"}},
            {"run.budget", {"unlimited"}},
            {"limits.sessions", {"10000", "4..6"}},
            {"limits.locks_per_session", {"1000", "1..2"}},
            {"limits.waiters", {"10000", "1"}}};
}

/// Grants last long, so that a revocation or a checkpoint still matters to the next leader.
std::vector<scenario::Choice> rare_entries() {
    return {{"service_settings.client", {"drawn", "library", "wrapper"}},
            {"service_settings.at_least", {"0s", "2s..5s"}},
            {"service_settings.leave_every", {"0s"}},
            {"cluster.servers", {"3"}},
            {"cluster.shards", {"1"}},
            {"lease.checkpoint_every", {"off", "100ms..1s"}},
            {"lease.lock_delay", {"off", "off", "1ms..1s"}},
            {"raft.snapshot_every", {"1..10", "2000"}},
            {"workload.hold", {"2s..3s"}}};
}

void draw_instead(scenario::Scenario& scenario, std::vector<scenario::Choice> draws) {
    for (scenario::Choice& draw : draws) {
        scenario::forget_choices(scenario, draw.key);
        scenario.draws.push_back(std::move(draw));
    }
}

}  // namespace

bool has_mixed_variant(const scenario::Scenario& scenario) {
    return scenario.swarm && rules_of(scenario.service).traits.has_versions;
}

std::string_view source_of_mixed(std::string_view name) {
    if (name == full_table_variant) return "lockstepd-chaos";
    if (name == rare_entries_variant) return "lockstepd-promises";
    return name.ends_with(mixed_suffix) ? name.substr(0, name.size() - mixed_suffix.size()) : "";
}

void make_mixed(scenario::Scenario& scenario, std::string_view name) {
    scenario.name = name;
    scenario.draws.push_back({"service_settings.upgrade", {"complete", "rollback", "partial"}});
    scenario.service_settings.emplace_back("both_sides", "true");
    // Draw low limits, because two versions often behave differently only when a limit is reached.
    draw_instead(scenario, unseen_limits());
    if (name == full_table_variant) draw_instead(scenario, full_table());
    if (name == rare_entries_variant) {
        draw_instead(scenario, rare_entries());
        scenario.swarm.reset();
    }
    // Crowds bring the largest inputs. These must also get into snapshots.
    if (name == "lockstepd-crowds-mixed")
        draw_instead(scenario, {{"raft.snapshot_every", {"10..100", "2000"}}});
    // Drop the scenario's coverage requirements. They were tuned for the original settings, and may
    // be out of reach with the settings changed above.
    scenario.required_marks.clear();
    scenario.minimum_share.clear();
}

}  // namespace lockstep::harness
