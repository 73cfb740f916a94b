#include "harness/catalogue.hpp"

#include "core/base/format.hpp"
#include "harness/judge.hpp"
#include "harness/meters/marks.hpp"
#include "harness/missing_setting.hpp"
#include "harness/services.hpp"
#include "harness/services/bound_rafts.hpp"
#include "harness/services/built_in.hpp"
#include "harness/services/mixed_variants.hpp"
#include "harness/services/unused_settings.hpp"
#include "harness/workers/own_worker.hpp"
#include "harness/workers/worker_scenario.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/format/variants.hpp"
#include "scenarios/plan/run_length.hpp"
#include "scenarios/world/upgrade_plan.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

namespace lockstep::harness {
namespace {

using scenario::Surroundings;
using scenario::variant_of;
using scenario::variant_suffix;

std::string place_in_sources(const CatalogueFile& file) {
    return fmt::format("scenarios/{}/{}.toml", file.folder, file.name);
}

const CatalogueFile* find_file(std::string_view name) {
    const auto file = std::ranges::find(embedded_files(), name, &CatalogueFile::name);
    return file == embedded_files().end() ? nullptr : &*file;
}

Result<scenario::Scenario> parse(const CatalogueFile& file, const Surroundings& around) {
    // A file that names a service means Lockstep's model, even if an added service has its name.
    std::string text(file.text);
    constexpr std::string_view key = "\nservice = \"";
    if (const auto line = text.find(key); line != std::string::npos) {
        const std::size_t begin = line + key.size();
        const std::size_t length = text.find('"', begin) - begin;
        text.replace(begin, length, name_of_built_in(text.substr(begin, length)));
    }
    return scenario::parse_scenario(text, place_in_sources(file), around);
}

Result<scenario::Scenario> from_catalogue(const std::string& name, const Surroundings& around) {
    if (const OwnWorker* worker = own_worker(name); worker != nullptr && !worker->scenario.empty())
        return scenario::parse_scenario(worker->scenario, name, around);
    if (const CatalogueFile* file = find_file(name)) return parse(*file, around);
    if (const CatalogueFile* bound = bound_scenario(name)) return parse(*bound, around);
    std::vector<std::string> names;
    for (const auto& f : embedded_files()) names.emplace_back(f.name);
    if (name.contains("-on-"))
        for (const auto& f : catalogue_files()) names.emplace_back(f.name);
    std::error_code unreadable;
    const std::string file_of_that_name = name + ".toml";
    std::string next = scenario::did_you_mean(name, names);
    if (std::filesystem::exists(file_of_that_name, unreadable))
        next = fmt::format("; to use the file of this name, type {}", file_of_that_name);
    if (!name.empty() && name.find_first_not_of("0123456789") == std::string::npos)
        next = fmt::format("; did you mean --seeds {0}, or `run SCENARIO --seed {0}`?", name);
    return Error{
        fmt::format("no scenario is called '{}'; expected a name that `{} list scenarios` prints, "
                    "or the path of a file that ends in .toml{}",
                    name, program_name(), next),
        {}};
}

Result<scenario::Scenario> load(const std::string& name_or_path, const Surroundings& around) {
    return is_scenario_path(name_or_path) ? scenario::load_scenario(name_or_path, around)
                                          : from_catalogue(name_or_path, around);
}

bool is_replaced(std::string_view key, const std::vector<std::string>& sets) {
    return std::ranges::any_of(
        sets, [&](std::string_view set) { return set.substr(0, set.find('=')) == key; });
}

/// An error about a key begins with that key.
std::string key_of(const Error& error) {
    return error.message.substr(0, error.message.find(':'));
}

bool is_written_for_core(const CatalogueFile& file) {
    const auto scenario = parse(file, {catalogue_service(), nullptr});
    return scenario && scenario.value().service == catalogue_service();
}

/// Returns the scenario of which `name_or_path` is the variant, or else `name_or_path` itself.
std::string source_of(const std::string& name_or_path) {
    if (!name_or_path.ends_with(variant_suffix) || find_file(name_or_path) != nullptr)
        return name_or_path;
    const CatalogueFile* file =
        find_file(name_or_path.substr(0, name_or_path.size() - variant_suffix.size()));
    const bool has_variant =
        file != nullptr && file->folder == "catalogue" && is_written_for_core(*file);
    return has_variant ? std::string(file->name) : name_or_path;
}

/// A CatalogueFile does not own its name.
std::string_view name_of_variant(const CatalogueFile& file) {
    static const auto names = [] {
        std::map<std::string_view, std::string> all;
        for (const CatalogueFile& each : embedded_files())
            all[each.name] = fmt::format("{}{}", each.name, variant_suffix);
        return all;
    }();
    return names.at(file.name);
}

/// Returns the service that the variants run with, or null if this program lacks it.
const ServiceEntry* service_of_variants() {
    const auto found = std::ranges::find_if(
        services(), [](const ServiceEntry& one) { return one.rules->traits.runs_variants; });
    return found == services().end() ? nullptr : &*found;
}

bool switches_to_node(const scenario::Scenario& scenario, const std::vector<std::string>& sets) {
    constexpr std::string_view key = "service=";
    std::string service = scenario.service;
    for (const std::string& set : sets)
        if (set.starts_with(key)) service = set.substr(key.size());
    return service != scenario.service && rules_of(service).traits.runs_variants;
}

Result<void> use_variant(scenario::Scenario& scenario, const std::string& source) {
    if (own_worker(source) != nullptr) return {};
    // Without that service, check_service() refuses its usual name.
    const ServiceEntry* service = service_of_variants();
    const std::string node =
        service != nullptr ? service->name : std::string(scenario::variant_service);
    if (!is_scenario_path(source)) {
        const CatalogueFile& file = *find_file(source);
        return move_to_node(scenario, variant_of(file.text), node, place_in_sources(file));
    }
    const auto keys = scenario::load_settings(source);
    if (!keys) return keys.error();
    return move_to_node(scenario, variant_of(keys.value()), node, source);
}

/// Checks the names that only this program knows: its services, properties and marks.
scenario::Checked check_program(const scenario::Scenario& scenario) {
    auto checked = check_service(scenario);
    return checked ? check_names(scenario) : checked;
}

/// Returns the error that `check_program` finds in the scenario. If the scenario's file causes the
/// error, the error gives the place in the file.
Result<void> check_in_program(const scenario::Scenario& scenario, const std::string& name_or_path,
                              const std::vector<std::string>& sets) {
    const auto checked = check_program(scenario);
    if (checked) return {};
    const bool other_service = std::ranges::any_of(
        sets, [](const std::string& set) { return set.starts_with("service="); });
    if (!other_service) {
        // Load the file again to get the line number of the error. load() does not adjust the
        // default number of servers to the service, so adjust it here. Otherwise an error about
        // that number could hide the real error.
        const auto with_fitting_servers = +[](const scenario::Scenario& written) {
            scenario::Scenario fitted = written;
            if (const ServiceEntry* service = find_service(fitted.service))
                fitted.cluster.servers =
                    std::clamp(fitted.cluster.servers, service->face.least_servers,
                               service->face.most_servers);
            return check_program(fitted);
        };
        const auto in_file =
            load(name_or_path,
                 {default_service(),
                  checked.error().key == "cluster.servers" ? check_program : with_fitting_servers});
        if (!in_file && !is_replaced(key_of(in_file.error()), sets)) return in_file.error();
    }
    return scenario::about_sets(sets, checked.error());
}

/// Refuses a request for fencing if the lock has no tokens: a resource could not check anything.
/// Without such a request, the resource checks none. Repros list every setting, so they are exempt.
Result<void> refuse_fencing(const scenario::Scenario& scenario, const std::string& name_or_path,
                            const std::vector<std::string>& sets) {
    const ServiceEntry* service = find_service(scenario.service);
    if (service == nullptr || service->face.gives_tokens) return {};
    const std::string message = fmt::format(
        "resource.fencing: service {} has no fencing tokens that a resource could check; expected "
        "\"none\", or no such setting",
        service->name);
    for (const std::string& set : sets)
        if (set.starts_with("resource.fencing=") && !set.ends_with("=none"))
            return Error{"--set " + message, ""};
    if (!is_scenario_path(name_or_path) || scenario.repro || is_replaced("resource.fencing", sets))
        return {};
    const auto keys = scenario::load_settings(name_or_path);
    if (!keys) return {};
    for (const scenario::Setting& key : keys.value())
        if (key.field.key == "resource.fencing" && key.field.value != "none")
            return Error{message, name_or_path, key.line};
    return {};
}

/// Returns the setting that the scenario lacks for a mark or property, whatever a seed draws.
template <class Wanted>
std::string_view always_missing(Wanted what, scenario::Scenario scenario) {
    const std::vector<scenario::Choice> draws = std::exchange(scenario.draws, {});
    const auto fits = [&](const scenario::Choice& choice, const std::string& value) {
        scenario::Scenario drawn = scenario;
        const std::size_t dots = value.find("..");  // of a range, its end stands for all
        const std::string one = dots == std::string::npos ? value : value.substr(dots + 2);
        return !scenario::set_value(drawn, choice.key, one) && missing_setting(what, drawn).empty();
    };
    const std::string_view missing = missing_setting(what, scenario);
    if (missing.empty()) return {};
    for (const scenario::Choice& choice : draws)
        for (const std::string& value : choice.values)
            if (fits(choice, value)) return {};
    return missing;
}

/// Removes required marks and shares that `--set` has made impossible, and notes the reason for the
/// output. Those for which the file itself lacks a setting stay, so that the file's author sees the
/// error. What does not apply to the service or to shards is never required.
void drop_impossible(scenario::Scenario& scenario, const scenario::Scenario& as_written) {
    const bool changed = scenario != as_written;
    const auto impossible = [&](auto what, const std::string& name) {
        if (const std::string why = why_inapplicable(what, scenario); !why.empty()) {
            scenario.not_required.push_back(name + " is not required, because " + why);
            return true;
        }
        if (!changed || missing_setting(what, scenario).empty()) return false;
        const std::string_view missing = always_missing(what, scenario);
        if (missing.empty() || !always_missing(what, as_written).empty()) return false;
        scenario.not_required.push_back(fmt::format(
            "{} is not required, because --set removed what it needs: {}", name, missing));
        return true;
    };
    std::erase_if(scenario.required_marks, [&](const std::string& mark) {
        return mark_of(mark) && impossible(*mark_of(mark), fmt::format("mark '{}'", mark));
    });
    std::erase_if(scenario.minimum_share, [&](const auto& share) {
        return impossible(*properties::property_of(share.first),
                          fmt::format("a share of runs that exercise {}", share.first));
    });
}

/// True if the user has written this key, with `--set` or in a file.
bool is_set_by_user(std::string_view key, const std::string& name_or_path,
                    const std::vector<std::string>& sets) {
    if (std::ranges::any_of(sets, [&](const std::string& set) { return set.starts_with(key); }))
        return true;
    if (!is_scenario_path(name_or_path)) return false;
    const auto keys = scenario::load_settings(name_or_path);
    return keys && std::ranges::any_of(keys.value(), [&](const scenario::Setting& given) {
               return given.field.key == key;
           });
}

/// True if the scenario's own text has `run.faults_for`, also if it is built in.
bool states_length(const std::string& name_or_path) {
    std::string_view text;
    if (const OwnWorker* worker = own_worker(name_or_path)) text = worker->scenario;
    for (const CatalogueFile* file : {find_file(name_or_path), bound_scenario(name_or_path)})
        if (text.empty() && file != nullptr) text = file->text;
    const auto keys = is_scenario_path(name_or_path) ? scenario::load_settings(name_or_path)
                                                     : scenario::parse_settings(text, name_or_path);
    return keys && std::ranges::any_of(keys.value(), [](const scenario::Setting& given) {
               return given.field.key.ends_with("run.faults_for");
           });
}

/// Gives the service a number of servers that it can work with, unless the user has set one.
void fit_servers(scenario::Scenario& scenario, const std::string& name_or_path,
                 const std::vector<std::string>& sets) {
    const ServiceEntry* service = find_service(scenario.service);
    if (service == nullptr || scenario.repro || scenario.cluster.group_size > 0 ||
        !is_scenario_path(name_or_path) || is_set_by_user("cluster.servers", name_or_path, sets))
        return;
    if (scenario.cluster.zones > service->face.most_servers) return;  // the service will object
    scenario.cluster.servers = std::clamp(scenario.cluster.servers, service->face.least_servers,
                                          service->face.most_servers);
}

/// If `name` is a generated upgrade test such as "lockstepd-chaos-mixed", returns the original
/// scenario ("lockstepd-chaos"). Otherwise returns std::nullopt.
std::optional<scenario::Scenario> swarm_for_mixed(const std::string& name) {
    const std::string source(source_of_mixed(name));
    if (source.empty() || is_scenario_path(name) || find_file(name) != nullptr ||
        own_worker(name) != nullptr)
        return std::nullopt;
    auto plain = load_scenario(source, {});
    if (!plain || !has_mixed_variant(plain.value())) return std::nullopt;
    return std::move(plain).value();
}

Result<scenario::Scenario> load_mixed(scenario::Scenario scenario, const std::string& name,
                                      const std::vector<std::string>& sets) {
    make_mixed(scenario, name);
    if (const auto done = scenario::apply_sets(scenario, sets); !done) return done.error();
    world::name_base(scenario);
    if (const auto checked = check_program(scenario); !checked)
        return Error{fmt::format("{}: {}", scenario.name, checked.error().message), {}};
    return scenario;
}

}  // namespace

bool is_scenario_path(const std::string& name_or_path) {
    return name_or_path.contains('/') || name_or_path.ends_with(".toml");
}

std::vector<CatalogueFile> embedded_files(std::string_view folder) {
    std::vector<CatalogueFile> files = embedded_files();
    std::erase_if(files, [&](const CatalogueFile& file) { return file.folder != folder; });
    return files;
}

std::vector<CatalogueFile> catalogue_files() {
    if (auto of_workers = scenarios_of_workers(); !of_workers.empty()) return of_workers;
    if (const BoundRaft* bound = bound_raft(default_service())) return bound->scenarios;
    std::vector<CatalogueFile> fitting;
    for (const CatalogueFile& file : embedded_files("catalogue")) {
        const auto scenario = parse(file, {default_service(), nullptr});
        // Scenarios of other services say nothing about the program's own service.
        if (scenario && default_service() != catalogue_service() &&
            scenario.value().service != default_service())
            continue;
        // Keep a file that cannot be parsed, so that its error is reported.
        if (!scenario || check_service(scenario.value())) fitting.push_back(file);
        if (scenario && scenario.value().service == catalogue_service() &&
            service_of_variants() != nullptr && variant_of(file.text).cannot.empty())
            fitting.push_back({file.folder, name_of_variant(file), file.text});
    }
    return fitting;
}

Result<scenario::Scenario> load_scenario(const std::string& name_or_path,
                                         const std::vector<std::string>& sets) {
    if (auto plain = swarm_for_mixed(name_or_path))
        return load_mixed(*std::move(plain), name_or_path, sets);
    const std::string source = source_of(name_or_path);
    auto loaded = load(source, {default_service(), nullptr});
    const std::optional<Error> refusal = loaded ? std::nullopt : std::optional(loaded.error());
    if (refusal && !sets.empty()) loaded = load(source, {default_service(), nullptr, sets});
    if (!loaded) return loaded;
    scenario::Scenario& scenario = loaded.value();
    const Duration length_of_file = scenario.run.faults_for;
    if (source != name_or_path || switches_to_node(scenario, sets))
        if (const auto done = use_variant(scenario, source); !done) return done.error();
    if (source != name_or_path) scenario.name = name_or_path;
    fit_to_worker(scenario, scenario.workload.worker.empty() ? find_file(source) : nullptr, sets);
    const scenario::Scenario as_written = scenario;
    const bool has_own_length =
        !sets.empty() && (scenario.run.faults_for != length_of_file || states_length(source));
    if (const auto done = sets.empty() || is_set_by_user("run.faults_for", source, sets)
                              ? scenario::apply_sets(scenario, sets)
                              : scenario::apply_sets_with_room(
                                    scenario, sets,
                                    has_own_length ? scenario.run.faults_for
                                                   : scenario::RunSettings().faults_for);
        !done) {
        // The file's own error has a line.
        const bool is_of_file = refusal && !is_replaced(key_of(*refusal), sets) &&
                                done.error().message.contains(key_of(*refusal) + ": ");
        return is_of_file ? *refusal : done.error();
    }
    const auto is_in_file = [&](std::string_view key) { return is_set_by_user(key, source, {}); };
    if (const auto done = adopt_common_keys(scenario, sets, is_in_file); !done) return done.error();
    fit_servers(scenario, source, sets);
    rules_of(scenario.service).complete(scenario, [&](std::string_view key) {
        return is_set_by_user(key, source, sets);
    });
    if (const auto checked = check_in_program(scenario, source, sets); !checked)
        return checked.error();
    if (const auto checked = refuse_fencing(scenario, source, sets); !checked)
        return checked.error();
    // The catalogue demands marks and shares only of the service for which a scenario was written.
    if (!is_scenario_path(source) && scenario.workload.worker.empty()) {
        const auto original = load(source, {catalogue_service(), nullptr});
        if (original && scenario.service != original.value().service &&
            !(original.value().service == catalogue_service() &&
              rules_of(scenario.service).traits.runs_variants)) {
            // These two say what the faults are meant to do to the clocks, on any service.
            if (!is_replaced("marks.required", sets))
                std::erase_if(scenario.required_marks, [](const std::string& mark) {
                    return mark != "clock-rate-broken" && mark != "clock-stopped";
                });
            scenario.minimum_share.clear();
        }
    }
    drop_impossible(scenario, as_written);
    return loaded;
}

Result<std::string> text_of_built_in(const std::string& name) {
    if (const CatalogueFile* file = find_file(name); file != nullptr && own_worker(name) == nullptr)
        return std::string(file->text);
    const auto loaded = load_scenario(name, {});
    if (!loaded) return loaded.error();
    if (!is_scenario_path(name)) return scenario::to_toml(loaded.value());
    return Error{"this is already a file; `show` prints only the program's own scenarios", name};
}

std::string error_text(const Error& error) {
    return scenario::to_string(error);
}

}  // namespace lockstep::harness
