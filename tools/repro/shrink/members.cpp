// Offers scenarios with fewer members, with fewer faults, or with a shorter time for faults.
#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "scenarios/format/operations.hpp"
#include "support/text/text.hpp"
#include "tools/repro/shrink/candidates.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <string_view>

namespace lockstep::repro {
namespace {

std::vector<std::string> names_of(const Scenario& scenario, Member member) {
    switch (member) {
        case Member::Server:
            return harness::servers_of(scenario);
        case Member::Client:
            return scenario::client_names(scenario);
        case Member::Lock:
            return scenario::resource_names(scenario);
    }
    LOCKSTEP_ASSERT(false, "member {}", static_cast<int>(member));
}

std::uint32_t& count_of(Scenario& scenario, Member member) {
    switch (member) {
        case Member::Server:
            return scenario.cluster.servers;
        case Member::Client:
            return scenario.cluster.clients;
        case Member::Lock:
            return scenario.cluster.locks;
    }
    LOCKSTEP_ASSERT(false, "member {}", static_cast<int>(member));
}

const char* word_of(Member member) {
    return member == Member::Server ? "server" : member == Member::Client ? "client" : "lock";
}

/// Gives the members their new names after some of them were removed.
class Renaming {
public:
    /// `kept` has the former position of each member of `after`.
    Renaming(const std::vector<std::string>& before, const std::vector<std::string>& after,
             const std::vector<std::uint32_t>& kept) {
        for (const std::string& name : before) names_[name];
        for (std::size_t i = 0; i < std::min(kept.size(), after.size()); ++i)
            if (kept[i] < before.size()) names_[before[kept[i]]] = after[i];
    }

