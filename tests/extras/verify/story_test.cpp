#include "core/base/format.hpp"
#include "extras/real/verify/run/excerpt.hpp"
#include "extras/real/verify/run/happenings.hpp"
#include "extras/real/verify/run/output.hpp"
#include "tests/support/catch.hpp"

#include <set>
#include <sstream>

namespace lockstep::real::verify {
namespace {

/// Makes up a run, and tells its story without any other run to compare with.
class MadeUpRun {
public:
    Request& read(const std::string& who, const std::string& name, const std::string& text,
                  const std::string& reply) {
        Request request{.who = who,
                        .server = "db",
                        .text = text,
                        .reply = reply,
                        .names = {hash_of_name(name)},
                        .at = tick(),
                        .only_reads = true};
        // Like the decoders, this gives the search only the beginning of a long value.
        request.signature = request.likeness = hash_of_name(text.substr(0, 40) + reply);
        request.identity = hash_of_name(text + reply);
        request.is_round = !seen_.emplace(who, request.signature).second;
        return requests_.emplace_back(request);
    }
    void write(const std::string& who, const std::string& name, const std::string& text) {
        Request& request = read(who, name, text, "OK");
        request.only_reads = false;
        request.is_stored = true;
    }
    /// `calls` has a call and a path in turns.
    void call(const std::string& who, const std::string& calls) {
        std::istringstream words(calls);
        for (std::string name, path; words >> name >> path;) {
            Request& request = read(who, path, fmt::format("{} {}", name, path), "");
            request.server.clear();
            request.call = name;
            request.path = path;
            request.only_reads = name == "read" || name == "stat" || name == "close";
        }
    }
    void chat() {
        for (int i = 0; i < 30; ++i)
            for (const char* who : {"a", "b"})
                write(who, "log", fmt::format("LOG {}", requests_.size() / 2));
    }
    void print(const std::string& who, const std::string& text) {
        happenings_.push_back({Happening::Kind::Output, tick(), who, text});
    }
    void fault() {
        happenings_.push_back({Happening::Kind::FaultBegins, tick(), "a", "is paused"});
    }

    std::string story(const std::string& checked, const std::string& complaint = "wrong") {
        happenings_.push_back({Happening::Kind::Judged, tick(), "check", complaint});
        const std::string text =
            story_text(story_of(requests_, happenings_, Secrets(), {hash_of_name(checked)}), 10);
        std::istringstream lines(text);
        for (std::string line; std::getline(lines, line);) CHECK(line.size() <= 110);
        return text;
    }

private:
    Duration tick() { return now_ += milliseconds(1); }

