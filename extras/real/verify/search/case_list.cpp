#include "extras/real/verify/search/case_list.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"
#include "core/base/overloaded.hpp"
#include "extras/real/verify/run/calm_runs.hpp"
#include "extras/real/verify/search/ranks.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace lockstep::real::verify {
namespace {

using enum FaultKind;

constexpr std::uint64_t seeds_of_first_part = 6;
/// The search queues about this many kills and long pauses before the first short pause.
constexpr std::uint64_t earliest_cases = 40;
constexpr std::size_t shuffled_runs = 4;
/// Further copies of a command are taken to look like these.
constexpr std::size_t copies_represented = 2;
/// A worker that is killed while it waits for so short a time might as well die at the reply.
constexpr Duration prompt_reply = milliseconds(10);
/// For so long, a woken program is ahead of the request at which it woke.
constexpr Duration head_start = milliseconds(50);
/// Outlasts most leases, but no connection.
constexpr Duration short_pause = seconds(60) * 14;
/// So many ends of a representative's wait belong to the second part.
constexpr std::size_t likeliest_ends = 5;

std::uint64_t key_of(const RequestFault& fault) {
    // For most kinds, the key omits the fault's duration. The search may shorten such a fault
    // later, and the shortened fault must keep its key so that it is not tried twice.
    const bool has_lengths = fault.kind == Deploy || fault.kind == Failover || is_skew(fault.kind);
    return hash_words(hash_words(static_cast<std::uint64_t>(fault.kind), fault.program,
                                 static_cast<std::uint64_t>(fault.moment), fault.number),
                      static_cast<std::uint64_t>(has_lengths ? fault.lasts.ns : 0),
                      fault.strikes_all ? 1U : 0U, static_cast<std::uint64_t>(fault.delay.ns));
}

bool is_at(const RequestFault& fault, const Place& place) {
    return fault.has_place() && fault.program == place.program &&
           fault.is_at_send() == place.is_send && fault.number == place.number;
}

std::size_t program_of(const Hint& hint, const Observed& run) {
    return run.places.at(end_of(hint).value_or(0)).program;
}

/// Returns some of the sends, in whose order a wait is likely to matter: those after the longest
/// silence, at which a lease or a timeout has ended.
std::vector<std::size_t> likeliest_of(std::vector<std::size_t> sends, Duration since,
                                      const Observed& run, const std::vector<const Hint*>& hints) {
    std::erase_if(sends, [&](std::size_t i) {
        return hints[i] == nullptr || hints[i]->first_send != i || !hints[i]->is_new ||
               hints[i]->relevance == Relevance::Routine;
    });
    auto first = sends.begin();
    Duration longest;
    for (auto send = sends.begin(); send != sends.end(); ++send) {
        const Place& place = run.places[*send];
        const Duration silence = place.answered.value_or(place.at) - std::exchange(since, place.at);
        if (silence > longest) std::tie(first, longest) = std::pair(send, silence);
    }
    sends.erase(sends.begin(), first);
    std::set<std::uint64_t> shapes;
    std::erase_if(sends, [&](std::size_t i) { return !shapes.insert(hints[i]->shape).second; });
    if (sends.size() <= likeliest_ends) return sends;
    return {sends[0], sends[1], sends[2], sends[2 + (sends.size() - 3) / 2], sends.back()};
}

}  // namespace

Duration late_start(Duration wait, const Observed& first) {
    return std::max(wait - std::max(wait / 25, rounded_work(first)), wait / 2);
}

CaseList::CaseList(const Application& application, const Observed& first, std::size_t most_faults,
                   Frontier& frontier)
    : application_(application), first_(first), most_faults_(most_faults), frontier_(frontier) {
    for (const Place& place : first.places) calm_histories_.insert(place.history);
    for (const Hint& hint : first.hints) {
        calm_shapes_.insert(hint.shape);
        calm_signatures_.insert(hint.signature);
    }
}

