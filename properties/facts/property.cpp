#include "properties/facts/property.hpp"

#include <array>

namespace lockstep::properties {
namespace {

template <class E, std::size_t N>
std::string_view pick(E value, const std::array<std::string_view, N>& texts) {
    const auto i = static_cast<std::size_t>(value);
    return i < N ? texts[i] : "?";
}

}  // namespace

std::array<PropertyId, property_count> all_properties() {
    std::array<PropertyId, property_count> ids{};
    for (std::size_t i = 0; i < ids.size(); ++i) ids[i] = static_cast<PropertyId>(i);
    return ids;
}

std::optional<PropertyId> property_of(std::string_view code) {
    for (const PropertyId id : all_properties())
        if (code_of(id) == code) return id;
    return std::nullopt;
}

std::string_view to_string(Verdict v) {
    return pick(v, std::array<std::string_view, 4>{"held", "violated", "excused", "not exercised"});
}
std::string_view to_string(Assumption v) {
    return pick(v, std::array<std::string_view, 5>{"disk-honest", "clock-rate", "clock-runs",
                                                   "majority-lives", "writes-arrive-in-lease"});
}
std::string_view to_string(sim::ProcessKind v) {
    return pick(v, std::array<std::string_view, 3>{"server", "client", "resource"});
}

}  // namespace lockstep::properties
