// Headers that may name a statistic, and round trips without a value.
#include "core/base/joined.hpp"
#include "tests/extras/advisor/logs/meaning.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/lease/lease_program.hpp"
#include "tests/support/catch.hpp"

#include <string>

namespace lockstep::test::doubtful_tables {

using lease_program::Advice;
using lease_program::Cases;

namespace {

/// Returns "refused", or the reader's notes.
std::string notes_on(const std::string& text, const lockstep::logs::ReadOptions& options) {
    const auto read = lockstep::logs::read_text("log", meaning::with_times(text), options);
    return read ? joined(read.value().front().notes) : "refused";
}

std::string header_is(const std::string& name, const std::string& column = "") {
    lockstep::logs::ReadOptions options;
    options.unit = "ms";
    options.column = column;
    const std::string notes = notes_on("time,\"" + name + "\"\n@,3\n@,1\n@,2\n", options);
    if (notes == "refused") return "refused";
    return !notes.contains("warning") ? "read" : "doubted";
}

}  // namespace

TEST_CASE("doubtful-tables: a word in a service's name refuses no column") {
    for (const char* service :
         {"exchange-rate-api", "exchange_rate", "ExchangeRateService", "Exchange Rate API",
          "prod:rates", "mean-stack", "moving-average-api", "median-price-svc", "avg-price-api",
          "aspect-ratio", "percent-off", "overhead-crane", "min-io", "supersecure", "file-share"}) {
        INFO(service);
        CHECK(header_is(fmt::format("{} max pause (ms)", service)) == "read");
        CHECK(header_is(fmt::format("Longest pause: {}", service)) == "read");
        CHECK(header_is(fmt::format("{} pause (ms)", service)) != "refused");
        for (const char* statistic : {"avg pause", "pause rate", "max GC overhead", "median pause"})
            CHECK(header_is(fmt::format("{} {}", service, statistic)) == "refused");
    }
    CHECK(header_is("exchange_rate_api_gc_pause_ms_max") == "read");
    CHECK(header_is("max_pause_exchange_rate_api_ms") == "read");
    CHECK(header_is("mean-stack-7d9f") == "doubted");
    CHECK(header_is("exchange-rate-api-7d9f") == "doubted");
    const auto answer = Cases().lockstep_says("data service-name.csv --as pause");
    CHECK(program::says(answer, " 8 in "));
    CHECK(program::says(answer, " 9.1 s"));
}

TEST_CASE("doubtful-tables: the worst of several averages is never read in silence") {
    for (const char* name :
         {"max_node_avg_pause_ms", "worst_pod_mean_pause_ms", "Max pod-average pause (ms)",
          "max_avg_node_pause_ms", "maxNodeAvgPauseMs", "longest_host_median_gc_pause_ms",
          "max_pod_avg_ms", "node_avg_max_pause_ms", "Max average-node pause (ms)",
          "Worst node average pause", "max_pod_p50_stall_ms", "max_node_ratio_pause_ms"}) {
        INFO(name);
        CHECK(header_is(name) != "read");
    }
    CHECK(program::says(Cases().lockstep_says("data average-of-worst-node.csv"), "an average"));
}

TEST_CASE("doubtful-tables: --column reads a doubtful header with a warning, but no rate()") {
    for (const char* name :
         {"avg-pause-ms", "mean worker pause", "avg_checkout_pause_max", "checkout-avg",
          "moving-average pause", "gc-rate", "max percent_paused", "max pause checkout-avg",
          "Mean Machine max pause"}) {
        INFO(name);
        CHECK(header_is(name) == "refused");
        CHECK(header_is(name, "all") == "refused");
        CHECK(header_is(name, "2") == "doubted");
        CHECK(header_is(name, name) == "doubted");
    }
    for (const char* query : {"rate(checkout_pause_sum[5m])", "avg_over_time(pause_max[1h])"})
        CHECK(header_is(query, "2") == "refused");
}

TEST_CASE("doubtful-tables: round trips without a value may be an outage") {
    const Advice advice = Cases().lease("--rtt pings-with-gap.csv --pauses '1/day x 2s'");
    CHECK(advice.says("90 s of round trips have no value"));
    CHECK(advice.says("may be an outage"));
    lockstep::logs::ReadOptions options;
    options.as = lockstep::logs::Measure::RoundTrip;
    for (const char* text :
         {"time,rtt_ms\n1772366430,4\n1772366410,NaN\n1772366400,5\n1772366420,\n",
          R"({"resultType":"matrix","result":[{"metric":{},"values":[[1772366400,"0.2"],)"
          R"([1772366410,"NaN"],[1772366430,"0.1"]]}]})"})
        CHECK_THAT(notes_on(text, options), Catch::Contains("20 s of round trips"));
    // Empty rows that mark the observed time, and one series that takes the place of another.
    for (const char* text :
         {"time,rtt_ms\n@,\n@,5\n@,4\n@,\n", "time,pod-a,pod-b\n@,5ms,\n@,4ms,\n@,,6ms\n@,,3ms\n"})
        CHECK_THAT(notes_on(text, options),
                   !Catch::Contains("outage") && !Catch::Equals("refused"));
}

}  // namespace lockstep::test::doubtful_tables
