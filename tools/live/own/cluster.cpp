#include "tools/live/own/cluster.hpp"

#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/live/common/clock.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <fstream>
#include <netinet/in.h>
#include <set>
#include <span>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace lockstep::live {
namespace {

/// How long servers may take until they answer: those that this test has started, and others.
constexpr Duration longest_start = seconds(60);
constexpr Duration longest_answer = seconds(5);
constexpr std::size_t lines_shown = 8;

}  // namespace

std::filesystem::path Cluster::log_of(const Server& server) const {
    return folder_ / (server.name + ".log");
}

Error Cluster::failure_of(const Server& server, std::string message) const {
    std::deque<std::string> last;
    std::ifstream log(log_of(server));
    for (std::string line; std::getline(log, line);) {
        last.push_back(line);
        if (last.size() > lines_shown) last.pop_front();
    }
    constexpr std::uintmax_t enough = 1'000'000;
    std::error_code ignored;
    if (std::filesystem::space(folder_, ignored).available < enough)
        message += "The disk of " + folder_.string() + " is full. ";
    message += last.empty() ? server.name + " has printed nothing."
                            : "The last lines of " + server.name + " are:";
    for (const std::string& line : last) message += "\n    " + line;
    return {message, {}};
}

Error Cluster::timed_out(Duration patience) const {
    if (servers_.empty())
        return {fmt::format("no server at {} has carried out a request: {}",
                            access_.endpoints.front(), problem_),
                {}};
    return failure_of(
        servers_.front(),
        fmt::format(
            "the start timed out: the servers are running, but were not ready after {} ({}). They "
            "may start too slowly on a busy machine; try again with less load.\n",
            harness::span_text(patience), problem_));
}

std::vector<Node> Cluster::add_servers(const std::string& kind, const std::string& program,
                                       std::size_t count) {
    const ServerKind& described = *server_kind(kind);
    ServerPlace place{program, {}};
    constexpr std::uint16_t first_simulated_port = 7'001;
    std::uint16_t next = first_simulated_port;
    const auto port = [&] { return network_->is_simulated() ? next++ : free_port(); };
    for (std::size_t i = 0; i < count; ++i) {
        place.nodes.push_back({network_->address(i + 1),
                               {port(), port(), port()},
                               folder_ / node_name(described, i)});
        std::filesystem::create_directory(place.nodes.back().folder);
    }
    for (; place.self < count; ++place.self) {
        const std::vector<ServerStep> steps = described.steps(place);
        servers_.push_back(
            {node_name(described, place.self), steps.back().launch.command, place.self + 1});
        if (steps.size() > 1) servers_.back().preparation = steps.front().launch.command;
    }
    return place.nodes;
}

void Cluster::assume_nearby(std::string version) {
    version_ = std::move(version);
    access_.least_timeout = Access().least_timeout;
}

std::optional<Error> Cluster::restart(std::size_t server) {
    Server& one = servers_[server];
    network_->enter(one.machine);
    auto process = Child::program(one.command, log_of(one));
    network_->enter(0);
    if (!process) return process.error();
    one.process = std::move(process).value();
    launched_ = std::max(launched_, server + 1);
    return std::nullopt;
}

std::optional<Error> Cluster::prepare(std::size_t server, const std::vector<std::string>& command,
                                      const Waiter& wait_until) {
    auto started = Child::program(command, log_of(servers_[server]));
    if (!started) return started.error();
    Child& process = started.value();
    problem_ = fmt::format("`{}` has not ended", joined(command, " "));
    if (auto error = wait_until([&] { return !process.is_running(); })) return error;
    if (process.status() == 0) return std::nullopt;
    return failure_of(servers_[server], fmt::format("`{}` has failed. ", joined(command, " ")));
}

std::optional<Error> Cluster::check() {
    for (Server& server : std::span(servers_).first(launched_))
        if (!server.process.is_running())
            return failure_of(server, server.name +
                                          " has ended, and does not serve clients. A server must "
                                          "stay in the foreground. ");
    return std::nullopt;
}

std::optional<Error> Cluster::start(const std::function<bool()>& stop) {
    return start(stop, servers_.empty() ? longest_answer : longest_start);
}

std::optional<Error> Cluster::start(const std::function<bool()>& stop, Duration patience) {
    const std::int64_t give_up = now_ns() + patience.ns;
    const Waiter wait_until = [&](const std::function<bool()>& condition) -> std::optional<Error> {
        while (!condition() && !stop()) {
            if (auto error = check()) return error;
            if (now_ns() > give_up) return timed_out(patience);
            sleep_for(milliseconds(50));
        }
        return std::nullopt;
    };
    for (std::size_t i = 0; i < servers_.size(); ++i)
        if (auto error = launch(i, wait_until)) return error;
    return wait_until([this] { return leader().has_value(); });
}

const Service* service_named(const std::string& name) {
    const auto found = std::ranges::find(services(), name, &Service::name);
    return found == services().end() ? nullptr : &*found;
}

std::uint16_t free_port() {
    static std::set<std::uint16_t> given;
    for (;;) {
        const Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof address;
        auto* const any = reinterpret_cast<sockaddr*>(&address);
        const bool found =
            ::bind(socket.get(), any, size) == 0 && ::getsockname(socket.get(), any, &size) == 0;
        if (!found) return 0;  // the server will say why
        if (given.insert(ntohs(address.sin_port)).second) return ntohs(address.sin_port);
    }
}

const std::vector<Service>& services() {
    const auto program = [](const char* name) { return server_kind(name)->program; };
    const auto install = [](const char* name) { return server_kind(name)->install; };
    static const std::vector<Service> all{
        {"etcd", program("etcd"), install("etcd"), "libcurl4-openssl-dev", 3, etcd_factory(),
         "2379", "leases, and keys that belong to them", seconds(2)},
        {"redis", program("redis"), install("redis"), "libhiredis-dev", 1, redis_factory(), "6379",
         "one key that expires"},
        {"redis-failover", program("redis"), install("redis"), "libhiredis-dev", 5,
         redis_failover_factory(), "26379", "one key that expires", seconds(3)},
        {"zookeeper", program("zookeeper"), install("zookeeper"), "libzookeeper-mt-dev", 3,
         zookeeper_factory(), "2181", "a node, and ephemeral nodes below it", seconds(3)},
        {"lockstepd", program("lockstepd"), install("lockstepd"), "libcurl4-openssl-dev", 3,
         lockstepd_factory(), "7400", "one lock", seconds(3)},
    };
    return all;
}

}  // namespace lockstep::live
