#pragma once

#include "tests/cli/program.hpp"

#include <nlohmann/json.hpp>

#include <cmath>
#include <string>

namespace lockstep::test::month_case {

/// The JSON of a sweep.
struct Report {
    nlohmann::json report;

    const nlohmann::json& figure(const char* name, std::size_t row = 0) const {
        return report.at("rows").at(row).at("month").at(name);
    }
    double value(const char* name, std::size_t row = 0) const {
        return figure(name, row).at("value");
    }
};

/// Four workers take turns with one lock, so somebody always waits. One server makes it cheap.
inline std::string one_lock(const std::string& faults) {
    return "cluster = { servers = 1, clients = 4 }\nraft.heartbeat = \"500ms\"\n"
           "workload.hold = \"10s..30s\"\nfault = [" +
           faults + "]\n";
}
inline const std::string weekly_crash =
    R"({ kind = "crash-kill", aim = "each-client", frequency = "1/week", for = "30s" },)";
inline const std::string daily_pauses =
    R"({ kind = "gc-pause", aim = "each-client", frequency = "4/day", for = "100ms..8s" },)";

}  // namespace lockstep::test::month_case
