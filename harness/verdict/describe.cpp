#include "harness/verdict/describe.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "core/base/joined.hpp"
#include "properties/facts/worker_ids.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "sim/fault_parts.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <string_view>
#include <type_traits>
#include <utility>

namespace lockstep::harness {
namespace {

template <class Variant>
std::string describe_any(const Names& names, const Variant& event) {
    return std::visit(
        [&](const auto& e) {
            std::string text = e.name;
            e.visit([&](std::string_view field, const auto& value) {
                text += fmt::format(" {}={}", field, field_text(names, field, value));
            });
            return text;
        },
        event);
}

/// Writes "others (except n1)" for "others, !n1". Fault::label cannot, because digests depend on
/// it.
std::string label_in_words(sim::Fault fault) {
    std::vector<std::string> included;
    std::vector<std::string> excluded;
    for (const std::string& peer : fault.peers) {
        if (peer.starts_with('!'))
            excluded.push_back(peer.substr(1));
        else
            included.push_back(peer);
    }
    if (!excluded.empty())
        fault.peers = {fmt::format("{} (except {})", included.empty() ? "others" : joined(included),
                                   joined(excluded))};
    if (fault.aim.name == sim::zone_of_leader) fault.aim.name = "the leader's zone";
    std::string label = sim::label_with(fault, span_in_seconds);
    if (fault.kind != sim::FaultKind::ClockDrift) return label;
    // Replaces the part about the rate, which label() gives in parts per million.
    const std::string rate = fmt::format("off by {} ppm", fault.ppm);
    return label.replace(label.rfind(rate), rate.size(), rate_words(fault.ppm));
}

/// Expands a group name such as "servers" or "others" into the names of its processes. Returns any
/// other word, such as "leader" or "zone-1", as the only element.
std::vector<std::string> peers_named(const std::string& word, const Outcome& outcome) {
    using enum sim::ProcessKind;
    std::vector<std::string> names;
    for (std::size_t i = 0; i < outcome.process_kinds.size(); ++i) {
        const sim::ProcessKind kind = outcome.process_kinds[i];
        const char* group = kind == Server ? "servers" : kind == Client ? "clients" : "resources";
        // Skip the client "probe". It starts after the last fault, so no fault affects it.
        if ((word == "others" || word == group) && outcome.process_names[i] != "probe")
            names.push_back(outcome.process_names[i]);
    }
    return names.empty() ? std::vector{word} : names;
}

/// Rewrites a partition fault so that it prints both sides, such as "{n1, n2}" and "{n3}". Stores
/// the first side in `part.aim` and the second in `part.peers`.
///
/// `side` gives the processes or roles of the first side. The caller must have removed those names
/// from `part.peers`.
void name_both_sides(sim::Fault& part, std::vector<std::string> side, const Outcome& outcome) {
    constexpr std::size_t most_named = 12;
    std::set<std::string> left_out(std::from_range, side);
    std::vector<std::string> own = std::exchange(side, {});
    std::vector<std::string> words;
    for (const std::string& peer : part.peers) {
        if (peer.starts_with('!'))
            left_out.insert_range(peers_named(peer.substr(1), outcome));
        else
            words.push_back(peer);
    }
    if (words.empty()) words = {"others"};
    std::vector<std::string> other_side;
    std::set<std::string> named = left_out;
    for (const std::string& word : words)
        for (std::string& name : peers_named(word, outcome))
            if (named.insert(name).second) other_side.push_back(std::move(name));
    // First the processes, in their order, and then the roles.
    std::set<std::string> unsorted(std::from_range, own);
    for (const std::string& name : outcome.process_names) {
        if (unsorted.erase(name) > 0) side.push_back(name);
        left_out.erase(name);
    }
    for (const std::string& role : own)
        if (unsorted.erase(role) > 0) side.push_back(role);
    if (const std::size_t all = side.size(); all > scenario::limits::clients) {
        side.resize(3);
        side.push_back(fmt::format("and {} more", text::grouped(all - side.size())));
    }
    part.aim = {sim::Aim::By::Process, "{" + joined(side) + "}"};
    // Leave `part.peers` unchanged if the list would be too long, or if it depends on a role. For
    // example, "all except `leader`" cannot be listed, because the leader is not known here.
    if (other_side.size() <= most_named && left_out.empty())
        part.peers = {"{" + joined(other_side) + "}"};
}

}  // namespace

std::string rate_words(std::int64_t ppm) {
    return fmt::format("{} {}", scenario::text_of(Ppm{std::abs(ppm)}), ppm < 0 ? "slow" : "fast");
}

std::string Names::token(FencingToken token, std::string_view before,
                         std::string_view after) const {
    if (!shows_tokens()) return "";
    return fmt::format("{}token {}{}", before, token.value, after);
}

std::string Names::process(sim::ProcessId id) const {
    if (!id) return "world";
    if (const std::size_t place = sim::process_of(id).value - 1;
        place < outcome_.process_names.size())
        return properties::worker_name(outcome_.process_names[place], id);
    return fmt::format("#{}", id.value);
}

std::string Names::servers(events::ServerSet set) const {
    std::string text;
    for (sim::ProcessId id(1); id.value < 64; id = id.next())
        if ((set.value & events::only(id).value) != 0)
            text += (text.empty() ? "" : ", ") + process(id);
    return text;
}

std::string Names::lock(LockId id) const {
    if (id && id.value <= outcome_.lock_names.size()) return outcome_.lock_names[id.value - 1];
    return fmt::format("lock {}", id.value);
}

std::string Names::point(std::uint32_t point) const {
    if (point < outcome_.point_names.size()) return outcome_.point_names[point];
    return fmt::format("point {}", point);
}

sim::FaultParts Names::parts_of(std::uint32_t position) const {
    if (parts_.empty()) parts_ = sim::parts_of_each(plan_);
    return position < parts_.size() ? parts_[position] : sim::FaultParts{position, position + 1};
}

std::string Names::fault(std::uint32_t position) const {
    if (position < plan_.size()) return label_in_words(plan_[position]);
    return fmt::format("fault {}", position);
}

std::string Names::fault_at(std::uint32_t position, sim::ProcessId hit) const {
    Hits hits;
    if (parts_of(position).size() > 1)
        for (const LoggedEvent& logged : outcome_.log)
            if (const auto* started =
                    std::get_if<sim::FaultStarted>(std::get_if<sim::WorldEvent>(&logged.what)))
                hits[started->fault] = logged.process;
    return fault_at(position, hit, hits);
}

std::string Names::fault_at(std::uint32_t position, sim::ProcessId hit, const Hits& hits) const {
    if (position >= plan_.size()) return fault(position);
    sim::Fault told = plan_[position];
    if (const sim::FaultParts parts = parts_of(position); parts.size() > 1) {
        std::vector<std::string> side;
        for (auto part = static_cast<std::uint32_t>(parts.begin); part < parts.end; ++part) {
            side.push_back(hits.contains(part) ? process(hits.at(part)) : plan_[part].aim.name);
            std::erase(told.peers, "!" + plan_[part].aim.name);
        }
        name_both_sides(told, std::move(side), outcome_);
    }
    using By = sim::Aim::By;
    if (hit && (told.aim.by == By::Role || told.aim.by == By::Trigger))
        told.aim = {By::Process, process(hit)};
    if (told.aim.by == By::Trigger) told.aim = {By::Process, "a process"};
    told.trigger.reset();
    return label_in_words(told);
}

std::string_view Names::why_missed(std::uint32_t position) const {
    if (position >= plan_.size()) return "it had no effect";
    const sim::Fault& fault = plan_[position];
    if (fault.kind == sim::FaultKind::DamageFrame && !fault.trigger)
        return "its aim sent no frame with a checksum, which only servers of lockstepd exchange";
    if (fault.trigger) return "its trigger was not met, or no process matched its aim";
    const sim::Awaits awaited = sim::traits_of(fault.kind).awaits;
    if (awaited == sim::Awaits::Message) return "no such message was sent";
    if (awaited == sim::Awaits::Sync) return "there were too few syncs";
    return fault.aim.by == sim::Aim::By::Role ? "no process had the role"
                                              : "no process matched its aim";
}

std::string describe(const Names& names, const events::Event& event) {
    return describe_any(names, event);
}

std::string describe(const Names& names, const sim::WorldEvent& event) {
    return describe_any(names, event);
}

}  // namespace lockstep::harness
