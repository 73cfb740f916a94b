#include "extras/models/chubby/chubby_service.hpp"

#include "extras/models/kv/key_client.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_services.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <algorithm>

namespace lockstep::models {
namespace chubby_model {
namespace {

constexpr world::Setting<Duration> grace{
    "grace", seconds(45), "how long a client tries to save its session after its lease has run out",
    Duration{}, seconds(3600)};
constexpr world::Setting<Duration> lock_delay{
    "lock_delay", Duration{}, "how long nobody gets the locks of a session that has expired",
    Duration{}, seconds(60)};

class Chubby final : public kv::KeyService, public world::GracePeriods {
public:
    using KeyService::KeyService;

    /// A user's own worker has no way to learn that it must stop for a while.
    bool suspends_holds() const override {
        return kv::real_errors.in(settings()) && grace.in(settings()) > Duration{} &&
               settings().workload.worker.empty();
    }

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        auto session = kv::KeyClient::Settings::usual(settings());
        session.habits = kv::thread_habits(settings());
        session.grace = grace.in(settings());
        if (suspends_holds()) session.habits.grace = session.grace;
        if (kv::real_errors.in(settings()))
            session.stream = {.repeat_every = std::max(session.renew_every / 8, milliseconds(1)),
                              .longest_silence = session.timeout};
        return std::make_unique<kv::KeyClient>(process, reporter(), slot, session, servers(),
                                               kv::KeyClient::Rules{lock_delay.in(settings())});
    }
};

}  // namespace
}  // namespace chubby_model

std::unique_ptr<world::Service> make_chubby(const scenario::Resolved& settings,
                                            world::Recorder& recorder) {
    using namespace chubby_model;
    return std::make_unique<Chubby>(settings, recorder);
}

world::ServiceFace chubby_face() {
    using namespace chubby_model;
    world::ServiceFace face;
    face.about = "Google's Chubby: sessions with a grace period, and sequencers";
    face.settings = {grace, lock_delay, kv::renewal_thread, kv::real_errors};
    face.keys = kv::client_keys();
    face.aliases = {{"lease.lock_delay", lock_delay.name}};
    kv::add_consensus(face);
    face.reports_grants = true;
    face.has_sessions = true;
    face.recovery = [](const scenario::Resolved& settings) { return lock_delay.in(settings); };
    return face;
}

}  // namespace lockstep::models