CaseList::Source CaseList::source_of(Origin origin, const Observed& run) {
    std::vector<std::uint64_t> order_keys{0};
    for (const std::size_t step : run.steps) {
        const Place& place = run.places.at(step);
        origin.steps.push_back({place.program, place.number});
        order_keys.push_back(hash_words(order_keys.back(), place.program, place.number));
    }
    origin.routes = run.routes;
    Source source{std::make_shared<Origin>(std::move(origin)), run};
    source.order_keys = std::move(order_keys);
    source.hints.resize(run.places.size());
    for (const Hint& hint : run.hints)
        for (const auto place :
             {hint.first_send, hint.last_send, hint.first_receive, hint.last_receive})
            if (place && (source.hints.at(*place) == nullptr ||
                          hint.relevance < source.hints[*place]->relevance))
                source.hints[*place] = &hint;
    std::map<std::size_t, Duration> next;
    std::map<std::uint64_t, const Place*> next_on_connection;
    source.gaps.resize(run.places.size());
    source.waits.resize(run.places.size());
    for (std::size_t i = run.places.size(); i-- > 0;) {
        const Place& place = run.places[i];
        Duration& later = next.try_emplace(place.program, place.at).first->second;
        source.gaps[i] = std::exchange(later, place.at) - place.at;
        const Place* const after = std::exchange(next_on_connection[place.connection], &place);
        if (after == nullptr ? place.is_send : !after->is_send)
            source.waits[i] = (after == nullptr ? run.work : after->at) - place.at;
    }
    return source;
}

bool CaseList::fits_peer(FaultKind kind, const Place& place) const {
    return application_.allows(kind) &&
           (!(is_of_server(kind) || is_total(kind)) ||
            (place.server && application_.servers.at(*place.server).meets(kind)));
}

bool CaseList::can_inject(FaultKind kind, const Place& place, bool is_serial) const {
    const FaultTraits& traits = traits_of(kind);
    if (!fits_peer(kind, place) || !(place.is_send ? traits.at_send : traits.at_receive) ||
        (traits.needs_network && place.is_file()))
        return false;
    if (!place.is_send) return kind != Vanish || !is_serial;
    // In a serial run, the order decides how long a request waits, and none overlap.
    if (is_wait(kind) || is_failover(kind)) return !is_serial;
    if (kind == Overlap) return !is_serial && place.is_stored;
    if (kind == Kill || kind == Replace || kind == Deploy)
        return !place.is_file() && (!place.answered || *place.answered - place.left > prompt_reply);
    return true;
}

Duration CaseList::length_of(FaultKind kind, const Source& source, std::size_t place) const {
    const Duration longest = application_.calm.longest_pause;
    if (is_wait(kind)) return longest;
    if (is_outage(kind)) return application_.longest_outage;
    if (kind == Failover) return short_life_after_cut;
    if (kind == PlannedFailover) return life_as_replica;
    if (kills_program(kind) || kills_server(kind))
        return source.from->episode.choices.is_serial ? milliseconds(1) : seconds(1);
    if (kind != Overlap) return {};
    // The request of another program has to come meanwhile. But a slow server also lets leases
    // expire, which only a user who allows waits has asked for.
    const Duration rest_of_work = source.run.work - source.run.places[place].at;
    return milliseconds(100) +
           (application_.allows_waits()
                ? milliseconds(std::clamp(rest_of_work, {}, std::min(seconds(5), longest)).ns /
                               milliseconds(1).ns)
                : Duration());
}

bool CaseList::add_fault(FaultAt what, std::uint64_t order_key, Priority priority) {
    const std::uint64_t key = hash_words(hash_words(what.from->key, key_of(what.fault)), order_key);
    kinds_.insert(family_of(what.fault.kind));
    return frontier_.add({std::move(what), priority, key});
}

/// Queues a test case for the fault. A server outage may give two cases: in the first it hits all
/// programs, and in the second only one program. Returns the number of cases added.
std::size_t CaseList::add_with_variants(FaultAt what, const Place& place, std::uint64_t order_key,
                                        Priority priority) {
    std::size_t added = 0;
    if (is_outage(what.fault.kind) && place.server && application_.programs() > 1 &&
        !what.from->episode.choices.is_serial) {
        FaultAt for_all = what;
        for_all.fault.strikes_all = true;
        added += add_fault(std::move(for_all), order_key, priority) ? 1 : 0;
        ++priority.rank;
    }
    return added + (add_fault(std::move(what), order_key, priority) ? 1 : 0);
}

