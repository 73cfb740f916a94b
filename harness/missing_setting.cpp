#include "harness/missing_setting.hpp"

#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "properties/facts/property_traits.hpp"

#include <algorithm>
#include <cstdlib>

namespace lockstep::harness {
namespace {

using scenario::Fencing;
using scenario::ResourceKind;
using scenario::Scenario;

std::string_view unless(bool given, std::string_view setting) {
    return given ? std::string_view() : setting;
}

std::string_view without_waiters(const Scenario& s) {
    return unless(s.limits.waiters > 0, "limits.waiters above 0");
}
std::string_view alone(const Scenario& s) {
    return unless(s.cluster.servers > 1, "cluster.servers above 1");
}
std::string_view without_operations(const Scenario& s) {
    return unless(!s.operations.empty() || (s.swarm && s.swarm->operations > 0), "an operation");
}
std::string_view never_heals(const Scenario& s) {
    return unless(s.run.budget == scenario::Budget::Recoverable, "run.budget=recoverable");
}

/// In parts per million, if all listed drifts coincide.
std::int64_t total_drift(const Scenario& s) {
    std::int64_t sum = 0;
    for (const sim::Fault& fault : s.faults)
        sum += fault.kind == sim::FaultKind::ClockFreeze  ? million
               : fault.kind == sim::FaultKind::ClockDrift ? std::abs(fault.ppm)
                                                          : 0;
    return sum;
}

std::string_view missing_resource(Mark mark, const Scenario& s) {
    const bool store = s.resource.kind == ResourceKind::Store;
    const bool row = s.resource.kind == ResourceKind::Row;
    const bool checks_writes = store && s.resource.fencing != Fencing::None;
    const bool checks_reads = store && s.resource.fencing == Fencing::Fenced;
    switch (mark) {
        case Mark::StaleWriteRefused:
            return unless(checks_writes, "a store that checks the tokens of writes");
        case Mark::StaleReadRefused:
            return unless(checks_reads, "a store that checks the tokens of reads");
        case Mark::StaleWriteAccepted:
            return unless(row || (store && !checks_writes),
                          "a resource that ignores the tokens of writes");
        case Mark::LostUpdate:
            return unless(store && !checks_reads, "a store that ignores the tokens of reads");
        case Mark::RowConflict:
            return unless(row || checks_writes, "a resource that refuses writes");
        case Mark::CallRepeated:
            return unless(!store && !row, "resource.kind=endpoint");
        case Mark::WriteAccepted:
        case Mark::UnreportedWriteRecovered:
        case Mark::WriteAfterExpiry:
        case Mark::WriteAfterRelease:
            return unless(store || row, "a resource that is read and written");
        default:
            return {};
    }
}

}  // namespace

std::string_view missing_setting(Mark mark, const Scenario& s) {
    switch (mark) {
        case Mark::HoldEnded:
            return unless(s.lease.hold_max.has_value(), "lease.hold_max");
        case Mark::LockDelayed:
        case Mark::GrantedAfterDelay:
            return unless(s.lease.lock_delay.has_value(), "lease.lock_delay");
        case Mark::LeaseInherited:
        case Mark::ExpiredFromCheckpoint:
        case Mark::CheckpointCleared:
            return unless(s.lease.checkpoint_every.has_value(), "lease.checkpoint_every");
        case Mark::WaiterQueued:
        case Mark::WaiterGranted:
        case Mark::WaiterLeft:
        case Mark::WaiterDied:
        case Mark::LongQueue:
            return without_waiters(s);
        case Mark::TwoLeaders:
        case Mark::QuorumLost:
        case Mark::LogTruncated:
        case Mark::SnapshotInstalled:
        case Mark::RenewalAtDeposedLeader:
            return alone(s);
        case Mark::LearnerAdded:
        case Mark::LearnerPromoted:
        case Mark::MemberRemoved:
        case Mark::LeaderRemoved:
        case Mark::AllServersReplaced:
        case Mark::ChangeRefused:
        case Mark::ChangeUndone:
        case Mark::ElectedDuringChange:
        case Mark::MembersFromSnapshot:
        case Mark::LogMissing:
        case Mark::ServersLearned:
        case Mark::OperationFailed:
            return without_operations(s);
        case Mark::LeadershipTransferred:
        case Mark::TransferAborted:
            return s.cluster.shards > 1 ? alone(s) : without_operations(s);
        case Mark::GrantedBesideStoppedGroup:
            return unless(s.cluster.shards > 1, "cluster.shards above 1");
        case Mark::HttpForwarded:
            return alone(s);
        case Mark::HttpPlaceKept:
        case Mark::HttpHungUp:
        case Mark::HttpLongWait:
            return without_waiters(s);
        case Mark::HttpBadRequest:
            return unless(s.cluster.rude_clients > 0, "cluster.rude_clients above 0");
        case Mark::ClockRateBroken:
            return unless(s.swarm || total_drift(s) > s.lease.drift_bound.value,
                          "a clock-drift beyond lease.drift_bound");
        case Mark::ClockStopped:
            return unless(s.swarm || std::ranges::contains(s.faults, sim::ClockMode::Frozen,
                                                           &sim::Fault::clock),
                          "a pause with clock = \"frozen\"");
        case Mark::LockProbed:
            return never_heals(s);
        default:
            return missing_resource(mark, s);
    }
}

std::string_view missing_setting(properties::PropertyId id, const Scenario& s) {
    using properties::Requires;
    switch (properties::traits_of(id).setting) {
        case Requires::Nothing:
            break;
        case Requires::Peers:
            return alone(s);
        case Requires::Operations:
            return without_operations(s);
        case Requires::Waiters:
            return without_waiters(s);
        case Requires::Fencing:
            return missing_setting(Mark::StaleWriteRefused, s);
        case Requires::WaitLimit:
            return unless(s.workload.wait_max != Duration::max(), "a limit in workload.wait_max");
        case Requires::LockDelay:
            return missing_setting(Mark::LockDelayed, s);
        case Requires::HoldLimit:
            return missing_setting(Mark::HoldEnded, s);
        case Requires::Checkpoints:
            return missing_setting(Mark::LeaseInherited, s);
        case Requires::Healing:
            return never_heals(s);
        case Requires::ServedWithin:
            return unless(
                s.workload.served_within || s.workload.work_within || s.workload.protects_holders(),
                "workload.served_within");
        case Requires::Audits:
            return unless(s.run.audits, "run.audits");
    }
    return {};
}

std::string why_inapplicable(properties::PropertyId id, const Scenario& s) {
    if (const std::string_view why = rules_of(s.service).why_not_promised(id); !why.empty())
        return std::string(why);
    const ServiceEntry* service = find_service(s.service);
    if (service != nullptr && !has_evidence(*service, id))
        return "service " + s.service + " gives no evidence for it";
    if (id != properties::PropertyId::Cost4) return {};
    const auto drawn = std::ranges::find(s.draws, "cluster.shards", &scenario::Choice::key);
    const bool shards =
        drawn == s.draws.end()
            ? s.cluster.shards > 1
            : std::ranges::any_of(drawn->values, [](const auto& n) { return n != "1"; });
    return shards ? "it is not checked with shards" : "";
}

std::string why_inapplicable(Mark mark, const Scenario& s) {
    return std::string(rules_of(s.service).why_never_reached(to_string(mark)));
}

}  // namespace lockstep::harness
