#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace lockstep::tools::testing {

/// A worker's number from 0, or one of the values below.
using Actor = std::uint32_t;
inline constexpr Actor the_store = 100;
inline constexpr Actor a_service = 101;  ///< the outside service, or one of the user's
inline constexpr Actor nobody = 102;
const std::string& name_of(Actor actor);

/// What the judges of workers can object to.
enum class Rule : std::uint8_t {
    Exclusion,  ///< FENCE-1
    Update,     ///< FENCE-2
    Own,        ///< OWN-1
    Deadlock,   ///< LIVE-4
};
using Rules = std::uint8_t;
constexpr Rules only(Rule rule) {
    return static_cast<Rules>(1U << static_cast<unsigned>(rule));
}
inline constexpr Rules all_rules = 15;

/// Kinds of objections that get a treatment of their own.
inline constexpr const char* failed_assertion = "assertion-fails";
inline constexpr const char* wrong_test = "test-is-wrong";

/// Stands for a line of the journal. Zero: none.
enum class Note : std::uint32_t {};

/// The story of one run, and the objections to it. Texts are made only when somebody reads them.
class Journal {
public:
    enum class Weight : std::uint8_t {
        Detail,   ///< told only if a violation names it
        Lock,     ///< a grant or its end
        Work,     ///< may explain a broken promise
        Failure,  ///< a call has failed, or a lock is lost
        Fault,
    };
    using Text = std::function<std::string()>;
    struct Line {
        Duration at;
        Actor actor;
        Weight weight;
        Text text;
        const std::string* key;   ///< null if the line is not about a key
        bool tells_loss = false;  ///< its worker has lost a lock
    };
    struct Violation {
        Rule rule;
        std::string kind;
        std::string harm;  ///< what went wrong
        std::string cause;
        std::vector<Note> notes;  ///< the violation comes last
        bool is_about_end = false;
    };

    explicit Journal(Rules wanted) : wanted_(wanted) { lines_.reserve(usual_lines); }
    virtual ~Journal() = default;
    /// The true time since the run began.
    virtual Duration now() const = 0;

    /// All that `text` and `key` point to must live as long as the run.
    Note note(Actor actor, Weight weight, Text text, const std::string* key = nullptr);
    Note note(Actor actor, Weight weight, std::string text);
    void mark_as_loss(Note note) {
        lines_.at(static_cast<std::size_t>(note) - 1).tells_loss = true;
    }
    const Line& line(Note note) const { return lines_.at(static_cast<std::size_t>(note) - 1); }
    const std::vector<Line>& lines() const { return lines_; }

    /// False if the test does not ask about the rule, or if the run has broken it before.
    bool would_hear(Rule rule) const { return (wanted_ & only(rule)) != 0; }
    void report(Violation violation);
    const std::vector<Violation>& violations() const { return violations_; }
    /// The run is over, and what its workers do while they are unwound does not count.
    void close() { wanted_ = 0; }

private:
    static constexpr std::size_t usual_lines = 64;
    virtual void on_line(const Line& /*line*/) {}
    virtual void on_violation(const Violation& /*violation*/) {}

    Rules wanted_;
    std::vector<Line> lines_;
    std::vector<Violation> violations_;
};

}  // namespace lockstep::tools::testing
