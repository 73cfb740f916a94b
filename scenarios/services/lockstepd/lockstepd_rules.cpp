// What the harness must know about the simulated `lockstepd`.
#include "properties/facts/property_traits.hpp"
#include "properties/facts/setup.hpp"
#include "scenarios/format/call_times.hpp"
#include "scenarios/format/choices.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/services/lockstepd/hosts.hpp"
#include "scenarios/services/lockstepd/lockstepd_service.hpp"
#include "scenarios/services/lockstepd/rewrite_time.hpp"
#include "scenarios/services/lockstepd/rude_settings.hpp"
#include "scenarios/services/lockstepd/settings.hpp"
#include "scenarios/world/upgrade_plan.hpp"

#include <algorithm>
#include <memory>

namespace lockstep::services {
namespace lockstepd {
namespace {

/// True if the scenario gives the key another value than its default, or may draw one.
bool changes_key(const scenario::Scenario& scenario, std::string_view key) {
    return scenario::value_of(scenario, key) != scenario::value_of({}, key) ||
           std::ranges::contains(scenario.draws, key, &scenario::Choice::key);
}

class NodeRules final : public world::ServiceRules {
    using ExcuseId = properties::ExcuseId;
    using PropertyId = properties::PropertyId;

public:
    NodeRules()
        : ServiceRules({.subject = "Lockstep's own lock service",
                        .runs_core = true,
                        .promises_progress = true,
                        .runs_variants = true,
                        .has_versions = true,
                        .hops = 4}) {}  // a member forwards calls to its leader

    void complete(scenario::Scenario& scenario, const IsSetByUser& is_set) const override {
        // Only its audit judges the answers, so a scenario must say so to go without.
        if (!is_set("run.audits")) scenario.run.audits = true;
        world::name_base(scenario);
    }
    scenario::Checked check(const scenario::Scenario& scenario) const override {
        if (auto checked = world::check_base(scenario); !checked) return checked;
        if (changes_key(scenario, "lease.hold_max"))
            return scenario::Objection{"lease.hold_max",
                                       "leave it out, because lockstepd never ends a hold"};
        if (changes_key(scenario, "cluster.group_size"))
            return scenario::Objection{
                "cluster.group_size",
                "leave it out, because each member of lockstepd hosts all groups"};
        return {};
    }

    bool has_evidence(const world::ServiceFace& /*face*/, PropertyId id) const override {
        return properties::traits_of(id).offer != properties::Offer::OwnChecks &&
               why_not_promised(id).empty();
    }
    std::string_view why_not_promised(PropertyId id) const override {
        const properties::AtNode at_node = properties::traits_of(id).at_node;
        if (at_node == properties::AtNode::NoHoldLimit) return "lockstepd never ends a hold";
        if (at_node == properties::AtNode::NoClientTimers)
            return "it judges the timers of a client library, and callers of lockstepd bring their "
                   "own";
        return {};
    }
    std::string_view why_never_reached(std::string_view mark) const override {
        if (mark == "hold-ended") return why_not_promised(PropertyId::Time3);
        if (mark == "cancel-overtook") return "callers of lockstepd hang up, and send no cancel";
        if (mark == "session-reopened")
            return "callers of lockstepd report their grants, and not their sessions";
        if (mark == "servers-learned")
            return "callers of lockstepd get the addresses of servers from their operator";
        if (mark == "change-refused")
            return "the operator of lockstepd reads the status of a refusal, and not its reason";
        return {};
    }