/// Returns how many of them were new.
std::size_t CaseList::add_faults(const Source& source, std::optional<std::size_t> index,
                                 Kinds kinds, Priority priority, bool is_representative) {
    if (!index) return 0;
    LOCKSTEP_ASSERT(source.from->faults < most_faults_, "a case would have {} faults",
                    source.from->faults + 1);
    const Place& place = source.run.places.at(*index);
    std::size_t added = 0;
    for (const FaultKind kind : kinds) {
        if (!can_inject(kind, place, source.from->episode.choices.is_serial)) continue;
        FaultAt what{source.from,
                     {kind, place.program, place.is_send ? Moment::Send : Moment::Receive,
                      place.number, length_of(kind, source, *index)},
                     place.turn,
                     &source.run == &first_ ? source.hints[*index] : nullptr,
                     is_representative};
        const std::uint64_t order_key = source.order_keys.at(place.turn);
        added += add_with_variants(what, place, order_key, priority);
        what.fault.lasts = long_life_after_cut;
        if (kind == Failover && application_.longest_outage > short_life_after_cut)
            added += add_fault(what, order_key, {priority.lane, priority.rank + 1}) ? 1 : 0;
        // SIGTERM may also come while the program works without any request.
        what.fault.lasts = milliseconds(source.gaps[*index].ns / milliseconds(2).ns);
        if (kind == Deploy && what.fault.lasts > prompt_reply)
            added += add_fault(what, order_key, priority) ? 1 : 0;
    }
    return added;
}

/// If the longest pause also ends its connection, a program never acts on what it has just read.
bool CaseList::add_short_pause(const Source& source, std::optional<std::size_t> index,
                               Priority priority) {
    if (!index || !application_.allows(Pause) ||
        application_.calm.longest_pause <= shorter_pauses.front())
        return false;
    const Place& place = source.run.places.at(*index);
    if (place.is_send || !place.server ||
        !application_.servers.at(*place.server).ends_idle_connections)
        return false;
    Origin origin = *source.from;
    origin.key = hash_name("short pause");
    return add_fault({std::make_shared<Origin>(origin),
                      {Pause, place.program, Moment::Receive, place.number, short_pause},
                      0,
                      source.hints[*index]},
                     0, priority);
}

void CaseList::add_all_faults(const Source& source, std::size_t index, Priority priority) {
    const Place& place = source.run.places[index];
    for (std::size_t i = 0; i < fault_table.size(); ++i) {
        const auto kind = static_cast<FaultKind>(i);
        // add_pause_before() adds this one, once the late request has shown how likely it is.
        if (kind == Pause && place.is_send && can_inject(Late, place, false)) continue;
        add_faults(source, index, {kind}, {priority.lane, priority.rank + rank_of(kind)});
    }
    add_during_wait(source, index, {priority.lane, priority.rank + of_infrastructure});
}

/// For each hint: how many earlier ones of the same command have had its shape.
std::vector<std::uint32_t> CaseList::occurrences_in(const Observed& run) const {
    std::map<std::pair<std::size_t, std::uint64_t>, std::uint32_t> seen;
    std::vector<std::uint32_t> all;
    all.reserve(run.hints.size());
    for (const Hint& hint : run.hints)
        all.push_back(seen[{program_of(hint, run) / application_.copies, hint.shape}]++);
    return all;
}

/// For each hint: whether it stands for its group. Of a loop, the first and the last round do.
std::vector<bool> CaseList::representatives_in(const Observed& run) const {
    const std::vector<std::uint32_t> occurrences = occurrences_in(run);
    std::vector<bool> all;
    for (std::size_t i = 0; i < run.hints.size(); ++i) {
        const Hint& hint = run.hints[i];
        const bool is_early_copy = program_of(hint, run) % application_.copies < copies_represented;
        all.push_back(occurrences[i] == 0 ||
                      (!hint.is_repeat && is_early_copy && hint.relevance != Relevance::Routine));
    }
    return all;
}

