#include "tools/testing/verify/fitting.hpp"

#include "core/base/format.hpp"
#include "support/text/lengths.hpp"
#include "tools/testing/common/search.hpp"

#include <algorithm>

namespace lockstep::tools::testing {
namespace {

using Words = std::initializer_list<std::string_view>;

constexpr const char* use_explore = "use explore(500) with the target lockstep::testing";

bool is_one_of(std::string_view word, Words words) {
    return std::ranges::contains(words, word);
}

/// These keys shape the simulated cluster and its runs. The contract covers all their values.
bool concerns_only_explore(std::string_view key) {
    const Words beginnings{"cluster.servers",
                           "cluster.zones",
                           "raft.",
                           "network.",
                           "disk.",
                           "run.",
                           "swarm.",
                           "workload.think",
                           "lease.renew_every",
                           "lease.margin",
                           "service_settings.client"};
    return std::ranges::any_of(beginnings, [&](auto start) { return key.starts_with(start); });
}

std::string fit_to_setting(SearchState& search, std::string_view key, std::string_view value,
                           bool& has_timeout) {
    if (key == "service" && !is_one_of(value, {"raft", "lockstepd"}))
        return fmt::format(
            "verify() assumes the contract of Lockstep's own lock service, and cannot speak for "
            "{}; {}",
            value, use_explore);
    if (key == "service" || concerns_only_explore(key) ||
        (key == "resource.fencing" && value == "fenced"))
        return "";
    if (key != "lease.ttl" && key != "workload.request_timeout")
        return fmt::format("verify() has no setting {}. Leave it out, or {}", key, use_explore);
    const std::optional<Duration> time = time_in(value);
    if (!time || *time < milliseconds(100))
        return fmt::format("{}: found \"{}\"; verify() expects one time from 100ms on, such as 10s",
                           key, value);
    has_timeout |= key != "lease.ttl";
    if (key == "lease.ttl") search.setting.lease = *time;
    if (key != "lease.ttl" || !has_timeout) search.request_timeout = *time;
    return "";
}

}  // namespace

std::optional<Duration> time_in(std::string_view text) {
    auto time = text::read_length(text);
    if (!time) time = text::read_length(std::string(text) + "s");
    return time && *time >= Duration() && *time <= seconds(1'000'000'000) ? time : std::nullopt;
}

std::string fit_to_plan(SearchState& search) {
    const Plan& plan = search.plan;
    if (!plan.mistake.empty()) return plan.mistake;
    if (plan.turns.empty()) return "verify() needs your own workers; add .workers(...)";
    if (!is_one_of(plan.scenario, {"chaos", "calm", "chaos-on-lockstepd", "lockstepd-chaos"}))
        return fmt::format(
            "verify() has no scenarios, so it cannot follow \"{}\" with its service and its "
            "faults. Write Test() without a name, or {}",
            plan.scenario, use_explore);
    if (!plan.changes.faults.empty())
        return fmt::format("verify() places all faults by itself. Leave out fault(\"{}\"), or {}",
                           plan.changes.faults.front(), use_explore);
    bool has_timeout = false;
    for (const std::string_view setting : plan.changes.settings) {
        const std::size_t equals = std::min(setting.find('='), setting.size());
        std::string refusal =
            fit_to_setting(search, setting.substr(0, equals),
                           setting.substr(std::min(equals + 1, setting.size())), has_timeout);
        if (!refusal.empty()) return refusal;
    }
    return "";
}

std::string objection_to(const Bounds& bounds) {
    struct Range {
        const char* name;
        std::optional<int> value;
        int least;
        int most;
    };
    for (const auto& [name, value, least, most] :
         {Range{"turns", bounds.turns, 1, 1'000}, Range{"faults", bounds.faults, 0, 15},
          Range{"rounds", bounds.rounds, 1, 1'000}, Range{"values", bounds.values, 2, 1'000'000}})
        if (value && (*value < least || *value > most))
            return fmt::format("verify({{.{} = {}}}): expected {} to {}", name, *value, least,
                               most);
    if (bounds.latency.count() < 0 || bounds.latency > std::chrono::hours(24))
        return "verify({.latency = ...}): expected a time from zero to a day";
    if (bounds.skew.count() < 0 || bounds.skew > std::chrono::hours(24 * 365))
        return "verify({.skew = ...}): expected a time from zero to a year";
    if ((bounds.kinds & (Bounds::LateRequest * 2 - 1)) == 0)
        return "verify({.kinds = ...}): found no kind of fault; to test without faults, write "
               ".faults = 0";
    return "";
}

std::string objection_to(const Plan& plan, const std::vector<std::string>& names) {
    for (const std::string& name : names) {
        if (name == no_lost_grant)
            return "NoLostGrant() is a promise of the lock service, which cannot fail in verify(). "
                   "Leave it out, or " +
                   std::string(use_explore);
        const std::size_t dash = name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ");
        const bool is_property = dash >= 3 && dash + 2 == name.size() && name[dash] == '-' &&
                                 name.back() >= '1' && name.back() <= '9';
        if (is_property && !is_one_of(name, {"FENCE-1", "FENCE-2"}) &&
            !std::ranges::contains(plan.promises, name, &StatedPromise::name))
            return fmt::format("verify() judges your workers, but not the property {}; {}", name,
                               use_explore);
    }
    return "";
}

}  // namespace lockstep::tools::testing
