#include "properties/facts/worker_ids.hpp"

#include <variant>

namespace lockstep::properties {

const WorkerIds WorkerIds::none;

std::string worker_name(std::string client, sim::ProcessId id) {
    if (sim::worker_slot(id) > 0) client += "." + std::to_string(sim::worker_slot(id));
    return client;
}

void WorkerIds::hear(sim::ProcessId worker, std::uint32_t group, const events::Event& event) {
    constexpr std::uint64_t kept_operations = 1'024;
    if (const auto* opened = std::get_if<events::SessionOpened>(&event))
        if (const auto opener = openings_.extract({opened->client, opened->nonce}))
            sessions_[{opened->client, opened->session, group}] = opener.mapped();
    if (!worker) return;
    const sim::ProcessId client = sim::process_of(worker);
    if (const auto* open = std::get_if<events::OpenSent>(&event))
        openings_[{client, open->nonce}] = worker;
    std::visit(
        [&](const auto& e) {
            if constexpr (requires { e.session; }) sessions_[{client, e.session, group}] = worker;
            if constexpr (requires { e.op; }) {
                operations_[e.op] = worker;
                operations_.erase(e.op - kept_operations);
            }
        },
        event);
}

sim::ProcessId WorkerIds::of(sim::ProcessId client, SessionId session, std::uint32_t group) const {
    auto found = sessions_.find({client, session, group});
    // Not all events name their group.
    if (found == sessions_.end()) found = sessions_.lower_bound({client, session, 0});
    const bool is_known = found != sessions_.end() && std::get<0>(found->first) == client &&
                          std::get<1>(found->first) == session;
    return is_known ? found->second : client;
}

sim::ProcessId WorkerIds::of_operation(sim::ProcessId client, std::uint64_t op) const {
    const auto found = operations_.find(op);
    return found != operations_.end() ? found->second : client;
}

}  // namespace lockstep::properties
