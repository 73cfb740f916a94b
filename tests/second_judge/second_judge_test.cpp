#include "tests/second_judge/second_judge.hpp"

#include "tests/second_judge/recount.hpp"
#include "tests/support/catch.hpp"

#include <sstream>
#include <string>

namespace lockstep::second_judge {
namespace {

constexpr Nanoseconds second = 1'000'000'000;
/// A lease lasts for at least 9 s.
constexpr Terms usual{10 * second, 100'000};

/// Each line of the story is "SECOND PROCESS EVENT KEY=VALUE...". An underscore in a value stands
/// for a space.
template <class Reader>
Reader after(const std::string& story, Reader judge) {
    std::istringstream lines(story);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        Nanoseconds at = 0;
        std::string process;
        std::string event;
        if (!(words >> at >> process >> event)) continue;
        std::ostringstream json;
        json << R"({"at_ns":)" << at * second << R"(,"process":")" << process << R"(","event":")"
             << event << '"';
        for (std::string field; words >> field;) {
            std::string value = field.substr(field.find('=') + 1);
            for (char& c : value) c = c == '_' ? ' ' : c;
            const char* quote =
                value.find_first_not_of("0123456789") == std::string::npos ? "" : "\"";
            json << ",\"" << field.substr(0, field.find('=')) << "\":" << quote << value << quote;
        }
        judge.read(json.str() + '}');
    }
    return judge;
}

Findings judged(const std::string& story, const Terms& terms = usual) {
    return after(story, Judge(terms)).finish();
}

const std::string a_holds = R"(
    0 worker-a open-sent nonce=7 sending=1
    1 worker-a open-sent nonce=7 sending=2
    1 worker-a session-told session=1 nonce=7
    1 worker-a acquire-called lock=job session=1 seq=1
    2 n1 granted lock=job session=1 seq=1 token=5
    2 worker-a grant-told lock=job session=1 seq=1 token=5
    2 worker-a acquire-returned lock=job session=1 seq=1 outcome=granted
)";
const std::string b_is_told = " worker-b grant-told lock=job session=2 seq=1 token=6\n";
const std::string b_is_granted = " n1 granted lock=job session=2 seq=1 token=6\n";
const std::string a_expires = " n1 session-ended session=1 reason=expired\n";

bool ends_early(const std::string& story, const Terms& terms = usual) {
    return !judged(story, terms).ended_early.empty();
}

}  // namespace

TEST_CASE("second-judge: two holders") {
    CHECK(judged(a_holds + "20" + b_is_told).two_holders ==
          "at 20000 ms, worker-a and worker-b both held job");
    for (const char* end :
         {"release-called lock=job session=1 token=5", "loss-told lock=job session=1 token=5",
          "close-called session=1", "process-stopped", "deadline-passed key=1",
          "deadline-passed key=9223373136366403589"}) {
        INFO(end);
        const auto ended_by = [&](const char* client) {
            std::ostringstream story;
            story << a_holds << "3 " << client << " " << end << "\n20" << b_is_told;
            return judged(story.str());
        };
        CHECK(ended_by("worker-a").two_holders.empty());
        CHECK_FALSE(ended_by("worker-c").two_holders.empty());
    }
    CHECK(
        judged(a_holds + "3 worker-b grant-told lock=other session=2 token=6").two_holders.empty());
}

TEST_CASE("second-judge: notes do not show that a worker went without a lock") {
    CHECK_FALSE(judged("1 worker-a note text=asks").has_workers);
    CHECK(judged("1 worker-a process-started").has_workers);
}

TEST_CASE("second-judge: a lock that is granted twice") {
    const Findings forgotten = judged(a_holds + "5" + b_is_granted);
    CHECK_FALSE(forgotten.granted_twice.empty());
    CHECK_FALSE(forgotten.ended_early.empty());
    CHECK(judged(a_holds + "4" + a_expires + "5" + b_is_granted).granted_twice.empty());
    const std::string restore = " n1 note text=begins_a_new_cluster_from_a_backup\n";
    CHECK(judged(a_holds + "4" + restore + "5" + b_is_granted).granted_twice.empty());
    CHECK_FALSE(judged(a_holds + "5" + b_is_granted + "6" + restore).granted_twice.empty());
}

