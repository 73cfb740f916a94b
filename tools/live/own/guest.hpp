#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "tools/live/own/test.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

/// This program as a guest of a sandbox. Its files are in sandbox::guest_folder.
namespace lockstep::live {

/// The first argument of such a guest. The second describes its job.
inline constexpr std::string_view guest_option = "--live-guest";

struct GuestJob {
    enum class Role : std::uint8_t {
        Test,    ///< observe(), with a Network::InSandbox
        Store,   ///< prints the reading of its clock when it listens
        Client,  ///< writes ClientNews to its standard output
    };
    Role role = Role::Test;
    std::string service;
    TestOptions options;
    std::string program = {};  ///< of the server, for a test

    // For a client:
    std::vector<std::string> endpoints = {};
    std::string version = {};
    std::size_t client = 0;  ///< this and the next two are those of WorkerOptions
    std::string name = {};
    Duration longest_work = {};
};

/// Where the store and the clients write, below the sandbox's folder.
inline constexpr const char* guest_store_log = "store.log";
std::string guest_history(std::size_t client);

std::vector<std::string> guest_command(const GuestJob& job);
/// Returns the exit code.
int run_guest(std::string_view job);
/// Returns what a guest with Role::Test has left in the sandbox's folder.
Result<Observation> observation_in(const std::filesystem::path& folder);

}  // namespace lockstep::live
