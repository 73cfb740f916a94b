#pragma once

#include "scenarios/services/lockstepd/calls.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

namespace lockstep::services::lockstepd {

/// Sends HTTP calls to any server. It mostly stays with a server that answers, and now and then
/// tries another, as a load balancer would.
class Caller {
public:
    struct Posted {
        sim::ProcessId server;
        node::CallId id;
    };

    Caller(sim::Process& process, Scene& scene) : process_(process), scene_(scene) {}

    /// Blocks until the answer comes. Hangs up after `patience`.
    Answer call(const Call& call, Duration patience);
    Answer call(const Call& call, Text text, Duration patience);
    /// Does not wait for the answer. An acquire goes to a random server.
    Posted post(const Call& call);
    Posted post(const Call& call, Text text);
    /// Like `post`, but `answered` gets the answer if one comes. It must not block.
    void post(const Call& call, std::function<void(const Answer&)> answered);
    void hang_up(Posted call);

    /// Returns false if the message is for somebody else.
    bool on_message(sim::Envelope& message);
    void on_reset(sim::ProcessId peer);

private:
    struct Pending {
        sim::ProcessId server;
        Verb verb;
        std::optional<Answer> answer{};
    };

    struct Awaited {
        Verb verb;
        std::function<void(const Answer&)> answered;
    };

    Text write(const Call& call);
    sim::ProcessId any_server();
    void learn(sim::ProcessId server, const Answer& answer);

    sim::Process& process_;
    Scene& scene_;
    std::map<node::CallId, Pending> pending_;
    std::map<node::CallId, Awaited> awaited_;
    sim::Condition answered_;
    sim::ProcessId home_;
    bool home_works_ = false;
    LocalTime stays_until_{INT64_MIN};  ///< until then, all calls go to `home_`
};

}  // namespace lockstep::services::lockstepd
