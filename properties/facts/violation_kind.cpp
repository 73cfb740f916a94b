#include "properties/facts/violation_kind.hpp"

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

}  // namespace lockstep::properties
