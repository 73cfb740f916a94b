#pragma once

#include "extras/real/verify/run/site.hpp"
#include "extras/real/verify/run/traffic.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::real::verify {

/// Keeps programs from reaching a server. Unlike a cut, an outage delays no request: what is sent
/// during it never arrives, and its connections are broken when it ends.
class Outages {
public:
    explicit Outages(Site& site) : site_(site) {}

    /// Records the start of the outage as an event for the failure report.
    void announce(const Traffic::Hit& hit);
    /// Begins the outage for one program, `hit.fault.program`. Pass that program's `traffic`.
    void begin(const Traffic::Hit& hit, const Traffic& traffic);
    void end(const Traffic::Hit& hit);
    /// Call this after each wait.
    void act();
    /// A skip of time is a pause, which would be blamed on the outage. Only a very long one has
    /// skips.
    bool forbid_skips() const;
    bool have(std::size_t program) const;
    /// "redis", or "each node of etcd"
    std::string name_of_target(const Traffic::Hit& hit) const;

private:
    struct Active {
        Traffic::Hit hit;
        const Traffic* traffic;
        Duration since;
        std::uint64_t slows_at;  ///< Traffic::failed_connections
        bool is_slow = false;
    };

    std::vector<sandbox::NodeId> targets_of(const Traffic::Hit& hit) const;
    /// Sets the links of this outage as all active ones demand.
    void set_links(const Traffic::Hit& hit);

    Site& site_;
    std::vector<Active> active_;
};

}  // namespace lockstep::real::verify
