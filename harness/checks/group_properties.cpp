#include "harness/checks/group_properties.hpp"

#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "scenarios/services/raft/groups.hpp"

#include <memory>

namespace lockstep::harness {
namespace {

/// Returns null if bytes take no time.
std::unique_ptr<properties::Transfers> transfers_of(const scenario::Resolved& settings) {
    if (settings.server_link.per_kib.ns == 0 && settings.disk.per_kib.ns == 0) return nullptr;
    constexpr std::uint64_t usual_member = 32;
    const std::uint64_t member = usual_member + rules_of(settings.service).address_bytes(settings);
    return std::make_unique<properties::Transfers>(
        properties::Transfers::Costs{settings.server_link.per_kib, settings.disk.per_kib,
                                     static_cast<std::int64_t>(member * settings.servers.size())});
}

}  // namespace

GroupProperties::GroupProperties(const properties::Setup& setup, const scenario::Resolved& settings,
                                 properties::Ledger& ledger, properties::PageTerms terms)
    : transfers_(transfers_of(settings)) {
    properties::Setup shared = setup;
    shared.transfers = transfers_.get();
    if (!settings.has_groups()) {
        suites_.emplace_back(shared, ledger, terms);
        return;
    }
    const services::Groups groups(settings);
    idle_allowance_ = std::make_unique<properties::Setup::IdleAllowance>();
    for (std::uint32_t group = 0; group < groups.size(); ++group) {
        properties::Setup own = shared;
        own.groups = groups.size();
        own.group = group;
        own.idle_allowance = idle_allowance_.get();
        own.first_voters = groups[group].first.event().voters;
        std::erase_if(own.roster, [&](const properties::Setup::Process& process) {
            return process.kind == sim::ProcessKind::Server && !groups.hosts(process.id, group);
        });
        if (groups.size() > 1) terms.group = group;
        suites_.emplace_back(own, ledger, terms);
    }
}

void GroupProperties::finish(sim::SimTime end) {
    for (properties::Suite& suite : suites_) suite.finish(end);
}

void GroupProperties::close() {
    for (properties::Suite& suite : suites_) suite.close();
}

}  // namespace lockstep::harness
