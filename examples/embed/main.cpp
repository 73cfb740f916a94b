#include "core/client/client.hpp"
#include "core/server/server.hpp"

#include <cstdint>
#include <iostream>
#include <random>
#include <utility>

using namespace lockstep;  // NOLINT(google-build-using-namespace)

int main() {
    const NodeId server_id(1);
    const NodeId client_id(2);
    LocalTime now{};

    // Each start needs new seeds, or a restarted client would get its former session.
    std::random_device device;
    std::uniform_int_distribution<std::uint64_t> seed;

    server::Config cluster;
    cluster.raft.self = server_id;
    cluster.raft.members = {server_id};
    const auto voters = raft::Membership::of_voters(cluster.raft.members);
    server::Effects from_server;
    server::Server service(cluster, server::first_state(voters), Prng(seed(device)), now,
                           from_server);

    client::Config config;
    config.self = client_id;
    config.servers = {server_id};
    client::Effects from_client;
    client::Client worker(config, Prng(seed(device)));
    worker.open(now, from_client);

    for (; now < LocalTime{} + seconds(10); now = now + milliseconds(1)) {
        const auto server_effects = std::exchange(from_server, {});
        const auto client_effects = std::exchange(from_client, {});
        // A real driver writes and syncs each record before it confirms the record.
        for (const auto& record : server_effects.persist)
            service.step(server::Persisted{record.id}, now, from_server);
        for (const auto& sent : server_effects.replies)
            worker.step(client::Receive{server_id, sent.reply}, now, from_client);
        for (const auto& sent : client_effects.send)
            service.step(server::ClientRequest{client_id, sent.request}, now, from_server);
        for (const auto& notice : client_effects.notices) {
            if (std::holds_alternative<client::SessionReady>(notice))
                worker.acquire(LockId(1), Duration::max(), now, from_client);
            const auto* done = std::get_if<client::AcquireDone>(&notice);
            if (done != nullptr && done->outcome == events::AcquireOutcome::Granted) {
                std::cout << "granted, token " << done->token.value << '\n';
                return 0;
            }
        }
        service.step(server::Tick{}, now, from_server);
        worker.step(client::Tick{}, now, from_client);
    }
    return 1;
}
