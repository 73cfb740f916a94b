#include "tools/testing/common/journal.hpp"

#include "core/base/assert.hpp"

#include <utility>

namespace lockstep::tools::testing {

const std::string& name_of(Actor actor) {
    static const std::vector<std::string> names = [] {
        std::vector<std::string> all(nobody + 1);
        for (char letter = 'a'; letter <= 'z'; ++letter)
            all[static_cast<std::size_t>(letter - 'a')] = std::string("worker-") + letter;
        all[the_store] = "store";
        all[a_service] = "service";
        return all;
    }();
    return names.at(actor);
}

Note Journal::note(Actor actor, Weight weight, Text text, const std::string* key) {
    lines_.push_back({now(), actor, weight, std::move(text), key});
    on_line(lines_.back());
    return static_cast<Note>(lines_.size());
}

Note Journal::note(Actor actor, Weight weight, std::string text) {
    return note(actor, weight, Text([kept = std::move(text)] { return kept; }));
}

void Journal::object(Objection objection) {
    if (!would_hear(objection.rule)) return;
    wanted_ &= static_cast<Rules>(~only(objection.rule));
    std::erase(objection.notes, Note());
    LOCKSTEP_ASSERT(!objection.notes.empty(), "{} has no story", objection.kind);
    objections_.push_back(std::move(objection));
    on_objection(objections_.back());
}

}  // namespace lockstep::tools::testing
