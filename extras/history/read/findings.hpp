#pragma once

#include "properties/facts/property.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::history {

using properties::PropertyId;

/// The verdict about one property. Timestamps may be wrong by the clock error. `Held` and
/// `Violated` are true for every error within this bound. `Undecidable` means that the history does
/// not show enough. For example, the verdict depends on the clock error, or on whether a refused
/// release took effect.
enum class State : std::uint8_t { Held, Violated, Undecidable, NotExercised };
std::string_view to_string(State);

/// What the history shows, and the lines that show it.
struct Evidence {
    std::int64_t time = 0;  ///< timestamp in ns
    std::string text;       ///< a sentence for people
    std::vector<std::uint64_t> lines;
};

struct Finding {
    PropertyId id = PropertyId::Raft1;
    State state = State::NotExercised;
    std::uint64_t checks = 0;
    std::uint64_t violations = 0;
    std::uint64_t undecided = 0;
    Evidence violation;  ///< the first violation, if there is one
    Evidence doubt;      ///< the first case that could not be decided
    /// The information that would decide all undecided cases.
    std::string decided_by;
    std::vector<Evidence> notes;  ///< assumptions behind the verdict; only the first few
    std::uint64_t more_notes = 0;
    std::string not_exercised_because;
    bool beyond_histories = false;  ///< no history can exercise this property
};

/// Something that the user should know, and that changes no verdict.
struct Warning {
    std::string kind;  ///< such as "stuck"
    Evidence evidence;
    std::int64_t duration = 0;  ///< ns; zero if the kind has none
};

/// Formats a duration for evidence: "12.5 s".
std::string span_text(std::int64_t ns);

/// Collects the results of all checkers.
class Findings {
public:
    void checked(PropertyId id, std::uint64_t times = 1) { at(id).checks += times; }
    template <class Text>
    void violated(PropertyId id, std::int64_t time, std::vector<std::uint64_t> lines, Text&& text) {
        Finding& finding = at(id);
        if (finding.violations++ == 0) finding.violation = {time, text(), std::move(lines)};
    }
    /// A clock error of at most `within` would decide the case. If `otherwise` is not empty,
    /// `within` does not matter, and `otherwise` names the missing information.
    template <class Text>
    void undecided(PropertyId id, std::int64_t time, std::vector<std::uint64_t> lines,
                   std::int64_t within, std::string_view otherwise, Text&& text) {
        Finding& finding = at(id);
        // A call without an end has only one line.
        if (lines.size() == 2 && lines.front() == lines.back()) lines.pop_back();
        if (finding.undecided++ == 0) finding.doubt = {time, text(), std::move(lines)};
        doubt(id, within, otherwise);
    }
    void note(PropertyId id, Evidence evidence);
    /// Of each kind, keeps the first warning with the longest duration.
    template <class MakeEvidence>
    void warn(std::string_view kind, std::int64_t duration, MakeEvidence&& evidence) {
        for (Warning& known : warnings_) {
            if (known.kind != kind) continue;
            if (duration > known.duration) known = {std::string(kind), evidence(), duration};
            return;
        }
        warnings_.push_back({std::string(kind), evidence(), duration});
    }
    const std::vector<Warning>& warnings() const { return warnings_; }
    void not_exercised_because(PropertyId id, std::string reason) {
        at(id).not_exercised_because = std::move(reason);
    }

    /// Returns the findings in the order of PropertyId, with their states.
    std::vector<Finding> finish();
    const Finding& of(PropertyId id) const { return all_[static_cast<std::size_t>(id)].finding; }

private:
    struct Entry {
        Finding finding;
        /// The largest clock error that would decide all cases.
        std::int64_t within = INT64_MAX;
        std::vector<std::string> otherwise;
    };
    Finding& at(PropertyId id) { return all_[static_cast<std::size_t>(id)].finding; }
    void doubt(PropertyId id, std::int64_t within, std::string_view otherwise);

    std::array<Entry, properties::property_count> all_;
    std::vector<Warning> warnings_;
};

}  // namespace lockstep::history
