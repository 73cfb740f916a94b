#include "extras/real/live/real/real_engine.hpp"

#include "core/base/assert.hpp"
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/engine/common/private_files.hpp"
#include "extras/real/engine/drivers/driver.hpp"
#include "extras/real/engine/drivers/server_group.hpp"
#include "extras/real/live/real/proxy.hpp"
#include "extras/real/live/real/real_host.hpp"
#include "extras/real/live/real/wrong_clock.hpp"

#include <algorithm>
#include <deque>
#include <utility>

namespace lockstep::real::live {
namespace {

class RealEngine final : public HostedEngine {
public:
    RealEngine(const Setup& setup, std::filesystem::path folder, const std::filesystem::path& log,
               std::size_t own_clients)
        : setup_(setup),
          folder_(std::move(folder)),
          network_(own_clients == 0 ? 0 : machine_of({false, own_clients})),
          transcript_(private_file(log), setup.secrets(), now_ns),
          // A server without SO_REUSEADDR can use neither a reserved port nor its former one.
          servers_(setup, transcript_, [] { return reserve_port().number; }) {
        std::filesystem::create_directories(folder_ / "shared");
        // PostgreSQL gives its shared memory back only if it may end by itself.
        const bool ends_gently =
            setup.server != nullptr && setup.server->expiry == Expiry::Connection;
        for (std::size_t i = 0; i < setup.servers(); ++i) {
            const std::size_t machine = machine_of({true, i});
            Node node{network_.address(machine), {}, folder_ / server_name(setup, i)};
            for (std::uint16_t& port : node.ports)
                port = reserved_.emplace_back(reserve_port()).number;
            servers_.add(node, hosts_.emplace_back(network_, machine, ends_gently));
        }
    }

    Time now() const override { return now_ns(); }
    Transcript& transcript() override { return transcript_; }

    std::vector<Heard> wait_until(Time time) override {
        Poller poller;
        for (const RealHost& host : hosts_) host.watch(poller);
        for (const RealClient& client : clients_) {
            client.proxy->watch(poller);
            client.host->watch(poller);
        }
        poller.wait({std::max<Time>(0, time - now())});
        network_.check();
        servers_.pump();
        std::vector<Heard> heard;
        for (const RealClient& client : clients_) {
            for (std::size_t i = 0; i < setup_.servers(); ++i)
                client.proxy->set_down(i, !servers_.at(i).is_started());
            client.proxy->pump(poller);
            for (Message& message : client.driver->receive())
                heard.push_back({client.number, std::move(message)});
        }
        return heard;
    }

    Machine start_client(std::size_t client, const Role& role) override {
        LOCKSTEP_ASSERT(network_.is_shared(), "a proxy reaches only 127.0.0.1");
        auto proxy = std::make_unique<Proxy>(
            servers_.ports(),
            setup_.teamwork() == Teamwork::Failover ? first_sentinel : setup_.servers());
        std::vector<Node> entrances;
        entrances.reserve(setup_.servers());
        for (std::size_t i = 0; i < setup_.servers(); ++i)
            entrances.push_back({loopback_host, {proxy->port(i)}});
        const std::filesystem::path folder = folder_ / client_name(client);
        DriverOptions options{setup_.command_of(client, role.first_command),
                              environment_of(setup_, role, entrances, folder_ / "shared"), folder,
                              folder};
        std::filesystem::create_directories(folder);
        if (role.clock_ahead)
            for (std::string& entry : wrong_clock_variables(*role.clock_ahead, folder))
                options.environment.variables.push_back(std::move(entry));
        auto host = std::make_unique<RealHost>(network_, 0);
        auto driver = setup_.is_wrapper ? make_wrapper_driver(*host) : make_adapter_driver(*host);
        driver->start(options);
        clients_.push_back({client, std::move(proxy), std::move(host), std::move(driver)});
        return {*clients_.back().driver, *clients_.back().proxy};
    }

    bool is_bypassed() const override {
        std::set<std::string> suspects;
        for (const RealClient& client : clients_)
            if (auto sockets = tcp_sockets_of(client.host->processes());
                sockets.size() > client.proxy->connections())
                suspects.merge(sockets);
        return !suspects.empty() && is_connected_to(servers_.ports(), suspects);
    }

    void start_servers() override { servers_.start_all(); }
    bool are_servers_ready() const override { return servers_.are_ready(); }
    void signal_server(std::size_t server, Signal signal) override {
        servers_.signal(server, signal);
    }
    std::optional<std::size_t> leader() override { return servers_.leader(); }
    std::string version() const override { return servers_.version(); }

    ServerGroup& servers() override { return servers_; }
    std::filesystem::path seen_folder() const override { return folder_; }
    bool shares_clock() const override { return true; }
    Host& add_own_host(std::optional<std::size_t> client) override {
        return hosts_.emplace_back(network_, client ? machine_of({false, *client}) : 0);
    }
    void set_links(const Party& party, bool is_cut, Duration delay) override {
        network_.set_links(machine_of(party), is_cut, delay);
    }

private:
    std::size_t machine_of(const Party& party) const {
        return 1 + (party.is_server ? 0 : setup_.servers()) + party.number;
    }

    struct RealClient {
        std::size_t number;
        std::unique_ptr<Proxy> proxy;
        std::unique_ptr<RealHost> host;
        std::unique_ptr<HostedDriver> driver;
    };

    const Setup& setup_;
    const std::filesystem::path folder_;
    Network network_;
    Transcript transcript_;
    std::vector<Port> reserved_;  ///< so that nobody takes the ports during a restart
    std::deque<RealHost> hosts_;  ///< of the servers and of add_own_host()
    ServerGroup servers_;
    std::vector<RealClient> clients_;
};

}  // namespace

std::unique_ptr<HostedEngine> make_real_engine(const Setup& setup,
                                               const std::filesystem::path& folder,
                                               const std::filesystem::path& log,
                                               std::size_t own_clients) {
    return std::make_unique<RealEngine>(setup, folder, log, own_clients);
}

}  // namespace lockstep::real::live
