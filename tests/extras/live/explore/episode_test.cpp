// Whole episodes in the sandbox, with Redis and the locks of
// tests/extras/live/adapter/redis_locks.py.
#include "extras/real/live/explore/episode.hpp"

#include "extras/real/live/explore/agenda.hpp"
#include "extras/real/live/seeds/shrink_episode.hpp"
#include "extras/real/sandbox/world.hpp"
#include "support/posix/child.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

/// Warns and returns nothing if this machine cannot run the lock.
std::optional<Subject> redis_lock(const std::string& lock) {
    Subject subject;
    Setup& setup = subject.setup;
    setup.server = server_kind("redis");
    const auto program = find_program(*setup.server, "");
    std::string why = program ? sandbox::why_unavailable() : program.error().message;
    if (test::program::shell("/usr/bin/python3 -c 'import socket'").code != 0)
        why = "Python is missing";
    if (!why.empty()) {
        test::skipped(why);
        return std::nullopt;
    }
    setup.server_program = program.value();
    setup.command = "/usr/bin/python3 -S " + std::string(places::source_dir) +
                    "/tests/extras/live/adapter/redis_locks.py " + lock;
    setup.ttl = setup.lease = seconds(1);
    setup.patience = seconds(5);
    return subject;
}

sim::Fault planned(sim::FaultKind kind, const char* aim, std::int64_t start_ms,
                   std::int64_t for_ms) {
    sim::Fault fault;
    fault.kind = kind;
    fault.aim.name = aim;
    fault.start = milliseconds(start_ms);
    fault.duration = milliseconds(for_ms);
    return fault;
}

/// Plays the episode in a process of its own. Returns the outcome, the story and the counts.
std::string played_text(const Subject& subject, const Episode& episode) {
    const test::program::Folder folder;
    std::filesystem::create_directory(folder.path() + "/world");
    posix::Child::function([&] {
        const EpisodeResult result =
            play_episode(subject, episode, {folder.path() + "/world", folder.path() + "/run"});
        std::string text = result.error + std::string(real::name_of(result.verdict.outcome)) + '\n';
        for (const StoryLine& line : result.story)
            text += std::to_string(line.at.ns / milliseconds(100).ns) + " " + line.text + '\n';
        for (const harness::FaultCount& count : result.faults)
            text += count.kind + ": " + std::to_string(count.started) + " of " +
                    std::to_string(count.planned) + '\n';
        folder.write("result", text);
        return 0;
    }).wait();
    return folder.read("result");
}

bool has_part(const std::string& text, const std::string& part) {
    return text.contains(part);
}

}  // namespace