void CaseList::add_first(std::size_t room, harness::SeedRange seeds) {
    const Source source = source_of({together(application_)}, first_);
    if (std::ranges::none_of(application_.kinds, is_drawn)) seeds.count = 0;
    add_infrastructure(source);
    if (frontier_.has(Lane::Infrastructure)) room -= std::min(room, runs_of_infrastructure);
    add_likeliest(source, room - std::min<std::size_t>({room, seeds.count, seeds_of_first_part}));
    for (std::uint64_t i = 0; i < seeds.count; ++i)
        frontier_.add({RandomSeed{seeds.first + i, kind_of_seed(application_, seeds.first + i)},
                       i < seeds_of_first_part ? Priority{Lane::Likeliest, UINT32_MAX}
                                               : Priority{Lane::Groups, 2 * per_occurrence},
                       hash_words(hash_name("seed"), i)});
    add_fault_free();
    const std::vector<std::uint32_t> occurrences = occurrences_in(first_);
    const std::vector<bool> representatives = representatives_in(first_);
    const auto rank_of_hint = [&](const Hint& hint) {
        return per_occurrence * occurrences[static_cast<std::size_t>(&hint - first_.hints.data())] +
               rank_of(hint.relevance);
    };
    for (std::size_t i = 0; i < first_.hints.size(); ++i)
        if (representatives[i])
            add_representative(source, first_.hints[i], rank_of_hint(first_.hints[i]));
    for (std::size_t i = 0; i < first_.places.size(); ++i) {
        // Among requests that look alike, each gets a kill before any gets a dearer fault.
        const Hint* const hint = source.hints[i];
        const std::uint32_t rank = hint == nullptr ? rank_of(Relevance::Other)
                                   : hint->is_idle ? rank_of(Relevance::Routine)
                                                   : rank_of(hint->relevance);
        add_all_faults(source, i, {Lane::LookAlikes, rank});
        add_short_pause(source, i, {Lane::LookAlikes, rank + per_occurrence});
    }
    frontier_.add_unlisted(Lane::LookAlikes, first_.more_places);
}

/// A pause matters most after a read, whose value gets stale. A kill matters most after a write.
void CaseList::add_likeliest(const Source& source, std::size_t room) {
    const std::vector<std::uint32_t> occurrences = occurrences_in(first_);
    const std::vector<bool> representatives = representatives_in(first_);
    std::vector<std::tuple<std::uint32_t, Relevance, bool, std::size_t, FaultKind>> all;
    for (std::size_t i = 0; i < first_.hints.size(); ++i)
        if (const Hint& hint = first_.hints[i];
            hint.relevance <= Relevance::Changed && !hint.is_idle)
            for (const FaultKind kind : {Kill, Pause})
                all.emplace_back(occurrences[i], hint.relevance, hint.changes == (kind == Pause), i,
                                 kind);
    std::ranges::sort(all);
    const auto add_short_pauses = [&](Priority priority) {
        for (const auto& [occurrence, relevance, is_second, i, kind] : all)
            if (kind == Pause && !is_second && occurrence == 0 && room > 0 &&
                add_short_pause(source, end_of(first_.hints[i]), priority))
                --room;
    };
    std::uint64_t listed = 0;
    for (const auto& [occurrence, relevance, is_second, i, kind] : all) {
        if (++listed == earliest_cases) add_short_pauses({Lane::Likeliest});
        if (room > 0)
            room -= add_faults(source, end_of(first_.hints[i]), {kind}, {Lane::Likeliest},
                               representatives[i]);
    }
    add_short_pauses({Lane::Groups, usual_request});
}

void CaseList::add_representative(const Source& source, const Hint& hint, std::uint32_t rank) {
    const auto add = [&](std::optional<std::size_t> place, Kinds kinds, std::uint32_t behind) {
        add_faults(source, place, kinds, {Lane::Groups, rank + behind}, true);
    };
    add(end_of(hint), {Kill, LostReply, Pause}, 0);
    add(hint.first_send, {LostRequest}, 0);
    add(hint.last_send, {Overlap}, 0);
    add(hint.first_send, {Late, KillBefore}, second_choice);
    if (!application_.allows(Late)) add(hint.first_send, {Pause}, second_choice);
    add(end_of(hint), {Deploy}, second_choice);
    add(hint.last_send, {Kill, Deploy}, second_choice);
    add(hint.first_receive, {Kill, LostReply, Pause}, per_occurrence);
}

void CaseList::add_fault_free() {
    using enum Calm::Kind;
    const auto add = [&](Calm::Kind kind, std::size_t number, Lane lane) {
        frontier_.add({Calm{kind, number},
                       {lane},
                       hash_words(hash_name("free"), static_cast<std::uint64_t>(kind), number)});
    };
    if (application_.workers() > 1)
        for (std::size_t leader = 0; leader < application_.workers(); leader += application_.copies)
            add(InTurn, leader, Lane::Groups);
    for (std::size_t seed = 2; seed < 2 + shuffled_runs && application_.programs() > 1; ++seed)
        add(Shuffled, seed, Lane::Groups);
    if (!first_.routes.empty()) add(OneCopy, 0, Lane::Groups);
    if (has_interleavings()) add(Serial, 0, Lane::Interleavings);
}

