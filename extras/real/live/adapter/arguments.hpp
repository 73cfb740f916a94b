#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Tests a user's lock library (`lockstep live --adapter`, `--wrapper`): leads real clients through
/// short situations with faults, and judges what they believed.
namespace lockstep::real::live {

/// The options of `lockstep live` that only these tests have.
struct Arguments {
    std::string adapter;                  ///< a command of the shell
    std::string wrapper;                  ///< a command of the shell, with placeholders
    std::vector<std::string> situations;  ///< empty: all
    std::vector<std::string> expected;    ///< NAME or NAME=RESULT
    std::string patience;                 ///< empty: fits the server
    std::uint64_t parallel = 12;
    std::string server_command;
    std::string server_ready;
    bool no_lease = false;
    std::uint64_t permits = 1;
    bool read_write = false;
    bool no_renewal = false;
    std::string max_idle;  ///< empty: fits the library
    std::string json;      ///< file; "-": standard output
    std::string junit;
    bool simulate = false;
    std::optional<std::uint64_t> seed = {};
    bool durable = false;
    bool must_survive = false;
    std::vector<std::string> more_adapters = {};
};

}  // namespace lockstep::real::live
