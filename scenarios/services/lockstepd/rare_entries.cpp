#include "scenarios/services/lockstepd/rare_entries.hpp"

#include "core/base/hash.hpp"
#include "scenarios/services/lockstepd/audit/version_audit.hpp"

#include <utility>
#include <variant>

namespace lockstep::services::lockstepd {

bool RareEntries::is_due(std::span<const node::Effects::Report> reports, const Claims& claims,
                         bool may_stop) {
    const Term term = std::get<events::Applied>(reports.front().event).term;
    // Each term begins with an empty entry, which would pass for all entries without events.
    if (std::exchange(terms_[reports.front().group], term) != term) return false;
    std::uint64_t signature = 0;
    for (const events::Event& event : outcome_of_entry(reports)) {
        // A revocation is stored as a session that no client has asked for.
        const auto* opened = std::get_if<events::SessionOpened>(&event);
        const Claims::Session* session =
            opened != nullptr ? claims.session(opened->session) : nullptr;
        signature =
            hash_words(signature, event.index(), session != nullptr && session->ask ? 1U : 0U);
    }
    Kind& kind = kinds_[signature];
    constexpr std::uint64_t one_in = 8;
    const bool is_rare = ++kind.count * one_in <= ++entries_;
    constexpr std::uint64_t most_stops = 3;
    return is_rare && may_stop && ++kind.stops <= most_stops;
}

}  // namespace lockstep::services::lockstepd
