// Shows what Lockstep's client has asked etcd. All of the lock's logic is in that client, so the
// events of the servers cannot explain its mistakes.
#include "core/base/format.hpp"
#include "tools/repro/explain/telling.hpp"

#include <variant>

namespace lockstep::harness {
namespace {

/// Adds the client's last requests before `end`. Returns the place of the very last.
Place show_last_requests(Telling& t, sim::ProcessId client, Place end, std::size_t count) {
    Place last = nowhere;
    for (Place place = end; place-- > 0 && count > 0;) {
        const auto* line = std::get_if<MessageLine>(&t.log.at(place).what);
        if (line == nullptr || line->note != world::NoteKind::Answer ||
            t.log.process(place) != client)
            continue;
        t.step(place, last == nowhere ? Rank::Needed : Rank::Linked);
        if (last == nowhere) last = place;
        --count;
    }
    return last;
}

}  // namespace

void tell_requests(Telling& t) {
    if (t.settings.service != "etcd") return;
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

}  // namespace lockstep::harness
