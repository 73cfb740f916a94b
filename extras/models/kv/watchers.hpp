#pragma once

#include "extras/models/kv/messages.hpp"
#include "sim/process.hpp"

#include <map>
#include <string>
#include <vector>

namespace lockstep::kv {

/// The clients that a server must notify of changes (Watch). They are lost when the server
/// restarts.
class Watchers {
public:
    /// Sends the notice at once if a record has changed since the revision that the client knows.
    void add(sim::Process& process, sim::ProcessId client, const Watch& watch, const Table& table);
    void tell(sim::Process& process, const Change& change);

private:
    struct Watcher {
        sim::ProcessId client;
        Watch watch;
    };

    std::vector<Watcher> all_;
    /// The last revision at which each key was removed, for watches that come late.
    std::map<std::string, std::uint64_t> removed_;
    /// Removals up to this revision are forgotten, so an older watch is notified at once.
    std::uint64_t forgotten_ = 0;
};

}  // namespace lockstep::kv
