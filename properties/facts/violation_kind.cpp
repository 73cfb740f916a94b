#include "properties/facts/violation_kind.hpp"

#include "properties/facts/property_traits.hpp"

#include <vector>

namespace lockstep::properties {
namespace {

std::vector<const ViolationKind*>& defined_kinds() {
    static std::vector<const ViolationKind*> all;
    return all;
}

}  // namespace

ViolationKind::ViolationKind(PropertyId its_property, std::string_view its_name, KindTraits traits)
    : KindTraits(traits), property(its_property), name(its_name) {
    defined_kinds().push_back(this);
}

std::span<const ViolationKind* const> all_kinds() {
    return defined_kinds();
}

const ViolationKind* find_kind(const Violation& violation, bool is_of_adversary) {
    const ViolationKind* of_simulator = nullptr;
    for (const ViolationKind* kind : all_kinds()) {
        if (!kind->describes(violation)) continue;
        if (!kind->is_of_adversary)
            of_simulator = kind;
        else if (is_of_adversary)
            return kind;
    }
    return of_simulator;
}

std::string_view harm_of(const Violation& violation, bool is_of_adversary) {
    const ViolationKind* kind = find_kind(violation, is_of_adversary);
    if (kind == nullptr) return "";
    if (!kind->harm.empty() || kind->is_of_adversary) return kind->harm;
    switch (traits_of(violation.id).topic) {
        case Topic::Elections:
        case Topic::Members:
            return kinds::harms::two_leaders;
        case Topic::Logs:
            return kinds::harms::disagree;
        case Topic::Storage:
            return "a restart can make a server forget a grant or a vote, or keep it down";
        case Topic::Quorum:
            return "the next leader can undo an answer, so two workers could hold one lock";
        case Topic::EarlyEnd:
        case Topic::LateAct:
            return kinds::harms::two_holders;
        default:
            return "";
    }
}

}  // namespace lockstep::properties