TEST_CASE("explore-runs: overlapping faults compose, and a correct lock survives them") {
    const std::optional<Subject> subject = redis_lock("mutex");
    if (!subject) return;
    sim::Fault reset = planned(sim::FaultKind::Reset, "", 100, 0);
    reset.aim.by = sim::Aim::By::Trigger;
    reset.trigger = sim::Trigger{sim::Trigger::On::Message, "call-reply", std::nullopt};
    const Episode episode{1,
                          2,
                          seconds(9),
                          {reset, planned(sim::FaultKind::Pause, "client-a", 1'000, 1'000),
                           planned(sim::FaultKind::Pause, "client-a", 1'500, 1'500),
                           planned(sim::FaultKind::Pause, "follower", 1'500, 100),
                           planned(sim::FaultKind::CrashKill, "client-b", 4'000, 500),
                           planned(sim::FaultKind::CrashKill, "leader", 5'000, 200),
                           planned(sim::FaultKind::Cut, "holder", 6'000, 2'000)}};
    const std::string text = played_text(*subject, episode);
    INFO(text);
    CHECK(text.starts_with("passed\n"));
    CHECK_FALSE(has_part(text, "\n20 the pause of client-a ends"));
    for (const char* line : {"\n10 client-a is paused", "\n30 the pause of client-a ends",
                             "\n45 client-b starts again", "\n52 the server starts again",
                             "pause: 2 of 3", "reset: 1 of 1", "cut: 1 of 1"})
        CHECK(has_part(text, line));
    CHECK(played_text(*subject, episode) == text);
}

TEST_CASE("explore-runs: a wrong clock breaks a lock that trusts it, unless that is known") {
    std::optional<Subject> subject = redis_lock("by-client-clock");
    if (!subject) return;
    Episode episode{1, 3, seconds(6), {planned(sim::FaultKind::ClockStep, "client-b", 0, 5'000)}};
    episode.faults.front().amount = seconds(60);
    const std::string text = played_text(*subject, episode);
    INFO(text);
    CHECK((text.starts_with("two-holders\n") || text.starts_with("lost-without-need\n")));
    CHECK_FALSE(has_part(text, "all faults are over"));
    subject->known = {"two-holders", "lost-without-need"};
    CHECK(has_part(played_text(*subject, episode), "all faults are over"));
}

TEST_CASE("explore-runs: some holders stay until the lease of a dead client is over") {
    const std::optional<Subject> subject = redis_lock("queue");
    if (!subject) return;
    const bool stays = GENERATE(false, true);
    const auto fits = [&](const Errand& errand) {
        return errand.outlasts_others == stays && errand.to > milliseconds(200) &&
               errand.to < milliseconds(800);
    };
    Episode episode{1, 2, seconds(4), {planned(sim::FaultKind::CrashKill, "client-b", 100, 1'500)}};
    while (!fits(Agenda(subject->setup, episode.seed, 0).errand_after({}))) ++episode.seed;
    const std::string text = played_text(*subject, episode);
    INFO(text);
    REQUIRE(has_part(text, "client-a releases"));
    CHECK((text.find("client-a releases") > text.find("client-b starts again")) == stays);
}

TEST_CASE("explore-runs: a holder whose token has fallen stays until its grant has proved real") {
    const bool is_wrong = GENERATE(false, true);
    const std::optional<Subject> subject = redis_lock(is_wrong ? "mutex early-token" : "mutex");
    if (!subject) return;
    sim::Fault pause = planned(sim::FaultKind::Pause, "", 0, 1'700);
    pause.aim.by = sim::Aim::By::Trigger;
    pause.trigger = sim::Trigger{sim::Trigger::On::Message, "acquire-reply", std::nullopt};
    std::string texts;
    for (std::uint64_t seed = 1; seed <= 2; ++seed)
        texts += played_text(*subject, {seed, 2, milliseconds(1'701), {pause}});
    INFO(texts);
    CHECK(has_part(texts, "bad-token\n") == is_wrong);
}

TEST_CASE("explore-runs: one well-aimed fault replaces four of which none can go", "[long]") {
    const std::optional<Subject> subject = redis_lock("brittle");
    if (!subject) return;
    Runner runner{*subject};
    const auto folder = runner.workers.make_folder();
    REQUIRE(folder);
    Episode episode{1, 2, seconds(16)};
    for (const std::int64_t start : {1'000, 5'000, 9'000, 13'000})
        episode.faults.push_back(planned(sim::FaultKind::Reset, "client-a", start, 0));
    const EpisodeResult result = runner.play(episode).value_or(Played{}).result;
    REQUIRE(result.kind == "crashed");
    REQUIRE(result.failed_at >= seconds(13));
    const FailedEpisode shrunk = shrink_episode(runner, {episode, result}, {}).failure;
    CHECK(shrunk.episode.faults.size() == 1);
    CHECK(shrunk.result.kind == "crashed");
}

TEST_CASE("explore-runs: clients that never work again are stuck, and an idle run is no pass") {
    const std::optional<Subject> subject = redis_lock("mutex no-reconnect");
    if (!subject) return;
    CHECK(played_text(*subject,
                      {1, 2, seconds(3), {planned(sim::FaultKind::CrashKill, "n1", 2'000, 100)}})
              .starts_with("stuck\n"));
    CHECK(played_text(*subject,
                      {1, 2, seconds(3), {planned(sim::FaultKind::Pause, "client-a", 0, 3'000)}})
              .starts_with("did-not-hit\n"));
}

TEST_CASE("explore-runs: a lock that sends nothing, or hangs after its errors, is no pass") {
    std::optional<Subject> subject = redis_lock("mutex");
    if (!subject) return;
    const std::string correct = subject->setup.command;
    subject->setup.command = R"(echo lockstep: ready; while read verb; do case $verb in
        acquire) mkdir /sandbox/shared/lock ;; release) rmdir /sandbox/shared/lock ;; esac &&
        echo lockstep: $verb ok || echo lockstep: $verb no; done)";
    CHECK(played_text(*subject, {1, 2, seconds(4)}).starts_with("did-not-hit\n"));

    subject->setup.command =
        "if [ `uname -n` = client-a ]; then echo lockstep: ready; for i in 1 2 3 4 5 6 7 8 9 10; "
        "do read verb; echo lockstep: $verb unknown; done; exec sleep 1000; fi; exec " +
        correct;
    CHECK(played_text(*subject,
                      {1, 2, seconds(9), {planned(sim::FaultKind::Cut, "client-a", 0, 8'000)}})
              .starts_with("stuck\n"));
}

TEST_CASE("explore-runs: a server without leases gives up a client that is cut off for long") {
    std::optional<Subject> subject = redis_lock("mutex");
    if (!subject) return;
    subject->setup.expiry = Expiry::Connection;
    const std::string text = played_text(
        *subject, {1, 2, seconds(5), {planned(sim::FaultKind::Cut, "client-a", 100, 4'500)}});
    INFO(text);
    CHECK(has_part(text, "\n41 the server gives up its connections with client-a"));
}

TEST_CASE("explore-runs: a server that does not come back is a failure") {
    std::optional<Subject> subject = redis_lock("mutex");
    if (!subject) return;
    Setup& setup = subject->setup;
    setup.server = nullptr;
    setup.server_command = "mkdir {dir}/once || exec sleep 1000; exec " + setup.server_program +
                           " --bind {host} --port {port} --save ''";
    const std::string text = played_text(
        *subject, {1, 2, seconds(2), {planned(sim::FaultKind::CrashKill, "n1", 1'000, 100)}});
    INFO(text);
    CHECK(text.starts_with("stuck\n"));
}

}  // namespace lockstep::real::live
