#pragma once

#include "properties/facts/excuses.hpp"
#include "properties/facts/property.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::properties {
struct Setup;
}

namespace lockstep::world {

class Recorder;
class Service;

struct ServiceTraits {
    std::string_view subject = {};  ///< what a verdict says was tested; empty: the service's name
    bool runs_core = false;         ///< it is Lockstep's own core, and follows that design
    /// Its time limits for progress are known, and it reports every kind of event.
    bool promises_progress = false;
    bool reports_sessions = false;  ///< its events show when each lease begins
    bool has_own_checks = true;     ///< it may record violations of OWN-1
    /// The scenarios of the catalogue also run with it (scenarios/format/variants.hpp).
    bool runs_variants = false;
    bool has_versions = false;  ///< its servers can run the code of another commit
    /// The messages between servers that one call needs, if there are several servers.
    std::int64_t hops = 2;
};

/// What the checkers allow a healthy service. Zero means that it promises no limit.
struct TimeLimits {
    Duration request = {};  ///< for a request, if no message is lost
    Duration notice = {};   ///< from a grant until its waiter learns of it (WAKE-2)
    Duration outage = {};   ///< without service, while a majority is healthy (AVAIL-1)
    Duration slack = {};    ///< the least tolerance that the network, disks and timers need
};

/// What the harness must know about a service beyond its face. The defaults fit a user's service.
/// Those that come with Lockstep have their own rules beside their code.
class ServiceRules {
public:
    using IsSetByUser = std::function<bool(std::string_view key)>;
    using Excuse = std::optional<properties::ExcuseId>;

    explicit ServiceRules(ServiceTraits its_traits = {}) : traits(its_traits) {}
    virtual ~ServiceRules() = default;
    ServiceRules(const ServiceRules&) = delete;
    ServiceRules& operator=(const ServiceRules&) = delete;

    const ServiceTraits traits;

    /// Fills in the service's own defaults, after the scenario's file and `--set` were read.
    virtual void complete(scenario::Scenario& /*scenario*/, const IsSetByUser& /*is_set*/) const {}
    /// Refuses settings that the service would ignore.
    virtual scenario::Checked check(const scenario::Scenario& /*scenario*/) const { return {}; }
    /// Changes what a seed has drawn from the scenario.
    virtual void fit(scenario::Resolved& /*settings*/, const scenario::Scenario& /*from*/) const {}

    /// True if the service's reports are evidence for the property.
    virtual bool has_evidence(const ServiceFace& face, properties::PropertyId id) const;
    /// Returns why the service makes no such promise, or "" if there is nothing to explain.
    virtual std::string_view why_not_promised(properties::PropertyId /*id*/) const { return {}; }
    /// Returns why no run can reach the mark, or "".
    virtual std::string_view why_never_reached(std::string_view /*mark*/) const { return {}; }

    virtual TimeLimits time_limits(const scenario::Resolved& settings) const;
    std::int64_t hops(const scenario::Resolved& settings) const {
        return traits.runs_core && settings.servers.size() == 1 ? 0 : traits.hops;
    }
    /// Changes what the checkers are told about a run.
    virtual void adjust(properties::Setup& /*setup*/, const scenario::Resolved& /*run*/) const {}
    /// The bytes that the address of one member adds to a log entry or snapshot.
    virtual std::uint64_t address_bytes(const scenario::Resolved& /*settings*/) const { return 0; }
    /// True if its servers keep connections, and send heartbeats of their own over them.
    virtual bool has_link_heartbeats(const scenario::Resolved& /*settings*/) const { return false; }

    /// Returns why a run with these settings cannot judge the property.
    virtual Excuse why_not_judged(const scenario::Resolved& /*settings*/,
                                  properties::PropertyId /*id*/) const {
        return std::nullopt;
    }
    /// Returns why these settings may keep this service from working, though it is correct.
    virtual Excuse obstacle(const scenario::Resolved& /*settings*/) const { return std::nullopt; }
    /// Returns the settings that may only make it miss a time limit.
    virtual std::vector<properties::ExcuseId> tight_settings(
        const scenario::Resolved& /*settings*/) const {
        return {};
    }
    /// When the run loses its cluster, which is then restored from a backup. Zero: never.
    virtual Duration lost_at(const scenario::Resolved& /*settings*/) const { return {}; }

    /// Names the client that the scenario tests, or returns "" if the service has only one.
    virtual std::string client_text(const scenario::Scenario& /*scenario*/) const { return {}; }
};

/// A service that comes with Lockstep.
struct BuiltInService {
    std::string name;
    /// Null if it has an engine of its own, and so no simulated processes.
    std::unique_ptr<Service> (*make)(const scenario::Resolved& settings, Recorder& recorder);
    ServiceFace face;
    std::unique_ptr<const ServiceRules> rules;
};

}  // namespace lockstep::world
