#include "tools/testing/verify/groups.hpp"

#include <algorithm>
#include <map>

namespace lockstep::tools::testing {

std::vector<Workers> groups_in(const Run& run) {
    const std::vector<std::size_t>& kinds = run.plan.first_of_kind;
    if (kinds.back() == 0) return {all_workers};
    std::map<const void*, Workers> users;
    for (const auto& hold : run.holds) users[hold->lock] |= 1U << hold->worker;
    for (const auto& request : run.requests) {
        if (request->key != nullptr) users[request->key] |= 1U << request->worker;
        if (request->service != nullptr) users[request->service] |= 1U << request->worker;
    }
    std::vector<Workers> groups;
    const auto join = [&groups](Workers related) {
        for (const Workers group : groups)
            if ((group & related) != 0) related |= group;
        std::erase_if(groups, [related](Workers group) { return (group & related) != 0; });
        groups.push_back(related);
    };
    for (std::size_t worker = 0; worker < kinds.size(); ++worker)
        join((1U << worker) | (1U << kinds[worker]));
    for (const auto& [thing, workers] : users) join(workers);
    std::ranges::sort(groups);  // their order must not depend on addresses
    return groups;
}

std::uint64_t calls_of_a_turn(const SearchState& search) {
    if (search.participants == all_workers) return search.pace.calls_around_a_turn;
    std::map<std::size_t, std::uint64_t> by_kind;
    for (std::size_t worker = 0; worker < search.plan.turns.size(); ++worker) {
        if ((search.participants & (1U << worker)) == 0) continue;
        std::uint64_t& most = by_kind[search.plan.first_of_kind[worker]];
        most = std::max(most, search.pace.calls_with_tasks.at(worker));
    }
    std::uint64_t calls = 0;
    for (const auto& [kind, most] : by_kind) calls += most;
    return calls;
}

}  // namespace lockstep::tools::testing
