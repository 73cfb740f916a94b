#include "tests/cli/program.hpp"
#include "tests/support/places.hpp"

namespace lockstep::test::program {
namespace {

/// A log of seven weeks, a stop every quarter of an hour, with one of 12 s on some afternoon.
std::string weeks_of_stops() {
    std::string text = "time,stop_s\n";
    for (int i = 0; i < 7 * 7 * 96; ++i)
        text += std::to_string(1'700'000'000 + i * 900) + (i == 3'000 ? ",12.0\n" : ",0.020\n");
    return text;
}

constexpr const char* quick = " --lease 5s..60s --points 4 --span 20d --without-defaults";

}  // namespace

TEST_CASE("lease command: a page, tables and an answer, and the same again") {
    const Folder folder;
    folder.write("stops.csv", weeks_of_stops());
    const std::string command = std::string(
        "lease --preset embedded --pauses stops.csv --span 20d --lease 5s..60s --points 4 "
        "--now 15s/10s/2s --want 'losses < 10/month' --verbose ");
    const Answer first = folder.lockstep_says(command + "--html a.html --json a.json --csv a.csv");
    INFO(first.out);
    CHECK(first.code == 0);
    CHECK(says(first, "kubernetes"));
    CHECK(says(first, "Change to a lease of 5 s"));
    CHECK(says(first, "<- chosen"));
    CHECK(says(first, "<- now"));
    const Answer second =
        folder.lockstep_says(command + "--html b.html --json b.json --csv b.csv --jobs 1");
    CHECK(second.out == first.out);
    for (const char* kind : {"html", "json", "csv"}) {
        CHECK(!folder.read(std::string("a.") + kind).empty());
        CHECK(folder.read(std::string("a.") + kind) == folder.read(std::string("b.") + kind));
    }
}

TEST_CASE("lease command: parts on several machines make the same report") {
    const Folder folder;
    folder.write("stops.csv", weeks_of_stops());
    const std::string command = "lease --pauses stops.csv --span 20d --lease 5s..60s --points 4";
    const Answer whole = folder.lockstep_says(command + " --html whole.html --json whole.json");
    INFO(whole.out);
    CHECK(whole.code == 0);
    for (const char* part : {"1/3", "2/3", "3/3"}) {
        const Answer one =
            folder.lockstep_says(command + " --shard " + part + " --json " + part[0] + ".json");
        CHECK(one.code == 0);
        CHECK(says(one, std::string("Part ") + part));
    }
    const Answer merged =
        folder.lockstep_says("lease --from 2.json 1.json 3.json --html m.html --json m.json");
    INFO(merged.out);
    CHECK(merged.code == 0);
    CHECK(merged.out == whole.out);
    CHECK(folder.read("m.json") == folder.read("whole.json"));
    CHECK(folder.read("m.html") == folder.read("whole.html"));
    const Answer missing = folder.lockstep_says("lease --from 1.json 3.json");
    CHECK(missing.code == 2);
    CHECK(says(missing, "part 2/3 is missing"));
    // What is read is not written over, nor emptied by a command that fails.
    const Answer over = folder.lockstep_says("lease --from whole.json --json whole.json");
    CHECK(over.code == 2);
    CHECK(says(over, "also an input"));
    CHECK(folder.lockstep_says("lease --from nowhere.json --html whole.json").code == 2);
    CHECK(folder.read("whole.json") == folder.read("m.json"));
    // Something else can be asked of what was kept.
    const Answer asked = folder.lockstep_says("lease --from whole.json --want 'losses < 10/month'");
    CHECK(asked.code == 0);
    CHECK(says(asked, "Use "));
}

TEST_CASE("lease command: where there is no answer, it says so and ends with 3") {
    const Folder folder;
    folder.write("stops.csv", weeks_of_stops());
    const std::string lease = std::string("lease --pauses stops.csv") + quick;
    // The data cannot show it.
    const Answer doubt = folder.lockstep_says(lease + " --want 'losses < 1/month'");
    INFO(doubt.out);
    CHECK(doubt.code == 3);
    CHECK(says(doubt, "not certain from 49 days"));
    // No setting meets them.
    const Answer none = folder.lockstep_says(
        lease + " --want 'losses < 10/month' --want 'crash takeover p99 < 1s'");
    CHECK(none.code == 3);
    CHECK(says(none, "No setting meets all targets"));
    CHECK(says(none, "crash takeover p99 < 1s alone: no setting meets it"));
    // What was counted contradicts the model.
    const Answer other = folder.lockstep_says(
        lease + " --now 15s/10s/2s --observed '40 losses in 30d' --want 'losses < 10/month'");
    CHECK(other.code == 3);
    CHECK(says(other, "there is no recommendation"));
    CHECK(says(other, "--outages"));
    CHECK(!says(other, "Change to"));
}

TEST_CASE("lease command: what was counted can be a log of lost leases") {
    const Folder folder;
    folder.write("stops.csv", weeks_of_stops());
    folder.write("controller.log",
                 "I0301 10:00:00.000000       1 main.go:1] starting\n"
                 "E0310 10:00:00.000000       1 leaderelection.go:1] failed to renew lease "
                 "kube-system/x: timed out waiting for the condition\n"
                 "F0310 10:00:01.000000       1 main.go:2] leaderelection lost\n"
                 "I0330 10:00:00.000000       1 main.go:1] still here\n");
    const Answer answer =
        folder.lockstep_says(std::string("lease --pauses stops.csv --now 15s/10s/2s "
                                         "--observed controller.log") +
                             quick);
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "in 29 d"));
    CHECK(says(answer, "you saw 1: consistent"));
}

