// Generates the test cases for infrastructure faults: outages, restarts, failovers, wrong clocks
// and replaced machines.
#include "core/base/hash.hpp"
#include "extras/real/verify/run/calm_runs.hpp"
#include "extras/real/verify/search/case_list.hpp"
#include "extras/real/verify/search/ranks.hpp"

#include <algorithm>
#include <array>
#include <tuple>

namespace lockstep::real::verify {
namespace {

/// A program that tries again for ever shows nothing new after so many attempts.
constexpr std::size_t most_attempts_listed = 20;
/// A wait for the server counts as a blocking read if it lasts at least this long.
constexpr Duration shortest_blocking_read = milliseconds(100);
/// The clock errors to try, in thousandths of the largest allowed error. Most values are not round,
/// because an error that is a multiple of a program's timer period may have no effect.
constexpr std::array<std::int64_t, 5> clock_errors{917, 1'000, 163, 47, 7};

constexpr std::array kinds_of_outage{FaultKind::TotalOutage, FaultKind::Outage,
                                     FaultKind::SilentTotalOutage, FaultKind::SilentOutage};

/// Returns the initial rank for this kind of fault; lower ranks run first. Outages that silently
/// drop packets run later, because a program takes longer to notice them.
std::uint32_t rank_of_variant(FaultKind kind) {
    return is_silent(kind) ? second_choice : 0;
}

}  // namespace

void CaseList::add_infrastructure(const Source& source) {
    using enum FaultKind;
    add_in_turns(source,
                 {TotalOutage, Outage, SilentTotalOutage, SilentOutage, Restart, Failover,
                  PlannedFailover, Forget, Replace, Vanish},
                 Duration::max());
    add_outages_at_connects(source);
    add_blocking_reads(source);
    add_wrong_clocks(source.from, 0);
    if (application_.workers() == 1 ||
        std::ranges::none_of(application_.kinds, is_of_infrastructure))
        return;
    for (std::size_t leader = 0; leader < application_.workers(); leader += application_.copies)
        frontier_.add({Calm{Calm::Kind::Ahead, leader},
                       {Lane::Infrastructure, static_cast<std::uint32_t>(leader)},
                       hash_words(hash_name("ahead"), leader)});
}

/// Adds a case for each of `kinds` at one request of each group that comes before `until`. Each
/// kind is ranked by itself, so the search alternates between the kinds.
void CaseList::add_in_turns(const Source& source, Kinds kinds, Duration until) {
    const Observed& run = source.run;
    const std::vector<std::uint32_t> occurrences = occurrences_in(run);
    const std::vector<bool> representatives = representatives_in(run);
    std::set<std::uint64_t> loops;
    for (const Hint& hint : run.hints)
        if (hint.is_repeat) loops.insert(hint.shape);
    for (const FaultKind kind : kinds) {
        std::vector<std::tuple<bool, std::uint32_t, bool, Relevance, std::size_t>> all;
        for (std::size_t i = 0; i < run.hints.size(); ++i) {
            const Hint& hint = run.hints[i];
            const auto place = traits_of(kind).at_receive ? end_of(hint) : hint.first_send;
            if (!representatives[i] || !place || run.places[*place].at >= until) continue;
            // An outage hurts most at a renewal, and a restart after a write that is not on disk.
            const bool is_stored = hint.last_send && run.places[*hint.last_send].is_stored;
            const bool suits = is_outage(kind) ? hint.changes && loops.contains(hint.shape)
                                               : is_stored != (kind == FaultKind::Restart);
            const bool matters =
                is_outage(kind) ? hint.relevance != Relevance::Routine : hint.changes;
            all.emplace_back(!matters, occurrences[i], !suits, hint.relevance, *place);
        }
        std::ranges::sort(all);
        std::uint32_t rank = rank_of_variant(kind);
        // Of the requests that matter little, one stands for all.
        for (const auto& [is_minor, occurrence, is_unsuited, relevance, place] : all) {
            if (add_faults(source, place, {kind}, {Lane::Infrastructure, rank}, true) == 0)
                continue;
            if (is_minor) break;
            rank += is_silent(kind) || kind == FaultKind::Restart ? outages_per_variant : 1;
        }
    }
}

/// Adds an outage at each program's first connection to each server. Programs handle a failed
/// connect and a lost connection in different code, so both need a test.
void CaseList::add_outages_at_connects(const Source& source) {
    std::uint32_t rank = second_choice;
    for (const Place& place : source.run.first_connections) {
        const Lane lane =
            place.program % application_.copies == 0 ? Lane::Infrastructure : Lane::LookAlikes;
        for (const FaultKind kind : kinds_of_outage)
            if (fits_peer(kind, place))
                add_with_variants({.from = source.from,
                                   .fault = {kind, place.program, Moment::Connect, place.number,
                                             application_.longest_outage},
                                   .is_representative = true},
                                  place, 0,
                                  {lane, rank + rank_of_variant(kind) +
                                             (lane == Lane::LookAlikes ? of_infrastructure : 0)});
        if (lane == Lane::Infrastructure) rank += outages_per_variant;
    }
}

/// Queues high-priority test cases in which a fault begins during a blocking read. If several reads
/// look alike (same Hint::shape), only the first one is used.
void CaseList::add_blocking_reads(const Source& source) {
    std::set<std::uint64_t> shapes;
    std::uint32_t rank = second_choice;
    for (std::size_t i = 0; i < source.run.places.size(); ++i) {
        const Hint* const hint = source.hints[i];
        // A routine request that never gets a reply, such as a goodbye, is not a blocking read.
        if (source.waits[i] < shortest_blocking_read || hint == nullptr ||
            (hint->relevance == Relevance::Routine && !hint->last_receive) ||
            !shapes.insert(hint->shape).second)
            continue;
        add_during_wait(source, i, {Lane::Infrastructure, rank});
        rank += outages_per_variant;
    }
}

/// Queues test cases in which a fault begins while the program waits for a reply or a notification.
/// A waiting program sends nothing, so no failed send can alert it to the fault.
void CaseList::add_during_wait(const Source& source, std::size_t index, Priority priority) {
    const Place& place = source.run.places[index];
    if (source.waits[index] < shortest_blocking_read || !place.server ||
        source.from->episode.choices.is_serial)
        return;
    const Duration delay =
        std::min(milliseconds(source.waits[index].ns / milliseconds(2).ns), seconds(1));
    const auto add = [&](FaultKind kind) {
        if (!fits_peer(kind, place)) return;
        const RequestFault fault{kind,
                                 place.program,
                                 place.is_send ? Moment::Send : Moment::Receive,
                                 place.number,
                                 length_of(kind, source, index),
                                 false,
                                 delay};
        add_with_variants(
            {source.from, fault, 0, &source.run == &first_ ? source.hints[index] : nullptr}, place,
            0, {priority.lane, priority.rank + rank_of_variant(kind)});
    };
    std::ranges::for_each(kinds_of_outage, add);
    add(FaultKind::Vanish);
}

void CaseList::add_wrong_clocks(const From& from, std::uint32_t rank) {
    if (!application_.allows(FaultKind::ClockAhead)) return;
    const std::int64_t limit = application_.clock_error.ns / milliseconds(1).ns;
    for (const std::int64_t thousandths : clock_errors) {
        const Duration error = milliseconds(std::max<std::int64_t>(limit * thousandths / 1'000, 1));
        for (std::size_t program = 0; program < application_.programs(); ++program)
            for (const FaultKind kind : {FaultKind::ClockAhead, FaultKind::ClockBehind})
                add_fault({from, {kind, program, Moment::Start, 1, error}}, 0,
                          {Lane::Infrastructure,
                           rank + per_further_copy *
                                      static_cast<std::uint32_t>(program % application_.copies)});
        ++rank;
    }
}

/// The leader has worked alone in that run. A worker that does not wait for its lock meets a lost
/// one only if it comes after a fault of the servers, or late in the leader's outage.
void CaseList::add_after_lead(const Source& source, std::size_t leader) {
    using enum FaultKind;
    Duration alone_until = Duration::max();
    Duration last_request;
    for (const Place& place : source.run.places) {
        if (place.program == leader) last_request = place.at;
        if (place.program != leader && !application_.is_service(place.program))
            alone_until = std::min(alone_until, place.at);
    }
    const auto add = [&](const Episode& episode, const char* name, Kinds kinds, Duration until) {
        Source other = source;
        other.from = std::make_shared<Origin>(
            Origin{episode, hash_words(source.from->key, hash_name(name))});
        until = std::min(until, alone_until);
        add_in_turns(other, kinds, until);
        for (std::size_t i = 0; i < source.run.places.size() && source.run.places[i].at < until;
             ++i)
            add_faults(other, i, kinds, {Lane::LookAlikes, of_infrastructure});
    };
    Episode followed = source.from->episode;
    followed.choices.others_follow = true;
    add(followed, "followed", {Failover, Forget, Restart}, Duration::max());
    if (const Duration late = milliseconds(last_request.ns * 3 / 4 / milliseconds(1).ns);
        late >= seconds(1) && application_.stop_after == Duration())
        add(led_by(application_, leader, late), "late", {TotalOutage, Outage}, late);
    add_wrong_clocks(source.from, second_choice);
}

/// Further runs let the program's first attempt after the lost request succeed, or its second, and
/// so on. A program that gives up, and then writes, is found at its last one.
void CaseList::add_ends_at_attempts(const Source& source, const Case& outage) {
    const RequestFault& fault = source.from->episode.choices.faults.back();
    const Duration since = source.run.struck_at.back().value_or(Duration());
    // The end of a silence breaks each connection, so it must come before this one is opened.
    const Duration margin = microseconds(!is_silent(fault.kind) ? 1 : 1'001);
    std::vector<Attempt> attempts = source.run.attempts;
    std::erase_if(attempts, [&](const Attempt& one) {
        return one.program != fault.program || one.at <= since + margin ||
               one.at >= since + fault.lasts;
    });
    const auto before_exit = static_cast<std::size_t>(
        std::ranges::count_if(attempts, [&](const Attempt& one) { return one.started <= since; }));
    const auto [lane, rank] = outage.priority;
    const Priority of_rest{std::max(lane, Lane::LookAlikes), rank + of_infrastructure};
    for (std::size_t i = 0; i < attempts.size(); ++i) {
        if (i >= most_attempts_listed && i + 1 != before_exit) {
            frontier_.add_unlisted(of_rest.lane, 1);
            continue;
        }
        // With refusals, a first attempt that succeeds is no more than a lost request.
        const bool is_likely = i < before_exit && before_exit <= most_attempts_listed &&
                               (!is_silent(fault.kind) ? i > 0 : i + 1 == before_exit);
        frontier_.add({EarlyEnd{source.from, attempts[i].at - margin - since, std::nullopt},
                       is_likely ? Priority{lane, rank + outages_per_variant *
                                                             static_cast<std::uint32_t>(
                                                                 std::min(i + 1, before_exit - i))}
                                 : of_rest,
                       hash_words(outage.key, hash_name("attempt"), i)});
    }
}

/// Redlock may survive one node that forgets the lock. So this adds a case with a second one.
void CaseList::add_other_losses(const Source& source, const Case& loss) {
    if (source.from->faults >= most_faults_) return;
    const Observed& run = source.run;
    const Duration since = run.struck_at.back().value_or(Duration());
    const auto struck = std::ranges::find(run.places, since, &Place::at);
    if (struck == run.places.end()) return;
    for (std::size_t i = 0; i < run.places.size(); ++i)
        if (const Place& place = run.places[i];
            place.at > since && place.program == struck->program &&
            place.server != struck->server &&
            add_faults(source, i, {FaultKind::Forget}, loss.priority) > 0)
            return;
}

}  // namespace lockstep::real::verify
