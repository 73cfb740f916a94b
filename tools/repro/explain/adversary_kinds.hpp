#pragma once

#include "properties/facts/property.hpp"

#include <string_view>

namespace lockstep::harness {

/// The words for one kind of violation that the adversary reports.
struct AdversaryKind {
    properties::PropertyId id;
    std::string_view kind;
    /// What it means for the users of locks. Empty if the evidence says so itself.
    std::string_view harm;
    /// The rule that was broken, and by which part. It must be true whatever bug broke that rule.
    std::string_view looks_like;
};

/// Returns null if the kind has no words.
const AdversaryKind* find_adversary_kind(properties::PropertyId id, std::string_view kind);

}  // namespace lockstep::harness