    std::vector<Request> requests_;
    std::deque<Happening> happenings_;
    std::set<std::pair<std::string, std::uint64_t>> seen_;
    Duration now_{};
};

std::size_t times_told(const std::string& story, const std::string& part) {
    UNSCOPED_INFO(story);
    std::size_t count = 0;
    for (std::size_t at = 0; (at = story.find(part, at)) != story.npos; ++at) ++count;
    return count;
}

std::vector<std::string> last_words_in(const std::string& output) {
    LastWords words;
    std::istringstream lines(output);
    for (std::string line; std::getline(lines, line);) words.add(line);
    return words.lines();
}

}  // namespace

TEST_CASE("verify story: it keeps the writes that the check has read, also among many faults") {
    MadeUpRun run;
    for (int faults = GENERATE(0, 1, 30); faults > 0; --faults) run.fault();
    for (const char* who : {"a", "b"}) {
        run.chat();
        run.write(who, "ran", "insert into ran values (7)");
    }
    run.chat();
    const std::string story = run.story("ran");
    CHECK(times_told(story, "insert into ran") == 2);
    CHECK(story.ends_with("wrong\n"));
}

TEST_CASE("verify story: it finds the lost update among many writes of one key") {
    MadeUpRun run;
    for (int i = 0; i < 100; ++i) {
        run.read("a", "n", "GET n", std::to_string(i));
        if (i == 50) {
            run.read("b", "n", "GET n", "50");
            run.write("b", "n", "SET n lost");
        }
        run.write("a", "n", fmt::format("SET n {}", i + 1));
    }
    const std::string story = run.story("n");
    CHECK(times_told(story, "GET n -> 50") == 2);
    CHECK(times_told(story, "SET n lost") == 1);
    CHECK(times_told(story, "SET n 51") == 1);
}

TEST_CASE("verify story: it keeps the write that the check's output names") {
    MadeUpRun run;
    for (int i = 0; i < 100; ++i) run.write("a", "bills", fmt::format("SADD bills order-{}", i));
    CHECK(times_told(run.story("bills", "order-61 was cancelled"), "SADD bills order-61") == 1);
}

TEST_CASE("verify story: long values show what differs, and only equal ones fold") {
    const std::string part = GENERATE("x", R"("path": "/", )", "ä", "[],");
    std::string filler;
    for (int i = 0; i < 300; ++i) filler += part;
    MadeUpRun run;
    for (const auto& [time, item] :
         {std::pair{1735689601, "tea"}, {1735689602, "milk"}, {1735689602, "milk"}})
        run.write("a", "s", fmt::format("SET s {0} {1} {0}{2}{0} EX 60", filler, time, item));
    const std::string story = run.story("s");
    CHECK(times_told(story, "tea") == 1);
    CHECK(times_told(story, "milk") == 1);
    CHECK(times_told(story, "EX 60") == 2);
    CHECK(times_told(story, "(2 times)") == 1);
    CHECK(times_told(story, "\\x") == 0);
}

TEST_CASE("verify story: the rounds of a loop that differ are called similar") {
    MadeUpRun run;
    for (int i = 0; i < 20; ++i)
        run.read("a", "jobs", fmt::format("select id from jobs where is_open and due < {}", i),
                 "no rows");
    CHECK(times_told(run.story("jobs"), "due < 0 -> no rows (and 19 similar)") == 1);
}

TEST_CASE("verify story: an equal write stays apart if it undoes another one") {
    MadeUpRun run;
    run.write("a", "k", "SET k a");
    run.write("b", "k", "SET k b");
    run.write("a", "k", "SET k a");
    run.write("b", "k", "SET k b");
    const std::string story = run.story("k");
    CHECK(times_told(story, "SET k a") == 2);
    CHECK(times_told(story, "SET k b") == 2);
}

TEST_CASE("verify story: excerpts cut no number, and keep IDs apart") {
    const std::string text =
        "update accounts set balance = -1234.5678 where owner = 'somebody else'";
    for (std::size_t most = 10; most < text.size(); ++most) {
        const std::string part = excerpt_of(text, most);
        CHECK(part.size() <= most);
        CHECK((part.find_first_of("12345678") == part.npos) == (!part.contains("-1234.5678")));
    }
    const std::string two = "6774858000000000000000a1 6774858000000000000000a2";
    ShortIds ids;
    ids.add(two);
    CHECK(ids.applied_to(two) == "...000000a1 ...000000a2");
}

TEST_CASE("verify story: consecutive calls on a database and its journal are one line") {
    const std::string reads = "stat . read d close d fcntl d stat d-journal read d read d close d";
    const std::string writes =
        "fcntl d chown d-journal write d-journal stat . write d write d unlink d-journal";
    MadeUpRun run;
    run.call("a", reads);
    run.fault();
    run.call("b", reads + " " + writes);
    run.call("a", writes + " write other");
    const std::string story = run.story("d");
    CHECK(times_told(story, "database d:") == 3);
    CHECK(times_told(story,
                     "b         database d: reads, closes, writes the journal, writes, clears the "
                     "journal\n") == 1);
    CHECK(times_told(story, "write other") == 1);
}

TEST_CASE("verify story: last words quote the error, and no stack frame") {
    using Lines = std::vector<std::string>;
    CHECK(last_words_in("PHP Fatal error:  Uncaught PDOException: deadlock\nStack trace:\n#0 "
                        "/a.php(7): f()\n#1 {main}\n\n"
                        "Next QueryException: deadlock\nStack trace:\n#12 [internal function]: "
                        "g()\n#13 /a.php(9): h()\n#14 {main}\n  thrown in /a.php") ==
          Lines{"PHP Fatal error:  Uncaught PDOException: deadlock",
                "Next QueryException: deadlock"});
    CHECK(last_words_in("In Connection.php line 760:\n\n  SQLSTATE[40001]: deadlock\n") ==
          Lines{"In Connection.php line 760:", "SQLSTATE[40001]: deadlock"});
    CHECK(last_words_in("panic: no lock\n\ngoroutine 1 [running]:\nmain.(*T).f(0x1, "
                        "0x2)\n\t/a.go:7\nmain.main()\n\t/a.go:9") == Lines{"panic: no lock"});
    CHECK(last_words_in("a.rb:7:in `f': no lock (Busy)\na.rb:9:in `g'") ==
          Lines{"a.rb:7:in `f': no lock (Busy)"});
    CHECK(last_words_in("Error: no lock\n    at f (a.js:7)\n}\n#1 of 2 jobs\nbye") ==
          Lines{"Error: no lock", "}", "#1 of 2 jobs", "bye"});
}

TEST_CASE("verify story: the line of a database shows where a transaction ends") {
    const std::string reads = "fcntl d fcntl d fcntl d stat d-journal read d ";
    const std::string ends = GENERATE("fcntl d ", "fcntl d close d ");
    MadeUpRun run;
    run.call("a", reads + ends + reads + ends);
    run.call("b", "open d read d " + reads + "fcntl d ");
    run.fault();
    run.call("a", reads + "fcntl d open d-journal");
    const std::string story = run.story("d");
    CHECK(times_told(story, "d: read-locks, reads, unlocks (transaction ends)\n") == 1);
    CHECK(times_told(story, "b         database d: read-locks, reads\n") == 1);
    CHECK(times_told(story, "d: read-locks, reads, write-locks\n") == 1);
}

TEST_CASE("verify story: equal prints in a row are one line") {
    MadeUpRun run;
    for (const char* who : {"a", "b", "a", "b", "a"}) run.print(who, "refused");
    run.print("a", "gives up");
    run.print("a", "refused");
    run.fault();
    run.print("a", "refused");
    const std::string story = run.story("k");
    CHECK(times_told(story, "a         prints: refused (3 times)") == 1);
    CHECK(times_told(story, "b         prints: refused (2 times)") == 1);
    CHECK(times_told(story, "prints: refused\n") == 2);
}

}  // namespace lockstep::real::verify
