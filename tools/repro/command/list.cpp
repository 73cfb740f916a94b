#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/meters/marks.hpp"
#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "harness/workers/own_worker.hpp"
#include "properties/facts/named_promises.hpp"
#include "properties/facts/property.hpp"
#include "scenarios/format/fault_aliases.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/format/variants.hpp"
#include "sim/fault.hpp"
#include "support/text/lists.hpp"
#include "support/text/program_word.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/repro/command/claim.hpp"
#include "tools/repro/command/commands.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <unistd.h>
#include <vector>

namespace lockstep::repro::command {
namespace {

using text::Paint;
using text::Table;
using text::Tone;
using Align = Table::Align;

std::string first_paragraph_of(const harness::CatalogueFile& file) {
    const std::string story = scenario::story_in(file.text);
    std::string line(story.substr(0, story.find("\n\n")));
    std::ranges::replace(line, '\n', ' ');
    return text::printable(line);
}

/// Returns the first sentence of the story as one line.
std::string one_line(const harness::CatalogueFile& file) {
    std::string line = first_paragraph_of(file);
    const auto stop = line.find(". ");
    if (stop != std::string::npos) line.resize(stop);
    if (line.ends_with('.')) line.pop_back();
    return line;
}

std::string stories_text(const std::vector<harness::CatalogueFile>& files, const Paint& paint) {
    Table table({Align::Left, Align::Left});
    for (const auto& file : files) table.row({{std::string(file.name)}, {one_line(file)}});
    return table.text(paint, "  ", text::width_for(STDOUT_FILENO));
}

std::string scenarios_text(const Paint& paint) {
    std::vector<harness::CatalogueFile> files = harness::catalogue_files();
    const auto variants = std::erase_if(
        files, [](const auto& file) { return file.name.ends_with(scenario::variant_suffix); });
    // The first program of script/run cannot run all of them yet.
    if (harness::tests_only_lockstep()) files = harness::embedded_files("catalogue");
    if (harness::default_service() == "raft")
        for (const auto& file : harness::embedded_files("adversaries")) files.push_back(file);
    std::string text = stories_text(files, paint);
    if (variants == 0) return text;
    const auto add = [&text](const std::string& words) {
        text += "  " + text::wrapped(words, 2, text::width_for(STDOUT_FILENO)) + "\n";
    };
    text += "\n";
    add(fmt::format("Of the scenarios that test raft, {} also run as NAME{}.", variants,
                    scenario::variant_suffix));
    for (const auto& file : files)
        if (const std::string why = scenario::variant_of(file.text).cannot; !why.empty())
            add(fmt::format("{} does not apply to lockstepd: {}.", file.name, why));
    return text;
}

/// Each incident is followed by its repair.
std::string incidents_text(const Paint& paint) {
    return stories_text(harness::embedded_files("incidents"), paint);
}

std::string troubles_text(const Paint& paint) {
    return stories_text(harness::embedded_files("troubles"), paint);
}

std::string claims_text(const Paint& paint) {
    Table table({Align::Left, Align::Left});
    for (const auto& file : claim_files())
        table.row(
            {{fmt::format("{} run {}", text::program_word(harness::program_name()), file.name)},
             {first_paragraph_of(file)}});
    return table.text(paint, "  ", text::width_for(STDOUT_FILENO));
}

std::string promises_text(const Paint& paint) {
    Table table({Align::Left, Align::Left});
    for (const properties::NamedPromise& promise : properties::named_promises()) {
        const auto codes = mapped(promise.parts, properties::code_of);
        table.row({{std::string(promise.words), Tone::Strong}, {joined(codes)}});
    }
    return table.text(paint, "  ", text::width_for(STDOUT_FILENO));
}

std::string keys_text(const world::ServiceFace& face) {
    std::vector<std::string> keys;
    for (const std::string& key : face.keys.value_or(std::vector<std::string>()))
        keys.push_back(!key.contains('.') ? "all of [" + key + "]" : key);
    for (const world::KeyAlias& alias : face.aliases)
        keys.push_back(fmt::format("{} (as {})", alias.key, alias.setting));
    return joined(keys);
}

std::string services_text(const Paint& paint) {
    Table table({Align::Left, Align::Left});
    for (const auto& service : harness::services()) {
        table.row({{service.name}, {service.face.about}});
        if (service.face.keys) table.row({{""}, {"uses " + keys_text(service.face), Tone::Faint}});
        for (const auto& setting : service.face.settings)
            table.row(
                {{""},
                 {fmt::format(
                      "service_settings.{} = {}{}: {}", setting.name, setting.by_default,
                      setting.choices.empty() ? "" : " (one of " + joined(setting.choices) + ")",
                      setting.meaning),
                  Tone::Faint}});
        for (const auto id : properties::all_properties())
            if (const std::string_view why = service.rules->why_not_promised(id); !why.empty())
                table.row({{""},
                           {fmt::format("{} does not apply: {}", properties::code_of(id), why),
                            Tone::Faint}});
    }
    return table.text(paint, "  ", text::width_for(STDOUT_FILENO));
}

std::string faults_text(const Paint& paint) {
    Table table({Align::Left, Align::Left});
    for (std::size_t i = 0; i < sim::fault_kinds; ++i) {
        const auto kind = static_cast<sim::FaultKind>(i);
        table.row({{std::string(sim::to_string(kind))}, {std::string(sim::meaning(kind))}});
    }
    for (const scenario::FaultAlias& alias : scenario::fault_aliases)
        table.row({{std::string(alias.name)}, {std::string(alias.meaning)}});
    return table.text(paint, "  ", text::width_for(STDOUT_FILENO));
}

std::string properties_text(const Paint& paint) {
    Table table({Align::Left, Align::Left});
    for (const auto id : properties::all_properties()) {
        const auto& property = properties::describe(id);
        table.row({{std::string(property.code)}, {std::string(property.name), Tone::Strong}});
        table.note({std::string(property.promise)});
        table.note({"needs " + needs_text(property), Tone::Faint});
    }
    return table.text(paint, "  ", text::width_for(STDOUT_FILENO));
}

std::string marks_text(const Paint& paint) {
    Table table({Align::Left, Align::Left});
    for (std::size_t i = 0; i < harness::mark_count; ++i) {
        const auto mark = static_cast<harness::Mark>(i);
        table.row({{std::string(harness::to_string(mark))}, {std::string(harness::meaning(mark))}});
    }
    return table.text(paint, "  ", text::width_for(STDOUT_FILENO));
}

struct ListGroup {
    const char* name;
    const char* about;
    std::string (*text)(const Paint&);
};
constexpr std::array groups{
    ListGroup{"claims", "what is commonly said about locks, and the run that shows it",
              claims_text},
    ListGroup{"scenarios", "what the gate runs; `show NAME` prints one to copy", scenarios_text},
    ListGroup{"incidents", "public incidents of known locks, each with its repair", incidents_text},
    ListGroup{"troubles", "one kind of trouble each, which fits any service", troubles_text},
    ListGroup{"services", "the lock services and models, with their settings", services_text},
    ListGroup{"faults", "the kinds of faults", faults_text},
    ListGroup{"promises", "the promises that reports name, with their properties", promises_text},
    ListGroup{"properties", "all that is checked in a run", properties_text},
    ListGroup{"marks", "coverage points that a scenario can require", marks_text},
};

/// The claims, and a line for each other group.
std::string overview_text(const Paint& paint) {
    Table others({Align::Left, Align::Left});
    for (const ListGroup& group : std::span(groups).subspan(1))
        others.row(
            {{fmt::format("{} list {}", text::program_word(harness::program_name()), group.name)},
             {group.about}});
    return fmt::format("{}\n{}\n{}\n{}", paint(Tone::Strong, "claims"), claims_text(paint),
                       paint(Tone::Strong, "more"),
                       others.text(paint, "  ", text::width_for(STDOUT_FILENO)));
}

}  // namespace

const std::vector<std::string>& list_groups() {
    static const auto names = mapped(groups, [](const auto& one) { return std::string(one.name); });
    return names;
}

ExitCode list(const ListArguments& arguments) {
    if (arguments.markdown) {
        if (arguments.group != "properties")
            return cli::bad_input({"--markdown works only with `list properties`", {}});
        const auto table = properties_markdown();
        if (!table) return cli::bad_input(table.error());
        fmt::print("{}", table.value());
        return ExitCode::AsExpected;
    }
    const auto paint = text::paint_for(STDOUT_FILENO);
    const auto* group = std::ranges::find_if(
        groups, [&](const ListGroup& one) { return arguments.group == one.name; });
    fmt::print("{}", group == groups.end() ? overview_text(paint) : group->text(paint));
    return ExitCode::AsExpected;
}

}  // namespace lockstep::repro::command
