#pragma once

#include "harness/catalogue.hpp"
#include "properties/facts/property.hpp"
#include "scenarios/format/resolve.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::harness {

/// What the harness must know about a service on somebody else's Raft. raft_kit/ adds these.
struct BoundRaft {
    std::string service;
    std::vector<properties::PropertyId> checked;
    std::vector<CatalogueFile> scenarios;  ///< in place of the catalogue
    bool transfers = false;
    std::function<scenario::Checked(const scenario::Scenario&)> check;

    bool checks(properties::PropertyId id) const;
    /// Removes the drawn operations that the library cannot carry out.
    void fit(scenario::Resolved& settings) const;
};

/// In Outcome::end_detail, the result of SelfCheckingService::tell_standstill follows these words.
inline constexpr std::string_view before_standstill = "; at the end: ";

void add_bound_raft(BoundRaft raft);
/// Returns null for any other service.
const BoundRaft* bound_raft(std::string_view service);
/// Returns the scenario of this name that some bound Raft has, or null.
const CatalogueFile* bound_scenario(std::string_view name);

/// A service that checks some properties by itself.
class SelfCheckingService {
public:
    virtual ~SelfCheckingService() = default;
    /// Adds the excuses that only this service knows. Call it at the end of the run.
    virtual void add_excuses(properties::Ledger& ledger) const = 0;
    /// The operator could not finish. Notes the state of each server, and returns a few words for
    /// the state of the group.
    virtual std::string tell_standstill() const = 0;
};

}  // namespace lockstep::harness
