// The first screen of `lease`, and what it says about each option.
#include "tests/cli/program.hpp"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <string>
#include <utility>

namespace lockstep::test::lease_answer {
namespace {

using program::Answer;
using program::Folder;

constexpr const char* daily_pause = "lease --pauses '1/day x 14s' --without-defaults --jobs 1 ";

/// Ignores where lines are wrapped, and how tables are aligned.
bool tells(const Answer& answer, const std::string& text) {
    std::istringstream in(answer.out);
    std::string words;
    for (std::string word; in >> word;) words += word + " ";
    return words.contains(text);
}

Answer on_one_screen(const Folder& folder, const std::string& arguments, int code = 0) {
    Answer answer = folder.lockstep_says(arguments);
    INFO(arguments << "\n" << answer.out);
    CHECK(answer.code == code);
    CHECK(program::lines_in(answer.out) <= 24);
    std::istringstream in(answer.out);
    for (std::string line; std::getline(in, line);) CHECK(line.size() <= 100);
    return answer;
}

void expect_words(const Folder& folder, const std::string& arguments, const std::string& words,
                  int code = 0) {
    const Answer answer = on_one_screen(folder, arguments, code);
    INFO(arguments << "\n" << answer.out);
    CHECK(tells(answer, words));
}

}  // namespace

TEST_CASE("lease-answer: a daily pause of 14 s needs more than 15 s, unless losses are cheap") {
    const Folder folder;
    const Answer answer =
        on_one_screen(folder, std::string(daily_pause) + "--lease 5s,15s,60s --json all.json");
    INFO(answer.out);
    CHECK(answer.out.starts_with(
        "Use a lease of 60 s, unless you must survive outages of more than 25 s.\n"
        "With it, set a renewal every 19.4 s (the client sets a deadline of 49.4 s).\n"));
    for (const char* words :
         {"15/11.85/4.85 s 6.9 s 5 s 12.6 s 30.0", "Better, outside your list: 25/19.75/2 s",
          "the holder crashes once a week (--crashes), and deploys do not count (--deploys)",
          "an expiry costs 10 min (--loss-cost)", "pauses 1/day x 14s"})
        CHECK(tells(answer, words));
    CHECK_FALSE(tells(answer, "lease: "));
    CHECK_FALSE(tells(answer, "double"));
    for (const auto& [cost, lease] :
         {std::pair{"2h", "60"}, {"5.5s", "60"}, {"5.3s", "15"}, {"0s", "15"}})
        CHECK(tells(folder.lockstep_says(std::string("lease --from all.json --loss-cost ") + cost),
                    std::string("Use a lease of ") + lease + " s"));
    const Answer verbose = folder.lockstep_says("lease --from all.json --verbose");
    // 15 s loses 30 leases. With 60 s, 4.29 crashes wait 37.7 s longer each.
    CHECK(tells(verbose, "60/49.4/19.4 s wins if --loss-cost is more than 5.37 s."));
    CHECK(tells(verbose, "double"));
    CHECK(tells(verbose, "<- better, not listed"));
}

TEST_CASE("lease-answer: crashes, deploys and today's setting count", "[long]") {
    const Folder folder;
    const std::string lease = std::string(daily_pause) + "--loss-cost 1m --lease 5s,60s ";
    expect_words(folder, lease, "Use a lease of 60 s");
    expect_words(folder, lease + "--crashes 2/day --failovers 0", "Use a lease of 5 s");
    // Only a system that exits without a release makes others wait after a deploy.
    expect_words(folder, lease + "--deploys 9/day", "Use a lease of 60 s");
    expect_words(folder,
                 lease + "--preset kubernetes --deploys 2/day --failovers 0 --deadline lease-3s",
                 "Use a lease of 5 s");
    expect_words(folder, lease + "--preset kubernetes", "Use a lease of 60 s");
    expect_words(folder, lease + "--now 30s/29s/10s", "Keep a lease of 30 s");
    expect_words(folder, lease + "--now 9s/8s/3s", "Change to a lease of 60 s");
    // Today's setting is the cheapest here, but a second leader may start beside the first.
    const std::string unsafe = lease + "--preset kubernetes --deploys 0/day --now ";
    expect_words(folder, unsafe + "30s/29s/5s", "Change to a lease of 60 s");
    expect_words(folder, unsafe + "30s/23s/4s", "Keep a lease of 30 s");
    expect_words(folder, unsafe + "30s/25s/4s --drift 10%", "30/25/4 s, is not safe");
}

TEST_CASE("lease-answer: leases that the server refuses are no advice") {
    const Folder folder;
    expect_words(folder, std::string(daily_pause) + "--lease 8d,9d", "no lease above 7 days", 3);
}

TEST_CASE("lease-answer: a lease outside the list is named only if it is clearly better",
          "[long]") {
    const Folder folder;
    const std::string lease = daily_pause;
    expect_words(folder, lease + "--lease 5s,10s", "Better, outside your list: 25/");
    expect_words(folder, lease + "--lease 120s", "Better, outside your list: 25/");
    expect_words(folder, lease + "--lease 5s,10s --want 'losses < 2/month'",
                 "Meets all targets, outside your list", 3);
    const Answer good = on_one_screen(folder, lease + "--lease 15s,26s --renew 2s");
    CHECK(good.out.starts_with("Use a lease of 26 s"));
    CHECK_FALSE(tells(good, "your list"));
    // Hardly an outage falls into the simulated time, but a short lease would not survive one.
    const Answer lucky = on_one_screen(folder, lease + "--lease 120s --outages '2/year x 60s'");
    CHECK(tells(lucky, "outside your list: 25/19.75/2 s (a month: 0.16 expiries"));
    CHECK(
        tells(on_one_screen(
                  folder, lease + "--lease 120s --outages '1/year x 60s' --want 'no holder < 1%'"),
              "so chance decides"));
}

TEST_CASE("lease-answer: a simulation that the budget ended at once recommends nothing") {
    expect_words(Folder(), std::string(daily_pause) + "--span 900d --budget 1ms", "Raise --budget",
                 3);
}

TEST_CASE("lease-answer: the fullest answers fit on one screen, with their warnings") {
    const Folder folder;
    const std::string name = std::string(120, 'x') + ".csv";
    std::string files;
    for (const std::string option : {"--pauses", "--outages", "--partitions", "--failovers"})
        files.append(" ").append(option).append(" ").append(name);
    folder.write(name,
                 "when,length\n2026-03-01 10:00,5s\n2026-03-02 10:00,ages\n2026-03-03 10:00,\n"
                 "2026-03-04 11:00,9s\n");
    const std::string lease = "lease --lease 10s,40s,120s --span 9d --jobs 1 --points 3" + files;
    expect_words(folder, lease, "No recommendation", 3);
    const std::string full =
        lease +
        " --skip-unreadable --now 15s/10s/2s --emit kubernetes --want 'losses < "
        "99/day' --want 'crash p99 < 5m' --observed '2 losses in 3d'";
    const Answer answer = on_one_screen(folder, full);
    INFO(answer.out);
    for (const char* words :
         {"leaseDuration: ", "Leave ReleaseOnCancel off", "Not shown: ", "cannot be read",
          "--points has no effect", "losses < 99/day: yes", "crash p99 < 5m: yes"})
        CHECK(tells(answer, words));
    CHECK_FALSE(tells(folder.lockstep_says(full + " --verbose"), "Not shown: "));
    expect_words(folder, "lease --lease 15s --span 9d --pauses '" + name + "' --skip-unreadable",
                 "skipped pauses: empty fields");
}

TEST_CASE("lease-answer: advice that leaves less room for a slow answer says so") {
    const std::string lease =
        "lease --preset kubernetes --now 15s/10s/2s --pauses '1/day x 11s' --span 2d --jobs 1";
    const std::string tight = lease + " --deadline lease-3s --renew 2s";
    CHECK(tells(Folder().lockstep_says(tight), "risk of two leaders if replies are slow"));
    for (const std::string& roomy : {lease, tight + " --rtt 5ms"})
        CHECK_FALSE(tells(Folder().lockstep_says(roomy), "risk of two leaders"));
}

TEST_CASE("lease-answer: no option is ignored in silence", "[long]") {
    const Folder folder;
    folder.write("gc.log",
                 "[100.0s][info][gc] GC(1) Pause Young 5.0ms\n[3700.0s][info][gc] GC(2) Pause "
                 "Young 7.0ms\n");
    const std::string lease = "lease --pauses '9/day x 14s' --span 1d --without-defaults --jobs 1 ";
    for (const auto& [options, words] : {
             std::pair{"--lease 30s,60s --points 5 --json a.json", "--points has no effect"},
             {"--lease 30s --unit ms --skip-unreadable",
              "--unit, --skip-unreadable have no effect"},
             {"--lease 30s --emit etcd --renew 2s", "--renew 2s is not simulated as given"},
             {"--lease 30s,60s --emit lockstep --deadline lease-3s", "23.7 s for a lease of 30 s"},
             {"--lease 30s --emit kubernetes --lock-delay 5s", "--lock-delay 5s is not simulated"},
             {"--lease 10.5s --emit etcd", "it is 11 s"},
             {"--lease 2s..40s --points 2 --preset zookeeper", "it is 4 s to 40 s"},
             {"--lease 20s..90s --points 2 --renew 10s", "renew at least three times"},
             {"--lease 30s --lock-delay 5s --now 9s/8s/3s", "does not apply to --now"},
             {"--lease 30s --failovers 3s", "--failovers has no rate"},
             {"--lease 30s --plots plots", "--plots has no effect"},
             {"--lease 30s --loss-cost 2h --want 'losses < 99/day'", "an expiry costs 2 h"},
             {"--lease 30s --loss-cost 2h --csv b.csv", "an expiry costs 2 h"},
             {"--lease 30s,60s --shard 1/2 --loss-cost 2h --want 'losses < 9/day' --html p.html",
              "--loss-cost has no effect"},
             {"--lease 30s,60s --shard 1/2 --emit etcd", "--emit prints no settings for a part"},
             {"--lease 30s,60s --shard 1/2", "this part is not stored"},
         })
        expect_words(folder, lease + options, words);
    expect_words(folder, lease + "--lease 30s --loss-cost 2h --want 'crash p99 < 1ms'",
                 "--loss-cost has no effect", 3);
    expect_words(folder, "lease --from a.json --jobs 2", "--jobs has no effect");
    expect_words(folder, "lease --pauses gc.log --lease 30s --span 1d --column x",
                 "--column has no effect");
    CHECK(tells(folder.lockstep_says("lease --from a.json --loss-cost 2h --csv - >/dev/null"),
                "an expiry costs 2 h"));
    CHECK(tells(folder.lockstep_says("lease --from a.json --verbose --json - >/dev/null"),
                "--verbose has no effect"));
    program::refuses("lease --pauses 14s", "does not say how often");
    program::refuses("lease --crashes 30s", "does not say how often");
    program::refuses("lease --pauses 2/day", "does not say how long");
    program::refuses("lease --rtt '1/day x 5s'", "apply to every request");
}

TEST_CASE(
    "lease-answer: a report of an earlier release has default deploys, and no unlisted leases") {
    const Answer answer = program::lockstep_says(std::string("lease --from ") + places::test_dir +
                                                 "/released/d62095c/lease.json");
    INFO(answer.out);
    CHECK(answer.out.starts_with("Use a lease of 30 s"));
    CHECK(tells(answer, "deploys do not count"));
}

}  // namespace lockstep::test::lease_answer
