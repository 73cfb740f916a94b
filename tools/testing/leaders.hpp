#pragma once

#include "sim/process.hpp"
#include "support/locks/locks.hpp"
#include "tools/testing/key_store.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

namespace lockstep::own {

/// What observers are told about each lock. Few simulated services have values, so this follows the
/// workers. A leader that has died or lost its lock stays for one more lease, or until a successor.
class Leaders {
public:
    explicit Leaders(Duration lease) : lease_(lease) {}

    /// `hold` must outlive this object.
    void on_grant(const Hold& hold, const std::string& worker, std::string_view value) {
        Shown& shown = shown_[hold.id];
        if (hold.order.value > shown.leader.token)
            shown = {{hold.order.value, worker, std::string(value)}, &hold};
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

}  // namespace lockstep::own
