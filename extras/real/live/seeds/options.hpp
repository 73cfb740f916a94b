#pragma once

#include "core/base/time.hpp"
#include "extras/real/episodes/keys.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::real::live {

/// The options of `lockstep live` that say what is tested. A repro keeps them all.
struct SubjectOptions {
    std::string service;
    std::string adapter;
    std::string wrapper;
    std::string server;
    std::string server_command;
    std::string server_ready;
    Duration ttl = seconds(2);
    Duration patience;  ///< zero: not given
    Duration max_idle;  ///< zero: not given
    std::uint64_t permits = 1;
    bool no_lease = false;
    bool read_write = false;
    bool no_renewal = false;
    bool durable = false;
    bool must_survive = false;
    std::string workload = "counter";  ///< this and the next one: for Lockstep's own clients
    std::string fencing;
    std::vector<std::string> expect;  ///< known kinds of failure
    Commands more_adapters = {};

    /// The first is no option, but the word after `live`.
    Keys keys() {
        return {{"service", &service},
                {"adapter", &adapter},
                {"adapter", &more_adapters, "", 2},
                {"wrapper", &wrapper},
                {"server", &server},
                {"server-command", &server_command},
                {"server-ready", &server_ready},
                {"ttl", &ttl},
                {"patience", &patience},
                {"max-idle", &max_idle},
                {"permits", &permits, "1"},
                {"no-lease", &no_lease},
                {"read-write", &read_write},
                {"no-renewal", &no_renewal},
                {"durable", &durable},
                {"must-survive", &must_survive},
                {"workload", &workload, "counter"},
                {"fencing", &fencing},
                {"expect", &expect}};
    }
};

}  // namespace lockstep::real::live
