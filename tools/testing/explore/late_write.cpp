#include "tools/testing/explore/late_write.hpp"

#include "core/base/format.hpp"
#include "harness/result/effects.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/search.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <variant>

namespace lockstep::tools::testing {

bool has_unfenced_write(const harness::Outcome& outcome) {
    return outcome.effects[harness::Effect::RunsWithAcceptedLateWrite] > 0 &&
           !outcome.reports.at(static_cast<std::size_t>(properties::PropertyId::Fence1)).first;
}

std::string unfenced_write_report(const scenario::Scenario& scenario, std::uint64_t seed) {
    const harness::Outcome outcome = harness::run(scenario, seed, {.keep_log = true});
    std::map<sim::ProcessId, FencingToken> highest;
    std::string text;
    for (const harness::LoggedEvent& logged : outcome.log) {
        const auto* event = std::get_if<events::Event>(&logged.what);
        FencingToken& seen = highest[logged.process];
        if (const auto* read = std::get_if<events::ReadAccepted>(event))
            seen = std::max(seen, read->token);
        const auto* write = std::get_if<events::WriteAccepted>(event);
        if (write == nullptr) continue;
        if (write->token < seen) {
            text = fmt::format(
                "At {} s, {} accepted a write with token {} after it had seen token {}.",
                text::seconds_text(logged.at.ns),
                outcome.process_names.at(logged.process.value - 1), write->token.value, seen.value);
            break;
        }
        seen = write->token;
    }
    text +=
        " So a former holder wrote after a later one had used the store. A store refuses that "
        "only with tokens, and with resource.fencing = \"fenced\".";
    return fmt::format("FAIL {} seed {}  mutual exclusion\n{}\n", scenario.name, seed,
                       text::wrapped(text, 0, report_width));
}

}  // namespace lockstep::tools::testing
