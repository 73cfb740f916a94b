#pragma once

#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/records.hpp"

#include <cstdint>
#include <set>

namespace lockstep::own {

/// How a call after a failed acquire compares with the calls of the lock's holders.
struct Likeness {
    std::set<std::uint64_t> holders_sites{};  ///< the lines from which holders make the same call
    bool has_own_key = false;  ///< its key comes from a new_id() that nobody else can know
};

/// Answers what one run cannot show, with short runs that differ in one thing. Nobody judges these
/// runs. Their results depend only on the test, so a repeated run gets the same ones.
///
/// Runs cannot nest in a worker's fiber. So call prepare() outside, before compare() is called
/// in one.
class Experiments {
public:
    virtual ~Experiments() = default;

    virtual void prepare(Actor worker, Acquires before) = 0;
    virtual Likeness compare(const Request& call_without_lock) = 0;

    /// Tests the remote functions of doubtful claims. Adds a function to the evidence's changing
    /// functions if the workers go on differently after it has run.
    virtual void try_claims(Evidence& evidence) const = 0;
};

}  // namespace lockstep::own
