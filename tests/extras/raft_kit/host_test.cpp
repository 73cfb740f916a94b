// The store and the help for C, as a binding sees them.
#include "tests/extras/raft_kit/puppet.hpp"
#include "tools/repro/story/story.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <malloc.h>

// What assert() calls, also in a build with NDEBUG.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" void __assert_fail(const char*, const char*, unsigned, const char*) noexcept;

namespace lockstep::test::host {
namespace {

harness::Outcome alone(const Puppet::Script& deed) {
    return play([&](Puppet& p) { p.at(1, {1}, [&] { deed(p); }); }, "servers = 1");
}

void post_for_ever(Puppet& p) {
    p.host.post([&p] { post_for_ever(p); });
}

}  // namespace

TEST_CASE("host: the next life finds what was synced") {
    std::string found;
    const harness::Outcome outcome = play(
        [&](Puppet& p) {
            raft_kit::LogStore& store = p.store();
            if (p.life == 2)
                found = fmt::format("{} {} {}{} {}..{} {}", store.term(), store.vote(),
                                    store.snapshot().index, store.snapshot().extra, store.first(),
                                    store.last(), store.entries().back().tag);
            p.at(1, {1}, [&] {
                for (std::int64_t tag = 1; tag <= 6; ++tag) store.append({1, 0, "x", tag});
                store.truncate(6);
                store.save_snapshot({3, 1, "", "e"});
                store.save_snapshot({2, 1, "", "older"});
                store.compact(3);
                p.vote(4, 1);
            });
        },
        "servers = 1");
    CHECK(violations_in(outcome).empty());
    CHECK(found == "4 1 3e 3..5 5");
}

TEST_CASE("host: a library keeps bytes of its own beside term and vote") {
    std::string found;
    play(
        [&](Puppet& p) {
            found += "[" + p.store().extra() + "]";
            p.at(1, {1}, [&] {
                p.store().set_extra("commit 6");
                p.store().set_extra("commit 7");
                p.store().install_snapshot({1, 1, ""});
                p.vote(2, 1);
            });
        },
        "servers = 1");
    CHECK(found == "[][commit 7]");
}

TEST_CASE("host: a founder's snapshot comes from no leader") {
    const std::string story =
        repro::tell_story(alone([](Puppet& p) { p.store().install_snapshot({1, 1, ""}); }), {}, {});
    CHECK(story.contains("installs a snapshot, up to index 1"));
}

TEST_CASE("host: syncs end in order, and no step overtakes a blocking sync") {
    std::string order;
    alone([&](Puppet& p) {
        const LocalTime before = p.host.now();
        p.store().sync([&](bool ok) { order += ok ? "a" : "!"; });
        p.store().sync([&](bool ok) { order += ok ? "b" : "!"; });
        order += p.store().sync() && p.host.now() > before ? "c" : "!";
    });
    CHECK(order == "cab");
}

TEST_CASE("host: after a failed write, all syncs fail, and the server restarts") {
    for (const std::string kind : {"disk-full", "disk-error"}) {
        std::string told;
        const harness::Outcome outcome = play(
            [&](Puppet& p) {
                if (p.life == 2) told += fmt::format("restarted with {}", p.store().last());
                p.at(1, {1}, [&] { p.add(1); });
                p.at(3, {1}, [&] {
                    p.store().append({1, 0, "lost"});
                    told += p.store().sync() ? "synced " : "failed ";
                    p.store().sync([&](bool ok) { told += ok ? "synced " : "failed "; });
                });
            },
            "servers = 1\n[[fault]]\nkind = '" + kind + "'\naim = 'n1'\nat = '2s'\nfor = '1010ms'");
        CHECK(violations_in(outcome).empty());
        CHECK(told == "failed failed restarted with 1");
    }
}

TEST_CASE("host: memory is zero, aligned, and freed with its server") {
    constexpr std::size_t size = 1 << 24;
    const auto in_use = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
    const std::size_t before = in_use();
    bool is_sound = false;
    alone([&](Puppet&) {
        char* text = static_cast<char*>(lockstep_realloc(lockstep_strdup("abc"), size));
        const auto page = reinterpret_cast<std::uintptr_t>(lockstep_aligned_alloc(4096, 8));
        is_sound = std::strcmp(text, "abc") == 0 && page % 4096 == 0 &&
                   std::all_of(text + 3, text + 4096, [](char c) { return c == 0; }) &&
                   lockstep_calloc(SIZE_MAX / 2, 4) == nullptr;
    });
    CHECK(is_sound);
    CHECK(in_use() < before + size / 2);
}

TEST_CASE("host: rand repeats in each run, and differs between servers") {
    std::vector<int> drawn;
    for (int run = 0; run < 2; ++run)
        play([&](Puppet& p) {
            p.at(p.id == 1 ? 1 : 2, {1, 2}, [&] { drawn.push_back(std::rand()); });
        });
    REQUIRE(drawn.size() == 4);
    CHECK(drawn[0] != drawn[1]);
    CHECK(drawn[0] == drawn[2]);
    CHECK(drawn[1] == drawn[3]);
}

TEST_CASE("host: a failed assert ends only the run") {
    expect_in(alone([](Puppet&) { __assert_fail("n > 0", "log.c", 7, "append"); }),
              "log.c:7: assertion failed: n > 0: in append");
}

#if !defined(__SANITIZE_ADDRESS__)
TEST_CASE("host: misused memory ends only the run") {
    expect_in(alone([](Puppet&) {
                  void* block = lockstep_malloc(8);
                  lockstep_free(block);
                  lockstep_free(block);
              }),
              "a block is freed only once");
    expect_in(alone([](Puppet&) { lockstep_free(std::memset(lockstep_malloc(8), 1, 9)); }),
              "nothing is written behind a block");
}
#endif

TEST_CASE("host: mistakes of a binding are named") {
    expect_in(alone([](Puppet& p) { p.host.send(1, 3, ""); }), "Library::messages has 1 names");
    expect_in(alone([](Puppet& p) {
                  p.lead(1);
                  p.add(0);
              }),
              "set Entry::term");
    expect_in(alone(post_for_ever), "n1 posts steps without end");
    expect_in(alone([](Puppet& p) { p.host.report(); }), "set Library::own_files");
    expect_in(play([](Puppet& p) { p.lead(1); }, "servers = 1", "puppet-files"),
              "call LogReport::recovered");
    CHECK_THROWS_AS(raft_kit::add_raft<Puppet>("vague", {.not_promised = {"speed"}}),
                    std::invalid_argument);
    CHECK_THROWS_AS(raft_kit::add_raft<Puppet>("mute", {.messages = {}}), std::invalid_argument);
    CHECK_THROWS_AS(raft_kit::add_raft<Puppet>("loud", {.messages = {"Vote!"}}),
                    std::invalid_argument);
}

}  // namespace lockstep::test::host
