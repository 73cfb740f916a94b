#pragma once

#include "harness/run.hpp"
#include "harness/verdict/describe.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace lockstep::harness {

/// Follows the leaders of each group, to tell a failover from other elections. In a failover,
/// another server takes over, and the old leader has not handed leadership to it.
class Failovers {
public:
    void hear(const LoggedEvent& logged);
    /// Describes an election that hear() has not seen yet, such as "is elected leader, term 2: a
    /// failover from n1".
    std::string election_text(const Names& names, std::uint32_t group, sim::ProcessId server,
                              Term term) const;

private:
    struct Leader {
        sim::ProcessId server;
        Term term;
        sim::ProcessId successor;  ///< zero unless it is handing leadership over
    };

    std::map<std::uint32_t, Leader> leaders_;  ///< the one with the highest term, by group
};

}  // namespace lockstep::harness
