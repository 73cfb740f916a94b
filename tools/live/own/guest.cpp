#include "tools/live/own/guest.hpp"

#include "tools/live/common/clock.hpp"
#include "tools/live/common/store.hpp"
#include "tools/live/own/worker.hpp"
#include "tools/sandbox/request.hpp"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <cstdio>
#include <exception>
#include <fstream>
#include <optional>
#include <stdexcept>
#include <tuple>
#include <type_traits>
#include <unistd.h>
#include <utility>

namespace lockstep::live {
namespace {

constexpr const char* observation_file = "observation.json";

// Both ends are the same program. So a value travels as a list of its members, without names.
auto members_of(Duration& one) {
    return std::tie(one.ns);
}
auto members_of(Error& one) {
    return std::tie(one.message, one.file);
}
auto members_of(TestOptions& one) {
    return std::tie(one.fault, one.aim, one.fault_for, one.extra, one.run_for, one.clients,
                    one.workload, one.lock.ttl, one.lock.careful, one.lock.poll_every,
                    one.lock.longest_wait, one.fencing, one.seed);
}
auto members_of(GuestJob& one) {
    return std::tie(one.role, one.service, one.options, one.program, one.endpoints, one.version,
                    one.client, one.name, one.longest_work);
}
auto members_of(InjectedFault& one) {
    return std::tie(one.process, one.from, one.to, one.hit_holder, one.others_wrote, one.recovered);
}
auto members_of(TestResult& one) {
    return std::tie(one.version, one.history, one.store_log, one.faults, one.interrupted,
                    one.options, one.longest_idle, one.last_idle, one.server_error,
                    one.event_files);
}

template <class Value>
nlohmann::json packed(Value&& value) {
    using Plain = std::remove_cvref_t<Value>;
    nlohmann::json list = nlohmann::json::array();
    if constexpr (requires { members_of(value); })
        std::apply([&](auto&... member) { (list.push_back(packed(member)), ...); },
                   members_of(value));
    else if constexpr (std::is_same_v<Plain, std::vector<InjectedFault>>)
        for (InjectedFault& fault : value) list.push_back(packed(fault));
    else if constexpr (std::is_same_v<Plain, std::string>)  // a path or an error need not be UTF-8
        list = std::vector<unsigned char>(value.begin(), value.end());
    else
        list = value;
    return list;
}

template <class Value>
void unpack(const nlohmann::json& list, Value& value) {
    if constexpr (requires { members_of(value); }) {
        std::size_t next = 0;
        std::apply([&](auto&... member) { (unpack(list.at(next++), member), ...); },
                   members_of(value));
    } else if constexpr (std::is_same_v<Value, std::vector<InjectedFault>>) {
        for (const nlohmann::json& fault : list) unpack(fault, value.emplace_back());
    } else if constexpr (std::is_same_v<Value, std::string>) {
        const auto bytes = list.get<std::vector<unsigned char>>();
        value.assign(bytes.begin(), bytes.end());
    } else {
        list.get_to(value);
    }
}

std::filesystem::path in_guest_folder(const std::string& name) {
    return std::filesystem::path(sandbox::guest_folder) / name;
}

int be_test(const Service& service, const GuestJob& job) {
    const std::filesystem::path folder = sandbox::guest_folder;
    const Network network(Network::InSandbox{});
    network.enter(0);  // throws outside a sandbox, before anything is written
    const auto cluster = service.make.local(job.program, folder, network);
    const auto seen =
        observe(service, *cluster, network, job.options, folder, [] { return false; });
    const std::optional<Error> failure = seen ? seen.value().failure : seen.error();
    nlohmann::json file = nlohmann::json::object();
    if (seen) file["result"] = packed(TestResult(seen.value().result));
    if (failure) file["failure"] = packed(Error(*failure));
    if ((std::ofstream(folder / observation_file) << file.dump()).flush()) return 0;
    throw std::runtime_error("the test cannot write its result; is the disk full?");
}

int be_store(const Service& service, const GuestJob& job) {
    const auto listener = listen_at(in_guest_folder("store"));
    if (!listener) throw std::runtime_error("the store cannot listen: " + listener.error().message);
    const bool has_tokens = service.make.remote({})->gives_tokens();
    fmt::print("{}\n", now_ns());
    std::fflush(stdout);
    return serve_store(listener.value().get(), empty_store(job.options.fencing, has_tokens),
                       in_guest_folder(guest_store_log));
}

int be_client(const Service& service, const GuestJob& job) {
    Access access;
    access.endpoints = job.endpoints;
    const auto cluster = service.make.remote(access);
    cluster->assume_nearby(job.version);
    return work(*cluster, {.client = job.client,
                           .store = in_guest_folder("store"),
                           .history = in_guest_folder(guest_history(job.client)),
                           .writers = STDOUT_FILENO,
                           .lock = job.options.lock,
                           .workload = job.options.workload,
                           .seed = job.options.seed,
                           .longest_work = job.longest_work,
                           .tells_steps = true,
                           .name = job.name});
}

}  // namespace

std::string guest_history(std::size_t client) {
    return fmt::format("client-{}.jsonl", client + 1);
}

std::vector<std::string> guest_command(const GuestJob& job) {
    return {posix::own_program(), std::string(guest_option), packed(GuestJob(job)).dump()};
}

int run_guest(std::string_view job) try {
    GuestJob read;
    unpack(nlohmann::json::parse(job), read);
    const Service* const service = service_named(read.service);
    if (service == nullptr || service->make.local == nullptr)
        throw std::runtime_error("this program was built without a client for " + read.service);
    if (read.role == GuestJob::Role::Test) return be_test(*service, read);
    return read.role == GuestJob::Role::Store ? be_store(*service, read)
                                              : be_client(*service, read);
} catch (const std::exception& error) {
    fmt::print(stderr, "live: {}\n", error.what());
    return 2;
}

Result<Observation> observation_in(const std::filesystem::path& folder) {
    const auto file =
        nlohmann::json::parse(std::ifstream(folder / observation_file), nullptr, false);
    if (!file.is_object()) return Error{"the test has left no result", {}};
    Observation seen;
    Error failure;
    if (file.contains("failure")) unpack(file.at("failure"), failure);
    if (!file.contains("result")) return failure;
    if (file.contains("failure")) seen.failure = std::move(failure);
    unpack(file.at("result"), seen.result);
    return seen;
}

}  // namespace lockstep::live