TEST_CASE("second-judge: a lease counts from the first copy of its request") {
    CHECK(ends_early(a_holds + "8" + a_expires));
    CHECK_FALSE(ends_early(a_holds + "9" + a_expires));
    CHECK_FALSE(ends_early(a_holds + "8 n1 session-ended group=1 session=1"));
}

TEST_CASE("second-judge: only an answered renewal extends a lease") {
    const std::string sent = a_holds +
                             "4 worker-a renewal-sent session=1 sending=3\n"
                             "6 worker-a renewal-sent session=1 sending=4\n";
    const std::string answered =
        sent + "7 n1 renewal-answered session=1 sending=3 client=worker-a\n";
    CHECK_FALSE(ends_early(sent + "12" + a_expires));
    CHECK(ends_early(answered + "12" + a_expires));
    CHECK_FALSE(ends_early(answered + "13" + a_expires));
}

TEST_CASE("second-judge: a client without numbered answers gets its oldest renewal") {
    const std::string story = R"(
        0 worker-a session-told session=1 nonce=1
        0 worker-a grant-told lock=job session=1 token=5
        4 worker-a renewal-sent session=1 sending=1
        6 worker-a renewal-sent session=1 sending=2
        7 worker-a deadline-moved session=1
    )";
    CHECK(ends_early(story + "12" + b_is_told));
    CHECK_FALSE(ends_early(story + "13" + b_is_told));
}

TEST_CASE("second-judge: an acquire need not begin the lease of its session") {
    const std::string story = R"(
        5 worker-a session-told session=1 nonce=1
        5 worker-a grant-told lock=job session=1 token=5
        6 n1 session-ended session=1
    )";
    Terms of_sessions = usual;
    of_sessions.acquire_begins_lease = false;
    CHECK(ends_early(story));
    CHECK_FALSE(ends_early(story, of_sessions));
}

TEST_CASE("second-judge: a grant may end by its holder's will, or at the limit on holds") {
    const std::string released = "4 n1 released lock=job session=1 token=5";
    CHECK(ends_early(a_holds + released));
    CHECK(ends_early(a_holds + "4 n1 cancelled lock=job session=1 effect=released-grant"));
    CHECK_FALSE(
        ends_early(a_holds + "3 worker-a release-called lock=job session=1 token=5\n" + released));
    Terms limited = usual;
    limited.hold_max = 5 * second;
    CHECK(ends_early(a_holds + "5 n1 hold-ended lock=job session=1 token=5", limited));
    CHECK_FALSE(ends_early(a_holds + "6 n1 hold-ended lock=job session=1 token=5", limited));
}

TEST_CASE("second-judge: a write is late after a higher token in a read or a write") {
    const std::string write = "2 store write-accepted token=5";
    CHECK_FALSE(judged("1 store read-accepted token=6\n" + write).late_write.empty());
    CHECK_FALSE(judged("1 store write-accepted token=6\n" + write).late_write.empty());
    CHECK(judged("1 store read-accepted token=5\n" + write).late_write.empty());
    CHECK(judged("1 store-2 write-accepted token=6\n" + write).late_write.empty());
    CHECK(
        judged("1 store read-accepted token=6\n2 store write-rejected token=5").late_write.empty());
}

TEST_CASE("second-judge: a wait starts again after its client's pause, and ends with its crash") {
    const auto waited = [](const std::string& meanwhile) {
        return judged("0 worker-a acquire-called lock=job session=1 seq=1\n" + meanwhile +
                      "\n30 world stopping")
                   .longest_wait /
               second;
    };
    CHECK(waited("") == 30);
    CHECK(waited("4 worker-a acquire-returned session=1 seq=1 outcome=timed-out") == 4);
    CHECK(waited("4 worker-a paused\n25 worker-a resumed") == 5);
    CHECK(waited("9 worker-a paused\n25 worker-a resumed") == 9);
    CHECK(waited("4 worker-b paused\n25 worker-b resumed") == 30);
    CHECK(waited("4 worker-a process-stopped\n5 worker-a process-started") == 4);
}

