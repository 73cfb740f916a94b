#pragma once

#include "core/etcd/translator.hpp"
#include "core/holder/calls.hpp"
#include "extras/models/etcd/api.hpp"
#include "extras/models/etcd/library_scene.hpp"
#include "extras/models/kv/messages.hpp"
#include "sim/process.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace lockstep::models::etcd_model {

/// Drives a holder::Machine and its etcd::Translator on the simulated network. With
/// run.wire_codec, each request and response passes through its text.
class TranslatorLink {
public:
    class Owner {
    public:
        virtual ~Owner() = default;
        /// After each step of the machine, and before its calls begin.
        virtual void on_step() = 0;
        /// Returns what the store gets as the value of this key in a queue.
        virtual std::string value_for(const etcd::Put& creation) = 0;
        virtual void on_renewed(etcd::LeaseId lease) = 0;
    };

    /// The ids of its requests begin above `first_id`.
    TranslatorLink(sim::Process& process, LibraryScene& scene, holder::Machine& machine,
                   Owner& owner, std::uint64_t first_id);

    /// Does what is due. Call it after each other step of the machine, and at wake_at().
    void advance();
    LocalTime wake_at() const;
    /// Returns false if the message is for somebody else.
    bool on_message(const sim::Envelope& message);
    void on_reset(sim::ProcessId peer);
    /// The servers count the session's lease from this time, or from a later one.
    sim::SimTime lease_began() const { return std::max(renewed_, scene_.led_since); }

    bool is_deleting() const;

    holder::Effects effects;

private:
    struct Open {
        etcd::Request request;
        GatewayCall call;
        sim::ProcessId server;
        sim::SimTime sent;
        bool lacks_login = false;
    };

    struct Granted {
        sim::SimTime sent;
        Duration ttl;
    };

    void carry_out();
    void on_session(etcd::LeaseId lease, Duration relied_on);
    void send(etcd::Sending sending);
    etcd::Response read(const Open& open, const kv::Reply& reply);
    void deliver(std::uint64_t id, const Open& open, etcd::Response response);

    sim::Process& process_;
    LibraryScene& scene_;
    holder::Machine& machine_;
    Owner& owner_;
    const std::uint64_t first_id_;
    const std::size_t first_server_;
    const Duration login_lasts_;
    etcd::Translator translator_;
    std::map<std::uint64_t, Open> open_;        ///< by the id in the messages
    std::map<etcd::LeaseId, Granted> granted_;  ///< since the last session began
    sim::SimTime renewed_;
};

}  // namespace lockstep::models::etcd_model
