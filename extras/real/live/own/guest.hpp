#pragma once

#include "extras/real/live/own/worker.hpp"
#include "support/posix/child.hpp"

#include <string>
#include <string_view>

/// This program as a client or as the store of a test, in real time or in a sandbox.
namespace lockstep::real::live {

/// `lockstep --live-guest NAME` runs as the client or store of that name.
inline constexpr std::string_view guest_option = "--live-guest";

struct GuestJob {
    std::string service;
    Access access;
    WorkerOptions worker;
    bool fencing = false;
    bool is_store = false;  ///< it prints the reading of its clock when it listens
};

/// The name of the store's log file in WorkerOptions::folder.
inline constexpr const char* guest_store_log = "store.log";

posix::Launch guest_launch(const GuestJob& job);
/// Returns the exit code. That is 1 if the machine has failed it, as with a full disk.
int run_guest();

}  // namespace lockstep::real::live
