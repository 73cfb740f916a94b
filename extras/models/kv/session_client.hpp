#pragma once

#include "extras/models/kv/client.hpp"
#include "extras/models/kv/renewal_stream.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_client.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::kv {

/// The base class for clients whose locks belong to a session, as in ZooKeeper, etcd and Consul. A
/// session is a record with a TTL. The client refreshes it in the background, also while it waits
/// for a lock. If the session ends, the store deletes all records that belong to it.
class SessionClient : public world::GuestClient {
public:
    struct Settings {
        Duration ttl;
        Duration renew_every;
        /// How long the client relies on its session after it has sent a refresh that was answered.
        /// Duration::max(): until the store says that the session is over.
        Duration usable;
        Duration timeout;  ///< how long to wait for an answer of one server
        /// How long the client tries to save its session after it relies on it no more. Without
        /// Habits::grace, its locks are lost by then. A session can outlive its TTL in the store
        /// during an election.
        Duration grace = {};
        Habits habits = {};
        Duration retry_every = {};  ///< after a refresh without an answer; zero: renew_every / 3
        /// A background loop drops the session if the last answer is older than this. Until that
        /// loop has run, the holder goes on working.
        Duration longest_silence = Duration::max();
        Duration looks_every = seconds(1);  ///< the period of that loop
        bool tells_loss = true;  ///< false: a holder does not learn that its session has ended
        /// The session also ends if the client's machine is silent for so long. Zero: it does not.
        Duration health_check = {};
        /// Refreshes go to another server only after a connection broke, not after a timeout.
        bool keeps_server = false;
        /// If set, refreshes follow these rules in place of `timeout`, `retry_every` and
        /// `keeps_server`.
        std::optional<RenewalStream::Rules> stream = {};

        /// Returns what most services use. The client relies on its session for a TTL after each
        /// refresh, minus the drift of its clock and the scenario's margin.
        static Settings usual(const scenario::Resolved& settings);
        /// For Lockstep's models: a client without a deadline, unless `careful_client` is set.
        static Settings of_library(const scenario::Resolved& settings, Duration retry_every);
    };

    /// The record of a client's machine has a key that begins so; see Settings::health_check.
    static constexpr const char* node_prefix = "node/";

    SessionClient(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
                  Settings settings, std::vector<sim::ProcessId> servers);

    bool on_message(sim::Envelope& message) override {
        return (stream_ && stream_->on_message(message)) || store_.on_message(message);
    }
    void on_reset(sim::ProcessId peer) override {
        if (stream_) stream_->on_reset(peer);
        was_reset_ = true;
        store_.stop_waiting();
    }

protected:
    void connect() override;

    /// Opens a session if there is none. Blocks until there is one, and returns its key. Returns
    /// std::nullopt if there is none at `until`.
    std::optional<std::string> session(LocalTime until);
    bool is_open(const std::string& session) const { return session_ == session; }
    /// True for all sessions that this client has had since its process started.
    bool is_own(const std::string& session) const { return session.starts_with(name_ + "."); }
    /// The client relies on the session until then.
    LocalTime deadline() const { return deadline_; }
    /// True while the client's grants are suspended; see Habits::grace.
    bool is_in_jeopardy() {
        return settings_.habits.grace > Duration{} && process().now() >= deadline_;
    }
    /// Call this when the store has answered that the session no longer exists. The client then
    /// loses all its locks.
    void end_session();
    /// Ends the session, because it may have a record that the client does not know. The store
    /// deletes all its records, at the latest when its TTL is over.
    void close_session();
    /// The body of the fiber that refreshes each session. Override it for a library with other
    /// rules, and pass each answer to `take_refresh`.
    virtual void keep_alive();
    /// Called when the server `store().server()` has opened a session.
    virtual void on_opened(const std::string& /*session*/) {}
    /// Extends or ends the open session.
    void take_refresh(const Result& result, LocalTime sent);
    /// Ends the session if the client no longer relies on it. Returns true if it did.
    bool end_if_overdue();
    /// Called in the fiber that refreshes the session, each time after it has done so. May block.
    virtual void on_refreshed() {}
    /// Records that a server has just answered. This restarts the Settings::longest_silence
    /// timeout.
    void end_silence() { answered_ = process().now(); }
    Duration usable() const { return settings_.usable; }
    Client& store() { return store_; }

private:
    void watch_silence();
    void answer_health_checks();
    Transaction opening(const std::string& key) const;
    std::string node() const { return node_prefix + name_; }
    bool refresh_session();
    std::optional<RenewalStream::Answer> send_refresh(const std::string& key);
    LocalTime deadline_of(LocalTime sent) const;

    const Settings settings_;
    const std::string name_;  ///< the keys of this client's sessions begin with this
    const std::vector<sim::ProcessId> servers_;
    Client store_;
    std::optional<RenewalStream> stream_;
    std::uint64_t opened_ = 0;
    std::string session_;  ///< empty: there is none
    LocalTime deadline_;
    LocalTime answered_;  ///< when the store last confirmed the session
    bool renewing_ = false;
    sim::Condition begins_;
    bool was_reset_ = false;  ///< a connection broke since the last refresh that succeeded
};

}  // namespace lockstep::kv
