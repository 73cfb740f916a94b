#pragma once

#include "extras/real/episodes/keys.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// The options of `lockstep verify` that say what is tested. A repro keeps them all.
struct Options {
    std::string servers;  ///< separated by spaces
    std::string server;
    std::string server_command;
    std::string server_ready;
    std::string setup;
    Commands workers;
    std::string service;
    std::uint64_t copies = 1;
    std::string check;
    Commands fail_on;
    Duration stop_after;
    std::vector<std::string> faults;  ///< empty: the usual ones
    Duration longest_pause;           ///< zero: not given
    std::optional<Duration> longest_outage;
    std::optional<Duration> clock_error;
    std::optional<Duration> longest_recovery;

    /// A repro calls the servers `service`, and so has another name for --service.
    Keys keys(bool is_for_repro) {
        Keys all{{"server", &server},
                 {"server-command", &server_command},
                 {"server-ready", &server_ready},
                 {"setup", &setup},
                 {"worker", &workers},
                 {is_for_repro ? "web-service" : "service", &service},
                 {"copies", &copies, "1"},
                 {"check", &check},
                 {"fail-on", &fail_on},
                 {"for", &stop_after},
                 {"faults", &faults},
                 {"longest-pause", &longest_pause},
                 {"longest-outage", &longest_outage},
                 {"clock-error", &clock_error},
                 {"longest-recovery", &longest_recovery}};
        if (is_for_repro) all.insert(all.begin(), {"service", &servers});
        return all;
    }
};

}  // namespace lockstep::real::verify
