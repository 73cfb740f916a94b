#include "tests/extras/history/histories.hpp"

namespace lockstep::test::histories {
namespace {

constexpr std::string_view grant5 =
    R"({"time": 1100000000, "process": "a", "op": "acquire", "type": "ok", "id": 1, "token": 5})";

}  // namespace

TEST_CASE("histories: a lease that goes from worker to worker is held") {
    const HistoryReport report = report_of(data("handover.jsonl"));
    CHECK(in_state(report, State::Violated).empty());
    CHECK(in_state(report, State::Undecidable).empty());
    for (const PropertyId id :
         {PropertyId::Lock1, PropertyId::Lock2, PropertyId::Lock3, PropertyId::Grant1,
          PropertyId::Fence1, PropertyId::Fence2, PropertyId::Belief1})
        CHECK(state(report, id) == State::Held);
    CHECK(report.operations == 11);
    const std::string text = history::report_text(report, {});
    CHECK(text == golden_report("handover.txt", text));
    const std::string json = history::report_json(report);
    CHECK(json == golden_report("handover.json", json));
}

TEST_CASE("histories: the work for unreleased grants grows with them, and not with their pairs") {
    const auto overlaps_of = [](int holders, bool are_readers) {
        std::string text;
        for (int i = 1; i <= holders; ++i) {
            const std::string process = "p" + std::to_string(i);
            const bool shares = are_readers && i != 150;
            text += line(i * 2, process, "acquire", "call",
                         shares ? R"("lock":"a","mode":"shared")" : R"("lock":"a")");
            text += line(i * 2 + 1, process, "acquire", "ok");
        }
        return of(report_of(text), PropertyId::Lock1).violations;
    };
    CHECK(overlaps_of(20, false) == 20 * 19 / 2);
    CHECK(overlaps_of(1'000, false) >= 999);
    CHECK(overlaps_of(1'000, false) <= 100'000);
    // One writer among many readers overlaps with each that comes after it.
    CHECK(overlaps_of(300, true) >= 150);
}

TEST_CASE("histories: a token that is lowered violates LOCK-2") {
    const std::string lowered =
        with(data("handover.jsonl"), "\"id\": 1, \"token\": 9", "\"id\": 1, \"token\": 4");
    const HistoryReport report = report_of(lowered);
    CHECK(state(report, PropertyId::Lock2) == State::Violated);
    // The holder goes on to use a token that nobody gave it.
    CHECK(in_state(report, State::Violated) == "LOCK-2 GRANT-1 LIN-1");
    CHECK(of(report, PropertyId::Lock2).violation.lines == std::vector<std::uint64_t>{3, 12, 13});
    const std::string text = history::report_text(report, {});
    CHECK(text == golden_report("token_lowered.txt", text));
    const std::string json = history::report_json(report);
    CHECK(json == golden_report("token_lowered.json", json));
}

TEST_CASE("histories: a token that is lowered wherever it is used lets in stale writes") {
    std::string lowered = data("handover.jsonl");
    for (std::size_t at; (at = lowered.find("\"token\": 9")) != std::string::npos;)
        lowered.replace(at, 10, "\"token\": 4");
    CHECK(in_state(report_of(lowered), State::Violated) == "LOCK-2 FENCE-1 LIN-1");
}

TEST_CASE("histories: a grant that is dropped violates GRANT-1") {
    const std::string all = data("handover.jsonl");
    const std::string answer = with(all, std::string(grant5) + "\n", "");
    CHECK(in_state(report_of(answer), State::Violated) == "GRANT-1");

    auto lines = lines_of_text(all);
    std::erase_if(lines, [](const std::string& line) {
        return line.contains("acquire") && line.contains("\"b\"") && line.contains("\"id\": 1,");
    });
    REQUIRE(lines.size() == lines_of_text(all).size() - 2);
    const HistoryReport both = report_of(joined(lines));
    CHECK(in_state(both, State::Violated) == "GRANT-1");
    CHECK(of(both, PropertyId::Grant1).violation.text.contains("process b"));
}

TEST_CASE("histories: a renewal without a TTL keeps that of its lease") {
    const std::string what = GENERATE(R"("lock":"job")", R"("lock":"job","session":"s")");
    const std::string renewed = GENERATE(true, false) ? what : R"("lock":"job")";
    const auto violated_by_grant_at = [&](std::int64_t ms) {
        return in_state(
            report_of(line(1'000, "a", "acquire", "call", what + R"(,"ttl":10000000000)") +
                      line(1'010, "a", "acquire", "ok") +
                      line(9'000, "a", "renew", "call", renewed) + line(9'010, "a", "renew", "ok") +
                      line(ms, "b", "acquire", "call", R"("lock":"job")") +
                      line(ms + 10, "b", "acquire", "ok")),
            State::Violated);
    };
    CHECK(violated_by_grant_at(18'000) == "LOCK-1 LOCK-3 BELIEF-1 LIN-1");
    CHECK(violated_by_grant_at(19'100).empty());
}

TEST_CASE("histories: calls with and without the name of a lock are refused together") {
    const std::string op = GENERATE("acquire", "renew", "release");
    const auto mixed =
        judged(line(0, "a", "acquire", "call", R"("lock":"job")") + line(1, "a", "acquire", "ok") +
               line(2, "b", op, "call") + line(3, "b", op, "ok"));
    REQUIRE_FALSE(mixed);
    CHECK(mixed.error().message.starts_with("lock: this " + op + " names no lock"));
    // An attempt to open a session names neither.
    CHECK(judged(line(0, "a", "acquire", "call", R"("lock":"job")") +
                 line(2, "b", "renew", "call") + line(3, "b", "renew", "unknown")));
}

TEST_CASE("histories: a refused renewal must name its lock or session while a lease runs") {
    const auto refused_after = [](const std::string& grant, std::int64_t ms) {
        return judged(line(0, "a", "acquire", "call", grant) + line(1, "a", "acquire", "ok") +
                      line(ms, "a", "renew", "call") + line(ms + 1, "a", "renew", "no"));
    };
    const std::string in_session = R"("lock":"job","session":"s")";
    const std::string for_a_second = in_session + R"(,"ttl":1000000000)";
    for (const std::string& grant : {std::string(R"("lock":"job")"), in_session, for_a_second}) {
        const auto nameless = refused_after(grant, 2);
        REQUIRE_FALSE(nameless);
        CHECK(nameless.error().message.starts_with("lock: this renew names no lock"));
    }
    // This can only be an attempt to open another session.
    CHECK(refused_after(for_a_second, 2'000));
    // The refusal would count for a second lock.
    CHECK_FALSE(
        judged(line(0, "a", "acquire", "call", R"("session":"s")") + line(1, "a", "acquire", "ok") +
               line(2, "b", "renew", "call", R"("lock":"job")") + line(3, "b", "renew", "no")));
}

TEST_CASE("histories: a write without an end counts as one with an unknown end") {
    const std::string calls = line(0, "a", "acquire", "call", R"("lock":"job")") +
                              line(1, "a", "acquire", "ok") +
                              line(2, "b", "write", "call", R"("lock":"job")");
    for (const std::string& history : {calls, calls + line(3, "b", "write", "unknown")})
        CHECK(state(report_of(history), PropertyId::Grant1) == State::Undecidable);
}

TEST_CASE("histories: a loss counts once, whichever types its lines have") {
    const auto gets = [](std::int64_t ms, const char* process) {
        return line(ms, process, "acquire", "call") + line(ms + 1, process, "acquire", "ok");
    };
    const std::string lone = gets(0, "a") + line(10, "a", "lost", "ok") + gets(20, "b");
    CHECK(in_state(report_of(lone), State::Violated).empty());
    const std::string regained = gets(0, "a") + line(5, "a", "lost", "call") + gets(7, "a") +
                                 line(10, "a", "lost", "ok") + gets(20, "b");
    CHECK(state(report_of(regained), PropertyId::Belief1) == State::Violated);
}

TEST_CASE("histories: the loss of a session leaves the grants outside of it") {
    const std::string rest =
        line(2, "a", "acquire", "call", R"("lock":"k")") + line(3, "a", "acquire", "ok") +
        line(4, "a", "lost", "call", R"("session":"s")") +
        line(5, "b", "acquire", "call", R"("lock":"k")") + line(6, "b", "acquire", "ok");
    CHECK(state(report_of(rest), PropertyId::Belief1) == State::Held);
    const std::string in_session = line(0, "a", "acquire", "call", R"("lock":"j","session":"s")") +
                                   line(1, "a", "acquire", "ok");
    CHECK(state(report_of(in_session + rest), PropertyId::Belief1) == State::Violated);
}

TEST_CASE("histories: a late renewal that is answered yes says that the lease had gone on") {
    // It was promised until 11.0; the next renewal is sent at 11.5.
    std::string moved = with(data("handover.jsonl"), "9000000000, ", "11500000000, ");
    moved = with(moved, "9100000000, ", "11600000000, ");
    CHECK(in_state(report_of(moved), State::Violated).empty());
    // If b was granted the lock meanwhile, both had it.
    const std::string other =
        line(11'100, "b", "acquire", "call", R"("id":"x","lock":"job")") +
        line(11'110, "b", "acquire", "ok", R"("id":"x","token":7)") +
        line(11'120, "b", "release", "call", R"("id":"x","lock":"job","token":7)") +
        line(11'130, "b", "release", "ok", R"("id":"x")");
    const std::size_t renewal = moved.find("{\"time\": 11500000000");
    REQUIRE(renewal != std::string::npos);
    const HistoryReport both = report_of(moved.insert(renewal, other));
    CHECK(state(both, PropertyId::Lock1) == State::Violated);
    const std::string text = history::report_text(both, {});
    CHECK(text == golden_report("renewal_late.txt", text));
}

TEST_CASE("histories: what happened while the lease had run out is no overlap") {
    const std::string common =
        line(0, "a", "acquire", "call", R"("lock":"job","ttl":10000000000)") +
        line(10, "a", "acquire", "ok", R"("token":1)");
    const std::string later = line(12'000, "b", "acquire", "call", R"("lock":"job","id":"x")") +
                              line(12'010, "b", "acquire", "ok", R"("token":2,"id":"x")");
    const HistoryReport held = report_of(common + later);
    CHECK(state(held, PropertyId::Belief1) == State::Held);
    CHECK(state(held, PropertyId::Lock3) == State::Held);

    // An answered renewal carries the belief on, into the other's.
    const HistoryReport renewed =
        report_of(common + line(9'000, "a", "renew", "call", R"("lock":"job","ttl":10000000000)") +
                  line(9'010, "a", "renew", "ok") + later);
    CHECK(in_state(renewed, State::Violated) == "LOCK-1 LOCK-3 BELIEF-1 LIN-1");
    // One that was not answered does not.
    const HistoryReport unanswered = report_of(
        common + line(9'000, "a", "renew", "call", R"("lock":"job","ttl":10000000000)") + later);
    CHECK(in_state(unanswered, State::Violated).empty());
}

TEST_CASE("histories: an acquire that waited has a lease from its answer on, at the latest") {
    const std::string waited = line(0, "a", "acquire", "call", R"("lock":"job","ttl":1000000000)") +
                               line(5'000, "a", "acquire", "ok");
    const auto renewed_at = [&](std::int64_t ms) {
        return report_of(waited +
                         line(ms, "a", "renew", "call", R"("lock":"job","ttl":1000000000)") +
                         line(ms + 1, "a", "renew", "ok") +
                         line(ms + 2, "b", "acquire", "call", R"("lock":"job")") +
                         line(ms + 3, "b", "acquire", "ok"));
    };
    // How long it lasts, the first renewal says.
    CHECK(state(renewed_at(5'999), PropertyId::Belief1) == State::Violated);
    // Without one, it is not known to stand at any time.
    const HistoryReport alone =
        report_of(waited + line(5'100, "b", "acquire", "call", R"("lock":"job")") +
                  line(5'200, "b", "acquire", "ok"));
    CHECK(state(alone, PropertyId::Belief1) == State::NotExercised);
}

TEST_CASE("histories: a lease that is cut short violates LOCK-3") {
    const std::string opened = line(0, "a", "renew", "call") +
                               line(5, "a", "renew", "ok", R"("session":"s","ttl":10000000000)");
    const std::string granted = line(6, "a", "acquire", "call", R"("lock":"job","session":"s")") +
                                line(8, "a", "acquire", "ok", R"("token":1)");
    const auto refused_at = [&](std::int64_t ms) {
        return report_of(opened + granted + line(ms - 1, "a", "renew", "call", R"("session":"s")") +
                         line(ms, "a", "renew", "no"));
    };
    CHECK(state(refused_at(9'999), PropertyId::Lock3) == State::Violated);
    CHECK(state(refused_at(10'000), PropertyId::Lock3) == State::Held);

    // Or it hears of it later than another was granted the lock.
    const auto lost = [&](std::int64_t granted_at, const Given& given = {}) {
        return report_of(opened + granted +
                             line(granted_at - 1, "b", "acquire", "call", R"("lock":"job")") +
                             line(granted_at, "b", "acquire", "ok", R"("token":2)") +
                             line(12'000, "a", "lost", "call", R"("session":"s")"),
                         given);
    };
    CHECK(state(lost(9'999), PropertyId::Lock3) == State::Violated);
    CHECK(state(lost(10'001), PropertyId::Lock3) == State::Held);
    // Clocks that may be 1% apart end it 1% earlier.
    Given drift;
    drift.drift_ppm = 10'000;
    CHECK(state(lost(9'899, drift), PropertyId::Lock3) == State::Violated);
    CHECK(state(lost(9'999, drift), PropertyId::Lock3) == State::Held);

    // Or earlier.
    const HistoryReport first_lost =
        report_of(opened + granted + line(5'000, "a", "lost", "call", R"("lock":"job")") +
                  line(6'000, "b", "acquire", "call", R"("lock":"job")") +
                  line(6'001, "b", "acquire", "ok", R"("token":2)"));
    CHECK(in_state(first_lost, State::Violated) == "LOCK-3");
}

TEST_CASE("histories: two grants that stand at once violate LOCK-1 and BELIEF-1") {
    const std::string two = line(0, "a", "acquire", "call") + line(1, "a", "acquire", "ok") +
                            line(2, "b", "acquire", "call") + line(3, "b", "acquire", "ok") +
                            line(4, "b", "release", "call") + line(5, "b", "release", "ok") +
                            line(6, "a", "release", "call") + line(7, "a", "release", "ok");
    const HistoryReport report = report_of(two);
    CHECK(in_state(report, State::Violated) == "LOCK-1 BELIEF-1 LIN-1");
    CHECK(of(report, PropertyId::Lock1).violations == 1);
    // Whoever holds on to the end overlaps as well.
    const HistoryReport open =
        report_of(line(0, "a", "acquire", "call") + line(1, "a", "acquire", "ok") +
                  line(2, "b", "acquire", "call") + line(3, "b", "acquire", "ok"));
    CHECK(in_state(open, State::Violated) == "LOCK-1 BELIEF-1 LIN-1");
}

TEST_CASE("histories: a loss that is told late is no second grant") {
    // The service may have ended it at any time after it was last heard to stand.
    const HistoryReport report =
        report_of(line(0, "a", "acquire", "call") + line(1, "a", "acquire", "ok") +
                  line(2, "b", "acquire", "call") + line(3, "b", "acquire", "ok") +
                  line(4, "b", "release", "call") + line(5, "b", "release", "ok") +
                  line(6, "a", "lost", "call"));
    CHECK(state(report, PropertyId::Lock1) == State::Held);
    // Its process believed otherwise.
    CHECK(state(report, PropertyId::Belief1) == State::Violated);
}

TEST_CASE("histories: a refused release is judged under both readings") {
    const auto story = [](std::string_view answer, std::string_view ttl) {
        return line(0, "a", "acquire", "call", ttl) + line(10, "a", "acquire", "ok") +
               line(100, "a", "release", "call") + line(110, "a", "release", answer) +
               line(200, "b", "acquire", "call") + line(210, "b", "acquire", "ok") +
               line(300, "b", "release", "call") + line(310, "b", "release", "ok");
    };
    const HistoryReport no = report_of(story("no", ""));
    CHECK(in_state(no, State::Undecidable) == "LOCK-1 LIN-1");
    CHECK(in_state(no, State::Violated).empty());
    const std::string text = history::report_text(no, {});
    CHECK(text == golden_report("refused_release.txt", text));

    // What may have happened explains the rest; the verdict says that it rests on it.
    const HistoryReport unknown = report_of(story("unknown", ""));
    CHECK(state(unknown, PropertyId::Lock1) == State::Held);
    CHECK(of(unknown, PropertyId::Lock1).notes.size() == 1);
    // The readings agree where the lease had run out in between.
    const HistoryReport leased = report_of(story("no", R"("ttl":150000000)"));
    CHECK(state(leased, PropertyId::Lock1) == State::Held);
    CHECK(of(leased, PropertyId::Lock1).notes.empty());
    CHECK(state(report_of(story("ok", "")), PropertyId::Lock1) == State::Held);
}

TEST_CASE("histories: a refused release that is answered late is judged all the same") {
    const std::string late = line(0, "a", "acquire", "call") + line(10, "a", "acquire", "ok") +
                             line(100, "a", "release", "call") + line(200, "b", "acquire", "call") +
                             line(210, "b", "acquire", "ok") + line(300, "b", "release", "call") +
                             line(310, "b", "release", "ok");
    CHECK(state(report_of(late + line(400, "a", "release", "no")), PropertyId::Lock1) ==
          State::Undecidable);
    CHECK(state(report_of(late + line(400, "a", "release", "ok")), PropertyId::Lock1) ==
          State::Held);
    // Without an answer it is unknown.
    const HistoryReport open = report_of(late);
    CHECK(state(open, PropertyId::Lock1) == State::Held);
    CHECK(of(open, PropertyId::Lock1).notes.size() == 1);
}

TEST_CASE("histories: equal tokens are seen whatever the times") {
    const std::string twins = line(0, "a", "acquire", "call", R"("lock":"job")") +
                              line(1, "b", "acquire", "call", R"("lock":"job")") +
                              line(2, "a", "acquire", "ok", R"("token":7)") +
                              line(3, "a", "release", "call", R"("lock":"job")") +
                              line(4, "a", "release", "ok") +
                              line(5, "b", "acquire", "ok", R"("token":7)");
    CHECK(in_state(report_of(twins), State::Violated) == "LOCK-2 LIN-1");
    // Acquires that were open together may be granted in either order.
    CHECK(state(report_of(with(twins, "ok\",\"token\":7}\n{\"time\":3",
                               "ok\",\"token\":9}\n{\"time\":3")),
                PropertyId::Lock2) == State::Held);
}

TEST_CASE("histories: stale writes and lost updates") {
    const auto write = [](std::int64_t ms, std::string_view process, int token, int n, int read,
                          int version) {
        return line(ms, process, "write", "call",
                    "\"resource\":\"r\",\"token\":" + std::to_string(token) + ",\"n\":" +
                        std::to_string(n) + ",\"read_version\":" + std::to_string(read)) +
               line(ms + 5, process, "write", "ok", "\"version\":" + std::to_string(version));
    };
    CHECK(in_state(report_of(write(0, "a", 3, 1, 0, 1) + write(10, "a", 3, 2, 1, 2) +
                             write(20, "b", 4, 1, 2, 3)),
                   State::Violated)
              .empty());
    // Lower token; same token, n that does not grow; an old version.
    CHECK(in_state(report_of(write(0, "b", 4, 1, 0, 1) + write(10, "a", 3, 2, 1, 2)),
                   State::Violated) == "FENCE-1");
    CHECK(in_state(report_of(write(0, "a", 3, 2, 0, 1) + write(10, "a", 3, 2, 1, 2)),
                   State::Violated) == "FENCE-1");
    CHECK(in_state(report_of(write(0, "a", 3, 1, 0, 1) + write(10, "b", 4, 1, 0, 2)),
                   State::Violated) == "FENCE-2");
    // Two that overlap cannot both rest on one version, nor one on what the other replaced.
    const std::string overlapping =
        line(0, "a", "write", "call", R"("resource":"r","read_version":4)") +
        line(1, "b", "write", "call", R"("resource":"r","read_version":4)") +
        line(2, "a", "write", "ok", R"("version":5)") +
        line(3, "b", "write", "ok", R"("version":6)");
    CHECK(in_state(report_of(overlapping), State::Violated) == "FENCE-2");
    CHECK(
        state(
            report_of(with(
                overlapping,
                "\"b\",\"op\":\"write\",\"type\":\"call\",\"resource\":\"r\",\"read_version\":4",
                "\"b\",\"op\":\"write\",\"type\":\"call\",\"resource\":\"r\",\"read_version\":5")),
            PropertyId::Fence2) == State::Held);
    // A read that has lost an acknowledged write; one under an old token.
    const std::string reading = write(0, "a", 3, 1, 0, 1);
    CHECK(in_state(report_of(reading + line(10, "b", "read", "call", R"("resource":"r")") +
                             line(11, "b", "read", "ok", R"("version":0)")),
                   State::Violated) == "FENCE-2");
    CHECK(
        in_state(report_of(reading + line(10, "b", "read", "call", R"("resource":"r","token":2)") +
                           line(11, "b", "read", "ok", R"("version":1)")),
                 State::Violated) == "FENCE-1");
    // What was refused, or is unknown, is nothing that was taken.
    CHECK(state(report_of(line(0, "b", "write", "call", R"("resource":"r","token":9)") +
                          line(1, "b", "write", "unknown") + write(10, "a", 3, 1, 0, 1)),
                PropertyId::Fence1) == State::NotExercised);
}

}  // namespace lockstep::test::histories
