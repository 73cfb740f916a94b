#include "core/base/assert.hpp"
#include "tests/extras/sandbox/stage.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <sys/syscall.h>
#include <sys/wait.h>

namespace lockstep::test::worlds {
namespace {

/// The answer of a guest in a new world.
std::string answer_in(sandbox::Options options, const std::string& order) {
    const Folder folder;
    options.folder = folder.path;
    return apart([&] { return Stage(options).puppet().ask(order); });
}

bool mentions(const std::string& text, const std::string& word) {
    return text.contains(word);
}

}  // namespace

TEST_CASE("world: a year passes without waiting, on clocks that differ between nodes") {
    on_stage([](Stage& stage) {
        Puppet& one = stage.puppet();
        Puppet& other = stage.puppet();
        const Duration year = seconds(31'536'000);
        const Duration before = one.clock("steady");
        const Duration apart_by = other.clock("steady") - before;
        expect(apart_by > seconds(1) || apart_by < seconds(-1));
        expect(one.ask("wait relative 31536000", year * 2), "awake");
        expect_about(stage.now(), year);
        expect_about(one.clock("steady") - before, year);
        expect_about(one.clock("wall"), other.clock("wall"));
    });
}

TEST_CASE("world: drift changes the clocks of one node, and the waits that have begun") {
    for (const std::string way : {"relative", "poll", "steady", "wall", "wall-timerfd", "alarm"})
        on_stage([&](Stage& stage) {
            Puppet& fast = stage.puppet();
            Puppet& other = stage.puppet();
            const Duration before = fast.clock("steady");
            expect(fast.ask("wait " + way + " 100", seconds(50)), "silent");
            stage.world->set_drift(fast.node, Ppm{250'000});
            expect(fast.answer(seconds(100)), "awake");
            expect_about(stage.now(), seconds(90));
            expect_about(fast.clock("steady") - before, seconds(100));
            expect_about(fast.clock("wall") - other.clock("wall"), seconds(10));
            stage.world->set_drift(fast.node, Ppm{-500'000});
            expect(fast.ask("wait " + way + " 10", seconds(100)), "awake");
            expect_about(stage.now(), seconds(110));
        });
}

TEST_CASE("world: only waits for a time of day follow a jump of the wall clock") {
    for (const std::string way :
         {"relative", "poll", "steady", "alarm", "wall", "wall-futex", "wall-timerfd"})
        on_stage([&](Stage& stage) {
            Puppet& guest = stage.puppet();
            for (const Duration step : {seconds(30), seconds(-30), seconds(1000)}) {
                const Duration start = stage.now();
                const Duration gap = guest.clock("wall") - guest.clock("steady");
                expect(guest.ask("wait " + way + " 100", seconds(10)), "silent");
                stage.world->step_wall_clock(guest.node, step);
                expect(guest.answer(seconds(1000)), "awake");
                const Duration shift = way.starts_with("wall") ? step : Duration{};
                expect_about(stage.now() - start, std::max(seconds(100) - shift, seconds(10)));
                expect_about(guest.clock("wall") - guest.clock("steady"), gap + step);
            }
        });
}

TEST_CASE("world: a paused node does nothing while its clocks go on") {
    on_stage([](Stage& stage) {
        Puppet& guest = stage.puppet();
        const Duration before = guest.clock("steady");
        expect(guest.ask("wait alarm 5"), "silent");
        stage.world->set_paused(guest.node, true);
        expect(guest.answer(seconds(59)), "silent");
        stage.world->set_paused(guest.node, false);
        expect(guest.answer(), "awake");
        expect_about(guest.clock("steady") - before, seconds(60));
    });
}

TEST_CASE("world: a kill ends all processes of a node, and keeps its files") {
    on_stage([](Stage& stage) {
        Puppet& guest = stage.puppet();
        Puppet& other = stage.puppet();
        const sandbox::Pid id = guest.started.id;
        expect(guest.ask("write file"), "ok");
        const sandbox::Pid child = std::stoi(guest.ask("detach"));
        expect(stage.world->parent_of(child) == id);
        expect(stage.world->command_of(child).at(1), "part.puppet");
        expect(stage.world->family_of(id).size() == 3 && stage.world->family_of(id)[0] == id);
        stage.world->set_paused(guest.node, true);
        stage.world->kill(guest.node);
        expect(stage.world->status_of(id) == SIGKILL);
        expect(stage.world->family_of(id).empty());
        expect(!guest.started.output->is_open());
        expect(other.ask("host"), "node-2");
        Puppet again(stage, guest.node, guest.address, guest_case("part.puppet"));
        expect(again.ask("read /sandbox/file"), "written");
    });
}

TEST_CASE("world: the caller starts, signals and moves processes") {
    on_stage([](Stage& stage) {
        Puppet& guest = stage.puppet();
        const Puppet& other = stage.puppet();
        const Puppet& missing = stage.puppet({.command = {"no-such-program"}, .environment = {}});
        stage.world->move(guest.started.id, other.node);
        expect(guest.ask("host"), "node-2");
        stage.world->signal(guest.started.id, SIGSTOP);
        expect(guest.ask("exit"), "silent");
        expect(!stage.world->status_of(guest.started.id));
        stage.world->signal(guest.started.id, SIGCONT);
        stage.world->signal(other.started.id, SIGTERM);
        stage.pass(seconds(1));
        expect(stage.world->status_of(guest.started.id) == W_EXITCODE(7, 0));
        expect(stage.world->status_of(other.started.id) == SIGTERM);
        stage.world->signal(other.started.id, SIGKILL);
        expect(stage.world->status_of(other.started.id) == SIGTERM);
        expect(stage.world->status_of(missing.started.id) == W_EXITCODE(127, 0));
        expect(mentions(missing.started.errors->receive(), "no-such-program"));
    });
}

TEST_CASE("world: the caller listens on a Unix socket, and is woken only by news") {
    on_stage([](Stage& stage) {
        Puppet& guest = stage.puppet();
        const auto listener = stage.world->listen("/sandbox/door");
        for (const std::string kind : {"stream", "packets"}) {
            expect(listener->accept() == nullptr);
            expect(guest.ask("knock " + kind), "ok");
            const auto channel = listener->accept();
            expect(channel != nullptr && channel->peer() == guest.started.id);
            expect(channel->send("welcome") == 7);
            expect(guest.ask("receive"), "welcome");
            const Duration start = stage.now();
            guest.tell("wait poll 5\nsend goodbye");
            stage.world->run_until((start + seconds(100)).ns);
            expect_about(stage.now() - start, seconds(5));
            stage.pass(seconds(1));
            stage.world->run_until((start + seconds(100)).ns);
            expect_about(stage.now() - start, seconds(100));
            expect(channel->receive(), "goodbye");
            expect(guest.answer(), "awake");
            expect(guest.answer(), "ok");
        }
    });
}

TEST_CASE("world: with equal clocks, a process can move without noticing") {
    if (must_skip()) return;
    const Folder folder;
    const std::string outcome = apart([&] {
        Stage stage({.folder = folder.path, .has_equal_clocks = true});
        Puppet& guest = stage.puppet();
        expect(guest.ask("wait steady 10"), "silent");
        stage.world->move(guest.started.id, stage.puppet().node);
        expect(guest.answer(seconds(1000)), "awake");
        expect_about(stage.now(), seconds(10));
        return guest.ask("host");
    });
    CHECK(outcome == "node-2");
}

TEST_CASE("world: the seed alone decides random numbers and the order of threads") {
    if (must_skip()) return;
    for (const std::string order : {"random getrandom", "random /dev/urandom", "random /dev/random",
                                    "random AT_RANDOM", "random rdtsc", "race"}) {
        INFO(order);
        const std::string first = answer_in({.seed = 1, .folder = {}}, order);
        CHECK(first == answer_in({.seed = 1, .folder = {}}, order));
        CHECK(first != answer_in({.seed = 2, .folder = {}}, order));
    }
    const std::string address = answer_in({}, "random address");
    CHECK(address.find_first_not_of("0123456789abcdef") == std::string::npos);
    CHECK(address == answer_in({}, "random address"));
}

TEST_CASE("world: two guests draw different numbers") {
    on_stage([](Stage& stage) {
        Puppet& one = stage.puppet();
        Puppet& other = stage.puppet();
        for (const std::string source : {"getrandom", "/dev/urandom", "AT_RANDOM"})
            expect(one.ask("random " + source) != other.ask("random " + source));
    });
}

TEST_CASE("world: a loop that waits for a thread or a clock ends, always in the same way") {
    if (must_skip()) return;
    for (const std::string kind : {"flag", "yield", "clock", "counting"}) {
        const auto run = [&] {
            const Folder folder;
            return apart([&] {
                Stage stage({.folder = folder.path});
                const std::string answer = stage.puppet().ask("spin " + kind);
                return answer + " " + std::to_string(stage.world->digest());
            });
        };
        INFO(kind);
        const std::string first = run();
        CHECK(first.starts_with("done "));
        CHECK(first == run());
    }
}

TEST_CASE("world: a loop that counts up to a limit is never taken for a wait") {
    if (must_skip()) return;
    const std::string text =
        answer_in({.folder = {}, .longest_computation = seconds(1)}, "spin computing");
    INFO(text);
    CHECK(mentions(text, "has computed for 1 s"));
}

TEST_CASE("world: a mistake of the caller is an assertion, and no failure of a guest") {
    on_stage([](Stage& stage) {
        try {
            stage.world->status_of(7);
        } catch (const AssertionFailed&) {
            return;
        }
        expect(false);
    });
}

TEST_CASE("world: a guest that spins for ever is named") {
    if (must_skip()) return;
    const Folder folder;
    const std::string text = apart([&] {
        sigset_t all;  // whoever starts a program may leave it with blocked signals
        ::sigfillset(&all);
        ::sigprocmask(SIG_BLOCK, &all, nullptr);
        Stage stage({.folder = folder.path, .longest_computation = milliseconds(50)});
        return stage.puppet().ask("spin for-ever");
    });
    INFO(text);
    CHECK(text.starts_with("thrown: "));
    CHECK(mentions(text, "node-1"));
}

TEST_CASE("world: it tells which calls it lacks, and which programs ran") {
    on_stage([](Stage& stage) {
        Puppet& guest = stage.puppet();
        expect(guest.ask("host"), "node-1");
        expect(stage.world->lacks().empty());
        for (int round = 0; round < 2; ++round)
            expect(guest.ask("lack - " + std::to_string(SYS_tuxcall)), "ENOSYS");
        expect(stage.world->lacks().size() == 1);
        expect(mentions(stage.world->lacks().at(0), "tuxcall"));
        expect(guest.ask("lack packets"), "EINVAL");
        expect(stage.world->lacks().size() == 2);
        const std::vector<std::string> inputs = stage.world->inputs();
        expect(std::ranges::count(inputs, guest_program()) == 1);
        expect(std::ranges::any_of(inputs,
                                   [](const auto& path) { return mentions(path, "libc.so"); }));
    });
}

TEST_CASE("world: what others do in a folder outside leaves no mark on a run") {
    if (must_skip()) return;
    const Folder outside;
    const auto run = [&](bool is_changed) {
        // Files have the times of a coarse clock.
        ::usleep(20'000);
        const Folder folder;
        return apart([&] {
            Stage stage({.folder = folder.path});
            if (is_changed) std::ofstream(outside.path / "new").flush();
            Puppet& guest = stage.puppet();
            const std::string number = guest.ask("inode " + outside.path.string());
            expect(guest.ask("write file"), "ok");
            return number + " " + guest.ask("inode file");
        });
    };
    const std::string undisturbed = run(false);
    CHECK(undisturbed.find_first_not_of("0123456789 ") == std::string::npos);
    CHECK(undisturbed == run(true));
}

// Not every real file system does this, but a lock must not know its file by the number alone.
TEST_CASE("world: a new file gets the number of a removed one") {
    if (must_skip()) return;
    const Folder folder;
    CHECK(apart([&] {
              Stage stage({.folder = folder.path});
              Puppet& guest = stage.puppet();
              expect(guest.ask("replace file"), "ok");
              const std::string number = guest.ask("inode file");
              expect(guest.ask("replace file"), "ok");
              return std::string(guest.ask("inode file") == number ? "same" : "other");
          }) == "same");
}

TEST_CASE("world: two traces show where their runs part") {
    if (must_skip()) return;
    const Folder outside;
    const auto run = [&](const std::string& name, const std::string& input) {
        std::ofstream(outside.path / "input") << input;
        const Folder folder;
        return apart([&] {
            Stage stage({.folder = folder.path, .trace = outside.path / name});
            expect(stage.puppet().ask("read " + (outside.path / "input").string()), input);
            return std::to_string(stage.world->digest());
        });
    };
    const std::string digest = run("first", "same");
    CHECK(digest == run("second", "same"));
    CHECK(digest != run("third", "else"));
    CHECK(sandbox::first_difference(outside.path / "first", outside.path / "second").empty());
    const std::string text =
        sandbox::first_difference(outside.path / "first", outside.path / "third");
    INFO(text);
    CHECK(mentions(text, "write"));
}

}  // namespace lockstep::test::worlds
