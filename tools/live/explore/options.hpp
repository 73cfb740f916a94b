#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// The values of an option that may be repeated. They may contain commas.
struct Commands : std::vector<std::string> {};

/// The options of `lockstep live` and `lockstep verify` that say what is tested. A repro keeps them
/// all.
struct SubjectOptions {
    std::string service;  ///< for `verify`: any number, separated by spaces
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

    // Only for `verify`.
    std::string setup = {};
    Commands workers = {};
    std::uint64_t copies = 1;
    std::string check = {};
    Duration stop_after = {};
    std::vector<std::string> faults = {};  ///< empty: all
    Duration longest_pause = {};           ///< zero: not given
    std::string web_service = {};          ///< --service
    Commands fail_on = {};

    /// Calls f(name, member) for each option. The name is that of the command line, without "--".
    /// The exceptions are `service`, which names the servers, and `web-service` for --service.
    template <class F>
    void visit(F&& f) {
        f("service", service);
        f("adapter", adapter);
        f("adapter", more_adapters);
        f("wrapper", wrapper);
        f("server", server);
        f("server-command", server_command);
        f("server-ready", server_ready);
        f("ttl", ttl);
        f("patience", patience);
        f("max-idle", max_idle);
        f("permits", permits);
        f("no-lease", no_lease);
        f("read-write", read_write);
        f("no-renewal", no_renewal);
        f("durable", durable);
        f("must-survive", must_survive);
        f("workload", workload);
        f("fencing", fencing);
        f("expect", expect);
        f("setup", setup);
        f("worker", workers);
        f("web-service", web_service);
        f("copies", copies);
        f("check", check);
        f("fail-on", fail_on);
        f("for", stop_after);
        f("faults", faults);
        f("longest-pause", longest_pause);
    }
};

}  // namespace lockstep::adapter
