#pragma once

#include "core/base/flat_map.hpp"
#include "scenarios/services/lockstepd/caller.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "scenarios/world/lock_client.hpp"
#include "scenarios/world/service.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace lockstep::services::lockstepd {

/// A client of the HTTP interface, as docs/server/http.md tells users to write one. It retries at
/// other servers, renews in a fiber of its own, and counts each deadline from the sending of a
/// call.
///
/// world::GuestClient does not fit, because it knows no shards and only one grant for each acquire.
class HttpClient final : public world::LockClient {
public:
    HttpClient(sim::Process& process, Scene& scene, world::ClientSlot slot);

    void open() override;
    bool has_session() const override { return open_; }
    world::Acquired acquire(LockId lock, Duration wait_max) override;
    bool may_act(LockId lock) override;
    void release(LockId lock, Duration patience) override;
    void close() override;

    bool on_message(sim::Envelope& message) override { return caller_.on_message(message); }
    void on_timer(sim::TimerId /*timer*/) override { end_overdue(); }
    void on_reset(sim::ProcessId peer) override { caller_.on_reset(peer); }

private:
    struct Held {
        SessionId number;  ///< in events
        FencingToken token;
        std::string session;  ///< empty: the lock has a lease of its own
        LocalTime deadline;
        LocalTime renew_at;
        /// False if a late copy of an earlier call with the same key made the grant. LIN-1 has then
        /// seen no answer with it.
        bool answered = true;
    };
    /// What the client remembers of a lock between acquires.
    struct Past {
        std::uint64_t keys = 0;      ///< how many it has used
        std::optional<Call> last{};  ///< the last acquire, if its key may be used again
        FencingToken stray{};        ///< a renewal or a second call named it during an acquire
        FencingToken used{};         ///< the last grant that the application got
        AskId open{};                ///< the acquire that is under way
    };

    // http_client.cpp
    world::Acquired ask(LockId lock, Duration wait);
    Call new_acquire(LockId lock);
    Answer insist(Call& call, LocalTime until);
    void send_twice(const Call& call);
    Answer look_for_grant(const Call& call, const Answer& lost);
    Duration patience_for(const Call& call, bool first);
    bool begin(const Call& call, const Answer& answer);
    void give_back(LockId lock, FencingToken token);
    void pause(std::int64_t failures = 1);
    void report(LockId lock, const events::Event& event);

    // renewals.cpp
    void open_session();
    void end_session();
    void keep_renewing();
    void renew(LockId lock);
    void renew_session();
    void follow_listing(const Answer& answer);
    LocalTime deadline_of(const Answer& answer) const { return answer.deadline(scene_.settings); }
    LocalTime next_renewal(LocalTime deadline) const;
    void extend(LockId lock, FencingToken token, const Answer& answer);
    std::optional<Held> forget(LockId lock);
    void lose(LockId lock, events::LossReason reason);
    void end_overdue();

    sim::Process& process_;
    Scene& scene_;
    Caller caller_;
    const world::ClientSlot slot_;
    Style style_;
    bool hasty_ = false;  ///< it hangs up early, sends calls twice, and uses keys again
    bool keyed_ = true;   ///< its acquires have an Idempotency-Key
    std::string name_;    ///< its clientId
    std::string key_prefix_;
    bool open_ = false;
    bool renewing_ = false;
    std::string session_;  ///< empty without one
    LocalTime renew_session_at_ = LocalTime::never();
    std::uint64_t openings_ = 0;
    LockId asking_;
    FlatMap<LockId, Held> held_;
    FlatMap<LockId, Past> past_;
    sim::Condition to_renew_;
};

}  // namespace lockstep::services::lockstepd
