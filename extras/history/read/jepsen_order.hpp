#pragma once

#include "extras/history/read/numbering.hpp"
#include "harness/history/record.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::history {

/// Makes the times of a Jepsen history follow the order of its lines, by which Jepsen's checkers
/// judge. Threads may read the clock in one order and append to the history in another.
class JepsenOrder {
public:
    /// Moves the record behind the one before it. Returns false if such a race cannot explain its
    /// time, and no rising index confirms the order. Then the file is sorted in some other way,
    /// such as by process, and its order would hide every overlap.
    bool place(Record& record, Maybe<std::uint64_t> index);
    /// By how many ns the time of the last record was before the latest time.
    std::int64_t step_back() const { return step_back_; }

private:
    Numbering processes_;
    /// For each process, `latest_` at its last line. It read the clock for its next line later.
    std::vector<std::int64_t> seen_;
    std::int64_t latest_ = 0;  ///< as written in the file
    std::int64_t placed_ = -1;
    std::int64_t step_back_ = 0;
    Maybe<std::uint64_t> index_;
    bool indexed_ = true;  ///< all records so far had rising indexes
};

}  // namespace lockstep::history
