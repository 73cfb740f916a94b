#pragma once

#include "extras/models/etcd/library_scene.hpp"
#include "extras/models/kv/client.hpp"

namespace lockstep::models::etcd_model {

/// Deletes a holder's key, or restores a backup, if the settings say so. It borrows the first life
/// of the first client's process.
class Operator {
public:
    Operator(sim::Process& process, LibraryScene& scene, world::ClientSlot slot)
        : process_(process), scene_(scene), store_(process, slot, scene.servers, seconds(5)) {}

    /// A second call does nothing.
    void begin();
    bool on_message(sim::Envelope& message) { return store_.on_message(message); }

private:
    void sleep_until(Duration time);
    kv::Result call(kv::Operation operation);
    void delete_key(Duration at);
    void restore(Duration at);

    sim::Process& process_;
    LibraryScene& scene_;
    kv::Client store_;
    bool has_begun_ = false;
};

}  // namespace lockstep::models::etcd_model
