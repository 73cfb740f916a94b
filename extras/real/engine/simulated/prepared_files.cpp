#include "extras/real/engine/simulated/prepared_files.hpp"

#include "extras/real/engine/drivers/child_run.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/engine/simulated/guest_environment.hpp"
#include "extras/real/engine/simulated/simulated_host.hpp"
#include "extras/real/sandbox/world.hpp"
#include "support/posix/pipe.hpp"

#include <cerrno>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace lockstep::real {
namespace {

constexpr const char* preparing_node = "server";

/// Runs the first step of the server. Returns true if it has succeeded.
bool run_first_step(const Setup& setup, const std::filesystem::path& folder) {
    constexpr Duration longest_step = seconds(60);
    const auto world = sandbox::make_world({1, folder});
    const Node node{"127.0.0.2",
                    {},
                    folder / preparing_node,
                    std::filesystem::path(sandbox::guest_folder) / preparing_node};
    std::filesystem::create_directories(node.folder / "tmp");
    SimulatedHost host(
        *world, {world->add_node({preparing_node, node.host}), node.host, 0,
                 servers_environment(setup.server_program, node.seen_folder), node.seen_folder});
    const pid_t step =
        host.start(setup.server->steps({setup.server_program, {node}}).front().launch, Wiring::Log);
    while (!host.status_of(step) && world->now() < longest_step.ns)
        world->run_until(longest_step.ns);
    return host.status_of(step) == 0;
}

}  // namespace

std::filesystem::path prepared_files(const Setup& setup, const std::filesystem::path& store) {
    namespace fs = std::filesystem;
    // The server may run as another user.
    constexpr mode_t passable = 0711;
    fs::create_directories(store);
    posix::checked(::chmod(store.c_str(), passable), "chmod");
    const posix::Descriptor lock(
        posix::checked(::open(store.c_str(), O_RDONLY | O_CLOEXEC), "open"));
    while (::flock(lock.get(), LOCK_EX) != 0 && errno == EINTR) {
    }
    fs::path done = store / (std::string("done-") + setup.server->name);
    if (fs::exists(done)) return done;
    const fs::path folder = ChildRun::world_in(store / "run");
    fs::remove_all(folder);
    ChildRun run(store / "run", [&] { return lockstep::packed(run_first_step(setup, folder)); });
    const Result<bool> has_succeeded = run.result<bool>();
    if (!has_succeeded) throw_if_own_bug(has_succeeded.error().message);
    const fs::path made = folder / preparing_node / reusable_files(*setup.server);
    if (!has_succeeded || !has_succeeded.value() || !fs::exists(made)) return {};
    fs::rename(made, done);
    return done;
}

void copy_prepared(const std::filesystem::path& from, const std::filesystem::path& to) {
    namespace fs = std::filesystem;
    fs::copy(from, to, fs::copy_options::recursive);
    struct stat original{};
    posix::checked(::stat(from.c_str(), &original), "stat");
    if (original.st_uid == ::geteuid()) return;
    const auto give = [&](const fs::path& path) {
        posix::checked(::chown(path.c_str(), original.st_uid, original.st_gid),
                       "cannot give the server its files");
    };
    give(to);
    for (const fs::directory_entry& entry : fs::recursive_directory_iterator(to))
        give(entry.path());
}

}  // namespace lockstep::real