    world::TimeLimits time_limits(const scenario::Resolved& settings) const override {
        const scenario::CallTimes times(settings);
        const Duration rewrites = time_for_rewrites(settings);
        world::TimeLimits limits = ServiceRules::time_limits(settings);
        limits.request = times.longest_call(true);
        // Allow three calls. The server renews the lease before it answers a waiter. The client may
        // repeat its acquire meanwhile, and after a long wait it renews once more before it uses
        // the lock. WAKE-2 tolerates a few late notices, so average delays are enough.
        // The checker adds `prompt` to this time, so subtract it here.
        limits.notice = times.average().idle_call(hops(settings)) * 3 + rewrites +
                        settings.longest_queue() - properties::prompt;
        // Allow two more calls than usual, because an acquire may also open a session and renew it.
        // Opening the session and acquiring may each wait for snapshots.
        limits.slack = times.idle_call(hops(settings)) * 5 + rewrites * 2;
        return limits;
    }
    void adjust(properties::Setup& setup, const scenario::Resolved& /*run*/) const override {
        setup.shares_leases = true;
    }
    std::uint64_t address_bytes(const scenario::Resolved& settings) const override {
        return uses_connections(settings) ? address_length.in(settings) : 0;
    }
    bool has_link_heartbeats(const scenario::Resolved& settings) const override {
        return uses_connections(settings);
    }

    Excuse why_not_judged(const scenario::Resolved& settings, PropertyId id) const override {
        if (id == PropertyId::Cost3 && name_bytes.in(settings) < name_bytes.by_default)
            return ExcuseId::FullOfNames;
        if (id != PropertyId::Wake2) return std::nullopt;
        // WAKE-2 tolerates a few late notices, and so rare tails. A notice takes about five
        // messages between servers, and one to its client.
        const std::int64_t tails = std::int64_t{settings.server_link.delay.tail_ppm} * 5 +
                                   settings.client_link.delay.tail_ppm;
        if (crowds.in(settings) || tails > million / 10) return ExcuseId::UnseenDelays;
        return std::nullopt;
    }
    Excuse obstacle(const scenario::Resolved& settings) const override {
        constexpr std::uint64_t name_of_one_client = 10;
        if (name_bytes.in(settings) < name_of_one_client) return ExcuseId::NoRoomForNames;
        // The real clients refuse a grant whose answer has taken two fifths of the lease
        // (docs/server/client.md). An acquire includes a renewal, and so counts as two calls.
        const bool is_real =
            style.in(settings) == Style::Wrapper || style.in(settings) == Style::Library;
        const Duration call = scenario::CallTimes(settings).average().idle_call(hops(settings));
        if (is_real && call * 2 > settings.ttl * 2 / 5) return ExcuseId::ShortLease;
        return std::nullopt;
    }
    std::vector<ExcuseId> tight_settings(const scenario::Resolved& settings) const override {
        std::vector<ExcuseId> all;
        // A follower forwards a call again if the leader's answer takes an election timeout. It
        // cannot pass on a refusal while another copy may still succeed, so it answers "outcome
        // unknown" until the client asks the leader (docs/server/service.md).
        if (settings.servers.size() > 1 &&
            scenario::CallTimes(settings).at_service(hops(settings)) >= settings.election_min)
            all.push_back(ExcuseId::SlowForwarding);
        if (time_limits(settings).notice + properties::prompt > settings.renew_every / 2)
            all.push_back(ExcuseId::SlowNotices);
        return all;
    }
    Duration lost_at(const scenario::Resolved& settings) const override {
        return lockstepd::lost_at.in(settings);
    }

    std::string client_text(const scenario::Scenario& scenario) const override {
        constexpr const char* key = "service_settings.client";
        if (std::ranges::contains(scenario.draws, key, &scenario::Choice::key))
            return "several clients of lockstepd";
        const auto chosen = scenario::value_of(scenario, key);
        if (chosen == "library") return "the C++ client of lockstepd";
        return chosen == "wrapper" ? "lockstepctl as its client" : "plain HTTP clients";
    }
};

}  // namespace
}  // namespace lockstepd

world::BuiltInService lockstepd_entry() {
    return {"lockstepd", make_lockstepd, lockstepd_face(),
            std::make_unique<lockstepd::NodeRules>()};
}

}  // namespace lockstep::services
