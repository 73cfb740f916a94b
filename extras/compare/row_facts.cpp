#include "extras/compare/row_facts.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "support/text/text.hpp"

namespace lockstep::compare {
namespace {

std::string lease_text(const Comparison& comparison, std::size_t row) {
    const Duration lease = comparison.costs[row].crash.lease.ttl.max;
    const systems::System* system = comparison.rows[row].system;
    if (!comparison.rows[row].has_lease) return "none";
    std::string text = text::span_text(lease);
    if (system != nullptr && system->granted(lease) != lease)
        text +=
            fmt::format(" ({} needs {})", system->title, text::span_text(system->granted(lease)));
    for (std::size_t column = 0; column < comparison.columns.size(); ++column)
        if (const Trial& trial = comparison.trial(row, column);
            trial.impossible.empty() && trial.experiment.scale().lease != lease)
            text += fmt::format("; {}: {}", comparison.columns[column].title,
                                text::span_text(trial.experiment.scale().lease));
    return text;
}

}  // namespace

RowFacts facts_of(const Comparison& comparison, std::size_t row) {
    const Row& lock = comparison.rows[row];
    RowFacts facts{lock.client, lease_text(comparison, row), "-", "none"};
    if (const auto& crashes = comparison.costs[row].crashes; !crashes.empty())
        facts.wait = fmt::format("{:.1f} s", static_cast<double>(percentile(crashes, 0.5)) / 1e9);
    facts.fences = harness::find_service(lock.service)->face.gives_tokens;
    if (facts.fences)
        facts.token =
            lock.system == nullptr || lock.system->token.empty() ? "yes" : lock.system->token;
    return facts;
}

}  // namespace lockstep::compare
