#pragma once

#include "properties/audit/log_audit.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/raft_log.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace lockstep::world {

/// The audits of all log files of a run, which outlive the servers' crashes. They copy each write,
/// so only runs in which a disk may damage data have them. On honest disks, RAFT-7 excuses nothing.
class LogAudits {
public:
    LogAudits(const scenario::Resolved& settings, Recorder& recorder)
        : recorder_(recorder), needed_(std::ranges::any_of(settings.plan, breaks_disk)) {}

    /// Call this before the log is opened.
    void watch(sim::ProcessId server, RaftLog& log) {
        if (needed_) log.audit_with(audits_[{server, log.file()}], recorder_);
    }

private:
    static bool breaks_disk(const sim::Fault& fault) {
        return sim::traits_of(fault.kind).swarm.breaks == sim::SwarmShare::Breaks::Disks;
    }

    Recorder& recorder_;
    const bool needed_;
    std::map<std::pair<sim::ProcessId, std::string>, audit::LogAudit> audits_;
};

}  // namespace lockstep::world
