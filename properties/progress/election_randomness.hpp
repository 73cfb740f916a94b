#pragma once

#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"

#include <cstdint>
#include <utility>
#include <vector>

namespace lockstep::properties {

/// Finds the time that an election loses by chance. No fixed limit fits that time, because a
/// correct Raft can be unlucky any number of times in a row.
///
/// Chance spoils a round if two candidates tie, or if the candidate lacks entries. Each has a
/// highest probability. The time of these rounds is forgiven until the product of their
/// probabilities falls below one in a billion. Then none of it is forgiven.
///
/// A *vacancy* is a time in which a steady majority has no leader. `since` is its beginning, or
/// SimTime::never() if there is none.
class ElectionRandomness {
public:
    explicit ElectionRandomness(Context& context) : context_(context) {}

    void log_ends(sim::ProcessId server, Term term, LogIndex index) {
        ends_[server] = {term, index};
    }
    void campaigns(const Stamp& stamp, sim::SimTime since, Term term);

    /// Returns the time of this vacancy that chance explains.
    Duration forgiven(sim::SimTime since, sim::SimTime now);
    /// Returns the number of spoilt rounds if they are too many for chance, and otherwise zero.
    int implausible_rounds() const {
        return vacancy_.chance < least_plausible ? vacancy_.spoilt : 0;
    }
    /// Call this if AVAIL-3 holds when a leader is elected, or when the majority may change.
    void vacancy_ends(sim::SimTime since, sim::SimTime now, bool elected);

    /// Other time limits allow for an election of ordinary length. Returns the spans in which an
    /// unlucky one may have broken them.
    std::vector<Excuse> excuses() const;

private:
    /// The probability of a vacancy counts in parts of `certain`.
    static constexpr std::int64_t certain = 1'000'000'000'000;
    static constexpr std::int64_t least_plausible = certain / 1'000'000'000;

    struct Vacancy {
        sim::SimTime since = sim::SimTime::never();
        std::int64_t chance = certain;  ///< of all spoilt rounds together
        int spoilt = 0;
        Duration forgiven{};
        sim::SimTime counted_until{};  ///< `forgiven` covers the time up to here
        sim::SimTime spoilt_until{};   ///< by the last campaign
        // The last campaign.
        Term term{};
        sim::SimTime began{};
        Duration gap{};        ///< since the campaign before it
        bool repeats = false;  ///< the gap before that was as long
    };
    /// A vacancy that lost much time by chance.
    struct Spell {
        sim::SimTime from;
        sim::SimTime to;
        bool elected = false;
    };

    void advance(sim::SimTime since, sim::SimTime now);
    void spoil(std::int64_t chance_ppm);
    Duration longest_round() const;
    std::int64_t chance_of_tie(std::int64_t servers) const;

    Context& context_;
    NodeMap<sim::ProcessId, std::pair<Term, LogIndex>> ends_;  ///< of each server's log
    Vacancy vacancy_;
    std::vector<Spell> spells_;
};

}  // namespace lockstep::properties
