#include "core/base/format.hpp"
#include "extras/raft_kit/kit_service.hpp"
#include "extras/raft_kit/packet.hpp"
#include "extras/raft_kit/scenario_files.hpp"
#include "harness/services/bound_rafts.hpp"
#include "properties/facts/property_traits.hpp"
#include "scenarios/format/operated_services.hpp"
#include "scenarios/format/scenario_fields.hpp"

#include <algorithm>
#include <map>
#include <stdexcept>
#include <utility>

namespace lockstep::raft_kit {
namespace {

/// By the name of the service. Filled before anything runs, and only read afterwards.
std::map<std::string, Binding>& bindings() {
    static std::map<std::string, Binding> all;
    return all;
}

std::uint16_t next_free_kind() {
    std::size_t kind = std::size_t{world::GuestFamily} * 2;
    for (const auto& [name, binding] : bindings()) kind += binding.library.messages.size();
    return static_cast<std::uint16_t>(kind);
}

std::unique_ptr<world::Service> make_kit_service(const scenario::Resolved& settings,
                                                 world::Recorder& recorder) {
    return std::make_unique<KitService>(bindings().at(settings.service), settings, recorder);
}

world::ServiceFace face_of(const Binding& binding) {
    using Way = world::MessageKind::Way;
    world::ServiceFace face = harness::find_service("raft")->face;
    face.about = binding.library.about;
    std::erase_if(face.messages, [](const auto& kind) { return kind.way == Way::BetweenServers; });
    std::uint16_t kind = binding.first_kind;
    for (const std::string& name : binding.library.messages)
        face.messages.push_back({name, kind++, Way::BetweenServers});
    face.settings = {pre_vote, transfer_every, transfer_from, change_every, least_voters};
    face.settings.append_range(binding.library.settings);
    face.has_sessions = true;
    return face;
}

std::vector<properties::PropertyId> judged_for(const std::string& name, const Library& library) {
    std::vector<properties::PropertyId> judged;
    for (const properties::PropertyId id : properties::all_properties())
        if (is_checked_in(properties::CheckedIn::Kit, id)) judged.push_back(id);
    if (!library.pre_vote) std::erase(judged, properties::PropertyId::Avail2);
    for (const std::string& code : library.not_promised) {
        const auto id = properties::property_of(code);
        if (!id)
            throw std::invalid_argument(fmt::format(
                "add_raft(\"{}\"): not_promised has \"{}\"; expected a property, such as AVAIL-3",
                name, code));
        std::erase(judged, *id);
    }
    return judged;
}

std::vector<harness::CatalogueFile> scenarios_for(const Library& library) {
    constexpr std::string_view folder = "raft_kit";
    std::vector<harness::CatalogueFile> files{
        {folder, "kit-calm", kit_calm()},         {folder, "kit-chaos", kit_chaos()},
        {folder, "kit-patterns", kit_patterns()}, {folder, "kit-storm", kit_storm()},
        {folder, "kit-crowd", kit_crowd()},       {folder, "kit-slow-writes", kit_slow_writes()}};
    if (library.transfers) files.push_back({folder, "kit-transfers", kit_transfers()});
    if (library.changes_members) {
        files.push_back({folder, "kit-members", kit_members()});
        files.push_back({folder, "kit-roles", kit_roles()});
    }
    return files;
}

/// True if the scenario gives the key another value than `unused`, or may draw one.
bool uses(const scenario::Scenario& scenario, std::string_view key, std::string_view unused) {
    const auto differs = [&](const std::string& value) { return value != unused; };
    for (const scenario::Choice& choice : scenario.draws)
        if (choice.key == key) return std::ranges::any_of(choice.values, differs);
    const auto value = scenario::value_of(scenario, key);
    return value && differs(*value);
}

/// Refuses what the kit or the library would ignore.
scenario::Checked check_scenario(const Library& library, const scenario::Scenario& scenario) {
    const auto refuse = [&](std::string key, const char* why) {
        return scenario::Objection{std::move(key), fmt::format("leave it out, because {}", why)};
    };
    for (const char* key : {"lease.lock_delay", "lease.hold_max", "lease.checkpoint_every"})
        if (uses(scenario, key, scenario::value_of({}, key).value_or("")))
            return refuse(key, "the lock of the Raft kit has only plain leases");
    constexpr const char* no_changes = "this library does not change its members";
    bool changes = scenario.swarm && scenario.swarm->operations > 0;
    if (changes && !library.changes_members) return refuse("swarm.operations", no_changes);
    for (std::size_t i = 0; i < scenario.operations.size(); ++i) {
        const std::string key = fmt::format("operation[{}]", i + 1);
        const bool transfers = scenario.operations[i].kind == scenario::OperationKind::Transfer;
        if (transfers && !library.transfers)
            return refuse(key, "this library does not transfer leadership");
        if (!transfers && !library.changes_members) return refuse(key, no_changes);
        changes = changes || !transfers;
    }
    constexpr const char* key = "service_settings.change_every";
    if (!uses(scenario, key, "0s")) return {};
    if (!library.changes_members) return refuse(key, no_changes);
    if (changes) return refuse(key, "it could undo the operations that change the members");
    if (!uses(scenario, "cluster.spares", "0") && !scenario.repro)
        return scenario::Objection{key, "needs a spare server; set cluster.spares = 1"};
    return {};
}

}  // namespace

std::string to_string(const Packet& packet) {
    for (const auto& [service, binding] : bindings()) {
        const std::size_t kind = std::size_t{packet.kind} - binding.first_kind;
        const Library& library = binding.library;
        if (kind >= library.messages.size()) continue;
        return library.messages[kind] + " " +
               (library.describe != nullptr ? library.describe(kind, packet.bytes.text())
                                            : fmt::format("bytes={}", packet.bytes.size()));
    }
    return "raft-packet";
}

void add_raft(const std::string& name, MakeServer make, Library library) {
    if (!make || library.messages.empty())
        throw std::invalid_argument(fmt::format(
            "add_raft(\"{}\"): expected a function that makes a server, and a kind of message",
            name));
    Binding binding{std::move(make), std::move(library), next_free_kind()};
    harness::BoundRaft bound{name, judged_for(name, binding.library),
                             scenarios_for(binding.library), binding.library.transfers,
                             [name](const scenario::Scenario& scenario) {
                                 return check_scenario(bindings().at(name).library, scenario);
                             }};
    add_service(name, make_kit_service, face_of(binding));
    bindings().emplace(name, std::move(binding));
    harness::add_bound_raft(std::move(bound));
    scenario::allow_operations(name);
}

}  // namespace lockstep::raft_kit
