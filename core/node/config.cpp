#include "core/node/config.hpp"

#include "core/base/assert.hpp"
#include "core/node/ask.hpp"
#include "core/server/server.hpp"

#include <utility>

namespace lockstep::node {

server::Config default_server_config() {
    server::Config config;
    config.limits.sessions = 250'000;
    config.limits.locks_per_session = 2'000;  // with its waits
    // No client of a node repeats an Open command, so ended sessions need not be remembered.
    config.limits.ended_nonces = 1;
    config.snapshot_every = 10'000;
    config.text_bytes = std::uint64_t{64} << 20;
    return config;
}

// The quiet time is the delay of a lock that no caller can name. So it is replicated. QuietTime
// keeps new leaders from beginning it again.
raft::Stored restored_state(raft::Membership members, LogIndex first, Duration quiet) {
    if (quiet.ns <= 0) return server::first_state(std::move(members), first);
    lock::Table table = lock::Table::after(first);
    lock::Outcome outcome;
    const lock::Order take{.name = blob_of(quiet_lock), .ttl = quiet};
    table.apply(take, first.next(), outcome);
    table.apply(lock::Expire{outcome.opened, Term(1), quiet}, first.next().next(), Term(1),
                outcome);
    LOCKSTEP_ASSERT(table.delayed(table.number_of(quiet_lock)), "quiet={}", quiet.ns);

    raft::Stored stored = server::first_state(std::move(members), table.applied());
    Writer state;
    table.encode(state);
    stored.snapshot.state = Blob::copy_of(state.bytes());
    stored.snapshot.state_hash = table.state_hash();
    return stored;
}

}  // namespace lockstep::node
