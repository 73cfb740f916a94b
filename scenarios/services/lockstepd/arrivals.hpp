#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <utility>

namespace lockstep::services::lockstepd {

/// Numbers the messages between servers, from one, and recognises the copies that the simulated
/// network makes. TCP delivers no copy.
class Arrivals {
public:
    std::uint64_t next() const { return next_; }
    /// Returns the number of a new message.
    std::uint64_t send() {
        if (std::exchange(is_due_[next_ % recent], true)) overdue_.insert(next_ - recent);
        return next_++;
    }
    bool is_first_copy(std::uint64_t number) {
        if (next_ - number > recent) return overdue_.erase(number) > 0;
        return std::exchange(is_due_[number % recent], false);
    }

private:
    static constexpr std::uint64_t recent = 4'096;

    std::uint64_t next_ = 1;
    std::array<bool, recent> is_due_{};  ///< of the recent messages
    std::set<std::uint64_t> overdue_;    ///< older messages that have not arrived
};

}  // namespace lockstep::services::lockstepd
