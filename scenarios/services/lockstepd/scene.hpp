#pragma once

#include "core/node/config.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/services/lockstepd/arrivals.hpp"
#include "scenarios/services/lockstepd/audit/claims.hpp"
#include "scenarios/services/lockstepd/audit/http_audit.hpp"
#include "scenarios/services/lockstepd/audit/version_audit.hpp"
#include "scenarios/services/lockstepd/hosts.hpp"
#include "scenarios/services/lockstepd/rare_entries.hpp"
#include "scenarios/services/lockstepd/settings.hpp"
#include "scenarios/services/lockstepd/weather.hpp"
#include "scenarios/services/raft/groups.hpp"
#include "scenarios/world/log_audits.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::services::lockstepd {

/// What the committed members of all groups say about a server.
struct Standing {
    std::uint32_t member_of = 0;  ///< so many groups, like the next
    std::uint32_t voter_of = 0;
    bool removed = false;  ///< from any group, like the next
    bool last_voter = false;
};

/// What the processes of one run share. It outlives their crashes.
struct Scene {
    Scene(const scenario::Resolved& resolved, world::Recorder& events);
    Scene(const Scene&) = delete;
    Scene& operator=(const Scene&) = delete;

    /// `mark` must be a literal.
    void hit(std::string_view mark) { ++marks[mark]; }
    /// True if the server is a member of every group.
    bool serves_all(sim::ProcessId server) const;
    Standing standing_of(NodeId server) const;

    const scenario::Resolved& settings;
    world::Recorder& recorder;
    /// With run.audits, until the cluster is lost. Audits follow a single cluster.
    bool is_audited = settings.audits;
    const Times times;
    Groups groups;
    const node::Config config;         ///< for all servers, without id and address
    const std::uint64_t fewest_calls;  ///< the lowest limit of open calls
    Weather weather;
    AnswerCache answers;
    HttpAudit audit;
    Evidence evidence{*this};
    Claims claims;
    std::set<std::pair<NodeId, std::string>> addresses;  ///< that any log has named
    Arrivals arrivals;
    std::map<std::string_view, std::uint64_t> marks;
    Hosts hosts{*this};
    VersionAudit versions{*this};
    RareEntries rare_entries;
    world::LogAudits log_audits{settings, recorder};
    /// The servers whose last life with today's code has not closed its logs.
    std::set<sim::ProcessId> unclosed{};
    /// By group: the highest commit index of any server. Only with `hosts.used()`.
    std::vector<LogIndex> committed = std::vector<LogIndex>(groups.size());
};

}  // namespace lockstep::services::lockstepd
