#pragma once

#include "scenarios/format/resolve.hpp"

#include <cstdint>

namespace lockstep::raft {
struct Stored;
}

namespace lockstep::scenario {

/// Where the numbers of a run begin, for `cluster.age`. Some bugs show only while a number passes a
/// power of two, and others only afterwards. So each number begins a little below the age.
///
/// A young peer can hide the bug of an old one, and so can an old peer. In most runs, all processes
/// are old. In the others, each life of a process is old by chance.
class Age {
public:
    explicit Age(const Resolved& settings) : seed_(settings.seed), age_(settings.age) {}

    /// How long the machine has been running when this life of its process begins. Zero unless the
    /// age, in milliseconds, is longer than the uptimes that all runs have.
    Duration uptime(NodeId process, std::uint64_t life) const;
    /// For `counters_from` in the settings of the core.
    std::uint64_t counters(NodeId process, std::uint64_t life) const;
    LogIndex first_index() const;
    /// Raises the term of a founder's first log.
    raft::Stored with_term(raft::Stored first) const;

private:
    bool is_old(NodeId process, std::uint64_t life) const;
    std::uint64_t below_age(std::uint64_t stream, std::uint64_t doublings) const;

    std::uint64_t seed_;
    std::uint64_t age_;
};

}  // namespace lockstep::scenario
