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
    /// A violation of one of these does not break the promise, but may be the only sign of harm to
    /// it. So reports do not say that it held. For example, if a release frees the lock of another
    /// holder, the service reports an orderly end of that grant, and only LIN-1 objects.
    std::span<const PropertyId> spoilt_by = {};
    /// These spoil the promise only in a run that could not judge all `parts`. For example, only
    /// LIN-1 sees a repeated token of a service that reports no grants.
    std::span<const PropertyId> stand_ins = {};
};

/// In the order of PromiseId, which has the most important first.
std::span<const NamedPromise> named_promises();
const NamedPromise& named_promise(PromiseId id);

}  // namespace lockstep::properties
