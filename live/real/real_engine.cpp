#include "live/real/real_engine.hpp"

#include "live/clock.hpp"
#include "live/real/driver.hpp"
#include "live/real/proxy.hpp"
#include "live/real/server.hpp"
#include "live/real/shell.hpp"
#include "live/real/wrong_clock.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

namespace lockstep::adapter {
namespace {

class RealEngine final : public Engine {
public:
    RealEngine(const Setup& setup, std::filesystem::path folder, const std::filesystem::path& log)
        : setup_(setup),
          folder_(std::move(folder)),
          transcript_(log, live::now_ns),
          place_{setup.server_program, {}} {
        std::filesystem::create_directories(folder_ / "shared");
        for (std::size_t i = 0; i < setup.servers(); ++i) {
            const std::string name =
                setup.servers() == 1 ? "server" : live::node_name(*setup.server, i);
            live::Node node{loopback_host, {}, folder_ / name};
            std::filesystem::create_directories(node.folder);
            for (std::uint16_t& port : node.ports)
                port = reserved_.emplace_back(reserve_port()).number;
            ports_.push_back(node.ports.front());
            place_.nodes.push_back(node);
            servers_.emplace_back(setup, name, transcript_);
        }
    }

    Time now() const override { return live::now_ns(); }
    Transcript& transcript() override { return transcript_; }

    std::vector<Heard> wait_until(Time time) override {
        Poller poller;
        for (const Server& server : servers_) server.watch(poller);
        for (const auto& [server, prober] : leader_probes_) prober.watch(poller);
        for (const RealClient& client : clients_) {
            client.proxy->watch(poller);
            client.driver->watch(poller);
        }
        poller.wait({std::max<Time>(0, time - now())});
        start_due_servers();
        for (std::size_t i = 0; i < servers_.size(); ++i) {
            servers_[i].pump();
            for (const RealClient& client : clients_)
                client.proxy->set_down(i, !servers_[i].is_started());
        }
        std::vector<Heard> heard;
        for (const RealClient& client : clients_) {
            client.proxy->pump(poller);
            for (Message& message : client.driver->receive(poller))
                heard.push_back({client.number, std::move(message)});
        }
        return heard;
    }

    Machine start_client(std::size_t client, const Role& role) override {
        auto proxy = std::make_unique<Proxy>(
            ports_, setup_.teamwork() == Teamwork::Failover ? live::first_sentinel : ports_.size());
        std::vector<live::Node> entrances;
        entrances.reserve(ports_.size());
        for (std::size_t i = 0; i < ports_.size(); ++i)
            entrances.push_back({loopback_host, {proxy->port(i)}});
        DriverOptions options{setup_.command,
                              environment_of(setup_, role, entrances, folder_ / "shared"),
                              folder_ / client_name(client)};
        std::filesystem::create_directories(options.folder);
        if (role.clock_ahead)
            for (std::string& entry : wrong_clock_variables(*role.clock_ahead, options.folder))
                options.environment.variables.push_back(std::move(entry));
        clients_.push_back({client, std::move(proxy),
                            setup_.is_wrapper ? start_wrapper(options) : start_adapter(options)});
        return {*clients_.back().driver, *clients_.back().proxy};
    }

    bool is_bypassed() const override {
        std::set<std::string> suspects;
        for (const RealClient& client : clients_)
            if (auto sockets = tcp_sockets_of(client.driver->processes());
                sockets.size() > client.proxy->connections())
                suspects.merge(sockets);
        return !suspects.empty() && is_connected_to(ports_, suspects);
    }

    void start_servers() override {
        for (std::size_t i = 0; i < servers_.size(); ++i) signal_server(i, Signal::Kill);
        started_ = 0;
        start_due_servers();
    }

    bool are_servers_ready() const override {
        return std::ranges::all_of(servers_, &Server::is_ready);
    }

    void signal_server(std::size_t server, Signal signal) override {
        servers_.at(server).signal(signal);
        // The port of a user's server is not reserved, so another test may take it meanwhile.
        if (signal == Signal::Kill) ports_[server] = place_.nodes[server].ports.front();
    }

    std::optional<std::size_t> leader() override {
        for (std::size_t i = 0; i < servers_.size(); ++i)
            if (servers_[i].is_running())
                leader_probes_.try_emplace(i, ports_[i], setup_.server->leads);
        for (auto& [server, prober] : leader_probes_) {
            if (!prober.is_answered()) continue;
            const std::size_t found = server;
            leader_probes_.clear();
            return found;
        }
        return std::nullopt;
    }

    std::string version() const override {
        return servers_.empty() ? "" : servers_.front().version();
    }

private:
    struct RealClient {
        std::size_t number;
        std::unique_ptr<Proxy> proxy;
        std::unique_ptr<RealDriver> driver;
    };

    void start_due_servers() {
        for (; started_ < servers_.size(); ++started_) {
            // Sentinels would replace a primary that starts late.
            if (setup_.teamwork() == Teamwork::Failover && started_ > 0 &&
                !servers_[std::min(started_, live::first_sentinel) - 1].is_ready())
                return;
            place_.self = started_;
            if (setup_.server != nullptr)
                servers_[started_].start(setup_.server->steps(place_));
            else
                start_users_server();
        }
    }

    void start_users_server() {
        // A server without SO_REUSEADDR can use neither a reserved port nor its former one.
        ports_.front() = reserve_port().number;
        const auto filled = [&](const std::string& command) {
            return filled_in(command, {{"host", loopback_host},
                                       {"port", std::to_string(ports_.front())},
                                       {"dir", place_.node().folder.string()}});
        };
        servers_.front().start({{in_shell(filled(setup_.server_command)), ports_.front()}},
                               filled(setup_.server_ready));
    }

    const Setup& setup_;
    const std::filesystem::path folder_;
    Transcript transcript_;
    std::vector<Port> reserved_;  ///< so that nobody takes the ports during a restart
    live::ServerPlace place_;
    std::vector<std::uint16_t> ports_;  ///< at which each server listens now
    std::deque<Server> servers_;
    std::size_t started_ = SIZE_MAX;  ///< the servers from this position on wait for their start
    std::map<std::size_t, Prober> leader_probes_;
    std::vector<RealClient> clients_;
};

}  // namespace

std::unique_ptr<Engine> make_real_engine(const Setup& setup, const std::filesystem::path& folder,
                                         const std::filesystem::path& log) {
    return std::make_unique<RealEngine>(setup, folder, log);
}

}  // namespace lockstep::adapter