void CaseList::add_after(const Case& one, const Episode& episode, const Observed& run) {
    LOCKSTEP_ASSERT(run.struck_at.size() == episode.choices.faults.size(),
                    "{} of {} faults were watched", run.struck_at.size(),
                    episode.choices.faults.size());
    const auto source = [&](std::uint64_t key, std::size_t faults, std::uint32_t swaps = 0) {
        Origin origin{episode, key, faults, swaps};
        if (run.recovery) origin.overtime = run.recovery->given;
        return source_of(std::move(origin), run);
    };
    const auto after_fault_free = [&](const Calm& what) {
        const Source calm = source(one.key, 0);
        if (what.kind == Calm::Kind::InTurn || what.kind == Calm::Kind::OneCopy)
            frontier_.add_unlisted(Lane::LookAlikes, run.more_places);
        if (what.kind == Calm::Kind::Serial) add_after_serial(calm);
        if (what.kind == Calm::Kind::Ahead) add_after_lead(calm, what.number);
        if (what.kind == Calm::Kind::InTurn) add_after_turns(calm, what.number);
        for (std::size_t i = 0; what.kind == Calm::Kind::OneCopy && i < run.places.size(); ++i)
            add_all_faults(calm, i,
                           {Lane::LookAlikes, second_choice + rank_of(calm.relevance_at(i))});
    };
    const auto after_fault = [&](const FaultAt& what) {
        const Source struck = source(hash_words(what.from->key, key_of(what.fault)),
                                     what.from->faults + 1, what.from->swaps);
        if (is_outage(what.fault.kind)) add_ends_at_attempts(struck, one);
        if (episode.choices.is_serial) return add_after_serial(struck);
        if (is_wait(what.fault.kind) || is_outage(what.fault.kind)) add_early_ends(struck, one);
        if (what.fault.kind == Forget) add_other_losses(struck, one);
        if (what.fault.kind == Late) add_pause_before(struck, one);
        add_further_faults(struck);
    };
    std::visit(
        Overloaded{
            after_fault_free, after_fault,
            [&](const EarlyEnd& what) {
                const Source ended = source(one.key, what.from->faults, what.from->swaps);
                episode.choices.is_serial ? add_after_serial(ended) : add_further_faults(ended);
            },
            [&](const Swap& what) {
                add_after_serial(source(what.from->key, what.from->faults, what.from->swaps + 1));
            },
            [&](const OtherRoute& what) {
                add_after_serial(source(one.key, 0, what.from->swaps + 1));
            },
            [](const RandomSeed& /*what*/) {}},
        one.what);
}

/// The leader has worked alone in that run. So the others can start at any time of its waits.
void CaseList::add_after_turns(const Source& source, std::size_t leader) {
    if (application_.stop_after != Duration()) return;
    Source late = source;
    late.from = std::make_shared<Origin>(
        Origin{led_by(application_, leader, late_start(application_.calm.longest_pause, first_)),
               hash_words(source.from->key, hash_name("late"))});
    const Observed& run = source.run;
    const Duration alone_until =
        std::min(late_start(application_.calm.longest_pause, first_), rounded_work(first_)) +
        (run.places.empty() ? Duration() : run.places.front().at);
    const auto is_alone = [&](std::size_t place) {
        const Place& one = run.places[place];
        return one.at < std::min(alone_until, rounded_work(first_)) &&
               (one.program == leader || application_.is_service(one.program));
    };
    const std::vector<std::uint32_t> occurrences = occurrences_in(run);
    const std::vector<bool> representatives = representatives_in(run);
    for (std::size_t i = 0; i < run.hints.size(); ++i) {
        const Hint& hint = run.hints[i];
        const std::optional<std::size_t> end = end_of(hint);
        if (!representatives[i] || hint.relevance == Relevance::Routine || !end) continue;
        const std::uint32_t rank = per_occurrence * occurrences[i] + rank_of(hint.relevance) + 1;
        if (!calm_signatures_.contains(hint.signature)) add_representative(source, hint, rank);
        if (!is_alone(*end)) continue;
        add_faults(late, end, {Pause}, {Lane::Groups, rank}, true);
        add_faults(late, hint.first_send, {application_.allows(Late) ? Late : Pause},
                   {Lane::Groups, rank + second_choice}, true);
    }
    for (std::size_t i = 0; i < run.places.size(); ++i) {
        const Priority priority{Lane::LookAlikes, per_occurrence + rank_of(source.relevance_at(i))};
        add_all_faults(source, i, priority);
        const Place& place = run.places[i];
        if (is_alone(i))
            add_faults(late, i, {can_inject(Late, place, false) ? Late : Pause}, priority);
    }
}

