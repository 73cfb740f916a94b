#include "tools/repro/command/claim.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/text/lists.hpp"
#include "tools/repro/command/contrast_figures.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace lockstep::repro::command {
namespace {

constexpr std::string_view contrast_prefix = "claim.contrast.";

Contrast contrast_from(const scenario::Setting& key) {
    Contrast contrast{key.field.key.substr(contrast_prefix.size()), "", {}};
    for (const std::string& word : key.words)
        if (!word.contains('='))
            contrast.scenario = word;
        else
            contrast.sets.push_back(word);
    return contrast;
}

/// Returns what was expected in place of the key or its value.
std::optional<std::string> set_in_claim(Claim& claim, const scenario::Setting& key) {
    const auto& [name, shape, value] = key.field;
    if (name == "claim.number") {
        const auto parsed = scenario::parse(value, claim.number);
        return parsed ? std::nullopt : std::optional(parsed.error());
    }
    if (name == "claim.label" || name == "claim.note") {
        (name == "claim.label" ? claim.label : claim.note) = value;
        return std::nullopt;
    }
    if (name == "claim.safe") {
        claim.safe = key.words;
        if (shape == scenario::Shape::List) return std::nullopt;
        return "an array with labels of rows";
    }
    if (name == "claim.figures") {
        claim.figures = key.words;
        const std::vector<std::string> known = contrast_figure_names();
        const auto is_known = [&](const std::string& word) {
            return std::ranges::contains(known, word);
        };
        if (shape == scenario::Shape::List && std::ranges::all_of(key.words, is_known))
            return std::nullopt;
        return "an array of " + joined(known);
    }
    if (!name.starts_with(contrast_prefix))
        return "the keys number, label, note, figures, safe and contrast";
    if (key.words.empty()) return R"(an array such as ["resource.fencing=none"])";
    claim.contrasts.push_back(contrast_from(key));
    return std::nullopt;
}

Result<Claim> claim_in(const Result<std::vector<scenario::Setting>>& keys,
                       const std::string& file) {
    if (!keys) return keys.error();
    Claim claim;
    for (const scenario::Setting& key : keys.value())
        if (key.field.key.starts_with("claim."))
            if (const auto expected = set_in_claim(claim, key))
                return Error{fmt::format("{}: found \"{}\"; expected {}", key.field.key,
                                         key.field.value, *expected),
                             file, key.line};
    return claim;
}

}  // namespace

Result<Claim> claim_of(const std::string& name_or_path) {
    if (harness::is_scenario_path(name_or_path))
        return claim_in(scenario::load_settings(name_or_path), name_or_path);
    for (const harness::CatalogueFile& file : harness::embedded_files("claims"))
        if (file.name == name_or_path)
            return claim_in(scenario::parse_settings(file.text, name_or_path), name_or_path);
    return Claim();
}

std::vector<harness::CatalogueFile> claim_files() {
    std::vector<std::pair<std::uint64_t, harness::CatalogueFile>> numbered;
    for (const harness::CatalogueFile& file : harness::embedded_files("claims"))
        numbered.emplace_back(claim_of(std::string(file.name)).value().number, file);
    std::ranges::stable_sort(numbered, {}, [](const auto& one) { return one.first; });
    return mapped(numbered, [](const auto& one) { return one.second; });
}

}  // namespace lockstep::repro::command
