// Reads and writes the keys of a fault.
#include "core/base/joined.hpp"
#include "scenarios/format/fault_aliases.hpp"
#include "scenarios/format/scenario_spelling.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>

namespace lockstep::scenario {
namespace {

using spelling::Setter;

template <class F>
void visit_fault(sim::Fault& fault, F&& f) {
    f("kind", fault.kind);
    f("peers", fault.peers);
    f("direction", fault.direction);
    f("at", fault.start);
    f("for", fault.duration);
    f("clock", fault.clock);
    f("strand", fault.strand);
    f("message", fault.message);
    f("period", fault.period);
    f("count", fault.count);
    f("may_be_harmless", fault.may_be_harmless);
    f("frequency", fault.frequency);
}

/// Returns the name of the key that sets `amount` in faults of this kind.
const char* amount_key(sim::FaultKind kind) {
    const sim::FaultAmount amount = sim::traits_of(kind).amount;
    if (amount == sim::FaultAmount::Step) return "step";
    return amount == sim::FaultAmount::Down ? "down" : "extra";
}
const char* ppm_key(sim::FaultKind kind) {
    return sim::effect_of(kind) == sim::FaultEffect::ClockRate ? "rate" : "chance";
}
const char* trigger_key(sim::Trigger::On on) {
    using On = sim::Trigger::On;
    switch (on) {
        case On::Event:
            return "when.event";
        case On::Point:
            return "when.point";
        case On::Message:
            return "when.message";
        case On::Disk:
            return "when.disk";
    }
    return "";
}

}  // namespace

/// Keys that need more than an assignment to one member are handled after visit_fault.
std::optional<std::string> spelling::set_in_fault(sim::Fault& fault, Setter& set) {
    visit_fault(fault, set);
    if (set.key == "kind") fault.is_failover = set.text == failover.name;
    if (set.key == "kind" && fault.is_failover) {
        fault.aim = aim_of("leader");
        if (fault.duration == Duration{}) fault.duration = usual_failover;
    }
    if (set.key == "peers" && !set.error && fault.peers.empty())
        set.error = fmt::format(
            "found {}; expected at least one name. Without \"peers\", the fault "
            "affects the links to all others",
            spelling::quoted(set.text, set.shape));
    const auto special = [&](const char* name, auto& to) {
        set(name, to);
        return set.key == name && !set.error;
    };
    std::string text;
    if (set.key == "aim" && set.shape == Shape::List) set.shape = Shape::Text;
    Ppm ppm{fault.ppm};
    if (special("aim", text)) fault.aim = aim_of(text);
    if (special("chance", ppm) || special("rate", ppm)) fault.ppm = ppm.value;
    for (const char* key : {"extra", "step", "down"})
        if (special(key, fault.amount)) return set.error;
    sim::Trigger trigger = fault.trigger.value_or(sim::Trigger{});
    using On = sim::Trigger::On;
    const auto waits = [&](const char* name, On on) {
        if (!special(name, trigger.what)) return;
        trigger.on = on;
        fault.trigger = trigger;
    };
    waits("when.event", On::Event);
    waits("when.point", On::Point);
    waits("when.message", On::Message);
    waits("when.disk", On::Disk);
    if (special("when.at", text)) {
        trigger.where = aim_of(text);
        fault.trigger = trigger;
    }
    if (special("when.nth", trigger.nth) || special("when.within", trigger.within))
        fault.trigger = trigger;
    return set.error;
}

std::vector<Field> fault_fields(const sim::Fault& fault) {
    const sim::FaultFields has = sim::fields_of(fault.kind);
    std::vector<Field> all;
    const auto add = [&all](const char* key, Shape shape, std::string value) {
        all.push_back({key, shape, std::move(value)});
    };
    add("kind", Shape::Text,
        std::string(fault.is_failover ? failover.name : sim::to_string(fault.kind)));
    add("aim", fault.aim.by == sim::Aim::By::Several ? Shape::List : Shape::Text,
        sim::to_string(fault.aim));
    if (fault.frequency.empty()) add("at", Shape::Text, text_of(fault.start));
    if (!fault.frequency.empty()) add("frequency", Shape::Text, fault.frequency);
    if (has.lasts) add("for", Shape::Text, text_of(fault.duration));
    if (has.peers && !fault.peers.empty()) add("peers", Shape::List, joined(fault.peers, ","));
    if (has.peers) add("direction", Shape::Text, text_of(fault.direction));
    if (has.clock) add("clock", Shape::Text, text_of(fault.clock));
    if (has.ppm) add(ppm_key(fault.kind), Shape::Text, text_of(Ppm{fault.ppm}));
    if (has.amount) add(amount_key(fault.kind), Shape::Text, sim::to_string(fault.amount));
    if (has.period) add("period", Shape::Text, text_of(fault.period));
    if (has.count) add("count", Shape::Number, spelling::text_of(fault.count));
    if (has.strand) add("strand", Shape::Number, spelling::text_of(fault.strand));
    if (has.message || (has.message_optional && !fault.message.empty()))
        add("message", Shape::Text, fault.message);
    if (fault.may_be_harmless) add("may_be_harmless", Shape::Boolean, "true");
    if (!fault.trigger) return all;
    add(trigger_key(fault.trigger->on), Shape::Text, fault.trigger->what);
    if (fault.trigger->where) add("when.at", Shape::Text, sim::to_string(*fault.trigger->where));
    add("when.nth", Shape::Number, spelling::text_of(fault.trigger->nth));
    if (fault.trigger->within != Duration{})
        add("when.within", Shape::Text, text_of(fault.trigger->within));
    return all;
}

std::vector<NeededKey> needed_fault_keys(sim::FaultKind kind) {
    const sim::FaultFields has = sim::fields_of(kind);
    std::vector<NeededKey> needed;
    if (has.lasts) needed.push_back({"for", "a duration"});
    if (has.ppm) needed.push_back({ppm_key(kind), "a percentage"});
    if (has.amount) needed.push_back({amount_key(kind), "a duration"});
    if (has.period) needed.push_back({"period", "a duration"});
    if (has.message) needed.push_back({"message", "a kind of message"});
    return needed;
}

std::optional<std::string> stray_fault_key(const sim::Fault& fault, std::string_view key) {
    const sim::FaultFields has = sim::fields_of(fault.kind);
    std::vector<std::string> allowed{"kind", "aim", "at", "when"};
    if (has.lasts) allowed.emplace_back("for");
    if (has.peers) allowed.insert(allowed.end(), {"peers", "direction"});
    if (has.clock) allowed.emplace_back("clock");
    if (has.ppm) allowed.emplace_back(ppm_key(fault.kind));
    if (has.amount) allowed.emplace_back(amount_key(fault.kind));
    if (has.period) allowed.emplace_back("period");
    if (has.count) allowed.emplace_back("count");
    if (has.strand) allowed.emplace_back("strand");
    if (has.message || has.message_optional) allowed.emplace_back("message");
    allowed.insert(allowed.end(), {"may_be_harmless", "frequency"});
    const std::string_view base = key.substr(0, key.find('.'));
    if (!fault.frequency.empty() && (base == "at" || base == "when"))
        return fmt::format(
            "found \"{}\", but a fault with a frequency comes at any time; remove one of the two",
            base);
    if (std::ranges::contains(allowed, base)) return std::nullopt;
    return fmt::format("found \"{}\", which has no effect on a {}; expected one of {}", base,
                       sim::to_string(fault.kind), joined(allowed));
}

}  // namespace lockstep::scenario
