#pragma once

#include "extras/models/kv/lock_record.hpp"
#include "extras/models/kv/session_client.hpp"

#include <map>
#include <vector>

namespace lockstep::kv {

/// The base class for clients of a lock that is one key, which a session can hold. A client tries
/// to create the key. If another session has it, the client waits for a change, and tries again.
/// The revision that created the key is the fencing token.
class KeyClient : public SessionClient {
public:
    struct Rules {
        /// How long nobody gets the locks of a session that has ended without releasing them.
        Duration lock_delay = {};
        /// How long a client waits during a lock-delay before it tries again.
        Duration retry = seconds(1);
        /// A client that hears of a change waits for a random time up to this before it tries.
        /// Without it, all waiters try at once.
        Duration spread = {};
        /// How long a client waits for a notice of a change. Then it looks again.
        Duration longest_wait = Duration::max();
    };

    KeyClient(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
              Settings settings, std::vector<sim::ProcessId> servers, Rules rules)
        : SessionClient(process, reporter, slot, settings, std::move(servers)), rules_(rules) {}

protected:
    Answer ask(const Ask& ask) override;
    bool give_up(LockId lock, SessionId session, const Grant&, Duration patience) override;
    void abandon(LockId, SessionId, const Grant&) override { close_session(); }
    void on_refreshed() override;

private:
    bool remove(LockId lock, SessionId session, LocalTime until);

    const Rules rules_;
    std::map<LockId, SessionId> taken_;  ///< locks that this client has got and not released
};

}  // namespace lockstep::kv
