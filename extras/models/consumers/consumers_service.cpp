#include "extras/models/consumers/consumers_service.hpp"

#include "extras/models/kv/key_client.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_services.hpp"
#include "scenarios/world/guest_settings.hpp"

namespace lockstep::models {
namespace consumers_model {
namespace {

constexpr world::Setting<bool> stops_in_time{
    "stops_in_time", false,
    "a consumer stops its work when no heartbeat was answered for the session timeout"};
constexpr world::Setting<Duration> max_poll_interval{
    "max_poll_interval", seconds(300),
    "a consumer leaves the group if its worker has not checked a partition for so long; 0s: never"};

class Consumer final : public kv::KeyClient {
public:
    Consumer(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
             Settings session, std::vector<sim::ProcessId> servers,
             const scenario::Resolved& settings)
        : KeyClient(process, reporter, slot, session, std::move(servers), {}),
          longest_work_(max_poll_interval.in(settings)) {}

private:
    Answer ask(const Ask& ask) override {
        polled_ = LocalTime::never();
        const Answer answer = KeyClient::ask(ask);
        polled_ = process().now();
        return answer;
    }
    bool check(const Grant& grant, LocalTime now) const override {
        polled_ = now;
        return KeyClient::check(grant, now);
    }
    void on_refreshed() override {
        KeyClient::on_refreshed();
        const LocalTime now = process().now();
        if (longest_work_ == Duration{} || now < polled_ || now - polled_ < longest_work_) return;
        note("leaves the group, because its worker has not polled within max_poll_interval");
        close_session();
    }

    const Duration longest_work_;
    mutable LocalTime polled_ = LocalTime::never();  ///< never(): the worker waits in poll()
};

class Consumers final : public kv::KeyService {
public:
    using KeyService::KeyService;

    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        auto session = kv::KeyClient::Settings::usual(settings());
        session.habits = kv::thread_habits(settings());
        if (!stops_in_time.in(settings())) session.usable = Duration::max();
        return std::make_unique<Consumer>(process, reporter(), slot, session, servers(),
                                          settings());
    }
};

}  // namespace
}  // namespace consumers_model

std::unique_ptr<world::Service> make_consumers(const scenario::Resolved& settings,
                                               world::Recorder& recorder) {
    using namespace consumers_model;
    return std::make_unique<Consumers>(settings, recorder);
}

world::ServiceFace consumers_face() {
    using namespace consumers_model;
    world::ServiceFace face;
    face.about = "one consumer for each partition, as in Kafka, in place of a lock";
    face.settings = {stops_in_time, kv::renewal_thread, max_poll_interval};
    face.keys = kv::client_keys();
    face.conditions = {
        {"lease.margin", "service_settings.stops_in_time = true",
         [](const scenario::Resolved& settings) { return stops_in_time.in(settings); }}};
    kv::add_consensus(face);
    face.reports_grants = true;
    return face;
}

}  // namespace lockstep::models