TEST_CASE("lease command: the answer as another system's settings is simulated as rounded") {
    const Answer answer = lockstep_says(
        std::string("lease --pauses '1/day x 2s..9s' --want 'losses < 5/month' --emit kubernetes") +
        quick);
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "Settings for kubernetes"));
    CHECK(says(answer, "leaseDuration: "));
    const Folder folder;
    const std::string kept =
        std::string("lease --pauses '1/day x 2s..9s' --json kept.json --emit kubernetes") + quick;
    CHECK(folder.lockstep_says(kept).code == 0);
    CHECK(says(folder.lockstep_says("lease --from kept.json --emit kubernetes"), "retryPeriod: "));
    const Answer other = folder.lockstep_says("lease --from kept.json --emit etcd");
    CHECK(other.code == 2);
    CHECK(says(other, "simulate again with --emit etcd"));
    const Answer none = lockstep_says(
        std::string("lease --pauses '9/day x 50s' --want 'losses < 1/month' --emit etcd") + quick);
    CHECK(none.code == 3);
    CHECK(says(none, "no settings for etcd"));
}

TEST_CASE("lease command: settings that the real system refuses, or that are unsafe there") {
    for (const std::string how : {"--emit kubernetes", "--preset kubernetes"})
        refuses("lease --lease 15s --deadline 14s --renew 5s " + how, "works for 19 s");
    refuses("lease --lease 15s --deadline 14s --renew 5s --preset openshift", "works for 33 s");
    refuses("lease --preset kubernetes --lease 2s --renew 100ms", "start after 1.1 s");
    refuses("lease --preset kubernetes --lease 15s --deadline 2200ms", "1.2 x retryPeriod");
    refuses("lease --preset kubernetes --lease 15.5s", "whole seconds");
    refuses("lease --preset consul --lease 5s", "at least 10 s");
    refuses("lease --preset consul --lease 2d", "at most");
    refuses("lease --preset consul --lock-delay 90s", "lock delay of");
    refuses("lease --preset zookeeper --lease 2s,20s", "at least 4 s");
    refuses("lease --preset zookeeper --now 3s/3s/1s", "at least 4 s");
    refuses("lease --preset etcd --lease 1s", "at least 2 s");
    refuses("lease --preset redisson --lock-delay 5s", "no lock delay");
    refuses("lease --preset dynamodb --lease 20s --renew 11s", "up to 10 s");
}

TEST_CASE("lease command: the answer says what the system's client does not do") {
    const std::string lease = "lease --partitions '9/day x 60s' --span 1d --without-defaults ";
    const Answer now = lockstep_says(
        lease + "--emit kubernetes --lease 60s --now 15s/14s/5s --want 'losses < 99/day'");
    CHECK(says(now, "15/14/5 s, is not safe"));
    CHECK(says(now, "Change to a lease of 60 s"));
    const Answer consul = lockstep_says(lease + "--preset consul --renew lease/2");
    CHECK(consul.code == 0);
    CHECK(says(consul, "not with LockIndex"));
    CHECK(!says(consul, "only if your program"));
    const Answer own = lockstep_says(lease + "--preset zookeeper --deadline 20s --renew 5s");
    for (const char* words : {"czxid", "by its own timer", "renews by itself"})
        CHECK(says(own, words));
}

TEST_CASE("lease command: a stored report that names no system opens with a warning") {
    const Folder folder;
    const std::string lease = "lease --pauses '9/day x 60s' --span 1d --without-defaults ";
    REQUIRE(folder.lockstep_says(lease + "--preset etcd --json new.json").code == 0);
    std::string json = folder.read("new.json");
    folder.write("old.json", json.replace(json.find("\"system\""), 8, "\"unused\""));
    const Answer old = folder.lockstep_says("lease --from old.json --emit etcd");
    CHECK(old.code == 0);
    CHECK(says(old, "An earlier version made this report"));
    CHECK(!says(folder.lockstep_says("lease --from new.json --emit etcd"), "imulate again"));
}

