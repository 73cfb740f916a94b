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
    /// If one of these properties is violated, reports call the promise neither broken nor held.
    /// The violation may be the only visible sign of a broken promise. For example, a release that
    /// frees another holder's lock looks like a normal release, and violates only LIN-1.
    std::span<const PropertyId> spoilt_by = {};
    /// Like `spoilt_by`, but only for runs that could not check all `parts`. For example, if a
    /// service reports no grants, only LIN-1 can detect a repeated token.
    std::span<const PropertyId> stand_ins = {};
};

/// In the order of PromiseId, which has the most important first.
std::span<const NamedPromise> named_promises();
const NamedPromise& named_promise(PromiseId id);

}  // namespace lockstep::properties