TEST_CASE("second-judge: a wait goes on while its client opens a new session") {
    const std::string opens = R"(
        10 worker-a open-sent nonce=8
        20 worker-a session-told session=2 nonce=8
    )";
    const auto acquire = [](const std::string& at) {
        return at +
               " worker-a acquire-called session=2 seq=1\n25 worker-a acquire-returned session=2 "
               "seq=1";
    };
    const std::string loses_session = R"(
        2 worker-a acquire-called session=1 seq=1
        10 worker-a acquire-returned session=1 seq=1 outcome=session-over
    )";
    CHECK(judged(loses_session + opens + acquire("20")).longest_wait == 23 * second);
    CHECK(judged(opens + acquire("20")).longest_wait == 15 * second);
    CHECK(judged(opens + acquire("22")).longest_wait == 10 * second);
    CHECK(judged("1 worker-a open-sent nonce=8\n41 worker-a open-sent nonce=8").longest_wait ==
          40 * second);
}

TEST_CASE("second-judge: only a worker's grant shows that anybody got a lock") {
    CHECK(judged(a_holds).anybody_got_a_lock);
    const Findings nobody =
        judged("0 worker-a process-started\n1" + b_is_granted + "2 probe grant-told lock=job");
    CHECK(nobody.has_workers);
    CHECK_FALSE(nobody.anybody_got_a_lock);
    CHECK_FALSE(judged("0 n1 process-started").has_workers);
}

TEST_CASE("second-judge: the time without work leaves out one hold and one rest") {
    const auto seconds_without_work = [](const std::string& more) {
        const Bounds found = after(a_holds + "4 store write-accepted token=5\n" + more, Recount())
                                 .without_work({3 * second, 5 * second});
        CHECK(found.least == found.most);
        return found.most / second;
    };
    CHECK(seconds_without_work("5 world stopping\n90 probe acquire-called lock=job") == 1);
    CHECK(seconds_without_work("24 world stopping") == 17);
    CHECK(seconds_without_work("5 worker-a process-stopped\n24 world stopping") == 14);
    CHECK(seconds_without_work("4 worker-b acquire-called lock=job session=2\n"
                               "5 worker-a process-stopped\n24 world stopping") == 19);
}

TEST_CASE("second-judge: of several locks, only one that is wanted is without work") {
    const auto at_most = [](const std::string& more) {
        std::string story = a_holds + more;
        for (int at = 10; at <= 90; at += 5)
            story += std::to_string(at) + " store-2 write-accepted token=9\n";
        return after(story + "90 world stopping", Recount())
                   .without_work({3 * second, 5 * second, false, 10 * second})
                   .most /
               second;
    };
    CHECK(at_most("") == 89);
    CHECK(at_most("8 worker-a process-stopped\n") == 7);
    CHECK(at_most("8 worker-a process-stopped\n"
                  "8 worker-b acquire-called lock=job session=2\n"
                  "9 worker-b acquire-returned lock=job session=2 outcome=timed-out\n") == 18);
}

TEST_CASE("second-judge: a holder is interrupted once, and only while it lives and holds") {
    const auto interrupted = [](const std::string& more) {
        return after(a_holds + more, Recount()).interrupted_holders();
    };
    const std::string loss = " worker-a loss-told lock=job session=1 reason=deadline\n";
    CHECK(interrupted("9" + loss + "10" + a_expires + "10" + b_is_told) == Bounds{1, 1});
    CHECK(interrupted("10" + b_is_told) == Bounds{1, 1});
    CHECK(interrupted("3 worker-a process-stopped\n10" + a_expires) == Bounds{0, 0});
    CHECK(interrupted("3 worker-a release-called lock=job session=1\n10" + a_expires) ==
          Bounds{0, 0});
}

}  // namespace lockstep::second_judge
