#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"
#include "extras/real/engine/verdict.hpp"
#include "extras/real/live/situations/client.hpp"

#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::live {

/// Thrown to end a situation early, with this verdict unless the trace shows a worse one.
struct Curtain {
    Verdict verdict;
};

/// For an engine's complaint about a server that was killed and started again.
Verdict server_stays_down(const FailedStart& complaint);

/// The servers and the clients of one situation, and the steps from which its script is made. All
/// of it runs in one thread: bytes move and clients are asked only while a step waits.
///
/// Each step may throw Curtain, and Refusal if the user's command does not work at all.
class Stage {
public:
    Stage(const Setup& setup, Engine& engine) : setup_(setup), engine_(engine) {}

    const Setup& setup() const { return setup_; }
    Trace& trace() { return trace_; }
    Time now() const { return engine_.now(); }
    /// The client must have been started.
    Client& client(std::size_t number);
    std::deque<Client>& clients() { return clients_; }
    /// Only the scripted ones.
    std::vector<Client*> living_clients();

    /// Starts the servers and so many scripted clients. Lets further clients take all permits but
    /// one.
    void begin(const std::array<Role, scripted_clients>& roles, std::size_t count);
    /// Starts more scripted clients until there are so many, and waits for them.
    void start_clients(std::size_t count);
    Client& start_client();
    /// Starts a client at the first call, and always returns that one.
    Client& newcomer();

    /// Returns false if the time was over first.
    bool wait(const std::function<bool()>& done, Duration longest);
    void dwell(Duration span);
    /// Asks the questions that are due, and waits for a moment, but not beyond `latest`.
    void turn(Time latest = never);

    /// Lets the first client take the free lock, and confirm it.
    void take(Client& client);
    /// Lets the client ask for a lock that is taken, and gives it time to join the queue.
    /// `enough` ends that time early.
    void queue(Client& client, const std::function<bool()>& enough = {});
    /// Returns false if the client has no new grant after this time.
    bool is_granted(Client& client, Duration longest);
    /// The same for a grant that has to come.
    void await_grant(Client& client);
    /// The first grant to a scripted client after the latest one of this client. Null: none yet.
    const Hold* grant_after(const Client& holder) const;
    /// Waits for that grant. Returns null if all waiters have given up after errors.
    const Hold* await_grant_after(const Client& holder);
    /// Lets a new holder hold for a moment, so that an older one has its chance to contradict it.
    void settle(const Client& client);
    /// Returns when the client has answered.
    void release(Client& client);
    /// Waits until a client that has lost the lock knows it, or has had ample time to find out.
    void observe(const Client& client, Duration extra = {});
    /// Ends all faults, and serves all that wait.
    void finish();

    /// Each of these records its fault in the trace.
    void pause(Client& client);
    void cut(Client& client, std::size_t first_server = 0);
    /// Of a wrapper, kills only the wrapper itself.
    void kill(Client& client);
    void kill_all(Client& client);
    /// As a supervisor does: SIGTERM, and a kill if the client is still busy after a while. Ends
    /// the other faults meanwhile.
    void shut_down(Client& client);
    /// Returns false if the client had no connection for a whole lease.
    bool reset(Client& client);
    /// Kills or pauses one server, or all.
    void stop_server(std::optional<std::size_t> server, Signal signal);
    /// For a moment that is too short to be a fault of the trace.
    void stall_servers(bool stalls);
    /// Kills the servers that still run, and returns when all are ready again.
    void restart_servers();
    /// Ends the situation if the running servers have no leader in time.
    std::size_t await_leader();
    /// Records that a replaced leader comes back now, if this server is known to break locks then.
    void expect_old_leader();
    /// Records that the client's line has caught a message.
    void record_trap(Client& client, const Trap& trap);
    /// Ends all pauses, cuts and delays.
    void heal();

    /// Completes the trace. Returns true if a client went around its line.
    bool close();

private:
    std::vector<Engine::Heard> listen(Time latest);
    void record(Fault::Kind kind, const Client& client, const std::string& what);
    bool nobody_wants();
    void drain();
    [[noreturn]] void stuck();
    [[noreturn]] void refuse(const Client& client, const std::string& why) const;

    const Setup& setup_;
    Engine& engine_;
    Trace trace_;
    std::array<Role, scripted_clients> roles_;
    std::deque<Client> clients_;
    Client* newcomer_ = nullptr;
    Time last_turn_ = 0;
    bool has_restarted_ = false;
    bool has_direct_connection_ = false;
};

}  // namespace lockstep::real::live
