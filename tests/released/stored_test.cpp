// What a release stored opens whole, and keeps its meaning.
#include "tests/released/release.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>

namespace lockstep::test::released {

namespace {

using program::says;

void use_seed_that_holds(const Stored& files) {
    int lucky = 1;
    while (files.lockstep_says("run repro.toml --seed " + std::to_string(lucky)).code == 1)
        REQUIRE(++lucky < 100);
    files.edit("repro.toml", "\nseed = 1", "\nseed = " + std::to_string(lucky));
}

// From 0.6.0 on, the stored sweeps have another preset, and there are files of `verify`.
constexpr auto with_embedded_preset = std::span(releases).first(6);
constexpr auto since_0_6 = std::span(releases).subspan(6);

}  // namespace

TEST_CASE("released: every kind of stored file opens") {
    for (const char* release : releases) {
        INFO(release);
        const Stored files(release);
        const std::string gate = "gate --corpus 1 --seeds 1 --jobs 1 --shrink-for 1s ";
        files.expect("run scenario.toml", 0, "lost update reproduced");
        files.expect("--config config.toml explore scenario.toml --no-shrink", 0, "\n2 runs");
        files.expect(gate + "failing.toml --known known.toml", 0, "known: ");
        files.expect(gate + "scenario.toml --regressions regressions", 0, "regressions");
        files.expect("gate scenario.toml --rates rates --corpus 10 --seeds 10", 0, "minimums");
        files.expect("merge shards", 0, "\n4 runs");
        const bool is_embedded = std::ranges::contains(with_embedded_preset, std::string(release));
        files.expect("lease --from lease.json", 0, is_embedded ? "30/29.94/10" : "30/23.7/9.7");
        files.expect("check history-held.jsonl.gz", 0, "LOCK-1");
        files.expect("check history-violated.jsonl.gz", 1, "FENCE-2 NoLostUpdate");
        files.expect("data probe.txt", 0, "lockstep-probe");
        files.expect("confirm repro.toml --seeds 20", 1, "seed 1 fails for this reason");
        for (const std::string repro :
             {"repro.toml", "repro-failing.toml", "regressions/paused.toml"}) {
            const program::Answer replayed = files.expect("replay " + repro, 1, "FAILS AGAIN");
            CHECK_FALSE(says(replayed, "edited"));
            CHECK_FALSE(says(replayed, "no effect"));
        }
    }
    CHECK_FALSE(
        says(Stored("157646f").expect("replay repro-model.toml", 1, "FAILS AGAIN"), "no effect"));
}

TEST_CASE("released: merged results count each property as their release did") {
    for (const char* release : releases) {
        const Stored files(release);
        files.expect("merge explored --out migrated", 0, "\n20 runs");
        files.expect("merge migrated --json now.json", 0, "\n20 runs");
        const auto then = nlohmann::json::parse(files.read("explore.json")).at("properties");
        const auto now = nlohmann::json::parse(files.read("now.json")).at("properties");
        REQUIRE(then.size() > 20);
        for (nlohmann::json property : then) {
            // The first release had only this name for the count, and later ones had both.
            if (property.contains("idle")) property.emplace("not_exercised", property.at("idle"));
            property.erase("idle");
            INFO(release << " " << property.dump());
            CHECK(std::ranges::any_of(now, [&](const nlohmann::json& one) {
                nlohmann::json both = one;
                both.update(property);
                return both == one;
            }));
        }
    }
}

TEST_CASE("released: results of 0.8.0 do not say how often a promise was put to the test") {
    const Stored files("5c372e7");
    files.expect("merge explored --out migrated", 0, "how often a grant was at risk is unknown");
    files.expect("merge migrated --json now.json", 0, "is unknown");
    const auto counts = nlohmann::json::parse(files.read("now.json")).at("counts");
    CHECK(counts.at("grants") > 0);
    CHECK(counts.at("runs_with_late_write").is_null());
    CHECK(counts.at("runs_with_grant_at_risk").is_null());
    CHECK(counts.at("promises").at("no_lost_grant").at("held") == 20);
    CHECK(counts.at("promises").at("no_lost_grant").at("grant_at_risk").is_null());
}

TEST_CASE("released: results of 0.9.0 keep their counts in today's format") {
    const Stored files("aa7eb62");
    files.expect("merge explored --out migrated", 0, "\n20 runs");
    files.expect("merge migrated --json now.json", 0, "\n20 runs");
    const auto then = nlohmann::json::parse(files.read("explore.json")).at("counts").flatten();
    const auto now = nlohmann::json::parse(files.read("now.json")).at("counts").flatten();
    REQUIRE(then.at("/runs_with_late_write") > 0);
    for (const auto& count : then.items()) {
        INFO(count.key());
        CHECK(now.at(count.key()) == count.value());
    }
}

TEST_CASE("released: repros of 0.9.0 keep the cost of messages and the faults of etcd") {
    const Stored files("aa7eb62");
    for (const std::string repro : {"repro-cost.toml", "repro-model.toml"})
        CHECK_FALSE(says(files.expect("replay " + repro, 1, "FAILS AGAIN"), "edited"));
}

TEST_CASE("released: repros of 0.10.0 open, also one that it has accepted from 0.9.0") {
    const Stored files("d256bdf");
    for (const std::string repro : {"repro-cost.toml", "repro-model.toml", "repro-accepted.toml"})
        CHECK_FALSE(says(files.expect("replay " + repro, 1, "FAILS AGAIN"), "edited"));
}

TEST_CASE("released: repros of 0.11.0 keep the cost of messages and the faults of etcd") {
    const Stored files("279cef4");
    for (const std::string repro : {"repro-cost.toml", "repro-model.toml"})
        CHECK_FALSE(says(files.expect("replay " + repro, 1, "FAILS AGAIN"), "edited"));
}

TEST_CASE("released: results of 0.11.0 name the demands that they cannot show") {
    const Stored files("279cef4");
    files.expect("merge shards --out migrated --json -", 0, "(results from before 0.12.0)");
    files.expect("merge migrated --verbose", 0, "not checked  scenario: effects of faults");
}

TEST_CASE("released: the repro of a mixed run names the base that it needs") {
    Stored("aa7eb62").expect("replay repro-mixed.toml", 2, "script/gate 5c372e762928 --exec");
}

TEST_CASE("released: a known failure with a base excuses only mixed runs") {
    const Stored files("aa7eb62");
    const std::string gate = "gate --known known-base.toml --corpus 1 --seeds 1 --no-shrink ";
    files.expect(gate + "failing.toml", 0, "known: ");
    CHECK_FALSE(says(files.expect(gate + "cost.toml", 1, "LIVE-5"), "known: "));
}

TEST_CASE("released: lease keeps the round trips of a report, and the columns of its CSV") {
    const Stored files("aa7eb62");
    files.expect("lease --from lease-rtt.json --json -", 0, "\"slowest_round_trip_s\": 0.4");
    files.expect("lease scenario.toml --lease 2s --renew lease/4 --seeds 1 --jobs 1 --csv -", 0,
                 files.lines_of("sweep.csv").front());
}

TEST_CASE("released: shards of live merge, and keep their failures") {
    const Stored files("a2db2d0");
    files.expect("merge live-2.json live-1.json --json all.json", 1, "BELIEF-1");
    const auto all = nlohmann::json::parse(files.read("all.json"));
    const auto one = nlohmann::json::parse(files.read("live-1.json"));
    const auto two = nlohmann::json::parse(files.read("live-2.json"));
    for (const char* key : {"runs", "failed", "grants"})
        CHECK(all.at(key) == one.at(key).get<int>() + two.at(key).get<int>());
    CHECK(all.at("seeds").at(0) == one.at("seeds").at(0));
    CHECK(all.at("failures").at(0).at("text") == one.at("failures").at(0).at("text"));
}

TEST_CASE("released: a repro of real programs fails again") {
    if (program::shell("command -v redis-server").code != 0) {
        skipped("install redis-server to replay repro-live.toml");
        return;
    }
    for (const char* release :
         {"a2db2d0", "a9e7d30", "a51ab00", "f9dc364", "5c372e7", "aa7eb62", "d256bdf", "279cef4"})
        CHECK_FALSE(
            says(Stored(release).expect("replay repro-live.toml", 1, "FAILS AGAIN"), "edited"));
    const auto fails_again = [](const char* release, const std::string& repro) {
        CHECK_FALSE(says(Stored(release).expect("replay " + repro, 1, "FAILS AGAIN"), "edited"));
    };
    for (const char* release : since_0_6) fails_again(release, "repro-verify.toml");
    for (const char* release : {"5c372e7", "aa7eb62", "d256bdf", "279cef4"})
        fails_again(release, "repro-verify-outage.toml");
    for (const char* release : {"aa7eb62", "d256bdf", "279cef4"})
        fails_again(release, "repro-verify-vanish.toml");
}

TEST_CASE("released: shards of verify merge") {
    for (const char* release : since_0_6)
        Stored(release).expect("merge verify-1.json verify-2.json", 0, "PASSED");
}

TEST_CASE("released: merged shards get the newest format, and a later one is refused") {
    const Stored files("d256bdf");
    files.expect("merge verify-1.json verify-2.json --json verify.json", 0, "PASSED");
    files.expect("merge live-1.json live-2.json --json live.json", 1, "BELIEF-1");
    CHECK(nlohmann::json::parse(files.read("verify.json")).at("format") == 5);
    CHECK(nlohmann::json::parse(files.read("live.json")).at("format") == 2);
    files.expect("merge verify.json", 0, "PASSED");
    files.expect("merge live.json", 1, "BELIEF-1");
    files.edit("verify.json", "\"format\":5", "\"format\":6");
    files.expect("merge verify.json", 2, "found a newer format");
}

TEST_CASE("released: a shard that lacks a key of its own format is refused") {
    const Stored files("5c372e7");
    files.edit("verify-2.json", "\"set_aside\"", "\"other\"");
    files.expect("merge verify-1.json verify-2.json", 2, "verify-2.json");
}

TEST_CASE("released: a lease report keeps its fidelity") {
    const Stored files("d62095c");
    files.edit("lease.json", "\"fidelity\": \"lease\"", "\"fidelity\": \"full\"");
    files.expect("lease --from lease.json --json -", 0, "\"fidelity\": \"full\"");
}

TEST_CASE("released: results of a later format are refused as such") {
    const Stored files("157646f");
    files.edit("explored/results", "results 2\n", "results 99\n");
    files.expect("merge explored", 2, "the newer program");
}

TEST_CASE("released: shards of lease merge across releases, unless their results differ") {
    const Stored files("157646f");
    const std::string sweep =
        "lease --preset embedded --lease 10s..30s --points 2 --span 2d --without-defaults --shard "
        "2/2 ";
    files.expect(sweep + "--pauses '2/day x 2s..20s' --json same.json", 0, "Part 2/2");
    files.expect(sweep + "--pauses '3/day x 2s..20s' --json other.json", 0, "Part 2/2");
    // Reports have expected losses from version 2 on. A sweep has them only if all its parts do.
    const auto whole = [&](const std::string& one, const std::string& other) {
        const std::set<std::string> newer{"52cbd3b", "a9e7d30"};
        const std::string like = !newer.contains(one) || !newer.contains(other) ? "157646f"
                                 : one == other                                 ? one
                                                                                : "52cbd3b";
        return files.lockstep_says("lease --from " + stored_by(like) + "/lease.json").out;
    };
    for (const char* release : since_0_6) {
        const Stored later(release);
        later.expect("lease --from lease-1.json lease-2.json", 0,
                     later.lockstep_says("lease --from lease.json").out);
    }
    for (const char* release : with_embedded_preset) {
        const std::string from = "lease --from " + stored_by(release) + "/lease-1.json ";
        files.expect(from + "same.json", 0, "Use a lease of 30 s");
        for (const char* other : with_embedded_preset)
            files.expect(from + stored_by(other) + "/lease-2.json", 0, whole(release, other));
        // The two releases of version 0.1.0 are named by their commits.
        const std::map<std::string, std::string> names{{"67e10b6", "release 0.2.0"},
                                                       {"a2db2d0", "release 0.3.0"},
                                                       {"52cbd3b", "differ"},
                                                       {"a9e7d30", "differ"}};
        files.expect(from + "other.json", 2, names.contains(release) ? names.at(release) : release);
    }
}

TEST_CASE("released: a known failure of a release excuses no other kind of failure") {
    const Stored files("157646f");
    files.edit("known.toml", "release-a-lock", "cancel-an-acquire");
    files.edit("known.toml", "renew-its-session", "open-a-session");
    files.expect("gate failing.toml --known known.toml --corpus 1 --seeds 1 --shrink-for 1s", 1,
                 "AVAIL-1");
}

TEST_CASE("released: the gate names a known failure that is mistyped") {
    const Stored files("157646f");
    const std::string gate =
        "gate failing.toml --known known.toml --corpus 1 --seeds 0 --no-shrink";
    const std::string hint = "a known failure has another kind or fault class: ";
    CHECK_FALSE(says(files.expect(gate, 0, "known: "), hint));
    files.edit("known.toml", "client-tried-to-release-a-lock-at", "release-unanswerd");
    files.expect(gate, 1, hint + "AVAIL-1/release-unanswerd/no-fault (line 2)");
    files.expect(gate + " --pr --baseline regressions", 2, "expected a program");
}

TEST_CASE("released: the gate says that a regression has lost its expected failure") {
    const Stored files("157646f");
    files.expect("accept regressions/paused.toml --to regressions", 0, "accepted");
    files.edit("regressions/paused.toml", "fencing = \"none\"", "fencing = \"fenced\"");
    files.expect("gate calm --regressions regressions --corpus 1 --seeds 1", 3,
                 "missing: the expected failure FENCE-2/lost-update");
}

TEST_CASE("released: a repro is edited if a value or its seed has changed, and only then") {
    const Stored files("157646f");
    files.expect("accept repro.toml --to . --name new", 0, "accepted");
    files.edit("new.toml", "ttl = ", "# a comment\r\nttl=");
    files.edit("new.toml", "name = \"new\"", "name = \"renamed\"");
    const std::string intact = files.read("new.toml");
    files.edit("new.toml", "\ndigest = ", "\ndigest = \"0123456789abcdef\" # ");
    files.expect("replay new.toml", 1, "NOT DETERMINISTIC");
    files.write("new.toml", intact);
    files.edit("new.toml", "\nseed = ", "\nseed = 7");
    CHECK(says(files.lockstep_says("replay new.toml"), "because it was edited"));
    files.edit("repro.toml", "fencing = \"none\"", "fencing = \"fenced\"");
    files.expect("replay repro.toml", 0, "because it was edited");
}

TEST_CASE("released: a repro whose seed no longer fails is tried with other seeds") {
    const Stored files("d62095c");
    files.edit("repro.toml", "[[expect]]\nviolated = \"FENCE-2\"", "");
    use_seed_that_holds(files);
    files.expect("replay repro.toml", 1, " shows it\n");
    files.write("regressions/paused.toml", files.read("repro.toml"));
    files.expect("gate calm --regressions regressions --corpus 1 --seeds 1", 1, "paused.toml");
    files.expect("accept repro.toml --to . --name new", 2, "checks no fencing tokens");
    files.edit("repro.toml", "[repro]", "[[expect]]\nviolated = \"FENCE-2\"\n[repro]");
    files.expect("accept repro.toml --to . --name new", 0, "accepted");
    files.expect("replay new.toml", 1, "the same as in the repro");

    files.edit("repro.toml", "ttl = \"2s\"", "ttl = \"1s..9s\"");
    files.expect("replay repro.toml", 1, "lease.ttl was drawn in plan epoch 2");
    files.edit("repro.toml", "fencing = \"none\"", "fencing = \"fenced\"");
    files.expect("replay repro.toml", 0, "nearby timings: none shows it");
}

TEST_CASE("released: an old repro does not hold if other seeds fail otherwise, or miss its fault") {
    const Stored files("d62095c");
    files.edit("repro.toml", "[[expect]]\nviolated = \"FENCE-2\"", "");
    files.edit("repro.toml", "\"FENCE-2/", "\"LOCK-1/");
    use_seed_that_holds(files);
    files.expect("replay repro.toml", 1, "FAILS OTHERWISE  FENCE-2/lost-update");
    files.edit("repro.toml", "nth = 1", "nth = 500");
    files.expect("replay repro.toml", 3, "and 0 of the seeds hold with all faults");
}

TEST_CASE("released: a regression can be accepted again in its place") {
    const Stored files("d62095c");
    files.expect("accept repro.toml --to regressions --name paused", 2, "exists already");
    files.expect("accept regressions/paused.toml --to regressions", 0, "accepted");
    files.expect("replay regressions/paused.toml", 1, "the same as in the repro");
}

}  // namespace lockstep::test::released
