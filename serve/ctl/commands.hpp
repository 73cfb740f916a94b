#pragma once

#include "serve/client/destination.hpp"
#include "serve/common/tls.hpp"
#include "serve/ctl/failure.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

/// The commands of lockstepctl. Each throws Failure if it cannot do its work.
namespace lockstep::ctl {

/// The command line, as it was typed.
struct Options {
    std::string servers = "127.0.0.1:7400";
    serve::TlsFiles tls;
    serve::EtcdOptions etcd;
    std::string timeout = "10s";
    bool fixed_servers = false;
    bool json = false;

    std::string name;  ///< of a lock
    std::string lease = "10s";
    std::optional<std::string> wait;
    std::optional<std::string> grace;
    std::optional<std::string> renew;
    std::optional<std::string> at_least;
    std::string value;
    bool skip_if_held = false;
    std::optional<std::string> client_id;
    std::vector<std::string> command;
    std::span<char*> arguments;  ///< of main()

    std::string prefix;
    std::optional<std::uint32_t> member;
    std::optional<std::uint32_t> group;
    std::string file;
    bool once = false;
    bool force = false;
    bool immediately = false;
};

/// Returns the exit code, which is usually the job's.
int run_under_lock(const Options& options);

Exit show_status(const Options& options);
void show_locks(const Options& options);
void watch_lock(const Options& options);
void release_lock(const Options& options);
void add_member(const Options& options);
void remove_member(const Options& options);
void transfer_leadership(const Options& options);
void write_backup(const Options& options);

}  // namespace lockstep::ctl
