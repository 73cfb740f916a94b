#include "tools/verify/model/application.hpp"

#include "core/base/format.hpp"

namespace lockstep::adapter {
namespace {

/// For the troubles that strike a request, in their order.
constexpr std::array kinds_of_strikes{sim::FaultKind::Pause, sim::FaultKind::CrashKill,
                                      sim::FaultKind::Delay, sim::FaultKind::Reset};
constexpr std::size_t most_workers = 26;

}  // namespace

sim::Fault fault_of(const Strike& strike) {
    sim::Fault fault;
    fault.kind = kinds_of_strikes.at(static_cast<std::size_t>(strike.trouble));
    fault.aim = {sim::Aim::By::Trigger, ""};
    fault.trigger =
        sim::Trigger{sim::Trigger::On::Message, strike.at_reply ? "reply" : "request",
                     sim::Aim{sim::Aim::By::Process, worker_name(strike.worker)}, strike.request};
    if (strike.trouble != Trouble::LostReply) fault.duration = strike.lasts;
    if (strike.trouble == Trouble::Late) fault.amount = strike.lasts;
    return fault;
}

std::optional<Strike> strike_in(const sim::Fault& fault) {
    const auto* const kind = std::ranges::find(kinds_of_strikes, fault.kind);
    if (kind == kinds_of_strikes.end() || !fault.trigger) return std::nullopt;
    const sim::Trigger& trigger = *fault.trigger;
    const bool at_reply = trigger.what == "reply";
    if (trigger.on != sim::Trigger::On::Message || !trigger.where ||
        (!at_reply && trigger.what != "request"))
        return std::nullopt;
    const auto trouble = static_cast<Trouble>(kind - kinds_of_strikes.begin());
    if (trouble == (at_reply ? Trouble::Late : Trouble::LostReply)) return std::nullopt;
    for (std::size_t worker = 0; worker < most_workers; ++worker)
        if (trigger.where->name == worker_name(worker))
            return Strike{trouble, worker, trigger.nth, at_reply, fault.duration};
    return std::nullopt;
}

std::string why_no_strike(const sim::Fault& fault, std::size_t workers) {
    const std::optional<Strike> strike = strike_in(fault);
    if (strike && strike->worker < workers) return "";
    return fmt::format(
        "expected a pause or a crash-kill at when.message = \"request\" or \"reply\", a delay at a "
        "request, or a reset at a reply; and when.at = \"worker-a\" to \"{}\"",
        worker_name(workers - 1));
}

}  // namespace lockstep::adapter
