// Audits a resource with random requests, whose tokens and keys come in any order.
#include "properties/audit/audit_violation.hpp"
#include "properties/audit/resource_audit.hpp"
#include "tests/rapid/luck.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <variant>
#include <vector>

namespace lockstep::test::any_resource {
namespace {

std::uint64_t version_of(const resource::Machine& machine) {
    if (const auto* row = std::get_if<resource::Row>(&machine)) return row->record().version;
    const auto* store = std::get_if<resource::Store>(&machine);
    return store != nullptr ? store->record().version : 0;
}

/// An endpoint remembers the newest calls of each series, and no others.
void check_memory(const resource::Endpoint& endpoint, std::set<std::uint64_t>& keys) {
    std::vector<std::uint64_t> remembered;
    endpoint.for_each([&](const resource::TakenCall& call) { remembered.push_back(call.key); });
    std::erase_if(keys, [&](std::uint64_t key) {
        const auto newer = keys.lower_bound(key + resource::Endpoint::kept);
        return newer != keys.end() && resource::series_of(*newer) == resource::series_of(key);
    });
    LOCKSTEP_DEMAND(kinds::resource_follows_model, std::ranges::equal(remembered, keys),
                    "an endpoint would remember {} of {} calls", remembered.size(), keys.size());
}

void play_resource(Prng& luck) {
    using resource::Kind;
    const auto kind = static_cast<Kind>(luck.below(3));
    const auto fencing = static_cast<resource::Fencing>(luck.below(3));
    resource::Machine machine = resource::recover(kind, fencing, {}).machine;
    audit::ResourceAudit audit(kind, fencing, machine);
    std::set<std::uint64_t> keys;
    std::uint64_t written = 0;
    for (std::uint32_t op = 1; op <= 24; ++op) {
        const FencingToken token(1 + op / 4 + luck.below(3));
        const std::uint64_t key = resource::call_key(op % 2, op + luck.below(24));
        const std::uint64_t version = version_of(machine) + (luck.below(4) == 0 ? 1 : 0);
        wire::ResourceRequest request = wire::Write{{}, token, 1 + luck.below(4), op, version, op};
        if (luck.below(3) == 0) request = wire::Read{{}, token, op};
        if (kind == Kind::Endpoint) request = wire::Call{{}, token, key, op, op};
        resource::Effects effects;
        audit.step(machine, resource::Request{NodeId(1), request}, effects);
        written += effects.persist.size();
        if (const auto* endpoint = std::get_if<resource::Endpoint>(&machine)) {
            if (!effects.persist.empty()) keys.insert(key);
            check_memory(*endpoint, keys);
        }
        if (!effects.persist.empty()) audit.check_strays(machine);
        effects.clear();
        if (luck.below(2) == 0) audit.step(machine, resource::Persisted{written}, effects);
    }
}

}  // namespace

TEST_CASE("store: each kind of resource follows its model, whatever the order of tokens and keys") {
    check_with_luck(500, [](Luck& luck) {
        Prng prng(luck.next());
        play_resource(prng);
    });
}

}  // namespace lockstep::test::any_resource
