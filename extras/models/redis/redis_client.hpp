#pragma once

#include "extras/models/kv/client.hpp"
#include "scenarios/world/guest_client.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <vector>

namespace lockstep::models {

/// The settings of the client, for the service's face.
std::vector<world::SettingFace> redis_client_settings(bool with_replicas);
std::vector<world::KeyCondition> redis_client_conditions();

/// Returns the lock and the session that a record stands for.
std::pair<LockId, SessionId> redis_holder(const kv::Item& item);

/// A client of a lock in Redis (redis_service.hpp).
class RedisClient final : public world::GuestClient {
public:
    RedisClient(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
                const scenario::Resolved& settings, const std::vector<sim::ProcessId>& servers);

    bool on_message(sim::Envelope& message) override { return redis_.on_message(message); }

protected:
    void connect() override;
    Answer ask(const Ask& ask) override;
    std::optional<LocalTime> renew(LockId lock, SessionId session, const Grant& grant) override;
    bool give_up(LockId lock, SessionId session, const Grant& grant, Duration patience) override;
    void abandon(LockId lock, SessionId session, const Grant& grant) override;

private:
    LocalTime deadline_of(LocalTime sent) const;
    bool refreshed(LockId lock, SessionId session);
    kv::Transaction removal(LockId lock, SessionId session) const;

    const scenario::Resolved& settings_;
    const Duration usable_;       ///< how long a client relies on a lock after it sent its request
    const std::uint32_t wanted_;  ///< number of replicas that must have each change
    const bool careful_;
    kv::Client redis_;
};

}  // namespace lockstep::models
