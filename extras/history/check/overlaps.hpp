#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

namespace lockstep::history {

/// How a hold ended, if it did.
enum class Ending : std::uint8_t { None, Release, Lost, Deadline, Reacquired };

/// A period in which a process certainly had a lock.
struct Span {
    static constexpr std::int64_t open = INT64_MAX;

    std::uint64_t grant = 0;
    std::uint32_t process = 0;
    std::uint64_t token = 0;
    bool has_token = false;
    std::int64_t from = 0;
    std::int64_t to = open;
    std::uint64_t from_line = 0;
    std::uint64_t to_line = 0;
    Ending ending = Ending::None;
    bool shared = false;  ///< it may overlap other shared spans
};

/// Whether a hold belongs to a second interpretation of the history, and why. A release may have
/// had no effect. The second interpretation assumes this, so the hold goes on after the release.
enum class Reading : std::uint8_t {
    Plain,
    Asked,    ///< the release was called, but not answered yet
    Refused,  ///< the release was answered no
    Unknown,  ///< the outcome of the release is unknown
};

/// Finds holds of two processes that overlap. Keeps the open holds. Also keeps holds that ended
/// recently, because later lines may have earlier timestamps.
class Overlaps {
public:
    /// Two holds that overlap, or that may overlap. `by` is the overlap in ns. An overlap of more
    /// than twice the clock error is certain. Between minus and plus twice the clock error, it is
    /// possible.
    struct Pair {
        const Span& first;  ///< began first; in a second interpretation, the hold that goes on
        const Span& second;
        std::int64_t by;
        bool certain;
        Reading reading;  ///< not Plain: they overlap only if the release had no effect
        std::uint64_t release_line;
        std::uint64_t answer_line;
    };
    using Found = std::function<void(const Pair&)>;
    using Settled = std::function<void(const Span&)>;

    explicit Overlaps(std::int64_t clock_error) : error_(2 * clock_error) {}

    /// Calls this with each hold when its end is certain. Leaves out second interpretations.
    void tell(Settled settled) { settled_ = std::move(settled); }

    void begin(const Span& span, std::int64_t now, const Found& found);
    /// Ends the hold of this grant, unless it ended earlier.
    void end(std::uint64_t grant, std::int64_t to, std::uint64_t line, Ending ending,
             std::int64_t now, const Found& found);
    /// The release was called, and the hold ends there. In the second interpretation, the hold goes
    /// on until `until`.
    void asked(std::uint64_t grant, std::int64_t at, std::uint64_t line, std::int64_t until,
               std::int64_t now, const Found& found);
    /// The release was answered. Reading::Plain means that it took effect.
    void answered(std::uint64_t grant, Reading reading, std::uint64_t line, std::int64_t now,
                  const Found& found);
    /// The process asks for the lock again. This ends its holds in the second interpretation, too.
    void asks_again(std::uint32_t process, std::int64_t at, std::int64_t now, const Found& found);
    void finish(const Found& found);
    /// For PackedTable.
    void state(auto& visit) {
        visit(holds_);
        first_end_ = INT64_MIN;
    }

private:
    struct Hold {
        Span span;
        Reading reading = Reading::Plain;
        std::uint64_t release_line = 0;
        std::uint64_t answer_line = 0;
        bool has_hit = false;
        Span hit;  ///< the earliest hold that overlaps this one, unless this one ends before
    };

    bool ended(const Hold& hold) const {
        return hold.span.to != Span::open && hold.reading != Reading::Asked;
    }
    /// True if the other span began before the release. Then it overlaps the hold whether or not
    /// the release had an effect.
    static bool before_release(const Hold& hold, const Span& span) {
        return hold.reading != Reading::Plain && span.from < hold.span.from;
    }
    static bool may_overlap(const Span& a, const Span& b) {
        return a.process == b.process || (a.shared && b.shared);
    }
    void settle(std::int64_t now, const Found& found);
    void judge(const Hold& hold, std::size_t position, const Found& found);
    /// Returns true if the two certainly overlap.
    bool compare(const Hold& a, const Span& b, const Found& found) const;

    void forget(const Hold& hold) const {
        if (settled_ && hold.reading == Reading::Plain) settled_(hold.span);
    }

    std::int64_t error_;
    std::vector<Hold> holds_;
    std::int64_t first_end_ = INT64_MIN;  ///< no hold has ended earlier
    std::ptrdiff_t last_ended_ = 0;       ///< only a hint
    Settled settled_;
};

}  // namespace lockstep::history
