// Explains the failure of a user's worker. Its judge has named the notes that matter.
#include "tools/repro/explain/telling.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::repro {
namespace {

Place place_of_note(const Chronicle& log, const harness::WorkerFailure::Note& note) {
    for (Place place = log.last_by(note.at) + 1; place-- > 0;) {
        if (log.time(place) != note.at) break;
        const auto* line = std::get_if<harness::MessageLine>(&log.at(place).what);
        if (line != nullptr && log.process(place) == note.process && line->text == note.text)
            return place;
    }
    return nowhere;
}

/// If the note tells of a lost lock, returns the client's own report of that.
Place place_of_loss(const Chronicle& log, Place of_note, const harness::WorkerFailure::Note& note) {
    if (!note.tells_loss) return nowhere;
    for (Place place = of_note; place-- > 0;) {
        if (log.time(place) != note.at) break;
        if (log.process(place) == note.process && log.event<events::LossTold>(place)) return place;
    }
    return nowhere;
}

/// Adds the worker's last grant before the place, and its end. Returns the place of the grant.
Place show_last_hold(Telling& t, Place before) {
    for (Place place = before; place-- > 0;) {
        if (t.log.process(place) != t.log.process(before)) continue;
        const auto* grant = t.log.event<events::GrantTold>(place);
        if (grant == nullptr && !t.log.event<events::ReleaseCalled>(place) &&
            !t.log.event<events::LossTold>(place))
            continue;
        t.step(place, Rank::Linked);
        if (grant == nullptr) continue;
        t.focus.locks.insert(grant->lock);
        return place;
    }
    return before;
}

}  // namespace

const harness::WorkerFailure* tell_worker(Telling& t) {
    const std::vector<harness::WorkerFailure>& all = t.log.outcome().worker_failures;
    const auto failure = std::ranges::find_if(
        all, [&](const harness::WorkerFailure& one) { return one.explains(t.violation); });
    if (failure == all.end()) return nullptr;
    const Place last = place_of_note(t.log, failure->notes.back());
    if (last == nowhere) return nullptr;
    t.at = last;
    t.by_event = true;
    Place first = last;
    for (const harness::WorkerFailure::Note& note : failure->notes) {
        const Place place = place_of_note(t.log, note);
        if (place == nowhere) continue;
        if (const Place loss = place_of_loss(t.log, place, note); loss != nowhere)
            t.step(loss, Rank::Needed);
        else
            t.step(place, Rank::Needed, note.text);
        t.about(note.process);
        first = std::min(first, show_last_hold(t, place));
    }
    t.troubles(t.focus.processes, first, last, Rank::Linked);
    return &*failure;
}

}  // namespace lockstep::repro
