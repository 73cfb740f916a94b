#pragma once

#include "properties/facts/harms.hpp"
#include "properties/facts/property.hpp"

#include <cstdint>
#include <span>
#include <string_view>

namespace lockstep::properties {

enum class Rule : std::uint8_t;

struct KindTraits {
    /// The kind of bug, for the reports of audits and of the adversary. The words must be true
    /// whatever bug has caused the violation.
    std::string_view looks_like = {};
    /// What it means for the users of locks. See harm_of().
    std::string_view harm = {};
    /// Each sentence that tools/repro/explain has for the property's Topic is true for this kind.
    /// Otherwise an explanation shows only what the evidence cites, and blames nobody.
    bool fits_topic = false;
    /// It comes before the harm, which other checks report. So it gives way to their violations,
    /// and a stored failure keeps its fingerprint.
    bool is_early_warning = false;
    /// The promise holds even if the disks of servers lose or damage data.
    bool despite_disks = false;
    /// An audit holds a reader against a writer of another version. Either may be the wrong one.
    bool is_between_versions = false;
    bool is_of_adversary = false;
    /// Set if a correct design of the core could fail the check. See properties/facts/design.hpp.
    Rule rule = {};
};

/// One way to violate a property. Define it as a constant in the namespace `kinds`, beside its
/// checker. Each constant adds itself to all_kinds(), because results store only its name.
struct ViolationKind : KindTraits {
    /// `its_name` must be a literal. Users store it in fingerprints, so it never changes.
    ViolationKind(PropertyId its_property, std::string_view its_name, KindTraits traits = {});
    ViolationKind(const ViolationKind&) = delete;
    ViolationKind& operator=(const ViolationKind&) = delete;

    bool describes(PropertyId id, std::string_view kind) const {
        return id == property && kind == name;
    }
    bool describes(const Violation& violation) const {
        return describes(violation.id, violation.kind);
    }

    const PropertyId property;
    const std::string_view name;
};

/// The kinds of all checkers that this program has, in any order.
std::span<const ViolationKind* const> all_kinds();

/// Returns null for a promise of a user, and for a kind of another release. The adversary has its
/// own words for the kinds that it shares with the simulator.
const ViolationKind* find_kind(const Violation& violation, bool is_of_adversary = false);

/// What the violation means for the users of locks: the harm of its kind, or else of its property.
/// Empty if the evidence says so itself.
std::string_view harm_of(const Violation& violation, bool is_of_adversary = false);

}  // namespace lockstep::properties

namespace lockstep::kinds {
using properties::ViolationKind;
using enum properties::PropertyId;
}  // namespace lockstep::kinds
