#pragma once

#include "tools/repro/explain/chronicle.hpp"

#include <vector>

namespace lockstep::repro {

/// The happens-before relation of a run's log. It links:
/// * each record of a process with the next record of that process
/// * the sending of a message with its receipt
/// * the end of a hold with the next grant of that lock
/// * the proposal to end a session with the end of the session
/// * the end of a session with the end of its holds
/// * a fault with its effects
class Causality {
public:
    explicit Causality(const Chronicle& log);

    /// Returns the records that come directly before the place. The previous record of the same
    /// process comes first.
    const std::vector<Place>& before(Place place) const { return before_[place]; }
    /// Returns, for each place of the log, whether it can have led to `place`. True for `place`
    /// itself.
    std::vector<bool> past_of(Place place) const;
    /// Returns where the message was sent that the process had just received, at the same instant.
    /// Returns `nowhere` if there is no such message.
    Place message_behind(Place place) const;

private:
    const Chronicle& log_;
    std::vector<std::vector<Place>> before_;
};

}  // namespace lockstep::repro
