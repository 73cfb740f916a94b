#include "extras/real/verify/results/migrations.hpp"

#include "extras/real/verify/model/fault_text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

namespace lockstep::real::verify {
namespace {

std::optional<RequestFault> as_request_fault(const sim::Fault& fault,
                                             const std::vector<std::string>& programs) {
    // In the order of FaultKind.
    constexpr std::array kinds{sim::FaultKind::Pause, sim::FaultKind::CrashKill,
                               sim::FaultKind::Delay, sim::FaultKind::Reset};
    const auto* const kind = std::ranges::find(kinds, fault.kind);
    if (kind == kinds.end() || !fault.trigger) return std::nullopt;
    const sim::Trigger& trigger = *fault.trigger;
    const auto program =
        trigger.where ? std::ranges::find(programs, trigger.where->name) : programs.end();
    if (trigger.on != sim::Trigger::On::Message || program == programs.end() ||
        (trigger.what != "reply" && trigger.what != "request"))
        return std::nullopt;
    return if_possible({static_cast<FaultKind>(kind - kinds.begin()),
                        static_cast<std::size_t>(program - programs.begin()),
                        trigger.what == "reply" ? Moment::Reply : Moment::Request, trigger.nth,
                        fault.duration});
}

}  // namespace

void migrate_faults(ApplicationRepro& repro, const std::vector<std::string>& programs) {
    sim::FaultPlan& tables = repro.episode.faults;
    std::vector<RequestFault>& faults = repro.episode.choices.faults;
    for (std::size_t i = tables.size(); i-- > 0;)
        if (const auto fault = as_request_fault(tables[i], programs)) {
            faults.insert(faults.begin(), *fault);
            tables.erase(tables.begin() + static_cast<std::ptrdiff_t>(i));
            repro.fault_lines.erase(repro.fault_lines.begin() + static_cast<std::ptrdiff_t>(i));
        }
}

}  // namespace lockstep::real::verify
