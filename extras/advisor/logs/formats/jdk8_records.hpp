#pragma once

#include "extras/advisor/logs/formats/jvm_pauses.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace lockstep::logs {

/// Follows the brackets in a log of JDK 8. A collection contains phases and sometimes another
/// collection, and may continue over many lines. Concurrent threads write their records into it.
///
/// Damage cannot hide a length: a collection without an end counts with its longest phase and is
/// reported, and an end without a beginning counts as a collection.
class Jdk8Records {
public:
    explicit Jdk8Records(JvmPauses& pauses) : pauses_(pauses) {}

    /// Returns true if the bracket at the front of `text` begins a pause.
    bool begins_pause(std::string_view text, const Sink& sink) const;
    /// `text` begins with an opening bracket. `stamped`: the sink has the time of this bracket.
    void open(std::string_view text, bool stamped, Sink& sink);
    /// `text` is what stands between the previous bracket and a closing bracket.
    void close(std::string_view text, Sink& sink);
    void end_line(Sink& sink);
    /// Ends the current collection, whether or not it is complete.
    void end_pause(Sink& sink);

    bool inside() const { return !open_.empty(); }

private:
    enum class Kind : std::uint8_t { Pause, Concurrent, Detail };
    bool in_pause() const { return inside() && open_.front() == Kind::Pause; }

    JvmPauses& pauses_;
    std::vector<Kind> open_;  ///< outermost first; only the outermost can be a pause
    /// The open pause, or one whose beginning is missing and whose line has not ended yet.
    std::optional<JvmPauses::Pause> pause_;
    bool remark_ = false;     ///< the pause is a remark of CMS, which may collect the young objects
    bool has_inner_ = false;  ///< the pause contains a collection already
    bool just_paused_ = false;  ///< the next "[Times:" belongs to a pause
    bool times_owed_ = false;  ///< a concurrent phase has ended, and its "[Times:" has not come yet
    bool announced_ = false;   ///< Shenandoah wrote "start", so the next stamp is that of the end
};

/// True if `text` begins with the opening bracket of a collection that stops the program.
bool is_jdk8_collection(std::string_view text);

}  // namespace lockstep::logs