TEST_CASE("lease command: of a world in which nothing happens nothing is recommended") {
    const Answer answer =
        lockstep_says(std::string("lease --want 'losses < 1/month' --emit etcd") + quick);
    INFO(answer.out);
    CHECK(answer.code == 3);
    CHECK(says(answer, "No pauses or outages are known"));
    CHECK(says(answer, "no settings for etcd"));
    CHECK(!says(answer, "Use "));
    CHECK(!says(answer, "<- chosen"));
}

TEST_CASE("lease command: Ctrl-C ends it, and leaves what was there") {
    const Folder folder;
    const std::string earlier = "{\n  \"lockstep_lease\": 4}";
    folder.write("old.json", earlier);
    const Answer answer =
        folder.interrupt("lease --pauses '9/day x 1s..20s' --span 900d --json old.json");
    INFO(answer.out);
    CHECK(says(answer, "interrupted; nothing was written"));
    CHECK(folder.read("old.json") == earlier);
}

TEST_CASE("lease command: probe draws its progress only on a terminal that can do it") {
    if (shell("script -qec true /dev/null </dev/null").code != 0)
        return skipped("the command script cannot open a terminal");
    const Folder folder;
    const auto has_escapes = [&](const std::string& terminal) {
        const Answer answer = shell(
            "cd " + folder.path() + " && TERM=" + terminal + " script -qec '" + places::program +
            " probe --for 400ms --out " + terminal + "' /dev/null </dev/null");
        CHECK(answer.code == 0);
        return says(answer, "\x1b[");
    };
    CHECK(has_escapes("xterm"));
    CHECK_FALSE(has_escapes("dumb"));
}

TEST_CASE("lease command: bad input is refused with what is wrong") {
    const Folder folder;
    const std::string empty = folder.write("empty.log", "");
    const std::string binary = folder.write("binary.log", std::string("\x7f") + "ELF\x01\x02\x00");
    const std::string numbers = folder.write("numbers.txt", "0.5\n0.25\n3\n");
    const std::string negative = folder.write("negative.csv", "time,stop_s\n1700000000,-3\n");
    refuses("lease --pauses nowhere.log", "nowhere.log");
    refuses("lease --pauses " + empty, "empty.log");
    refuses("lease --pauses " + binary, "binary.log");
    refuses("lease --pauses " + negative, "negative.csv:2");
    refuses("lease --pauses " + numbers, "numbers.txt column NAME unit ms'");
    refuses("lease --pauses '" + numbers + " unit s'", "does not say how long it covers");
    refuses("lease --pauses '" + numbers + " unit s in never'", "'never'");
    refuses("lease --pauses '" + numbers + " unit fortnight'", "'fortnight' is not a unit");
    refuses("lease --pauses '" + negative + " in 7d'", "negative.csv:2");
    refuses("lease --want 'losses < soon'", "is not a limit for losses");
    refuses("lease --now 15s/10s", "lease/deadline/renewal");
    refuses("lease --now 15s/16s/5s", "work for 16 s, longer than its lease of 15 s");
    refuses("lease --observed '3 losses in 90d'", "add --now");
    refuses("lease --now 15s/10s/2s --observed 'many'", "3 losses in 90d");
    refuses("lease --lease 9s..3s", "range from a shorter");
    refuses("lease --html ''", "--html");
    refuses("lease --csv - --json -", "--json");
    refuses("lease --pauses '" + numbers + "," + numbers + " unit s in 7d'", "given twice");
    refuses("probe --for 1s --out ''", "--out");
    refuses("lease --lease 2s..9s --renew 1s..2s --deadline 1s..2s", "more than two");
    refuses("lease --shard 5/4", "5/4");
    refuses("lease --from nowhere.json", "nowhere.json");
    refuses("lease --from " + numbers, "not a result of");
    refuses("lease --outages '2/moon x 3s'", "'moon' is not a period");
    refuses("lease --json x --csv x", "--json");
    refuses("lease --pauses '" + numbers + " unit s in 7d' --html " + numbers, "also an input");
    CHECK(folder.read("numbers.txt") == "0.5\n0.25\n3\n");
    refuses("lease --pauses " + numbers + " --from " + numbers, "--from");
    CHECK(
        lockstep_says("lease --pauses '" + numbers + " unit s in 7d' --points 2 --span 1d").code ==
        0);
}

}  // namespace lockstep::test::program
