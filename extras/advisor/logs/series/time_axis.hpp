#pragma once

#include "extras/advisor/logs/series/series.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::logs {

/// The clock readings in one line of a log.
struct Stamp {
    std::optional<WallTime> wall;
    std::optional<Duration> up;  ///< time since the process started
};

/// Makes one time axis from the stamps of a file. Time only goes forward on this axis, although
/// clocks are set back and processes restart in the middle of logs.
class TimeAxis {
public:
    enum class Jump : std::uint8_t {
        None,
        Back,     ///< the wall clock was set back, and no other clock says how much time passed
        WallOff,  ///< the wall clock was set back, but the uptime went on
        Restart,  ///< the uptime began again
        TooFar,   ///< the log would get longer than `longest`, so the axis stays where it was
    };
    /// If a log seems to be longer, one of its lines is damaged.
    static constexpr Duration longest = seconds(std::int64_t{30} * 365 * 86'400);
    struct Moment {
        Duration at;  ///< on the axis
        Jump jump = Jump::None;
        Duration distance{};  ///< how far it jumped
    };
    /// `stamp` must have at least one of both times. Wall times must be in the years 1970 to 2099.
    Moment at(const Stamp& stamp);
    /// Extends the axis, because something began before the first stamp.
    void begins(Duration at);
    /// Extends the axis, because something lasted beyond the last stamp.
    void lasts(Duration at) { reached_ = std::max(reached_, at); }

    bool empty() const { return !any_; }
    Duration first() const { return first_; }
    Duration last() const { return std::max(last_, reached_); }
    /// True if the axis shows wall time. Otherwise it counts from the start of a process.
    bool is_wall() const { return is_wall_; }
    const std::vector<Piece>& pieces() const { return pieces_; }

private:
    void start(const Stamp& stamp);
    void piece(Duration at, WallTime wall);

    bool any_ = false;
    bool is_wall_ = false;
    bool by_uptime_ = false;  ///< the axis follows the uptime, not the wall clock
    Duration offset_;         ///< from the followed clock to the axis
    Duration first_;
    Duration last_;     ///< the last stamp
    Duration reached_;  ///< the latest end of a length
    std::optional<WallTime> last_wall_;
    std::vector<Piece> pieces_;
};

}  // namespace lockstep::logs
