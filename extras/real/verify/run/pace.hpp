#pragma once

#include "extras/real/verify/run/crew.hpp"
#include "extras/real/verify/run/site.hpp"

#include <cstdint>
#include <optional>

namespace lockstep::real::verify {

/// Lets time pass in a run. Idle servers and polling workers cost processor time. So if nothing new
/// has happened for a while, all machines stand still while time jumps. That is a pause, so runs
/// without pauses wait much longer before it.
class Pace {
public:
    /// With `is_strict`, a busy program stands still only if the user allows pauses.
    Pace(Site& site, Crew& crew, bool is_strict)
        : site_(site), crew_(crew), is_strict_(is_strict) {}

    /// Waits until the world has news, but at most until then.
    void wait_until(Duration time);
    /// Waits for at most a moment, after a jump if one is due. `next` is when something has to be
    /// done. While time `is_owed`, no busy program stands still.
    void pass_time(Duration next, bool is_owed);
    /// Returns exactly then, and spends little on the way. No program may run.
    void skip_to(Duration time);
    /// Call this only while no fault lasts. True if the programs have done nothing new for longer
    /// than any lease, and after that for an hour without jumps.
    bool has_given_up();
    /// See Episode::unskipped_from. Once that time is used up, returns how long it was. A fault
    /// counts only in a run with very many requests.
    std::optional<Duration> end_of_unskipped();

    /// Returns how long busy programs have stood still, apart from Observed::skip.
    Duration skipped_earlier() const {
        return site_.loops.skip() ? skipped_before_loops_ : skipped_;
    }
    Duration quiet() const { return site_.now() - crew_.last_news(); }

private:
    struct LastHour {
        Duration ends;
        std::uint64_t most_requests;
    };

    bool is_unskipped() const;
    void jump(Duration to);

    Site& site_;
    Crew& crew_;
    const bool is_strict_;
    Duration last_news_;
    std::uint64_t requests_at_news_ = 0;
    bool has_jumped_ = false;  ///< this and the next one: since the last news
    std::optional<LastHour> last_hour_;
    Duration awake_until_;
    Duration skipped_;
    Duration skipped_before_loops_;
    std::optional<LastHour> unskipped_;
};

}  // namespace lockstep::real::verify
