// Checks the faults of a scenario.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/events/event.hpp"
#include "scenarios/format/frequency.hpp"
#include "scenarios/format/scenario_checker.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "sim/fault_traits.hpp"

namespace lockstep::scenario {

using sim::to_string;

/// Checks an aim at one process. `also` lists further names that are allowed.
void Checker::aim(const sim::Aim& aim, const std::string& key,
                  const std::vector<std::string>& also) {
    if ((aim.name == "any-client" || aim.name == each_client) && s_.cluster.clients == 0)
        object(key,
               fmt::format("found \"{}\", but the scenario has no clients; set cluster.clients",
                           aim.name));
    const bool known = aim.by == sim::Aim::By::Trigger || aim.by == sim::Aim::By::Group
                           ? std::ranges::contains(also, sim::to_string(aim))
                       : aim.by == sim::Aim::By::Role
                           ? std::ranges::contains(role_names, aim.name) ||
                                 std::ranges::contains(drawn_aims, aim.name)
                           : is_process(aim.name);
    if (known) return;
    object(key, fmt::format("found \"{}\"; expected a process ({}), a role ({}), or one of {}{}",
                            sim::to_string(aim), processes(), joined(role_names),
                            joined(drawn_aims), also.empty() ? "" : ", " + joined(also)));
}

/// Checks the aim of a fault whose kind hits whole groups.
void Checker::group_aim(const sim::Fault& fault, const std::string& key) {
    const bool zone = fault.kind == sim::FaultKind::ZoneLoss;
    const auto all = groups();
    std::vector<std::string> allowed;
    for (const std::string& name : all)
        if (!zone || name.starts_with("zone-")) allowed.push_back(name);
    if (zone && !allowed.empty()) allowed.emplace_back(sim::zone_of_leader);
    if (std::ranges::contains(allowed, fault.aim.name)) return;
    const std::string found = sim::to_string(fault.aim);
    if (allowed.empty())
        object(key, fmt::format("found \"{}\", but the scenario has no zones; set cluster.zones",
                                found));
    object(key, fmt::format("found \"{}\"; expected a group ({}), because a {} hits whole groups",
                            found, joined(allowed), sim::to_string(fault.kind)));
}

std::vector<std::string> Checker::groups() const {
    std::vector<std::string> all{"servers"};
    if (s_.cluster.clients > 0) all.emplace_back("clients");
    all.emplace_back("resources");
    for (std::uint32_t z = 1; z <= s_.cluster.zones; ++z) all.push_back(fmt::format("zone-{}", z));
    return all;
}

void Checker::peer(std::string_view name, const std::string& key) {
    std::vector<std::string> groups = this->groups();
    // `clients` is a valid peer even if the scenario has no clients.
    if (s_.cluster.clients == 0) groups.emplace_back("clients");
    groups.emplace_back("others");
    const std::string_view bare = name.starts_with('!') ? name.substr(1) : name;
    if (std::ranges::contains(groups, bare) || std::ranges::contains(role_names, bare) ||
        is_process(bare))
        return;
    object(key,
           fmt::format("found \"{}\"; expected a process ({}), a role ({}) or a group ({}). A ! in "
                       "front excludes the name",
                       name, processes(), joined(role_names), joined(groups)));
}

void Checker::trigger(const sim::Trigger& trigger, const std::string& key) {
    using On = sim::Trigger::On;
    if (trigger.on == On::Point && !point_number(trigger.what))
        object(key + ".point", fmt::format("found \"{}\"; expected {}, {}", trigger.what,
                                           joined(point_names), sim::after_check));
    if (trigger.on == On::Message && !is_message(trigger.what))
        object(key + ".message",
               fmt::format("found \"{}\"; expected {}", trigger.what, joined(message_names())));
    if (trigger.on == On::Disk && !std::ranges::contains(disk_operations, trigger.what))
        object(key + ".disk",
               fmt::format("found \"{}\"; expected {}", trigger.what, joined(disk_operations)));
    if (trigger.on == On::Event && events::kind_of(trigger.what) == events::event_kinds) {
        std::string kinds;
        for (std::size_t k = 0; k < events::event_kinds; ++k)
            kinds += (k == 0 ? "" : ", ") + std::string(events::kind_name(k));
        object(key + ".event", fmt::format("found \"{}\"; expected {}", trigger.what, kinds));
    }
    if (trigger.where) aim(*trigger.where, key + ".at", {});
    if (trigger.nth == 0 || trigger.nth > 1'000'000'000)
        object(key + ".nth", fmt::format("found {}; expected 1 to 1000000000", trigger.nth));
    span(key + ".within", trigger.within, Duration{}, limits::longest);
}

void Checker::fault_times(const sim::Fault& fault, const std::string& key) {
    const Duration end = s_.run.faults_for;
    if (fault.start < Duration{} || fault.start > end || (by_hand_ && fault.start == end))
        object(key + ".at", fmt::format("found {}; expected at least 0s and less than {}, when all "
                                        "faults end (run.faults_for)",
                                        to_string(fault.start), to_string(end)));
    if (!sim::fields_of(fault.kind).lasts) return;
    if (fault.duration <= Duration{} || fault.duration > end - fault.start)
        object(key + ".for",
               fmt::format(
                   "found {}; expected more than 0s and at most {}, because all faults end at {} "
                   "(run.faults_for)",
                   to_string(fault.duration), to_string(end - fault.start), to_string(end)));
}

/// Only the workers of clients are fibers. Resources and the servers of `raft` have callbacks only.
void Checker::strand(const sim::Fault& fault, const std::string& key) {
    const std::string& name = fault.aim.name;
    const bool server = std::ranges::contains(server_names(s_), name) || name == "any-server" ||
                        name == "leader" || name == "follower";
    const bool resource = std::ranges::contains(resource_names(s_), name) || name == "any-resource";
    if (by_hand_ && fault.strand >= 1 && (resource || (server && s_.service == "raft")))
        object(key, fmt::format("found {}; expected 0 (the callbacks), because {} has no workers",
                                fault.strand, name));
    if (fault.strand > s_.cluster.sessions)
        object(key, fmt::format("found {}; expected 0 (the callbacks) or {}", fault.strand,
                                s_.cluster.sessions == 1
                                    ? std::string("1 (the worker)")
                                    : fmt::format("1 to {} (the workers)", s_.cluster.sessions)));
}

void Checker::fault_amounts(const sim::Fault& fault, const std::string& key) {
    using sim::FaultAmount;
    const FaultAmount amount = sim::traits_of(fault.kind).amount;
    const bool has_ppm = sim::fields_of(fault.kind).ppm;
    const bool rate = has_ppm && sim::effect_of(fault.kind) == sim::FaultEffect::ClockRate;
    const bool chance = has_ppm && !rate;
    if (chance && (fault.ppm <= 0 || fault.ppm > 1'000'000))
        object(key + ".chance", fmt::format("found {}; expected more than 0% and at most 100%",
                                            text_of(Ppm{fault.ppm})));
    if (rate && (fault.ppm == 0 || fault.ppm < -900'000 || fault.ppm > 1'000'000))
        object(key + ".rate",
               fmt::format("found {}; expected -90% to 100%, but not 0%", text_of(Ppm{fault.ppm})));
    if (sim::fields_of(fault.kind).strand) strand(fault, key + ".strand");
    if (amount == FaultAmount::Extra)
        span(key + ".extra", fault.amount, nanoseconds(1),
             by_hand_ ? seconds(3'600) : limits::longest);
    // In each period of a crash-loop, the process must be down for at least 1 ms and up for at
    // least 1 ms.
    const Duration least = milliseconds(amount == FaultAmount::Down ? 2 : 1);
    if (sim::fields_of(fault.kind).period)
        span(key + ".period", fault.period, least, limits::longest);
    if (amount == FaultAmount::Down && checked_)
        span(key + ".down", fault.amount, milliseconds(1), fault.period - milliseconds(1));
    if (fault.count == 0 || fault.count > 1'000'000)
        object(key + ".count", fmt::format("found {}; expected 1 to 1000000", fault.count));
    if (amount == FaultAmount::Step) {
        span(key + ".step", fault.amount, -limits::longest, limits::longest);
        if (by_hand_ && fault.amount == Duration{})
            object(key + ".step",
                   "found 0s; expected another duration, such as \"10s\" or \"-10s\"");
    }
    const bool may_name = sim::fields_of(fault.kind).message_optional && !fault.message.empty();
    if ((sim::fields_of(fault.kind).message || may_name) && !is_message(fault.message))
        object(key + ".message",
               fmt::format("found \"{}\"; expected {}", fault.message, joined(message_names())));
}

void Checker::frequency(const sim::Fault& fault, const std::string& key) {
    const bool is_aimed_at_each = fault.aim.name == each_client;
    if (fault.aim.name.contains(each_client) != is_aimed_at_each ||
        (is_aimed_at_each && fault.frequency.empty()))
        object(key + ".aim",
               "\"each-client\" stands alone, and needs a frequency, such as frequency = "
               "\"4/day\". To hit all workers at once, aim at \"clients\"");
    if (fault.trigger && fault.trigger->where && fault.trigger->where->name == each_client)
        object(key + ".when.at", R"(found "each-client"; expected "any-client")");
    if (fault.frequency.empty()) return;
    if (frequency_of(fault.frequency).value_or(Frequency()).billionths == 0)
        object(
            key + ".frequency",
            fmt::format("found \"{}\"; expected a number above 0, and /hour, /day, /week, /month "
                        "or /year, such as \"4/day\"",
                        fault.frequency));
    if (fault.trigger || fault.start != Duration{})
        object(key + ".frequency",
               R"(a fault with a frequency comes at any time; remove its "at" or "when")");
}

void Checker::fault(const sim::Fault& fault, std::size_t index) {
    const std::string key = fmt::format("fault[{}]", index + 1);
    if (by_hand_ && index >= limits::faults)
        object(key, fmt::format("found {} faults; expected at most {}", s_.faults.size(),
                                limits::faults));
    if (!checked_) return;
    const bool several = fault.aim.by == sim::Aim::By::Several;
    std::vector<std::string> also = groups();
    if (fault.trigger && !several) also.emplace_back("trigger");
    const std::vector<std::string> aimed =
        several ? split(fault.aim.name) : std::vector{fault.aim.name};
    if (sim::fields_of(fault.kind).group)
        group_aim(fault, key + ".aim");
    else if (several)
        for (const std::string& name : aimed) aim(aim_of(name), key + ".aim", also);
    else
        aim(fault.aim, key + ".aim", also);
    for (const std::string& name : fault.peers) {
        if (by_hand_ && std::ranges::contains(aimed, name))
            object(key + ".peers", fmt::format("found \"{}\", which is also the aim; a process has "
                                               "no link to itself, so leave it out",
                                               name));
        peer(name, key + ".peers");
    }
    if (fault.trigger) trigger(*fault.trigger, key + ".when");
    if (fault.trigger && fault.trigger->within > Duration{} &&
        fault.aim.by == sim::Aim::By::Trigger)
        object(key + ".when.within",
               "the fault is aimed at \"trigger\", so it has no target if its trigger never comes; "
               "aim it at a process or a role");
    frequency(fault, key);
    fault_times(fault, key);
    fault_amounts(fault, key);
}

}  // namespace lockstep::scenario