/// A long wait shows when the others do what. Further runs end it at those moments.
void CaseList::add_early_ends(const Source& source, const Case& probe) {
    const Observed& run = source.run;
    const RequestFault& wait = source.from->episode.choices.faults.back();
    const Duration since = run.struck_at.back().value_or(Duration());
    std::vector<std::size_t> sends;
    bool goes_on = wait.is_at_send();
    for (std::size_t i = 0; i < run.places.size(); ++i) {
        const Place& place = run.places[i];
        if (!place.is_send || place.at <= since) continue;
        if (place.at < since + wait.lasts) sends.push_back(i);
        goes_on |= place.program == wait.program && source.relevance_at(i) != Relevance::Routine;
    }
    const auto add = [&](std::size_t i, Priority priority) {
        const Place& place = run.places[i];
        EarlyEnd what{source.from, place.at - since + microseconds(10), std::nullopt};
        if (const FaultKind kind = place.is_file() ? Pause : Late;
            application_.allows(kind) && is_wait(wait.kind))
            what.head_start = {kind, place.program, Moment::Send, place.number, head_start};
        frontier_.add({std::move(what), priority,
                       hash_words(probe.key, hash_name("end"), place.program, place.number)});
    };
    frontier_.add_unlisted(Lane::LookAlikes, run.more_places / 2);  // every second one is a send
    const auto [lane, rank] = probe.priority;
    const Priority of_rest = lane > Lane::Groups
                                 ? Priority{lane, rank + 1}
                                 : Priority{.rank = is_outage(wait.kind) ? of_infrastructure : 0};
    // If the program has nothing left to do, the moment of its waking hardly matters. Nor does the
    // end of an outage that it has not outlived.
    const bool is_likely = is_outage(wait.kind)
                               ? std::ranges::any_of(run.attempts,
                                                     [&](const Attempt& one) {
                                                         return one.program == wait.program &&
                                                                one.at > since &&
                                                                one.started <= since;
                                                     })
                               : goes_on || !run.outputs.empty() || !application_.allows(Late);
    const bool is_early = is_likely && std::get<FaultAt>(probe.what).is_representative;
    Priority early =
        lane == Lane::Likeliest || lane > Lane::Groups ? Priority{Lane::Groups, 1} : probe.priority;
    for (const std::size_t i : likeliest_of(sends, since, run, source.hints)) {
        if (is_outage(wait.kind)) early.rank = (early.rank + outages_per_variant) * 2;
        add(i, is_early ? early : Priority{of_rest.lane, of_rest.rank + per_occurrence});
    }
    for (const std::size_t i : sends)
        add(i, {of_rest.lane, of_rest.rank + 2 * per_occurrence + rank_of(source.relevance_at(i))});
}

/// A program that only waits for its late request might as well be paused. For any other, such as
/// one that renews its lease, a pause between its last look and this request is worth an early try.
void CaseList::add_pause_before(const Source& source, const Case& late) {
    if (!application_.allows(Pause)) return;
    FaultAt what = std::get<FaultAt>(late.what);
    const Duration since = source.run.struck_at.back().value_or(Duration());
    const Duration until = since + source.from->episode.choices.faults.back().lasts;
    const bool goes_on = std::ranges::any_of(source.run.places, [&](const Place& place) {
        return place.is_send && place.program == what.fault.program &&
               place.at > since + milliseconds(1) && place.at < until;
    });
    what.fault.kind = Pause;
    Priority priority = late.priority;
    if (!goes_on) priority = {std::max(priority.lane, Lane::LookAlikes), behind_all_occurrences};
    what.is_representative = what.is_representative && goes_on;
    add_fault(std::move(what), 0, priority);
}

