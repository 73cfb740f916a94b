// Reentrant, shared and self-renewing locks, semaphores, stuck locks, and writes without a grant.
#include "core/base/prng.hpp"
#include "tests/extras/history/histories.hpp"

#include <algorithm>
#include <array>

namespace lockstep::test::histories::kinds {
namespace {

constexpr const char* lease = R"("ttl":30000000000)";
constexpr const char* reader = R"("mode":"shared")";
constexpr const char* pause_fault = R"("fault":"pause")";
constexpr std::int64_t second = 1'000'000'000;

/// A call at this second, and its end a millisecond later.
std::string does(std::int64_t at, const char* who, const char* op, const char* end,
                 std::string_view more = "") {
    return line(at * 1'000, who, op, "call", more) + line(at * 1'000 + 1, who, op, end);
}
std::string gets(std::int64_t at, const char* who, std::string_view more = "") {
    return does(at, who, "acquire", "ok", more);
}
std::string frees(std::int64_t at, const char* who, std::string_view more = "") {
    return does(at, who, "release", "ok", more);
}
std::string settings(const std::string& members) {
    return R"({"lockstep_history":1,)" + members + "}\n";
}
std::string sample(const std::string& name) {
    return data(name + ".jsonl");
}

/// The violated properties, then the undecidable ones after a question mark, then the warnings.
std::string said(const std::string& text) {
    const HistoryReport report = report_of(text);
    std::string out = in_state(report, State::Violated);
    if (report.any(State::Undecidable)) out += " ? " + in_state(report, State::Undecidable);
    for (const history::Warning& warning : report.warnings) out += " !" + warning.kind;
    return out.starts_with(' ') ? out.substr(1) : out;
}

}  // namespace

TEST_CASE("histories: a write needs a grant") {
    CHECK(said(sample("write-without-lock")) == "GRANT-1");
    const std::string turn = gets(0, "a") + frees(1, "a");
    CHECK(said(turn + does(3, "b", "write", "ok", R"("token":7)")) == "GRANT-1");
    CHECK(said(turn + does(3, "b", "write", "ok") + gets(4, "b")) == "GRANT-1");
    CHECK(said(turn + gets(2, "b") + does(3, "b", "write", "ok")).empty());
    CHECK(said(turn + does(3, "b", "write", "no") + does(4, "b", "read", "ok")).empty());
    CHECK(said(turn + does(3, "b", "write", "unknown")) == "? GRANT-1");
    CHECK(said(turn + does(2, "b", "acquire", "unknown") + does(3, "b", "write", "ok")) ==
          "? GRANT-1");
    CHECK(said(turn + gets(2, "b") + does(3, "a", "acquire", "no") + does(4, "a", "write", "ok")) ==
          "GRANT-1");
    CHECK(said(gets(0, "a") + does(3, "a", "acquire", "no") + does(4, "a", "write", "ok")).empty());
    CHECK(said(gets(0, "a", R"("lock":"x")") + does(1, "a", "write", "ok", R"("lock":"y")")) ==
          "GRANT-1");
    CHECK(said(gets(0, "a", R"("lock":"x")") + does(1, "b", "write", "ok")) == "!write-not-judged");
}

TEST_CASE("histories: a write without the name of a lock needs a grant, too") {
    const std::string write = does(0, "b", "write", "ok");
    CHECK(said(write + gets(1, "a") + frees(2, "a")) == "GRANT-1");
    CHECK(said(write + gets(1, "a", R"("lock":"x")")).empty());
    const std::string refused =
        gets(0, "a", R"("lock":"x")") + does(1, "b", "acquire", "no", R"("lock":"x")");
    CHECK(said(refused + does(2, "b", "write", "ok", R"("token":1)")) == "GRANT-1");
    CHECK(said(refused + does(2, "b", "write", "ok", R"("resource":"db")")) == "? GRANT-1");
    CHECK(said(refused + does(2, "a", "write", "ok", R"("token":1)")).empty());
}

TEST_CASE("histories: a pause or cut that ended no lease is named") {
    const auto paused = [](const char* who, std::int64_t until) {
        return gets(0, "a", lease) + line(1'000, who, "fault", "call", pause_fault) +
               line(until * 1'000, who, "fault", "ok");
    };
    const auto advice = [](const std::string& text) {
        return report_of(text).warnings.at(0).evidence.text;
    };
    const std::string brief = paused("a", 3) + frees(4, "a") + gets(5, "b", lease);
    CHECK(said(brief) == "!weak-fault");
    CHECK(report_of(brief).warnings.at(0).duration == 2 * second);
    CHECK(advice(brief).ends_with("let it last longer than the TTL of 30 s"));
    CHECK(said(with(brief, "pause", "cut")) == "!weak-fault");
    CHECK(said(with(brief, "pause", "clock-step")).empty());
    CHECK(said(paused("server", 3)) == "!weak-fault");
    CHECK(said(paused("server", 40)).empty());
    CHECK(advice(paused("a", 40)).ends_with("while another client waits"));
    CHECK(said(paused("a", 40) + gets(41, "b", lease)).empty());
}

TEST_CASE("histories: a reentrant lock is held until the last release") {
    const std::string on = settings(R"("reentrant":true)");
    CHECK(said(on + sample("reentrant-correct")).empty());
    CHECK(said(on + sample("reentrant-broken")) == "LOCK-1 LOCK-3 BELIEF-1 LIN-1");
    CHECK(said(sample("reentrant-correct")) == "LIN-1 !looks-reentrant");
    CHECK(said(sample("reentrant-broken")) == "!looks-reentrant");
    const std::string thrice = on + gets(0, "a", R"("token":1)") + gets(1, "a", R"("token":2)") +
                               gets(2, "a", R"("token":3)") + frees(3, "a", R"("token":3)") +
                               frees(4, "a");
    CHECK(said(thrice + gets(6, "b", R"("token":4)")) == "LOCK-1 BELIEF-1 LIN-1");
    CHECK(said(thrice + frees(5, "a") + gets(6, "b", R"("token":4)")).empty());
    // A nested acquire renews the lease. An expired lease ends all nested holds.
    const std::string twice = on + gets(0, "a", lease) + gets(20, "a", lease);
    CHECK(said(twice + gets(40, "b", lease)) == "LOCK-1 LOCK-3 BELIEF-1 LIN-1");
    CHECK(said(twice + gets(60, "a", lease) + frees(61, "a") + gets(62, "b", lease)).empty());
}

TEST_CASE("histories: readers share a lock, but not with a writer") {
    CHECK(said(sample("two-readers")) == "LOCK-1 BELIEF-1 LIN-1");
    const std::string two = gets(0, "a", reader) + gets(1, "b", reader) + frees(2, "a");
    CHECK(said(two + frees(3, "b") + gets(4, "w")).empty());
    CHECK(said(two + gets(4, "w")) == "LOCK-1 BELIEF-1");
    CHECK(said(two + does(3, "b", "write", "ok")) == "GRANT-1");
    const std::string both = gets(0, "w") + gets(1, "w", reader);
    CHECK(said(both + frees(2, "w") + gets(3, "a", reader)).empty());
    CHECK(said(both + frees(2, "w", reader) + gets(3, "a", reader)) == "LOCK-1 BELIEF-1");
    CHECK(said(both + frees(2, "w") + gets(3, "x")) == "LOCK-1 BELIEF-1");
    const std::string first = gets(0, "a", R"("mode":"shared","token":1,"ttl":1000000000)");
    const std::string reads =
        does(3, "b", "read", "ok", R"("token":2)") + does(4, "a", "read", "ok", R"("token":1)");
    CHECK(said(first + gets(2, "b", R"("mode":"shared","token":2)") + reads).empty());
    CHECK(said(first + gets(2, "b", R"("token":2)") + reads) == "FENCE-1");
}

TEST_CASE("histories: a semaphore has as many holders as permits") {
    const std::string on = settings(R"("permits":2)");
    CHECK(said(on + sample("two-readers")).empty());
    const std::string full = on + gets(0, "a", lease) + gets(1, "b", lease);
    CHECK(said(full + gets(29, "c", lease)) == "LOCK-1 LOCK-3 BELIEF-1");
    CHECK(said(full + gets(30, "c", lease)).empty());
    CHECK(said(full + line(2'000, "a", "lost", "call") + gets(3, "c", lease)) == "LOCK-3");
    const std::string close = gets(0, "a") + gets(1, "b") + frees(9, "a") + gets(10, "c");
    CHECK(said(settings(R"("permits":2,"clock_error":400000000)") + close).empty());
    CHECK(said(settings(R"("permits":2,"clock_error":600000000)") + close) == "? LOCK-1 BELIEF-1");
}

TEST_CASE("histories: random holds are judged as counting them says") {
    constexpr std::array names{"a", "b", "c", "d"};
    Prng prng(1);
    for (int round = 0; round < 300; ++round) {
        const bool reentrant = round % 2 == 0;
        const int permits = (reentrant ? 1 : 2) + round % 3;
        std::string text = settings("\"permits\":" + std::to_string(permits) +
                                    (reentrant ? R"(,"reentrant":true)" : ""));
        std::array<int, names.size()> depths{};
        int most = 0;
        for (int at = 0; at < 4 + round % 11; ++at) {
            const std::size_t who = prng.below(names.size());
            const bool releases = depths[who] > 0 && prng.below(3) > 0;
            text += releases ? frees(at, names[who]) : gets(at, names[who]);
            depths[who] += releases ? -1 : 1;
            int holds = 0;
            for (const int depth : depths) holds += reentrant ? std::min(depth, 1) : depth;
            most = std::max(most, holds);
        }
        INFO(text);
        const std::string verdict = said(text);
        CHECK((most > permits ? verdict.starts_with("LOCK-1 BELIEF-1") : verdict.empty()));
    }
}

TEST_CASE("histories: with renewals in the background, a holder believes until it is told") {
    for (const char* ttl : {"", R"(,"ttl":2000000000)"}) {
        const std::string on = settings(std::string(R"("self_renewing":true)") + ttl);
        CHECK(said(on + sample("never-told")) == "BELIEF-1 ? LOCK-1 !never-told");
        CHECK(said(on + sample("calm-wait")).empty());
        CHECK(said(on + sample("told-early")).empty());
        const std::string held = on + gets(0, "a");
        CHECK(said(held + does(1, "a", "fault", "ok", R"("fault":"crash-kill")") + gets(5, "b"))
                  .empty());
        const std::string paused = held + line(1'000, "a", "fault", "call", pause_fault) +
                                   gets(5, "b") + line(9'000, "a", "fault", "ok") +
                                   line(10'000, "a", "lost", "call");
        CHECK(said(paused) == "BELIEF-1 ? LOCK-1 !told-late");
        CHECK(report_of(paused).warnings.at(0).duration == second);
        CHECK(report_of(with(paused, "pause", "cut")).warnings.at(0).duration == 4'999'000'000);
    }
}

TEST_CASE("histories: a stuck lock is a warning, or a violation if there is a limit") {
    const std::string on = settings(R"("served_within":10000000000)");
    CHECK(said(sample("stuck")) == "!stuck");
    CHECK(report_of(sample("stuck")).warnings.at(0).duration == 598 * second);
    CHECK(said(on + sample("stuck")) == "LIVE-5");
    CHECK(said(on + with(sample("stuck"), "\"no\"", "\"ok\"")) == "LIVE-5");
    CHECK(said(settings(R"("served_within":598000000000)") + sample("stuck")).empty());
    CHECK(state(report_of(on + sample("calm-wait")), PropertyId::Live5) == State::Held);
    const std::string turn = on + gets(0, "a") + frees(1, "a");
    const std::string retries = does(2, "b", "acquire", "no") + does(8, "c", "acquire", "unknown");
    CHECK(said(turn + retries + does(14, "b", "acquire", "no") + gets(15, "b")) == "LIVE-5");
    CHECK(said(turn + retries + gets(15, "b")).empty());
    CHECK(said(turn + does(600, "b", "acquire", "no")) == "LIVE-5");
    CHECK(said(turn + line(599'999, "c", "acquire", "call") + does(600, "b", "acquire", "no") +
               line(600'002, "c", "acquire", "ok"))
              .empty());
    const std::string asks = line(2'000, "b", "acquire", "call");
    CHECK(said(turn + asks + gets(60, "c")) == "LIVE-5");
    CHECK(
        said(turn + asks + line(3'000, "b", "fault", "call", pause_fault) + gets(60, "c")).empty());
    CHECK(
        said(turn + asks + line(3'000, "b", "fault", "call", R"("fault":"crash")") + gets(60, "c"))
            .empty());
    const std::string expiry = gets(0, "a", lease) + asks + line(30'100, "b", "acquire", "ok");
    CHECK(said(on + expiry) == "LIVE-5");
    CHECK(said(expiry).empty());
    const std::string in_vain = asks + line(600'000, "b", "acquire", "no");
    CHECK(said(on + gets(0, "a", lease) + in_vain) == "LIVE-5");
    CHECK(said(on + gets(0, "a") + in_vain) == "LIVE-5");
    CHECK(said(on + gets(0, "a") + in_vain + frees(601, "a")) == "!long-wait");
    CHECK(said(gets(0, "a") + in_vain + frees(601, "a")).empty());
}

TEST_CASE("histories: a lock that moves during a lease violates LOCK-3") {
    CHECK(said(sample("evicted")) == "LOCK-1 LOCK-3 BELIEF-1 LIN-1");
    CHECK(said(with(sample("evicted"), "30000000000", "2000000000")) == "!late-release");
    const std::string moved = gets(0, "a", lease) + gets(2, "b", lease) + frees(3, "b");
    for (const std::string& then : {std::string(), frees(4, "a"), gets(4, "a", lease)})
        CHECK(state(report_of(moved + then), PropertyId::Lock3) == State::Violated);
}

TEST_CASE("histories: nothing held if nobody got the lock") {
    const std::string refused = does(0, "a", "acquire", "no", R"("lock":"x")");
    CHECK_FALSE(report_of(refused).any(State::Held));
    CHECK_FALSE(report_of(refused).inconclusive.empty());
    CHECK(report_of(refused + gets(1, "a", R"("lock":"x")")).inconclusive.empty());
    CHECK(said(refused + gets(1, "a", R"("lock":"y")")) == "!never-granted");
}

TEST_CASE("histories: bad settings for the kind of lock are refused") {
    for (const char* bad :
         {R"("permits":0)", R"("permits":-1)", R"("permits":2)", R"("reentrant":1)",
          R"("self_renewing":"true")", R"("self-renewing":true)", R"("served_within":0)", reader})
        CHECK_FALSE(judged(settings(bad) + gets(0, "a", reader)).has_value());
    CHECK_FALSE(judged(gets(0, "a", R"("mode":"read")")).has_value());
    CHECK_FALSE(judged(gets(0, "a", R"("permits":2)")).has_value());
    CHECK(judged(settings(R"("reentrant":false,"permits":1)") + gets(0, "a", reader)).has_value());
}

}  // namespace lockstep::test::histories::kinds
