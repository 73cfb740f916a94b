// Explains what an audit or the tested service has objected to. No event shows such a violation,
// but the objection has left a note in the log.
#include "core/base/format.hpp"
#include "properties/facts/violation_kind.hpp"
#include "tools/repro/explain/telling.hpp"

#include <cstddef>
#include <string>
#include <variant>

namespace lockstep::repro {
namespace {

/// Two judges may object at the same instant.
Place note_of_violation(const Telling& t) {
    for (Place place = 0; place < t.log.size(); ++place) {
        const auto* line = std::get_if<harness::MessageLine>(&t.log.at(place).what);
        if (line != nullptr && line->tells(t.violation) && t.log.time(place) == t.violation.at)
            return place;
    }
    return nowhere;
}

}  // namespace

void tell_objection(Telling& t) {
    const Place note = note_of_violation(t);
    if (note != nowhere) {
        t.at = note;
        t.by_event = true;
    }
    tell_facts(t);
    if (note == nowhere) return;
    const sim::ProcessId process = t.log.process(note);
    const std::string name = process ? t.name(process) : "the service";
    const properties::ViolationKind* kind = find_kind(t.violation);
    const std::string_view bug = kind != nullptr ? kind->looks_like : "";
    if (std::get<harness::MessageLine>(t.log.at(note).what).note != world::NoteKind::Breach)
        t.pivot = fmt::format("The check ran in {}, but the bug can be in any process", name);
    else if (bug.empty())
        t.looks_like = fmt::format("a bug in the code that {} runs", name);
    else
        t.looks_like = bug;
    // The objection came in the last step of this process, so show its input and its events.
    constexpr std::size_t most_steps_before = 5;
    std::size_t shown = 0;
    for (Place place = note; place-- > 0 && shown < most_steps_before;) {
        const auto* line = std::get_if<harness::MessageLine>(&t.log.at(place).what);
        if (t.log.process(place) != process || (line != nullptr && !line->is_note)) continue;
        // The client for etcd notes each message in words.
        if (t.settings.service == "etcd" &&
            std::holds_alternative<harness::MessageTaken>(t.log.at(place).what))
            continue;
        t.step(place, Rank::Linked);
        ++shown;
    }
}

}  // namespace lockstep::repro
