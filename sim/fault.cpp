#include "sim/fault.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"

namespace lockstep::sim {
namespace {

/// Names the links in the fault's direction, as `from a to b` or `between a and b`.
std::string link_of(const Fault& fault) {
    const std::string peers = fault.peers.empty() ? "others" : joined(fault.peers);
    const std::string aim = to_string(fault.aim);
    switch (fault.direction) {
        case Direction::Both:
            return fmt::format("between {} and {}", aim, peers);
        case Direction::Out:
            return fmt::format("from {} to {}", aim, peers);
        case Direction::In:
            return fmt::format("from {} to {}", peers, aim);
    }
    return {};
}

std::string percent(std::int64_t ppm) {
    std::string text = fmt::format("{}.{:04}", ppm / 10'000, ppm % 10'000);
    while (text.back() == '0') text.pop_back();
    if (text.back() == '.') text.pop_back();
    return text + "%";
}

/// Returns text such as ` of acquire-reply` if the fault affects one kind of message, else an empty
/// string.
std::string of_kind(const Fault& fault) {
    return fault.message.empty() ? "" : " of " + fault.message;
}

std::string what_of_disk_or_crash(const Fault& fault, const std::string& aim, SpanWords words) {
    switch (fault.kind) {
        case FaultKind::Swizzle:
            return fmt::format("{} cut off one by one", aim);
        case FaultKind::DiskSlow:
            return fmt::format("disk of {} slower by {}", aim, words(fault.amount));
        case FaultKind::DiskError:
            return fmt::format("disk of {} failing", aim);
        case FaultKind::DiskFull:
            return fmt::format("disk of {} full", aim);
        case FaultKind::DiskRot:
            return fmt::format("one byte of {}'s disk rotted", aim);
        case FaultKind::DiskLies:
            return fmt::format("disk of {} lying", aim);
        case FaultKind::CrashAtSync:
            return fmt::format("power loss of {} at sync {}", aim, fault.count);
        case FaultKind::CrashLoop:
            return fmt::format("kill of {} every {}, down {} each time", aim, words(fault.period),
                               words(fault.amount));
        case FaultKind::RestartAll:
            return fmt::format("power loss of all {}", aim);
        case FaultKind::ZoneLoss:
            return fmt::format("loss of {}", aim);
        default:
            return {};
    }
}

std::string what(const Fault& fault, SpanWords words) {
    const std::string aim = to_string(fault.aim);
    const std::string on_links = link_of(fault);
    switch (fault.kind) {
        case FaultKind::Pause:
            return fmt::format("pause of {}{}", aim,
                               fault.clock == ClockMode::Frozen ? " with its clock frozen" : "");
        case FaultKind::StallFiber:
            return fault.strand == 0 ? fmt::format("stall of the callbacks of {}", aim)
                                     : fmt::format("stall of fiber {} of {}", fault.strand, aim);
        case FaultKind::Cut:
            return fmt::format("cut {}", on_links);
        case FaultKind::Loss:
            return fmt::format("{} loss{} {}", percent(fault.ppm), of_kind(fault), on_links);
        case FaultKind::Delay:
            return fmt::format("{} more delay{} {}", words(fault.amount), of_kind(fault), on_links);
        case FaultKind::Duplicate:
            return fmt::format("{} duplicates{} {}", percent(fault.ppm), of_kind(fault), on_links);
        case FaultKind::Reorder:
            return fmt::format("{} reordered{} {}", percent(fault.ppm), of_kind(fault), on_links);
        case FaultKind::ClockDrift:
            return fmt::format("clock of {} off by {} ppm", aim, fault.ppm);
        case FaultKind::ClockStep:
            return fmt::format("wall clock of {} moved by {}", aim, words(fault.amount));
        case FaultKind::ClockFreeze:
            return fmt::format("clock of {} frozen", aim);
        case FaultKind::CrashKill:
            return fmt::format("kill of {}", aim);
        case FaultKind::CrashPower:
            return fmt::format("power loss of {}", aim);
        case FaultKind::DiskStall:
            return fmt::format("disk of {} stalled", aim);
        case FaultKind::DropMessage:
            return fmt::format("{} lost {}", fault.message, on_links);
        case FaultKind::BlackHole:
            return fmt::format("black hole {}", on_links);
        case FaultKind::Reset:
            return fmt::format("connections reset {}", on_links);
        case FaultKind::DeadConnection:
            return fmt::format("silent death of the connections between {} and {}", aim,
                               fault.peers.empty() ? "others" : joined(fault.peers));
        case FaultKind::DamageFrame:
            return fmt::format("a bit changed {}", on_links);
        case FaultKind::ClockStrobe:
            return fmt::format("wall clock of {} moved by {} and back every {}", aim,
                               words(fault.amount), words(fault.period));
        default:
            return what_of_disk_or_crash(fault, aim, words);
    }
}

}  // namespace

std::string to_string(const Aim& aim) {
    return aim.by == Aim::By::Trigger ? "trigger" : aim.name;
}

std::string Fault::label() const {
    return label_with(*this, to_string);
}

std::string label_with(const Fault& fault, SpanWords words) {
    std::string text = what(fault, words);
    if (fields_of(fault.kind).lasts) text += " for " + words(fault.duration);
    const auto& trigger = fault.trigger;
    if (!trigger) return text;
    text += fmt::format(", when {}", trigger->what);
    if (trigger->nth != 1) text += fmt::format(" (number {})", trigger->nth);
    if (trigger->where) text += " at " + to_string(*trigger->where);
    if (trigger->within > Duration{}) text += ", or else after " + words(trigger->within);
    return text;
}

std::string to_string(Duration d) {
    if (d.ns == INT64_MIN) return "-9223372036854775808ns";
    const char* sign = d.ns < 0 ? "-" : "";
    const std::int64_t ns = d.ns < 0 ? -d.ns : d.ns;
    if (ns == 0) return "0s";
    struct Unit {
        std::int64_t ns;
        const char* name;
    };
    for (const Unit unit : {Unit{1'000'000'000, "s"}, {1'000'000, "ms"}, {1'000, "us"}})
        if (ns % unit.ns == 0) return fmt::format("{}{}{}", sign, ns / unit.ns, unit.name);
    return fmt::format("{}{}ns", sign, ns);
}

}  // namespace lockstep::sim
