#pragma once

#include "core/base/state_reader.hpp"
#include "core/raft/types.hpp"

#include <vector>

namespace lockstep::raft {

/// Holds back each message until the data that it relies on is durable on the disk.
class Outbox {
public:
    /// Holds a message back until the disk request `needed` is done. A newer reply to the same peer
    /// replaces an older one that is no longer useful. So replies do not pile up while the disk
    /// hangs.
    void hold(PersistId needed, Send send);
    /// Moves the messages that needed `durable` or an earlier request to `out`, in the order in
    /// which they were held back.
    void release(PersistId durable, std::vector<Send>& out);
    /// Drops requests for votes. They are of no use after the candidacy.
    void drop_vote_requests();

private:
    friend StateReader;

    struct Held {
        PersistId needed;
        Send send;
    };
    std::vector<Held> held_;
};

}  // namespace lockstep::raft
