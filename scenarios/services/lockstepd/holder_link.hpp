#pragma once

#include "core/holder/calls.hpp"
#include "core/holder/terms.hpp"
#include "scenarios/services/lockstepd/calls.hpp"
#include "scenarios/services/lockstepd/messages.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/process.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace lockstep::services::lockstepd {

/// The scenario's settings, as a user would give them to a real client.
holder::Terms terms_for(const sim::Process& process, const Scene& scene, std::string key);

/// Carries the calls of a holder::Machine over the simulated network.
class HolderLink {
public:
    class Owner {
    public:
        virtual ~Owner() = default;
        /// After each step of the machine, and before its calls are sent.
        virtual void on_step() = 0;
        /// Must set the ask of an acquire that has none, because its key is new.
        virtual void on_call(Call& call) = 0;
    };

    HolderLink(sim::Process& process, Scene& scene, std::string client, holder::Machine& machine,
               Owner& owner);

    /// Does what is due. Call it after each other step of the machine, and at wake_at().
    void advance();
    LocalTime wake_at() const;
    /// Returns false if the response is for somebody else.
    bool on_response(const HttpResponse& response);
    void on_reset(sim::ProcessId peer);
    /// The lease that the last answer has confirmed counts from this time.
    sim::SimTime lease_since() const { return lease_since_; }

    holder::Effects effects;

private:
    struct Connection {
        holder::Call call;
        Verb verb;
        sim::ProcessId server;
        LocalTime timeout;
        sim::SimTime sent;
    };

    void send(const holder::Call& call);
    holder::Answer read(const Connection& connection, const HttpResponse& response,
                        const Answer& meant);
    void finish(node::CallId id, const holder::Answer& answer);
    void carry_out();

    sim::Process& process_;
    Scene& scene_;
    const std::string client_;
    holder::Machine& machine_;
    Owner& owner_;
    const std::size_t first_server_;
    /// Whose code writes and reads HTTP. Without one, the simulator's own code does.
    std::optional<Version> version_;
    std::map<node::CallId, Connection> connections_;
    std::map<std::string, std::pair<std::string, AskId>> asks_;  ///< the latest key of each lock
    sim::SimTime lease_since_;
};

}  // namespace lockstep::services::lockstepd
