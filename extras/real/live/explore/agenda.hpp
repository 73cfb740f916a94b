#pragma once

#include "core/base/prng.hpp"
#include "core/base/time.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/engine/setup.hpp"

#include <cstddef>
#include <cstdint>

namespace lockstep::real::live {

/// A stretch of time in which a client wants the lock. Times count from the start of the faults.
struct Errand {
    Duration from;
    Duration to;
    /// True: a client that still waits at the end gives up. False: it waits on, and then holds the
    /// lock for `overtime`.
    bool gives_up = false;
    Duration overtime;
    /// After a loss, the client releases only at the end, and does not ask again before.
    bool releases_late = false;
    /// A release that falls due during a pause is the first thing that the client does after it.
    bool releases_blindly = false;
    /// If another client falls silent, the holder stays until that one's lease is over.
    bool outlasts_others = false;
};

/// What one client does in a run. That depends only on the seed and the client's number, and is
/// tied to the clock and not to its grants. So a run without one of its faults stays much the same.
class Agenda {
public:
    Agenda(const Setup& setup, std::uint64_t seed, std::size_t client);

    const Role& role() const { return role_; }
    /// No hold may last longer, or a waiter would seem stuck.
    Duration longest_hold() const { return longest_; }
    /// The first errand that ends after this time. The time must not fall from call to call.
    const Errand& errand_after(Duration time);

private:
    Duration part_of_lease(std::int64_t least_percent, std::int64_t most_percent);

    Duration lease_;
    Duration longest_;
    Prng random_;
    std::uint64_t long_share_ = 0;  ///< in tenths of all errands
    Role role_;
    Errand errand_;
};

}  // namespace lockstep::real::live
