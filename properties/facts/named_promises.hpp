#pragma once

#include "properties/facts/property.hpp"

#include <cstdint>
#include <span>
#include <string_view>

/// The promises that reports, tests and the manual name in words. Each stands for some properties.
/// This table is their only definition; `lockstep list promises` prints it.
namespace lockstep::properties {

enum class PromiseId : std::uint8_t {
    ExclusionUnderFencing,
    Exclusion,
    NoLostGrant,
    NoLostUpdate,
    LateWritesRefused,
    NoEarlyExpiry,
    NoHerd,
    MinorityGrantsNothing,
    MajorityServes,
};

struct NamedPromise {
    PromiseId id;
    std::string_view words;             ///< "no lost grant"
    std::string_view meaning;           ///< for people, in whole sentences
    std::span<const PropertyId> parts;  ///< a violation of any of these breaks the promise
    /// A run shows the promise only if it has exercised this property.
    PropertyId shown_by;
    /// If one of these properties is violated, the promise is reported as inconclusive, because it
    /// may have been broken unnoticed. For example, if a release frees another holder's lock, only
    /// the linearizability check (LIN-1) notices.
    std::span<const PropertyId> spoilt_by = {};
    /// Fallback properties, used only if the run could not check all properties in `parts`.
    /// Violating a fallback makes the promise inconclusive. For example, if a service does not
    /// report its grants, only the linearizability check (LIN-1) can detect a repeated token.
    std::span<const PropertyId> stand_ins = {};
};

/// In the order of PromiseId, which has the most important first.
std::span<const NamedPromise> named_promises();
const NamedPromise& named_promise(PromiseId id);

}  // namespace lockstep::properties
