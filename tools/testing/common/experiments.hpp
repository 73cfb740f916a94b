#pragma once

#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/journal.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace lockstep::own {

/// How a call after a failed acquire compares with the calls of a holder.
struct Likeness {
    std::uint64_t holders_site = 0;  ///< from there, a holder makes the same call; zero: none does
    bool has_own_key = false;        ///< its key comes from a new_id() that nobody else can know
};

/// Answers what one run cannot show, with short runs that differ in one thing. Nobody judges these
/// runs. Their results depend only on the test, so a repeated run gets the same ones.
class Experiments {
public:
    virtual ~Experiments() = default;

    /// Has the calls that the experiment has reached, by Request::path and by Request::site.
    using Likenesses = std::map<std::uint64_t, Likeness>;
    /// The first call with these arguments makes the runs, and must not come from a worker's fiber.
    virtual const Likenesses& calls_without(const std::string& lock, Actor worker) = 0;

    /// Adds those of the doubtful claims to the changing functions after which their service gives
    /// other answers.
    virtual void try_claims(Evidence& evidence) const = 0;
};

}  // namespace lockstep::own
