#pragma once

#include "sim/process.hpp"
#include "support/locks/locks.hpp"
#include "tools/testing/common/records.hpp"

#include <algorithm>
#include <map>

namespace lockstep::tools::testing {

/// What observers are told about each lock. Few simulated services have values, so this follows the
/// workers. A leader that has died or lost its lock stays for one more lease, or until a successor.
class Leaders {
public:
    explicit Leaders(Duration lease) : lease_(lease) {}

    /// `hold` must outlive this object.
    void on_grant(const Hold& hold) {
        Shown& shown = shown_[LockId(hold.lock->number)];
        if (hold.order > shown.leader.token)
            shown = {{hold.order, name_of(hold.worker), hold.value}, &hold};
    }
    Leader of(LockId lock, sim::SimTime now) {
        Shown& shown = shown_[lock];
        if (shown.hold == nullptr || shown.hold->given_up) return {};
        if (shown.hold->lost) shown.until = std::min(shown.until, now + lease_);
        return now < shown.until ? shown.leader : Leader();
    }

private:
    struct Shown {
        Leader leader;
        const Hold* hold = nullptr;
        sim::SimTime until = sim::SimTime::never();
    };

    Duration lease_;
    std::map<LockId, Shown> shown_;
};

}  // namespace lockstep::tools::testing
