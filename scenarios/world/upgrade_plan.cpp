#include "scenarios/world/upgrade_plan.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "core/base/prng.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/world/base_calls.hpp"
#include "scenarios/world/base_events.hpp"

#include <algorithm>

namespace lockstep::world {
namespace {

constexpr const char* upgrade_key = "service_settings.upgrade";
constexpr const char* base_key = "service_settings.base";

std::string service_setting(const scenario::Scenario& scenario, std::string_view name) {
    for (const auto& [key, text] : scenario.service_settings)
        if (key == name) return text;
    return "";
}

Prng upgrade_draws(const scenario::Resolved& settings, const char* name, std::uint64_t number) {
    return Prng(hash_words(settings.seed, hash_name(name), number));
}

/// Returns the server's position in the random order of one rolling restart. Spare servers come
/// last. Round 0 is the upgrade, and round 1 is the rollback.
std::int64_t place_in_round(const scenario::Resolved& settings, sim::ProcessId server,
                            std::uint64_t round) {
    const std::uint64_t first = settings.first_servers();
    if (server.value > first) return server.value - 1;
    const std::uint64_t shift = upgrade_draws(settings, "upgrade/order", round).below(first);
    return static_cast<std::int64_t>((server.value + shift) % first);
}

/// True if this server keeps the old version in a partial upgrade. A cluster that starts with
/// several servers gets at least one server of each version. Every second spare server stays old.
bool stays_old(const scenario::Resolved& settings, sim::ProcessId server) {
    const std::int64_t first = settings.first_servers();
    const std::int64_t place = place_in_round(settings, server, 0);
    if (place >= first) return (place - first) % 2 == 0;
    return first > 1 && place >= upgrade_draws(settings, "upgrade/new", 0).between(1, first - 1);
}

}  // namespace

SettingFace base_setting() {
    return {"base", "", "the commit whose core the old servers of an upgrade run",
            [](std::string_view text) -> std::optional<std::string> {
                if (text.size() >= 7 && text.find_first_not_of("0123456789abcdef") == text.npos)
                    return std::nullopt;
                return "the hash of a commit, with at least 7 digits";
            }};
}

std::string linked_base() {
    return lockstep_base_commit == nullptr ? "" : lockstep_base_commit();
}

bool has_both_sides(const scenario::Resolved& settings) {
    return both_sides.in(settings) && upgrade.in(settings) != Upgrade::None;
}

std::vector<std::string> gaps_of_base() {
    std::vector<std::string> parts;
    if (lockstep_base_client == nullptr)
        parts.emplace_back("old clients, and the clients' check of the cluster's name");
    if (lockstep_base_request == nullptr)
        parts.emplace_back("its limits, and how it reads the calls of clients");
    if (lockstep_base_greeting == nullptr) parts.emplace_back("its greetings");
    std::vector<std::string> settings;
    const std::string_view known = lockstep_base_settings();
#define ADD(name, field) \
    if (!known.contains(" " name " ")) settings.emplace_back(name);
    LOCKSTEP_BASE_SETTINGS(ADD)
#undef ADD
    std::vector<std::string> gaps;
    const auto add = [&gaps](const char* what, const std::vector<std::string>& names) {
        if (!names.empty()) gaps.push_back(what + joined(names, "; "));
    };
    add("left out, because the base is too old for it: ", parts);
    add("settings that do not reach the base: ", settings);
    add("what the events of old servers do not tell the checkers: ", base_events().gaps());
    return gaps;
}

bool needs_base(const scenario::Scenario& scenario) {
    const std::string course = service_setting(scenario, upgrade.name);
    return service_setting(scenario, versions.name) != "new" &&
           ((!course.empty() && course != "none") ||
            std::ranges::contains(scenario.draws, upgrade_key, &scenario::Choice::key));
}

void name_base(scenario::Scenario& scenario) {
    if (needs_base(scenario) && !linked_base().empty() && service_setting(scenario, "base").empty())
        (void)scenario::set_value(scenario, base_key, linked_base());
}

scenario::Checked check_base(const scenario::Scenario& scenario) {
    if (!needs_base(scenario)) return {};
    const std::string named = service_setting(scenario, "base");
    const std::string linked = linked_base();
    if (linked.empty() || !(linked.starts_with(named) || named.starts_with(linked)))
        return scenario::Objection{
            named.empty() ? upgrade_key : base_key,
            fmt::format("the old servers of this run need the core of {}, which this program "
                        "lacks; type `script/gate {} --exec` in place of `lockstep`",
                        named.empty() ? "another commit" : "commit " + named,
                        named.empty() ? "BASE" : named)};
    return {};
}

PlannedLife life_from(const scenario::Resolved& settings, sim::ProcessId server,
                      sim::SimTime start) {
    const Upgrade course = upgrade.in(settings);
    if (course == Upgrade::None) return {};
    std::int64_t rounds = course == Upgrade::Rollback ? 2 : 1;
    if (course == Upgrade::Partial && stays_old(settings, server)) rounds = 0;
    // Each server restarts in its own time slot. One extra slot at the end lets faults also hit the
    // cluster after the last restart.
    const auto slots = std::ssize(settings.servers) + 1;
    PlannedLife life{.is_old = true};
    for (std::int64_t round = 0; round < rounds; ++round) {
        const Duration slot = settings.faults_for / (rounds * slots + 1);
        const auto number = static_cast<std::uint64_t>(round);
        const sim::SimTime opens =
            sim::SimTime{} + slot * (round * slots + place_in_round(settings, server, number) + 1);
        // Once the server's time slot has begun, any restart switches its version. This includes a
        // restart after an injected crash.
        if (start >= opens) {
            life.is_old = !life.is_old;
            continue;
        }
        Prng draws = upgrade_draws(settings, "upgrade/stop", number * 64 + server.value);
        life.ends = opens + draws.between(Duration(), slot);
        life.opens = opens;
        life.is_killed = draws.below(4) == 0;
        break;
    }
    life.has_switched = !life.is_old;
    life.is_old = is_old_in(settings, life.is_old);
    return life;
}

bool is_old_in(const scenario::Resolved& settings, bool drawn) {
    const Versions only = versions.in(settings);
    return only == Versions::Both ? drawn : only == Versions::Old;
}

bool is_old_client(const scenario::Resolved& settings, sim::ProcessId client) {
    return is_old_in(settings,
                     upgrade_draws(settings, "upgrade/client", client.value).below(2) == 0);
}

}  // namespace lockstep::world
