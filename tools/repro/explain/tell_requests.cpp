// Shows what Lockstep's client has asked etcd. All of the lock's logic is in that client, so the
// events of the servers cannot explain its mistakes.
#include "core/base/format.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>

namespace lockstep::repro {
namespace {

/// Adds the client's last requests before `end`. Returns the place of the very last.
Place show_last_requests(Telling& t, sim::ProcessId client, Place end, std::size_t count) {
    Place last = nowhere;
    for (Place place = end; place-- > 0 && count > 0;) {
        if (t.log.note(place, world::NoteKind::Answer) == nullptr || t.log.process(place) != client)
            continue;
        t.step(place, last == nowhere ? Rank::Needed : Rank::Linked);
        if (last == nowhere) last = place;
        --count;
    }
    return last;
}

/// A request has a key and a record, and keeps its place until both are gone. The end of its
/// session tells of the second. This adds the first.
void show_first_removals(Telling& t) {
    for (const HoldTale& hold : t.log.holds()) {
        if (!t.focus.tokens.contains(hold.token) || t.log.eviction(hold.freed).empty()) continue;
        t.step(hold.freed, Rank::Needed);
        for (Place place = hold.granted; place < std::min(hold.freed, t.at); ++place) {
            const harness::MessageLine* note = t.log.note(place, world::NoteKind::Erased);
            if (note == nullptr || !note->about.has(hold.token)) continue;
            t.step(place, Rank::Needed);
            add_fact(t, fmt::format("At {}, {} {}.", t.words.when(place), t.words.who(place),
                                    note->text));
            if (hold.belief_end > hold.freed && hold.freed <= t.at)
                t.looks_like =
                    "a key and its record that both end while their holder may still work";
        }
    }
}

}  // namespace

void tell_requests(Telling& t) {
    if (t.settings.service != "etcd") return;
    show_first_removals(t);
    const sim::ProcessId culprit = t.by_event ? t.log.process(t.at) : sim::ProcessId();
    const Place last = show_last_requests(t, culprit, t.at, 2);
    for (const sim::ProcessId other : t.focus.processes)
        if (other != culprit) show_last_requests(t, other, t.at, 1);
    if (last != nowhere && t.violation.id == properties::PropertyId::Own1 && t.looks_like.empty()) {
        t.pivot.clear();
        t.looks_like = "a client that asks etcd wrongly, or misreads its answers";
    }
    if (last == nowhere || t.log.event<events::GrantTold>(t.at) == nullptr ||
        t.log.time(last) != t.log.time(t.at))
        return;
    for (const HoldTale& hold : t.log.holds())
        if (hold.told == t.at && hold.granted < t.at) return;  // etcd agrees with the client
    t.pivot = fmt::format("{} concluded this from etcd's answer at {}, although it was not next.",
                          t.name(culprit), t.words.when(last));
    t.looks_like = "a client that misreads an answer of etcd";
    t.decide(last);
}

}  // namespace lockstep::repro
