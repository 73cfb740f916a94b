#pragma once

#include "extras/advisor/logs/series/sink.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

namespace lockstep::logs {

inline constexpr std::string_view concurrent_phases =
    "concurrent phases, which do not stop the program";

/// Counts each pause of a JVM once. HotSpot may log a pause as a collection, as the safepoint
/// around it, or as both, and this can change within a file. So a collection waits here until the
/// next safepoint shows whether it contains the collection.
class JvmPauses {
public:
    struct Pause {
        std::optional<Duration> began;  ///< on the axis of the file
        Duration length;
        std::uint64_t line = 0;
        bool complete = true;  ///< false: the record is damaged, and `length` is a lower bound
    };
    /// A pause that ended at the time of the current line.
    static Pause ended(Duration length, const Sink& sink);

    explicit JvmPauses(Measure measure) : measure_(measure) {}

    void collection(const Pause& pause, Sink& sink);
    /// A collection during which the previous collection may have run.
    void outer_collection(const Pause& pause, Sink& sink);
    void safepoint(const Pause& pause, Sink& sink);
    /// One thread waited for memory. Of the threads that wait together, the longest wait counts.
    void stall(const Pause& pause, Sink& sink);
    /// `seconds` begins with the elapsed ("real") time of the latest collection. It includes what
    /// the pause leaves out, such as a write to the log that blocked.
    void elapsed(std::optional<std::string_view> seconds, const Sink& sink);
    /// `flag` is the option of Java that logs safepoints.
    void finish(std::string_view flag, Sink& sink);

private:
    void count(const Pause& pause, Sink& sink);
    void count_waiting(Sink& sink);

    Measure measure_;
    std::deque<Pause> waiting_;  ///< the latest collections since the last safepoint
    std::optional<Pause> stall_;
    Duration longest_;  ///< of the pauses that were counted
    Pause longest_elapsed_;
    bool has_safepoints_ = false;
};

}  // namespace lockstep::logs
