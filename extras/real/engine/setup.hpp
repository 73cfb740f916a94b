#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/engine/verdict.hpp"
#include "extras/real/wire/secrets.hpp"

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::real {

/// What all situations of one command share.
struct Setup {
    std::string command;
    bool is_wrapper = false;
    std::vector<std::string> more_commands = {};  ///< other versions, which run side by side

    const ServerKind* server = nullptr;  ///< null: `server_command`
    std::string server_program;
    std::string server_command;
    std::string server_ready;
    Expiry expiry = Expiry::Lease;
    bool is_declared_durable = false;

    std::size_t permits = 1;
    bool has_readers = false;   ///< implies one permit
    bool renews = true;         ///< false: a holder has one lease, and then stops by itself
    bool must_survive = false;  ///< see Verdict::survived
    bool can_shift_clocks = false;
    bool is_simulated = false;
    // A trial without one of these shows whether it is the cause of a failure.
    bool has_time_zones = true;
    bool has_equal_pids = false;     ///< as in containers
    bool has_one_host_name = false;  ///< only for locks in files, under simulation

    Duration ttl;                      ///< what the clients are told to ask for
    Duration patience;                 ///< the longest wait for a grant or a reply that has to come
    std::optional<Duration> max_idle;  ///< the user's limit for a free lock beside a waiter
    /// How long a silent holder really keeps the lock, as the survey has measured it. At least
    /// `ttl`.
    Duration lease;
    Duration hand_over;  ///< from a release to the next grant, as the survey has measured it
    bool frees_nothing = false;  ///< the survey has found that a release leaves the lock taken
    /// The survey has found that a dead holder keeps the lock, as with a row in a table.
    bool outlives_connection = false;
    /// Where simulated runs may keep files for each other, to start faster. It changes no run.
    std::filesystem::path store = {};
    /// An application has several services. Each part describes only the servers of one, and has a
    /// name. The servers of all parts are numbered one after the other.
    std::vector<Setup> parts = {};
    std::string name = {};
    /// Of an application: its programs, and then the machine of its setup and its check.
    std::vector<std::string> client_names = {};

    /// Zero for locks in files.
    std::size_t servers() const {
        std::size_t sum = 0;
        for (const Setup& part : parts) sum += part.server == nullptr ? 1 : part.server->nodes;
        return !parts.empty() ? sum : server == nullptr ? 1 : server->nodes;
    }
    /// Only the sandbox sees calls on files.
    bool has_steps() const { return servers() > 0 || is_simulated; }
    Teamwork teamwork() const { return server == nullptr ? Teamwork::Alone : server->teamwork; }
    bool runs_on(std::string_view product) const {
        return server != nullptr && std::string_view(server->product).ends_with(product);
    }
    /// True if the server promises to keep its data through a kill.
    bool is_durable() const { return server == nullptr ? is_declared_durable : !runs_on("Redis"); }
    bool lives_in_session() const {
        return expiry == Expiry::Connection && servers() > 0 && !outlives_connection;
    }
    bool keeps_locks_when_killed() const { return is_durable() && !lives_in_session(); }
    /// True if the server must keep its locks, and how it stores them is up to the user.
    bool tests_durability() const {
        return servers() > 0 && keeps_locks_when_killed() && expiry != Expiry::Lease;
    }
    /// This setup for clients that differ in nothing but their process IDs.
    Setup on_one_machine() const {
        Setup alike = *this;
        alike.has_time_zones = alike.has_equal_pids = false;
        alike.has_one_host_name = servers() == 0 && is_simulated;
        return alike;
    }
    /// Removes one difference between the clients. Returns false if they do not have it.
    bool remove(Cause difference) {
        if (difference == Cause::TimeZones) return std::exchange(has_time_zones, false);
        if (difference == Cause::ProcessIds) return std::exchange(has_equal_pids, false);
        return servers() == 0 && is_simulated && !std::exchange(has_one_host_name, true);
    }
    /// The command of a client. With several, the clients take turns, from the one at `first`.
    const std::string& command_of(std::size_t client, std::size_t first) const {
        const std::size_t place = (client + first) % (more_commands.size() + 1);
        return place == 0 ? command : more_commands[place - 1];
    }
    std::string all_commands() const {
        std::string all = command;
        for (const std::string& other : more_commands) all += "; " + other;
        return all;
    }
    /// What reports about these commands must hide.
    Secrets secrets() const {
        std::string all = all_commands() + "\n" + server_command + "\n" + server_ready;
        for (const Setup& part : parts) all += "\n" + part.server_ready;
        return Secrets(all);
    }
    /// all_commands(), for a report.
    std::string shown_commands() const { return secrets().without_variables(all_commands()); }
    /// A time after which the lease of a silent client is over, and the next one has noticed that.
    Duration past_lease() const { return lease * 5 / 4 + seconds(1); }
    /// How long a free lock may stay unused, if a hand-over usually takes so long. A library that
    /// polls may double its pauses, so one pause may be as long as the whole wait before it.
    Duration longest_idle(Duration usual, Duration waited) const {
        return max_idle.value_or(seconds(1) + usual * 4 + waited);
    }
    /// After a cut of this length, a server without leases gives up a connection.
    Duration session_timeout() const { return lease * 2 + seconds(2); }
};

}  // namespace lockstep::real
