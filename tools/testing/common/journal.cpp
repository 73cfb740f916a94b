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

void Journal::report(Violation violation) {
    if (!would_hear(violation.rule)) return;
    wanted_ &= static_cast<Rules>(~only(violation.rule));
    std::erase(violation.notes, Note());
    LOCKSTEP_ASSERT(!violation.notes.empty(), "{} has no story", violation.kind);
    violations_.push_back(std::move(violation));
    on_violation(violations_.back());
}

}  // namespace lockstep::tools::testing
