#pragma once

#include "extras/history/read/findings.hpp"
#include "extras/history/read/numbering.hpp"
#include "extras/history/read/terms.hpp"
#include "harness/history/record.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::history {

/// Finds out whether the pauses and cuts in a history were strong enough to end a lease.
class FaultStrength {
public:
    explicit FaultStrength(const Terms& terms)
        : ttl_(terms.ttl), self_renewing_(terms.self_renewing) {}

    /// Takes every line.
    void on(const Record& record);

    /// Returns a warning if the history has pauses or cuts, but no holder lost its lock. `findings`
    /// are in the order of PropertyId. Faults without an end last until `last_time`.
    std::optional<Warning> warning(const std::vector<Finding>& findings, const Numbering& clients,
                                   std::int64_t last_time) const;

private:
    struct Silence {
        std::int64_t from = 0;
        std::int64_t length = -1;
        std::uint64_t line = 0;
    };
    using Key = std::pair<std::string, std::string>;  ///< the process, and the id of its fault

    void fault(const Record& record);

    std::int64_t ttl_;  ///< the longest so far; zero: none is known
    bool self_renewing_;
    bool any_loss_ = false;
    std::map<Key, Silence> open_;
    std::map<std::string, Silence> longest_;  ///< by process; only faults that have ended
};

}  // namespace lockstep::history
