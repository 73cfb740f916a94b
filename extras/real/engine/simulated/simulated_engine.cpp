#include "extras/real/engine/simulated/simulated_engine.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/common/private_files.hpp"
#include "extras/real/engine/drivers/driver.hpp"
#include "extras/real/engine/drivers/server_group.hpp"
#include "extras/real/engine/simulated/guest_environment.hpp"
#include "extras/real/engine/simulated/prepared_files.hpp"
#include "extras/real/engine/simulated/simulated_host.hpp"
#include "extras/real/engine/simulated/simulated_line.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <span>
#include <sys/stat.h>
#include <utility>

namespace lockstep::real {
namespace {

/// The last number of the address of the prober, of the first server and of the first client.
constexpr std::size_t prober_place = 2;
constexpr std::size_t first_server_place = 11;
constexpr std::size_t first_client_place = 101;
constexpr std::size_t store_place = 250;

constexpr std::uint16_t port_of_users_server = 8080;
constexpr const char* cache_mark = "filled-caches";

std::string address_at(std::size_t place) {
    return fmt::format("127.0.{}.{}", place / 256, place % 256);
}

/// No service's usual port, so a client that ignores LOCK_PORT fails as with real servers.
std::array<std::uint16_t, 3> ports_of(std::size_t server) {
    const auto port = [&](std::size_t i) {
        return static_cast<std::uint16_t>(20'110 + 10 * server + i);
    };
    return {port(0), port(1), port(2)};
}

std::filesystem::path seen_folder_of(const std::string& name) {
    return std::filesystem::path(sandbox::guest_folder) / name;
}

std::span<const Setup> services_of(const Setup& setup) {
    return setup.parts.empty() ? std::span(&setup, 1) : std::span(setup.parts);
}

class SandboxEngine final : public SimulatedEngine {
public:
    SandboxEngine(const Setup& setup, const Simulation& simulation)
        : setup_(setup),
          folder_(std::filesystem::absolute(simulation.folder)),
          world_(
              sandbox::make_world({simulation.seed, folder_, simulation.trace,
                                   simulation.has_equal_clocks, simulation.longest_computation})),
          transcript_(private_file(simulation.log), setup.secrets(),
                      [this] { return world_->now(); }),
          prober_(setup.servers()) {
        std::filesystem::create_directories(folder_ / "shared");
        for (const Setup& service : services_of(setup)) {
            ServerGroup& group = groups_.emplace_back(service, transcript_);
            for (std::size_t i = 0; i < service.servers(); ++i) add_server(service, group, i);
        }
        const sandbox::NodeId next = world_->add_node({"prober", address_at(prober_place), true});
        LOCKSTEP_ASSERT(next == prober_, "{} nodes for {} servers", next, prober_);
    }

    ~SandboxEngine() override {
        if (setup_.store.empty() || world_->outputs().empty()) return;
        std::error_code ignored;
        std::filesystem::create_directories(setup_.store / cache_mark, ignored);
    }

    /// The world stands still between two waits. But verdicts ask whether a check began after a
    /// grant, so no two readings may be equal.
    Time now() const override { return last_reading_ = std::max(world_->now(), last_reading_ + 1); }
    Transcript& transcript() override { return transcript_; }
    sandbox::World& world() override { return *world_; }

    std::vector<Heard> wait_until(Time time) override try {
        // A wrapper is ready without any process, so the world would not wake us for that.
        if (!std::exchange(has_new_client_, false)) world_->run_until(time);
        for (ServerGroup& group : groups_) group.pump();
        std::vector<Heard> heard;
        for (auto& [number, client] : clients_)
            if (client.driver)
                for (Message& message : client.driver->receive())
                    heard.push_back({number, std::move(message)});
        return heard;
    } catch (const sandbox::Failure& failure) {
        throw Refusal(failure.what());
    }

    Machine start_client(std::size_t number, const Role& role) override try {
        GuestClient& client = client_of(number);
        client.host.clear();
        const Duration ahead = role.clock_ahead.value_or(Duration{});
        if (ahead != client.clock_ahead)
            world_->step_wall_clock(client.host.node(), ahead - client.clock_ahead);
        client.clock_ahead = ahead;
        if (!client.driver)
            client.driver = setup_.is_wrapper ? make_wrapper_driver(client.host)
                                              : make_adapter_driver(client.host);
        client.driver->start({setup_.command_of(number, role.first_command),
                              environment_of(setup_, role, nodes_, seen_folder_of("shared")),
                              folder_ / client_name(number), seen_folder_of(client_name(number))});
        has_new_client_ = true;
        return {*client.driver, client.line};
    } catch (const sandbox::Failure& failure) {
        throw Refusal(failure.what());
    }

    /// All connections of a client begin at its node.
    bool is_bypassed() const override { return false; }

    void start_servers() override {
        for (ServerGroup& group : groups_) group.start_all();
    }
    bool are_servers_ready() const override {
        return std::ranges::all_of(groups_, &ServerGroup::are_ready);
    }
    void signal_server(std::size_t server, Signal signal) override {
        places_.at(server).group->signal(places_[server].number, signal);
    }
    std::optional<std::size_t> leader() override { return servers().leader(); }
    std::string version() const override {
        std::vector<std::string> versions;
        for (const ServerGroup& group : groups_)
            if (!group.version().empty()) versions.push_back(group.version());
        return joined(versions);
    }
    void restart_server(std::size_t server) override {
        places_.at(server).group->restart(places_[server].number);
    }
    bool is_server_ready(std::size_t server) const override {
        return places_.at(server).group->at(places_[server].number).is_ready();
    }

    const std::vector<Node>& server_nodes() const override { return nodes_; }
    std::string name_of(sandbox::NodeId node) const override {
        return names_.contains(node) ? names_.at(node) : "";
    }
    sandbox::NodeId server_node(std::size_t server) const override {
        return server_hosts_.at(server).node();
    }
    sandbox::NodeId client_node(std::size_t client) override {
        return client_of(client).host.node();
    }
    sandbox::Tap& line_tap(std::size_t client) override { return client_of(client).line.tap(); }

    ServerGroup& servers() override { return groups_.front(); }
    ServerGroup& servers_of(std::size_t part) override { return groups_.at(part); }
    const std::filesystem::path& folder() const override { return folder_; }
    std::filesystem::path seen_folder() const override { return sandbox::guest_folder; }
    bool shares_clock() const override { return false; }

    Host& add_own_host(std::optional<std::size_t> client) override {
        const std::string address = address_at(client ? first_client_place + *client : store_place);
        const sandbox::NodeId node =
            client ? client_node(*client) : world_->add_node({"store", address});
        return own_hosts_.emplace_back(
            *world_, SimulatedHost::Options{
                         node, address, prober_,
                         servers_environment(posix::own_program(), seen_folder()), seen_folder()});
    }

    void set_links(const Party& party, bool is_cut, Duration delay) override {
        const sandbox::NodeId node =
            party.is_server ? server_node(party.number) : client_node(party.number);
        for (const auto* hosts : {&server_hosts_, &own_hosts_})
            for (const SimulatedHost& other : *hosts) {
                if (other.node() == node) continue;
                world_->set_link(node, other.node(), {.is_cut = is_cut, .delay = delay});
                world_->set_link(other.node(), node, {.is_cut = is_cut, .delay = delay});
            }
    }

private:
    struct GuestClient {
        GuestClient(sandbox::World& world, const SimulatedHost::Options& options,
                    std::size_t servers)
            : host(world, options), line(world, options.node, servers) {}

        SimulatedHost host;
        SimulatedLine line;
        std::unique_ptr<HostedDriver> driver;  ///< null until the first start
        Duration clock_ahead;
    };

    sandbox::NodeId add_node(const sandbox::NodeOptions& options) {
        const std::filesystem::path temporary = folder_ / options.name / "tmp";
        std::filesystem::create_directories(temporary);
        ::chmod(temporary.c_str(), S_ISVTX | ACCESSPERMS);
        const sandbox::NodeId node = world_->add_node(options);
        names_[node] = options.name;
        return node;
    }

    void add_server(const Setup& service, ServerGroup& group, std::size_t number) {
        const std::size_t server = nodes_.size();
        const std::string name = server_name(service, number);
        Node node{address_at(first_server_place + server), ports_of(server), folder_ / name,
                  seen_folder_of(name)};
        if (!setup_.parts.empty())
            node.ports[0] = service.server == nullptr ? port_of_users_server
                                                      : usual_port(*service.server, number);
        SimulatedHost::Options options{
            add_node({name, node.host}), node.host, prober_,
            users_environment(node.seen_folder,
                              service.server_command + " " + service.server_ready)};
        if (service.server != nullptr) {
            options.environment = servers_environment(service.server_program, node.seen_folder);
            options.directory = node.seen_folder;
        }
        group.add(node, server_hosts_.emplace_back(*world_, std::move(options)));
        nodes_.push_back(node);
        places_.push_back({&group, number});
    }

    GuestClient& client_of(std::size_t number) {
        if (const auto found = clients_.find(number); found != clients_.end()) return found->second;
        const std::string name =
            setup_.parts.empty() ? client_name(number) : setup_.client_names.at(number);
        const std::string address = address_at(first_client_place + number);
        // PostgreSQL and Redis trust only 127.0.0.1, from which the real engine's proxy comes, too.
        const SimulatedHost::Options options{
            add_node({name, address, true, setup_.has_equal_pids,
                      setup_.has_one_host_name ? "clients" : ""}),
            address, prober_, users_environment(seen_folder_of(name), setup_.all_commands())};
        return clients_.try_emplace(number, *world_, options, setup_.servers()).first->second;
    }

    const Setup& setup_;
    const std::filesystem::path folder_;
    const std::unique_ptr<sandbox::World> world_;
    Transcript transcript_;
    const sandbox::NodeId prober_;  ///< the node after those of the servers
    std::deque<SimulatedHost> server_hosts_;
    std::deque<SimulatedHost> own_hosts_;
    struct Place {
        ServerGroup* group;
        std::size_t number;
    };
    std::deque<ServerGroup> groups_;
    std::vector<Place> places_;  ///< this and the next one: for each server
    std::vector<Node> nodes_;
    std::map<sandbox::NodeId, std::string> names_;
    std::map<std::size_t, GuestClient> clients_;
    bool has_new_client_ = false;
    mutable Time last_reading_ = -1;
};

}  // namespace

std::unique_ptr<SimulatedEngine> make_simulated_engine(const Setup& setup,
                                                       const Simulation& simulation) try {
    const std::filesystem::path own_store = simulation.folder / "prepared";
    // Guests see these rights, and a server may run as another user.
    ::chmod(simulation.folder.c_str(), S_IRWXU | S_IXGRP | S_IXOTH);
    std::map<std::filesystem::path, std::filesystem::path> prepared;  // by their place in this run
    for (const Setup& service : services_of(setup))
        if (service.server != nullptr && !reusable_files(*service.server).empty())
            prepared[simulation.folder / server_name(service, 0) /
                     reusable_files(*service.server)] =
                prepared_files(service, setup.store.empty() ? own_store : setup.store);
    auto engine = std::make_unique<SandboxEngine>(setup, simulation);
    for (const auto& [place, files] : prepared)
        if (!files.empty()) copy_prepared(files, place);
    std::filesystem::remove_all(own_store);
    return engine;
} catch (const sandbox::Failure& failure) {
    throw Refusal(failure.what());
}

bool has_filled_caches(const Setup& setup) {
    std::error_code unknown;
    return std::filesystem::exists(setup.store / cache_mark, unknown);
}

std::string lacks_text(const sandbox::World& world) {
    if (world.lacks().empty()) return "";
    std::string text = "\nThe cause may be what the sandbox lacks; try it without --simulate:";
    for (const std::string& lack : world.lacks()) text += "\n    " + lack;
    return text;
}

}  // namespace lockstep::real
