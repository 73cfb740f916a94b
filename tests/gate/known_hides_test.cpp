// A known failure hides no other failure of the same run.
#include "harness/explore/summary.hpp"
#include "properties/facts/decide.hpp"
#include "tests/gate/verdict_cases.hpp"
#include "tools/gate/gate_runs.hpp"
#include "tools/repro/examine.hpp"

#include <string>

namespace lockstep::test::true_verdicts {

namespace {

std::string accepted(const std::string& fingerprint) {
    return "['" + fingerprint + "']\nlink = 'x'\nowner = 'y'\nexpires = 2999-01-01\n";
}

}  // namespace

TEST_CASE("known: each kind of violation of a property needs its own entry") {
    const Cases cases;
    cases.write("s.toml", R"(cluster.clients = 3
        workload = { kind = "election", hold = "10m", work_within = "5s", must_survive = true }
        fault = [
          { kind = "crash-kill", aim = "holder", at = "5s..8s", for = "2s" },
          { kind = "partition", aim = "holder", peers = ["servers"], at = "40s..45s", for = "20s" },
        ])");
    const std::string first = accepted("LIVE-5/too-long-without-work/client-restart");
    cases.write("known.toml", first);
    cases.gate("s.toml --out repros", 1, {"LIVE-5/healthy-holder-lost/delay"});
    cases.expect("replay repros/*.toml", 1, {"FAILS AGAIN", "LIVE-5/healthy-holder-lost"});
    cases.expect("run s.toml", 1, {"LIVE-5/too-long-without-work/", "LIVE-5/healthy-holder-lost/"});
    cases.write("known.toml", first + accepted("LIVE-5/healthy-holder-lost/delay"));
    cases.gate("s.toml", 0, {});
}

TEST_CASE("known: the calls that met one kind of outage are one failure") {
    const auto of = [](const char* text) { return repro::parse_fingerprint(text).value(); };
    const std::vector<gate::KnownFailure> known{
        {of("AVAIL-1/release-unanswered/delay"), "", "", 0, 0}};
    const auto reason = [&](const char* second) {
        return repro::to_string(gate::reason_of({known[0].fingerprint, of(second)}, known)->why);
    };
    CHECK(reason("AVAIL-1/renewal-unanswered/delay") == "AVAIL-1/release-unanswered/delay");
    CHECK(reason("AVAIL-1/renewal-unanswered/failover") == "AVAIL-1/renewal-unanswered/failover");
}

TEST_CASE("known: a late run shows an early warning and a second kind beside a known failure") {
    using enum properties::PropertyId;
    const auto violated = [](properties::PropertyId id, const char* kind) {
        properties::Ledger ledger;
        ledger.open().violated(id, kind, {}, [] { return ""; });
        return decide(ledger).at(static_cast<std::size_t>(id));
    };
    harness::Outcome outcome;
    outcome.end = harness::End::Stuck;  // so it is not run again
    outcome.reports = {violated(Live5, "first")};
    harness::Tally tally("", {});
    for (; outcome.seed < 200; ++outcome.seed) tally.add(outcome);
    const bool is_warning = GENERATE(true, false);
    const properties::Report other = violated(is_warning ? Audit1 : Live5, "hidden");
    properties::Violation hidden = other.first.value_or(properties::Violation());
    hidden.gives_way = is_warning;
    if (is_warning)
        outcome.reports.emplace_back(other).first = hidden;
    else
        outcome.reports[0].others = {hidden};
    Writer sent;
    encode_summary(outcome, sent);
    harness::Outcome received;
    REQUIRE(decode_summary(sent.bytes(), received));
    tally.add(received);

    const auto found = repro::examine({{nullptr, &tally.failures().back()}}, 1).front();
    const auto reason =
        gate::reason_of(found, {{{{}, "stuck"}, "", "", 0, 0}, {{Live5, "first"}, "", "", 0, 0}});
    CHECK((reason ? repro::to_string(reason->why) : "") ==
          (is_warning ? "AUDIT-1/hidden" : "LIVE-5/hidden"));
}

}  // namespace lockstep::test::true_verdicts
