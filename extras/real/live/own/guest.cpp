#include "extras/real/live/own/guest.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/engine/common/store.hpp"
#include "support/text/packed.hpp"

#include <cstdio>
#include <cstdlib>
#include <stdexcept>
#include <tuple>

namespace lockstep::real::live {

static auto members_of(Access& one) {
    auto& [endpoints, prefix, user, password, authority, certificate, key, least_timeout, version] =
        one;
    return std::tie(endpoints, prefix, user, password, authority, certificate, key, least_timeout,
                    version);
}
static auto members_of(LockOptions& one) {
    auto& [ttl, careful, poll_every, longest_wait] = one;
    return std::tie(ttl, careful, poll_every, longest_wait);
}
static auto members_of(WorkerOptions& one) {
    auto& [client, folder, lock, workload, gate_after_check, seed, longest_work, tells_steps,
           name] = one;
    return std::tie(client, folder, lock, workload, gate_after_check, seed, longest_work,
                    tells_steps, name);
}
static auto members_of(GuestJob& one) {
    auto& [service, access, worker, fencing, is_store] = one;
    return std::tie(service, access, worker, fencing, is_store);
}

namespace {

/// A job may have a password, and other users can read a command line.
constexpr const char* job_variable = "LOCKSTEP_GUEST_JOB";

int be_store(const Service& service, const GuestJob& job) {
    const std::filesystem::path folder = job.worker.folder;
    const auto listener = listen_at(folder / store_socket);
    if (!listener)
        throw std::runtime_error(listener.error().file + ": " + listener.error().message);
    fmt::print("{}\n", now_ns());
    std::fflush(stdout);
    return serve_store(listener.value().get(), empty_store(job.fencing, service.gives_tokens),
                       folder / guest_store_log);
}

}  // namespace

posix::Launch guest_launch(const GuestJob& job) {
    return {{posix::own_program(), std::string(guest_option), job.worker.name},
            {fmt::format("{}={}", job_variable, packed(job))}};
}

int run_guest() try {
    const char* const text = std::getenv(job_variable);
    if (text == nullptr) throw std::runtime_error("only `lockstep live` can start a guest");
    const auto job = unpacked<GuestJob>(text);
    const Service* const service = service_named(job.service);
    if (service == nullptr || service->reach == nullptr)
        throw std::runtime_error("this program was built without a client for " + job.service);
    return job.is_store ? be_store(*service, job) : work(*service->reach(job.access), job.worker);
} catch (const std::runtime_error& error) {
    fmt::print(stderr, "live: {}\n", error.what());
    return 1;
}

}  // namespace lockstep::real::live
