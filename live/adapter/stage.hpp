#pragma once

#include "core/base/time.hpp"

#include "live/adapter/client.hpp"
#include "live/adapter/server.hpp"
#include "live/adapter/setup.hpp"
#include "live/adapter/trace.hpp"
#include "live/adapter/transcript.hpp"
#include "live/adapter/verdict.hpp"

#include <cstddef>
#include <deque>
#include <filesystem>
#include <functional>
#include <string>

namespace lockstep::adapter {

/// Thrown to end a situation early, with this verdict unless the trace shows a worse one.
struct Curtain {
    Verdict verdict;
};

/// The server and the clients of one situation, and the steps from which its script is made. All of
/// it runs in one thread: bytes move and clients are asked only while a step waits.
///
/// Each step may throw Curtain, and Refusal if the user's command does not work at all.
class Stage {
public:
    /// `folder` is for temporary files.
    Stage(const Setup& setup, const std::filesystem::path& folder,
          const std::filesystem::path& log);

    const Setup& setup() const { return setup_; }
    Trace& trace() { return trace_; }
    const Server& server() const { return server_; }
    Client& client(std::size_t number) { return clients_.at(number); }

    /// Waits for the server, starts more clients until there are so many, and waits for them.
    void start_clients(std::size_t count);

    /// Returns false if the time was over first.
    bool wait(const std::function<bool()>& done, Duration longest);
    void dwell(Duration span);

    /// Lets the first client take the free lock, and confirm it.
    void take(Client& client);
    /// Lets the client ask for a lock that is taken, and gives it time to join the queue.
    void queue(Client& client);
    /// Returns false if the client has no new grant after this time.
    bool is_granted(Client& client, Duration longest);
    /// The same for a grant that has to come.
    void await_grant(Client& client);
    /// Returns when the client has answered.
    void release(Client& client);
    /// Waits until a client that has lost the lock knows it, or has had ample time to find out.
    void observe(const Client& client, Duration extra = {});
    /// Ends all faults, serves all that wait, and shows that the witness can still get the lock.
    void finish(Client& witness);

    /// Each of these records its fault in the trace.
    void pause(Client& client);
    void cut(Client& client);
    /// Of a wrapper, kills only the wrapper itself.
    void kill(Client& client);
    /// Returns false if the client had no connection for a whole lease.
    bool reset(Client& client);
    void restart_server();
    /// Records that the client's proxy has caught a message.
    void record_trap(Client& client, const Trap& trap);
    /// Ends all pauses, cuts and delays.
    void heal();

    /// Completes the trace. Returns true if a client went around its proxy.
    bool close();

private:
    void turn();
    void record(Fault::Kind kind, const Client& client, const std::string& what);
    void drain();
    [[noreturn]] void stuck();
    [[noreturn]] void refuse(const Client& client, const std::string& why) const;

    const Setup& setup_;
    const std::filesystem::path folder_;
    Trace trace_;
    Transcript transcript_;
    Server server_;
    std::deque<Client> clients_;
    Time last_turn_ = 0;
    bool has_direct_connection_ = false;
};

}  // namespace lockstep::adapter
