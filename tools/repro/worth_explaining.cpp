#include "tools/repro/worth_explaining.hpp"

#include "harness/verdict/failure_kinds.hpp"
#include "properties/facts/property_traits.hpp"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <optional>
#include <span>
#include <tuple>

namespace lockstep::repro {
namespace {

enum class Gravity : std::uint8_t { Safety, BadEnd, Other };

Gravity gravity_of(std::optional<properties::PropertyId> property) {
    if (!property) return Gravity::BadEnd;
    return properties::traits_of(*property).concern == properties::Concern::Safety ? Gravity::Safety
                                                                                   : Gravity::Other;
}

/// The smallest rank is chosen next.
auto rank_beside(const Explainable& one, const std::vector<Fingerprint>& chosen) {
    std::size_t same_kind = 0;
    std::size_t same_property = 0;
    std::size_t same_cause = 0;
    for (const Fingerprint& other : chosen) {
        if (other.cause == one.why.cause) ++same_cause;
        if (other.property != one.why.property) continue;
        ++same_property;
        if (other.kind == one.why.kind) ++same_kind;
    }
    return std::tuple(!one.leads, same_kind > 0, gravity_of(one.why.property), same_property,
                      same_cause);
}

}  // namespace

std::string leading_name(const harness::Failure& failure) {
    const std::vector<std::string> names = harness::kind_names(failure);
    if (failure.violated.empty()) return names.empty() ? "" : names.front();
    const auto leading =
        std::ranges::min_element(failure.violated, {}, [](const properties::Report& report) {
            return std::tuple(gravity_of(report.id),
                              report.first ? report.first->at : sim::SimTime::never(),
                              report.first ? report.first->ordinal : 0);
        });
    const std::size_t bad_ends = names.size() - failure.violated.size();
    if (bad_ends > 0 && gravity_of(leading->id) > Gravity::BadEnd) return names.front();
    return names[bad_ends + static_cast<std::size_t>(leading - failure.violated.begin())];
}

std::vector<std::size_t> order_of_explaining(const std::vector<Explainable>& candidates,
                                             std::size_t explained) {
    std::vector<std::size_t> left(candidates.size());
    std::iota(left.begin(), left.end(), 0);
    std::vector<std::size_t> order;
    std::vector<Fingerprint> chosen;
    while (!left.empty()) {
        order.push_back(*std::ranges::min_element(
            left, {}, [&](std::size_t i) { return rank_beside(candidates[i], chosen); }));
        chosen.push_back(candidates[order.back()].why);
        std::erase_if(left, [&](std::size_t i) { return candidates[i].why == chosen.back(); });
    }
    std::ranges::stable_sort(std::span(order).first(std::min(explained, order.size())), {},
                             [&](std::size_t i) { return gravity_of(candidates[i].why.property); });
    return order;
}

}  // namespace lockstep::repro
