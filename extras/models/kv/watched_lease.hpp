#pragma once

#include "core/base/strong.hpp"
#include "extras/models/kv/client.hpp"
#include "scenarios/world/reporting.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <string>

namespace lockstep::kv {

/// A lock that is a record in a store, as one client sees it. The store never expires the record.
/// Instead, its holder writes it again and again. Other clients read it now and then. If it has not
/// changed for as long as it says, by the clock of the client that reads it, the lock is free.
///
/// A write succeeds only if nobody has changed the record since this client last saw it. Leader
/// election in Kubernetes and the lock client of DynamoDB work like this.
class WatchedLease {
public:
    WatchedLease(sim::Process& process, world::Reporter& reporter, Client& store, LockId lock);

    /// Records have whole seconds, as in client-go. The length is rounded down, and two renewals
    /// within one second of the holder's wall clock look the same.
    void count_whole_seconds() { whole_seconds_ = true; }

    /// Who held the lock when this client last saw the record. Zero: nobody.
    SessionId holder() const { return holder_; }
    /// How long the holder's lease lasts, as the record says.
    Duration length() const { return length_; }
    /// For how long this client has seen the record unchanged.
    Duration unchanged_for() const { return process_.now() - since_; }

    // These calls block until there is an answer, at most until `until`.

    /// Returns false if there was no answer.
    bool read(LocalTime until);

    enum class Written : std::uint8_t {
        Yes,
        No,       ///< somebody had changed the record, and this client has now seen the change
        Unknown,  ///< no answer: the record may have been written or not
    };
    /// Writes the record. With the holder zero, the lock is free for everybody.
    Written write(SessionId holder, Duration length, LocalTime until);
    /// Does the same, and does not wait for the answer.
    void send(SessionId holder, Duration length);

private:
    Transaction writing(SessionId holder, Duration length) const;
    void see(const Result& result);

    sim::Process& process_;
    world::Reporter& reporter_;
    Client& store_;
    const LockId lock_;
    const std::string key_;
    std::uint64_t revision_ = 0;  ///< of the last change that this client has seen
    SessionId holder_;
    Duration length_;
    LocalTime since_;  ///< when this client saw that change
    bool whole_seconds_ = false;
    std::string value_;  ///< as last seen; only with whole seconds
};

}  // namespace lockstep::kv
