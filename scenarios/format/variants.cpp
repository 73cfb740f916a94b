#include "scenarios/format/variants.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/scenario_fields.hpp"

namespace lockstep::scenario {

Variant variant_of(const std::vector<Setting>& keys) {
    Variant variant;
    for (const Setting& key : keys) {
        if (key.field.key == "lockstepd.set") variant.sets = key.words;
        if (key.field.key == "lockstepd.cannot") variant.cannot = key.field.value;
        if (key.field.key.starts_with("lockstepd.")) variant.line = key.line;
    }
    return variant;
}

Variant variant_of(std::string_view text) {
    if (!text.contains("lockstepd")) return {};  // parsing is slow
    const auto keys = parse_settings(text, "");
    return keys ? variant_of(keys.value()) : Variant();
}

Result<void> move_to_node(Scenario& scenario, const Variant& variant, const std::string& node,
                          const std::string& file) {
    if (!variant.cannot.empty())
        return Error{fmt::format("scenario {} does not apply to lockstepd: {}; run it with the "
                                 "service {}",
                                 scenario.name, variant.cannot, scenario.service),
                     file, variant.line};
    scenario.service = node;
    if (variant.sets.empty()) return {};
    auto applied = apply_sets(scenario, variant.sets);
    if (applied) return {};
    std::string& message = applied.error().message;
    constexpr std::string_view option = "--set";
    if (message.starts_with(option)) message.erase(0, option.size());
    return Error{"lockstepd.set" + message, file, variant.line};
}

}  // namespace lockstep::scenario
