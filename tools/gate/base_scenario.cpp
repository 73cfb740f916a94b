#include "tools/gate/base_scenario.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/services/mixed_variants.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tools/gate/baseline.hpp"
#include "tools/gate/checkout.hpp"

#include <filesystem>
#include <optional>

namespace lockstep::gate {
namespace {

namespace fs = std::filesystem;

constexpr const char* scenario_has_changed = "its scenario has changed since the base";

/// Returns where the base's checkout has this file. Returns "" if that is unknown.
fs::path file_of_base(const std::string& file, const BaseScenarios& base) {
    std::error_code code;
    const fs::path top = checkout_of(".").value_or(fs::current_path(code));
    fs::path folder = base.folder;
    if (const auto own = checkout_of(fs::absolute(base.program, code).parent_path());
        folder.empty() && own && !fs::equivalent(*own, top, code))
        folder = *own;
    const fs::path whole = fs::absolute(file, code);
    const fs::path inside = fs::weakly_canonical(whole.parent_path(), code).lexically_relative(top);
    if (folder.empty() || inside.empty() || *inside.begin() == "..") return {};
    return (folder / inside / whole.filename()).lexically_normal();
}

/// Returns std::nullopt if they cannot be found out.
std::optional<std::vector<std::string>> sets_of_base(const BaseScenarios& base) {
    if (base.settings.empty()) return base.sets;
    const fs::path file = file_of_base(base.settings, base);
    if (file.empty() && !base.sets.empty()) return std::nullopt;
    std::vector<std::string> sets;
    if (std::error_code code; !fs::exists(file, code)) return sets;
    const auto settings = scenario::load_settings(file);
    if (!settings) return std::nullopt;
    for (const char* key : {"set", "gate.set"})
        for (const auto& [field, line, words] : settings.value())
            if (field.key == key)
                sets = field.shape == scenario::Shape::List ? words : std::vector{field.value};
    return sets;
}

bool have_same_values(scenario::Scenario one, const scenario::Scenario& other) {
    one.story = other.story;
    return harness::content_hash(one) == harness::content_hash(other);
}

std::string why_not_built_into_base(const std::string& name, const BaseScenarios& base) {
    const ProgramOutput said = output_of({base.program, "show", name}, std::chrono::minutes(1));
    if (said.exit_code != 0) return fmt::format("the baseline has no scenario {}", name);
    const std::string own = harness::text_of_built_in(name).value();
    if (own == said.out) return "";
    const auto ours = scenario::parse_scenario(own, name);
    const auto theirs = scenario::parse_scenario(said.out, name);
    return ours && theirs && have_same_values(ours.value(), theirs.value()) ? ""
                                                                            : scenario_has_changed;
}

}  // namespace

std::string why_not_of_base(const scenario::Scenario& scenario, const std::string& name_or_path,
                            const BaseScenarios& base) {
    const auto unknown = [](const std::string& file) {
        return fmt::format(
            "the base's {} is unknown. Keep that file in your checkout, and name the base's "
            "checkout with --baseline-dir DIR",
            file);
    };
    if (base.program.empty()) return "the gate has no baseline; give one with --baseline";
    if (const std::string source(harness::source_of_mixed(name_or_path)); !source.empty())
        return why_not_built_into_base(source, base);
    const auto sets = sets_of_base(base);
    if (!sets) return unknown(base.settings);
    if (!harness::is_scenario_path(name_or_path))
        return *sets == base.sets
                   ? why_not_built_into_base(name_or_path, base)
                   : fmt::format("`set` in {} has changed since the base", base.settings);
    const fs::path file = file_of_base(name_or_path, base);
    if (file.empty()) return unknown(name_or_path);
    if (std::error_code code; !fs::exists(file, code))
        return fmt::format(
            "the base has no {}. If the base's checkout is elsewhere, name it with --baseline-dir "
            "DIR",
            file.string());
    const auto theirs = harness::load_scenario(fs::absolute(file), *sets);
    return theirs && have_same_values(scenario, theirs.value()) ? "" : scenario_has_changed;
}

}  // namespace lockstep::gate
