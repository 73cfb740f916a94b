#include "extras/real/live/explore/own_verdict.hpp"

#include "core/base/joined.hpp"
#include "extras/real/engine/servers/versions.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <tuple>
#include <utility>

namespace lockstep::real::live {
namespace {

using properties::PropertyId;

/// The worst first. Any other property comes after these, and LIN-1 last: it breaks with most.
constexpr std::array<std::pair<PropertyId, Outcome>, 6> harm_of_promises{{
    {PropertyId::Lock1, Outcome::TwoHolders},
    {PropertyId::Belief1, Outcome::TwoHolders},
    {PropertyId::Lock2, Outcome::BadToken},
    {PropertyId::Lock3, Outcome::LostWithoutNeed},
    {PropertyId::Fence2, Outcome::ToldLate},
    {PropertyId::Fence1, Outcome::ToldLate},
}};

class WorstPromise {
public:
    explicit WorstPromise(const std::vector<std::string>& known) : known_(known) {}

    void add(PropertyId id, Time at, const std::string& evidence) {
        const std::string code(properties::code_of(id));
        const auto* const harm =
            std::ranges::find(harm_of_promises, id, &std::pair<PropertyId, Outcome>::first);
        const Rank rank{std::ranges::contains(known_, code),
                        harm - harm_of_promises.begin() + (id == PropertyId::Lin1 ? 1 : 0), at};
        if (worst && rank >= rank_) return;
        rank_ = rank;
        // Where the servers disagree about their log, two clients can get the lock.
        const Outcome outcome = harm == harm_of_promises.end() ? Outcome::TwoHolders : harm->second;
        worst = {code, {outcome, evidence}, at};
    }

    std::optional<BrokenPromise> worst;

private:
    using Rank = std::tuple<bool, std::ptrdiff_t, Time>;

    const std::vector<std::string>& known_;
    Rank rank_;
};

}  // namespace

std::optional<BrokenPromise> worst_of(const history::HistoryReport& report,
                                      const std::vector<std::string>& known) {
    WorstPromise all(known);
    for (const history::Finding& finding : report.findings)
        if (finding.state == history::State::Violated)
            all.add(finding.id, finding.violation.time, finding.violation.text);
    return all.worst;
}

std::optional<BrokenPromise> worst_of(const history::EventVerdict& events,
                                      const std::vector<std::string>& known) {
    WorstPromise all(known);
    for (const properties::Report& report : events.reports)
        if (report.first)
            all.add(report.id, events.first.ns + report.first->at.ns,
                    "by the servers' own events, " + report.first->evidence);
    return all.worst;
}

std::string known_causes(const Subject& subject, const std::string& version,
                         const BrokenPromise& broken, const std::vector<PlayedFault>& faults) {
    using Kind = sim::FaultKind;
    if (broken.verdict.outcome == Outcome::ToldLate && subject.own && !subject.own->fencing)
        return "The client had looked at its deadline, and was delayed before it wrote. Only the "
               "store can refuse such writes; leave out --fencing none.";
    const EtcdVersion etcd(version);
    if (broken.verdict.outcome == Outcome::Stuck && etcd.expiry_waits_for_wall_clock &&
        std::ranges::any_of(faults, [](const PlayedFault& played) {
            return played.fault.kind == Kind::ClockStep && played.target.is_server;
        }))
        return "When its wall clock jumps back, etcd 3.4 ends leases late. That is fixed in 3.5.0.";
    if (broken.verdict.outcome != Outcome::TwoHolders &&
        broken.verdict.outcome != Outcome::LostWithoutNeed)
        return "";
    // A client may notice the harm only when its lease is nearly over.
    const Time since = broken.at - subject.setup.past_lease().ns;
    const auto came_before = [&](std::initializer_list<Kind> kinds, bool only_at_servers) {
        return std::ranges::any_of(faults, [&](const PlayedFault& played) {
            return std::ranges::contains(kinds, played.fault.kind) && played.from <= broken.at &&
                   played.to >= since && (played.target.is_server || !only_at_servers);
        });
    };
    const bool server_was_silent = came_before({Kind::Pause, Kind::Cut, Kind::Delay}, true);
    std::vector<std::string> causes;
    if (etcd.old_leader_revokes && server_was_silent)
        causes.push_back(etcd.known_bug(true));
    else if (etcd.old_leader_may_revoke && came_before({Kind::Pause}, true))
        causes.emplace_back(
            "This version has the fix of etcd issue 15247. But a paused leader can still revoke "
            "valid leases when it comes back, before it learns that it was replaced.");
    if (!subject.own_service.starts_with("redis")) return joined(causes, "\n");
    if (came_before({Kind::ClockStep}, true))
        causes.emplace_back(
            "Redis ends a lease by its wall clock, so a jump forward ends it early.");
    if (came_before({Kind::CrashKill}, true))
        causes.emplace_back(
            "This Redis keeps its locks only in memory, so a restart forgets them.");
    if (subject.setup.teamwork() == Teamwork::Failover && server_was_silent)
        causes.emplace_back(
            "After a failover, the replica may lack the lock, and the old primary grants locks "
            "until the sentinels demote it.");
    return joined(causes, "\n");
}

}  // namespace lockstep::real::live
