#include "properties/progress/election_randomness.hpp"

#include "properties/facts/excuses.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdlib>

namespace lockstep::properties {
namespace {

/// Even on a bad network, or with many servers, one round in four is assumed to get through.
constexpr std::int64_t worst_chance_ppm = 750'000;

}  // namespace

void ElectionRandomness::advance(sim::SimTime since, sim::SimTime now) {
    Vacancy& v = vacancy_;
    if (v.since != since) v = {since};
    const sim::SimTime until = std::min(now, v.spoilt_until);
    if (until > v.counted_until) v.forgiven += until - v.counted_until;
    v.counted_until = now;
}

void ElectionRandomness::spoil(std::int64_t chance_ppm) {
    vacancy_.chance = vacancy_.chance * chance_ppm / million;
    ++vacancy_.spoilt;
}

/// A server may look at its timer only once in each heartbeat.
Duration ElectionRandomness::longest_round() const {
    const Setup& setup = context_.setup;
    return stretch(setup.election_timeout_max + setup.heartbeat, setup.drift_bound) +
           setup.vote_time * 2;
}

/// Two servers tie if the second one campaigns before it hears of the first one. If their ticks are
/// in phase, as after a common start, all timeouts that end before the same tick are equal.
std::int64_t ElectionRandomness::chance_of_tie(std::int64_t servers) const {
    const Setup& setup = context_.setup;
    // Many libraries take only the shortest timeout, and draw up to twice as much.
    const Duration spread = std::min(setup.timeout_spread(), setup.election_timeout_min);
    const Duration window = (setup.vote_time + setup.heartbeat / 2 + setup.timer_tick) * servers;
    if (window >= spread) return worst_chance_ppm;
    return std::min(worst_chance_ppm, window.ns / (spread.ns / million + 1) + 1);
}

void ElectionRandomness::campaigns(const Stamp& stamp, sim::SimTime since, Term term) {
    if (since == sim::SimTime::never() || !context_.majority.has(stamp.process)) return;
    advance(since, stamp.at);
    const Setup& setup = context_.setup;
    Vacancy& v = vacancy_;
    if (term < v.term) return;
    const bool is_first = term > v.term;
    if (is_first) {
        const Duration gap = stamp.at - v.began;
        // Equal gaps between failed elections suggest that the timeouts are not random. Ignore
        // equal gaps if timers are coarse, because rounding then often causes them.
        v.repeats = v.spoilt > 0 && setup.timer_tick <= setup.vote_time &&
                    std::abs((gap - v.gap).ns) <= setup.vote_time.ns;
        v.gap = gap;
        v.term = term;
        v.began = v.spoilt_until = stamp.at;
    }
    if (v.spoilt_until > v.began) return;

    std::int64_t servers = 0;
    bool lacks_entries = false;
    const std::pair<Term, LogIndex> own = ends_[stamp.process];
    for (const Setup::Process& process : setup.roster) {
        if (!context_.majority.has(process.id)) continue;
        ++servers;
        lacks_entries = lacks_entries || ends_[process.id] > own;
    }
    const std::int64_t tie = chance_of_tie(servers);
    if (lacks_entries) {
        // A new term may restart all timers. Perhaps only one server can win, and it must be first.
        spoil(million - (million - tie) / std::max<std::int64_t>(servers, 1));
    } else if (!is_first && stamp.at - v.began <= setup.vote_time * 2 + setup.heartbeat) {
        // To draw the last round's timeout again is a second coincidence.
        spoil(v.repeats ? tie * tie / million : tie);
    } else {
        return;
    }
    v.spoilt_until = later(stamp.at, longest_round());
}

Duration ElectionRandomness::forgiven(sim::SimTime since, sim::SimTime now) {
    advance(since, now);
    return implausible_rounds() > 0 ? Duration() : vacancy_.forgiven;
}

void ElectionRandomness::vacancy_ends(sim::SimTime since, sim::SimTime now, bool elected) {
    // The same vacancy may have seemed to end before.
    if (!spells_.empty() && spells_.back().from == since) spells_.pop_back();
    if (forgiven(since, now) >= context_.setup.live1_bound() / 2)
        spells_.push_back({since, now, elected});
}

std::vector<Excuse> ElectionRandomness::excuses() const {
    const Setup& setup = context_.setup;
    const Duration aftermath = setup.live1_bound() + stretch(setup.ttl, setup.drift_bound) +
                               setup.lock_delay + setup.recovery + setup.slack;
    std::vector<Excuse> all;
    for (const Spell& spell : spells_) {
        const Stamp from{spell.from, {}, 0};
        // Only a leader proves that it was bad luck. But a fault may end the vacancy first, and
        // AVAIL-1 alone has limits that end during faults.
        if (spell.elected)
            all.push_back({ExcuseId::TiedElection, {}, from, later(spell.to, aftermath)});
        else
            all.push_back({ExcuseId::TiedElection, PropertyId::Avail1, from, spell.to});
    }
    return all;
}

}  // namespace lockstep::properties