    /// Returns false if `name` is a removed member.
    bool rename(std::string& name) const {
        const auto found = names_.find(name);
        if (found != names_.end()) name = found->second;
        return found == names_.end() || !name.empty();
    }
    bool rename(sim::Aim& aim) const { return aim.by != sim::Aim::By::Process || rename(aim.name); }
    /// Returns false if the list named members and none of them is left.
    bool rename(std::vector<std::string>& peers) const {
        std::vector<std::string> left;
        bool named = false;
        bool any = false;
        for (const std::string& peer : peers) {
            const bool except = peer.starts_with('!');
            std::string name = except ? peer.substr(1) : peer;
            named = named || !except;
            if (!rename(name)) continue;
            any = any || !except;
            left.push_back((except ? "!" : "") + name);
        }
        peers = std::move(left);
        return any || !named;
    }
    /// Returns false if the fault must be removed, too.
    bool rename(sim::Fault& fault) const {
        if (!rename(fault.aim) || !rename(fault.peers)) return false;
        return !fault.trigger || !fault.trigger->where || rename(*fault.trigger->where);
    }

private:
    std::map<std::string, std::string> names_;  ///< the new name is empty if it was removed
};

bool names_lost_zone(const Scenario& scenario, const sim::Fault& fault) {
    const auto lost = [&](std::string_view name) {
        if (name.starts_with('!')) name.remove_prefix(1);
        if (!name.starts_with("zone-")) return false;
        if (name == sim::zone_of_leader) return scenario.cluster.zones == 0;
        for (std::uint32_t z = 1; z <= scenario.cluster.zones; ++z)
            if (name == fmt::format("zone-{}", z)) return false;
        return true;
    };
    return lost(fault.aim.name) || std::ranges::any_of(fault.peers, lost);
}

std::vector<std::uint32_t> first_positions(std::size_t count) {
    std::vector<std::uint32_t> positions(count);
    std::ranges::iota(positions, 0U);
    return positions;
}

/// `changed` has the new number of members, and the faults of `scenario`.
Scenario renamed(const Scenario& scenario, Scenario changed, Member member,
                 const std::vector<std::uint32_t>& kept) {
    const Renaming renaming(names_of(scenario, member), names_of(changed, member), kept);
    std::erase_if(changed.faults, [&](sim::Fault& fault) {
        return !renaming.rename(fault) || names_lost_zone(changed, fault);
    });
    changed.cluster.spares = scenario::spares_of(changed);
    std::erase_if(changed.operations,
                  [&](scenario::Operation& operation) { return !renaming.rename(operation.aim); });
    return changed;
}

void fewer(Candidates& to, Member member) {
    const Scenario& origin = to.origin();
    Scenario copy = origin;
    const std::uint32_t count = count_of(copy, member);
    const std::uint32_t least = member == Member::Client ? 0 : 1;
    const auto down_to = [&](std::uint32_t n) {
        if (n < least || n + 1 >= count) return;  // the loop below removes single members
        if (member != Member::Server)
            return to.offer(with_only(origin, member, first_positions(n)),
                            text::counted(n, word_of(member)));
        Scenario changed = origin;
        for (std::uint32_t left = count; left > n; --left)
            changed = without_member(changed, member, left - 1);
        to.offer(std::move(changed), text::counted(n, word_of(member)));
    };
    down_to(1);
    down_to(2);
    if (count / 2 > 2) down_to(count / 2);
    if (count <= least) return;
    // Removes the last members first, so that the others keep their names.
    constexpr std::uint32_t most_asked = 12;
    const std::vector<std::string> names = names_of(origin, member);
    for (std::uint32_t i = 0; i < std::min(count, most_asked); ++i) {
        const std::uint32_t position = count - 1 - i;
        to.offer(without_member(origin, member, position),
                 fmt::format("{}, without {}", text::counted(count - 1, word_of(member)),
                             position < names.size() ? names[position] : "the last"),
                 true);
    }
}

void fewer_sessions(Candidates& to) {
    const std::uint32_t sessions = to.origin().cluster.sessions;
    const auto down_to = [&](std::uint32_t n, bool removal) {
        to.offer(with_sessions(to.origin(), n), text::counted(n, "session"), removal);
    };
    if (sessions <= 1) return;
    // A story is easier to follow if each worker has a process of its own.
    constexpr std::uint32_t few_workers = 4;
    if (const std::uint32_t workers = to.origin().cluster.clients * sessions;
        workers <= few_workers) {
        Scenario apart = with_sessions(to.origin(), 1);
        apart.cluster.clients = workers;
        to.offer(std::move(apart), text::counted(workers, "client") + " with one session each");
    }
    if (sessions > 2) down_to(1, false);
    if (sessions / 2 > 1 && sessions / 2 < sessions - 1) down_to(sessions / 2, false);
    down_to(sessions - 1, true);
}

}  // namespace

Scenario without_member(const Scenario& scenario, Member member, std::uint32_t position) {
    Scenario changed = scenario;
    if (member == Member::Server) changed.operations = scenario::single_operations(scenario);
    if (member == Member::Server && position >= scenario.cluster.servers)
        changed.cluster.spares = scenario::spares_of(scenario) - 1;
    else
        --count_of(changed, member);
    changed.cluster.group_size = std::min(changed.cluster.group_size, changed.cluster.servers);
    changed.cluster.zones = std::min(changed.cluster.zones, changed.cluster.servers);
    std::vector<std::uint32_t> kept = first_positions(names_of(changed, member).size() + 1);
    std::erase(kept, position);
    return renamed(scenario, std::move(changed), member, kept);
}

Scenario with_only(const Scenario& scenario, Member member,
                   const std::vector<std::uint32_t>& kept) {
    Scenario changed = scenario;
    count_of(changed, member) = static_cast<std::uint32_t>(kept.size());
    return renamed(scenario, std::move(changed), member, kept);
}

Scenario with_sessions(Scenario scenario, std::uint32_t sessions) {
    scenario.cluster.sessions = sessions;
    for (sim::Fault& fault : scenario.faults) fault.strand = std::min(fault.strand, sessions);
    return scenario;
}

Scenario with_horizon(const Scenario& scenario, Duration end) {
    Scenario changed = scenario;
    changed.run.faults_for = std::min(end, scenario.run.faults_for);
    const Duration last = changed.run.faults_for;
    std::erase_if(changed.faults, [&](const sim::Fault& fault) { return fault.start >= last; });
    changed.cluster.spares = scenario::spares_of(scenario);
    std::erase_if(changed.operations, [&](const auto& operation) { return operation.at >= last; });
    for (sim::Fault& fault : changed.faults)
        if (sim::fields_of(fault.kind).lasts)
            fault.duration = std::min(fault.duration, last - fault.start);
    return changed;
}

void without_faults(Candidates& to) {
    const sim::FaultPlan& faults = to.origin().faults;
    const std::size_t count = faults.size();
    const auto without = [&](std::size_t from, std::size_t n) {
        Scenario changed = to.origin();
        const auto begin = changed.faults.begin() + static_cast<std::ptrdiff_t>(from);
        changed.faults.erase(begin, begin + static_cast<std::ptrdiff_t>(n));
        return changed;
    };
    for (std::size_t size = count; size > 1; size = size / 2)
        for (std::size_t from = 0; from < count; from += size) {
            const std::size_t n = std::min(size, count - from);
            to.offer(without(from, n), fmt::format("without faults {} to {}", from + 1, from + n));
        }
    for (std::size_t i = count; i-- > 0;)
        to.offer(without(i, 1), fmt::format("without fault {} ({})", i + 1, faults[i].label()),
                 true);
}

void without_members(Candidates& to) {
    fewer(to, Member::Client);
    fewer(to, Member::Server);
    fewer(to, Member::Lock);
    fewer_sessions(to);
}

void with_shorter_horizon(Candidates& to) {
    const Scenario& origin = to.origin();
    if (origin.run.budget == scenario::Budget::Recoverable) {
        Scenario changed = origin;
        changed.run.budget = scenario::Budget::Unlimited;
        changed.run.quiet.reset();
        to.offer(std::move(changed), "no quiet period");
    }
    if (origin.run.quiet) {
        Scenario changed = origin;
        changed.run.quiet.reset();
        to.offer(std::move(changed), "the shortest quiet period");
    }
    for (const std::int64_t ns : smaller(origin.run.faults_for.ns, milliseconds(1).ns))
        to.offer(with_horizon(origin, {ns}),
                 fmt::format("faults for {}", sim::to_string(Duration{ns})));
    if (origin.faults.size() < 2) return;
    const auto earlier = [](const sim::Fault& a, const sim::Fault& b) { return a.start < b.start; };
    const Duration first = std::ranges::min_element(origin.faults, earlier)->start;
    for (const std::int64_t ns : smaller(first.ns, 0)) {
        Scenario changed = origin;
        const Duration by = first - Duration{ns};
        for (sim::Fault& fault : changed.faults) fault.start = fault.start - by;
        to.offer(std::move(changed), fmt::format("all faults {} sooner", sim::to_string(by)));
    }
}

}  // namespace lockstep::repro