/// A request appears only after a fault if its program has had another history in the first run.
void CaseList::add_further_faults(const Source& source) {
    const Origin& origin = *source.from;
    if (origin.faults >= most_faults_) return;
    const Observed& run = source.run;
    const std::vector<RequestFault>& faults = origin.episode.choices.faults;
    const Duration since = std::ranges::max(run.struck_at).value_or(Duration());
    for (std::size_t i = 0; i < run.places.size(); ++i) {
        const Place& place = run.places[i];
        if (place.at <= since || calm_histories_.contains(place.history) ||
            std::ranges::any_of(faults, [&](const auto& fault) { return is_at(fault, place); }))
            continue;
        const Hint* const hint = source.hints[i];
        const std::uint64_t shape = hint == nullptr ? 0 : hint->shape;
        // The same second fault after another first one is less likely to show something new.
        const std::uint32_t repeats = further_faults_[hash_words(
            shape, place.is_send ? 1U : 0U, static_cast<std::uint64_t>(faults.front().kind))]++;
        const std::uint32_t rank =
            (calm_shapes_.contains(shape) ? usual_request : 0) + rank_of(source.relevance_at(i)) +
            rank_of(faults.front().kind) +
            per_occurrence * (repeats + static_cast<std::uint32_t>(origin.faults));
        if (origin.episode.choices.is_serial &&
            place.turn + 1 < origin.episode.choices.order.size())
            continue;
        add_all_faults(source, i,
                       origin.episode.choices.is_serial
                           ? Priority{Lane::FaultsInInterleavings, behind_all_occurrences + rank}
                           : Priority{Lane::FurtherFaults, rank});
    }
    frontier_.add_unlisted(Lane::FurtherFaults, run.more_places);
}

Episode CaseList::episode_of(const Case& one, std::size_t servers) const {
    const auto up_to = [](const Origin& from, std::uint32_t turn) {
        LOCKSTEP_ASSERT(turn <= from.steps.size(), "turn {} of {}", turn, from.steps.size());
        Episode episode = from.episode;
        episode.choices.order.assign(from.steps.begin(), from.steps.begin() + turn);
        return episode;
    };
    const auto of_fault_free = [&](const Calm& what) {
        using enum Calm::Kind;
        if (what.kind == InTurn || what.kind == Ahead)
            return in_turn(application_, what.number, first_);
        Episode episode = together(application_);
        if (what.kind == Shuffled) episode.seed = what.number;
        if (what.kind == OneCopy) episode.choices.routes.resize(first_.routes.size());
        episode.jitters = what.kind == Shuffled;
        episode.choices.is_serial = what.kind == Serial;
        return episode;
    };
    const auto of_fault = [&](const FaultAt& what) {
        Episode episode = up_to(*what.from, what.turn);
        episode.choices.faults.push_back(what.fault);
        episode.choices.overtime = std::max(episode.choices.overtime, what.from->overtime);
        return episode;
    };
    const auto of_early_end = [](const EarlyEnd& what) {
        Episode episode = what.from->episode;
        episode.choices.faults.back().lasts = what.lasts;
        if (what.head_start) episode.choices.faults.push_back(*what.head_start);
        return episode;
    };
    const auto of_swap = [&](const Swap& what) {
        Episode episode = up_to(*what.from, what.turn);
        Choices& choices = episode.choices;
        choices.order.push_back(what.next);
        if (!what.starts_others_late) {
            const Duration needed = milliseconds(what.wait.ns / milliseconds(1).ns + 100);
            choices.patience =
                std::max(choices.patience, std::min(needed, application_.longest_hold()));
            return episode;
        }
        episode.starts.resize(episode.clients);
        for (std::size_t worker = 0; worker < application_.workers(); ++worker)
            if (worker != what.next.program)
                episode.starts[worker] += milliseconds(what.wait.ns / milliseconds(1).ns);
        return episode;
    };
    const auto of_route = [](const OtherRoute& what) {
        Episode episode = what.from->episode;
        episode.choices.routes.clear();
        for (const Route& route : std::span(what.from->routes).first(what.connection))
            episode.choices.routes.push_back(route.chosen);
        episode.choices.routes.push_back(what.listener);
        return episode;
    };
    const auto of_seed = [&](const RandomSeed& what) {
        return drawn_episode(application_, servers, first_, what.seed);
    };
    return std::visit(Overloaded{of_fault_free, of_fault, of_early_end, of_swap, of_route, of_seed},
                      one.what);
}

}  // namespace lockstep::real::verify
