// Tests which rights the sandbox needs on the real machine, and that it leaves nothing behind.
#include "support/posix/child.hpp"
#include "support/posix/pipe.hpp"
#include "tests/extras/sandbox/stage.hpp"
#include "tests/support/catch.hpp"

#include <csignal>
#include <fstream>
#include <grp.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

namespace lockstep::test::worlds {
namespace {

constexpr uid_t nobody = 65'534;

/// The calls fail from now on in this process and its children.
void forbid(std::initializer_list<int> calls) {
    auto* const filter = ::seccomp_init(SCMP_ACT_ALLOW);
    const auto refusal = SCMP_ACT_ERRNO(EPERM);
    const auto with_flag = [&](int call, scmp_datum_t mask, scmp_datum_t value) {
        const scmp_arg_cmp condition = {0, SCMP_CMP_MASKED_EQ, mask, value};
        expect(::seccomp_rule_add_array(filter, refusal, call, 1, &condition) == 0);
    };
    for (const int call : calls) {
        if (call == SCMP_SYS(personality)) {
            // All bits only ask for the value.
            with_flag(call, ADDR_NO_RANDOMIZE | 0x8000'0000, ADDR_NO_RANDOMIZE);
        } else if (call == SCMP_SYS(clone)) {
            for (const int flag :
                 {CLONE_NEWUSER, CLONE_NEWPID, CLONE_NEWNET, CLONE_NEWNS, CLONE_NEWIPC})
                with_flag(call, flag, flag);
        } else {
            expect(::seccomp_rule_add_array(filter, refusal, call, 0, nullptr) == 0);
        }
    }
    expect(::seccomp_load(filter) == 0);
    ::seccomp_release(filter);
}

/// Lets two guests talk, and tells where the stack of one is.
std::string talk(const Folder& folder, const std::string& program = guest_program()) {
    Stage stage({.folder = folder.path});
    const sandbox::Launch launch = guest_case("part.puppet", sandbox::guest_folder, program);
    Puppet& server = stage.puppet(launch);
    Puppet& client = stage.puppet(launch);
    server.accept(client);
    expect(client.ask("write /sandbox/file"), "ok");
    return "talked at " + client.ask("random address");
}

/// A copy of the guest in a folder that belongs to nobody, who may not be let into the build.
std::string guest_of_nobody(const Folder& folder) {
    std::filesystem::copy_file(guest_program(), folder.path / "guest");
    expect(::chown(folder.path.c_str(), nobody, nobody) == 0);
    return folder.path / "guest";
}

bool has_segment_of_size(int size) {
    std::ifstream table("/proc/sysvipc/shm");
    for (std::string word; table >> word;)
        if (word == std::to_string(size)) return true;
    return false;
}

}  // namespace

TEST_CASE("machine: guests neither reach a real port nor open one") {
    on_stage([](Stage& stage) {
        const posix::Descriptor real(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
        sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
        auto* const raw = reinterpret_cast<sockaddr*>(&address);
        socklen_t size = sizeof address;
        expect(real && ::bind(real.get(), raw, size) == 0 && ::listen(real.get(), 1) == 0 &&
               ::getsockname(real.get(), raw, &size) == 0);
        const std::string place = " 127.0.0.1 " + std::to_string(ntohs(address.sin_port));
        Puppet& guest = stage.puppet();
        expect(guest.ask("connect" + place), "ECONNREFUSED");
        expect(guest.ask("listen" + place), "ok");
        expect(guest.ask("connect" + place), "ok");
        pollfd news = {real.get(), POLLIN, 0};
        expect(::poll(&news, 1, 0) == 0);
    });
}

TEST_CASE("machine: neither a process nor a segment is left, even after kill -9") {
    if (must_skip()) return;
    for (const bool is_killed : {false, true}) {
        const Folder folder;
        const int size = 5'000'000 + ::getpid();
        const std::string outcome = apart([&] {
            ::prctl(PR_SET_CHILD_SUBREAPER, 1);
            posix::Child supervisor = posix::Child::function([&] {
                Stage stage({.folder = folder.path});
                Puppet& guest = stage.puppet();
                expect(guest.ask("segment - 5432001 " + std::to_string(size)), "ok");
                expect(std::stoi(guest.ask("detach")) > 0);
                stage.world->set_paused(guest.node, true);
                return is_killed ? std::raise(SIGKILL) : 0;
            });
            expect(supervisor.wait() == (is_killed ? SIGKILL : 0));
            while (::wait(nullptr) > 0) {
            }
            return "all have ended";
        });
        CHECK(outcome == "all have ended");
        CHECK_FALSE(has_segment_of_size(size));
    }
}

TEST_CASE("machine: two nodes may use one key of System V") {
    on_stage([](Stage& stage) {
        Puppet& one = stage.puppet();
        expect(one.ask("segment - 5432001 56"), "ok");
        expect(one.ask("segment - 5432001 56"), "EEXIST");
        expect(stage.puppet().ask("segment - 5432001 56"), "ok");
    });
}

TEST_CASE("machine: a world needs no root") {
    if (must_skip()) return;
    const Folder folder;
    const std::string outcome = apart([&] {
        if (::getuid() != 0) return talk(folder);
        const std::string program = guest_of_nobody(folder);
        expect(::setgroups(0, nullptr) == 0 && ::setgid(nobody) == 0 && ::setuid(nobody) == 0);
        ::prctl(PR_SET_DUMPABLE, 1);  // as after a login
        std::filesystem::current_path("/");
        return talk(folder, program);
    });
    INFO(outcome);
    CHECK(outcome.starts_with("talked at "));
}

TEST_CASE("machine: root may start a guest as another user") {
    if (::getuid() != 0) skipped("it needs root");
    if (must_skip() || ::getuid() != 0) return;
    const Folder folder;
    const std::string outcome = apart([&] {
        Stage stage({.folder = folder.path});
        sandbox::Launch launch =
            guest_case("part.puppet", sandbox::guest_folder, guest_of_nobody(folder));
        launch.user = nobody;
        Puppet& guest = stage.puppet(launch);
        expect(guest.ask("write /sandbox/file"), "ok");
        return guest.ask("user");
    });
    CHECK(outcome == std::to_string(nobody));
}

TEST_CASE("machine: under the rules of a default container, runs repeat or the option is named") {
    if (must_skip()) return;
    const auto contained = [] {
        const Folder folder;
        return apart([&] {
            forbid({SCMP_SYS(personality), SCMP_SYS(clone), SCMP_SYS(unshare), SCMP_SYS(setns),
                    SCMP_SYS(mount), SCMP_SYS(pidfd_getfd), SCMP_SYS(kcmp), SCMP_SYS(userfaultfd),
                    SCMP_SYS(perf_event_open)});
            const std::string why = sandbox::why_unavailable();
            return why.empty() ? talk(folder) : why;
        });
    };
    const std::string outcome = contained();
    INFO(outcome);
    CHECK((outcome.starts_with("talked at ") || outcome.contains("--security-opt")));
    CHECK(outcome == contained());
}

TEST_CASE("machine: without ptrace, it says so and starts no guest") {
    if (must_skip()) return;
    const Folder folder;
    const std::string why = apart([] {
        forbid({SCMP_SYS(ptrace)});
        return sandbox::why_unavailable();
    });
    INFO(why);
    CHECK(why.contains("ptrace"));
    const std::string outcome = apart([&] {
        forbid({SCMP_SYS(ptrace)});
        return talk(folder);
    });
    INFO(outcome);
    CHECK(outcome.starts_with("thrown: "));
    CHECK(outcome.contains("ptrace"));
}

}  // namespace lockstep::test::worlds
