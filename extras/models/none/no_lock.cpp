#include "extras/models/none/no_lock.hpp"

#include "scenarios/world/guest_client.hpp"
#include "scenarios/world/guest_service.hpp"

namespace lockstep::models {
namespace no_lock_model {
namespace {

class Client final : public world::GuestClient {
public:
    using GuestClient::GuestClient;
    bool on_message(sim::Envelope&) override { return false; }

protected:
    Answer ask(const Ask&) override { return granted(LocalTime::never()); }
    bool give_up(LockId, SessionId, const Grant&, Duration) override { return true; }
};

class IdleServer final : public sim::Program {
public:
    void start(sim::Process&) override {}
    void on_message(sim::Process&, sim::Envelope&) override {}
    void on_timer(sim::Process&, sim::TimerId) override {}
};

class NoLock final : public world::GuestService {
public:
    using GuestService::GuestService;

    std::unique_ptr<sim::Program> make_server(sim::Process&, std::size_t) override {
        return std::make_unique<IdleServer>();
    }
    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<Client>(process, reporter(), slot);
    }
};

}  // namespace
}  // namespace no_lock_model

std::unique_ptr<world::Service> make_no_lock(const scenario::Resolved& settings,
                                             world::Recorder& recorder) {
    using namespace no_lock_model;
    return std::make_unique<NoLock>(settings, recorder);
}

world::ServiceFace no_lock_face() {
    using namespace no_lock_model;
    world::ServiceFace face;
    face.about = "no lock: everybody works at the same time, and the resource must sort it out";
    face.gives_tokens = false;
    face.excludes = false;
    face.keys = {"lease.drift_bound"};
    return face;
}

}  // namespace lockstep::models
