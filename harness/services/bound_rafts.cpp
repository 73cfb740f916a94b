#include "harness/services/bound_rafts.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {
namespace {

/// Filled before anything runs, and only read afterwards.
std::vector<BoundRaft>& bound_rafts() {
    static std::vector<BoundRaft> all;
    return all;
}

}  // namespace

bool BoundRaft::checks(properties::PropertyId id) const {
    return std::ranges::contains(checked, id);
}

void BoundRaft::fit(scenario::Resolved& settings) const {
    std::erase_if(settings.operations, [this](const scenario::Operation& operation) {
        return !transfers && operation.kind == scenario::OperationKind::Transfer;
    });
}

void add_bound_raft(BoundRaft raft) {
    bound_rafts().push_back(std::move(raft));
}

const BoundRaft* bound_raft(std::string_view service) {
    for (const BoundRaft& raft : bound_rafts())
        if (raft.service == service) return &raft;
    return nullptr;
}

const CatalogueFile* bound_scenario(std::string_view name) {
    for (const BoundRaft& raft : bound_rafts())
        for (const CatalogueFile& file : raft.scenarios)
            if (file.name == name) return &file;
    return nullptr;
}

}  // namespace lockstep::harness
