#pragma once

#include "tools/adversary/futures/processes.hpp"
#include "tools/adversary/stage.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::adversary {

/// The scenario's locks come first. Then comes one that nobody keeps in a run, and then any number.
std::string lock_name(const scenario::Resolved& settings, std::size_t lock);
inline std::size_t spare_lock(const scenario::Resolved& settings) {
    return settings.locks.size();
}

struct SlowClock {
    sim::SimTime since{};
    LocalTime reading{};  ///< at that time
    Ppm slow{};

    LocalTime at(sim::SimTime time) const { return reading + shrink(time - since, slow); }
    sim::SimTime when(LocalTime time) const {
        if (time == LocalTime::never()) return sim::SimTime::never();
        return since + stretch(std::max(time, reading) - reading, slow);
    }
};

/// An application with its client.
struct User {
    struct Request {
        FencingToken token{};            ///< zero while it waits
        std::optional<Duration> hold{};  ///< empty: until it is told to release the lock
        sim::SimTime release_at = sim::SimTime::never();
        sim::SimTime granted{};
    };

    NodeId id;
    std::string name;
    std::unique_ptr<ClientLibrary> client;
    SlowClock clock;
    std::map<std::size_t, Request> requests{};  ///< by lock

    /// It releases nothing, and works for as long as its client allows.
    bool clings = false;
    bool is_paused = false;     ///< it runs no timers
    bool has_no_fault = false;  ///< so it must keep its locks
    bool knows_a_member = true;
    /// If set, it tries another lock this often, without waiting, and releases that at once.
    std::optional<Duration> polls_every{};
    sim::SimTime next_poll{};
    std::size_t polled = 0;  ///< the lock of the last poll

    bool waits() const;
};

/// Runs applications, and checks what they see: a lock has one holder, its tokens rise, and it is
/// not taken away early. These checks read no event, message or state of a server, so they hold for
/// any design. A violation throws Broken.
class Users {
public:
    explicit Users(Stage& stage) : stage_(stage) {}

    /// Does nothing if the user holds or awaits the lock.
    void acquire(User& user, std::size_t lock, std::optional<Duration> wait,
                 std::optional<Duration> hold = {});
    void release(User& user, std::size_t lock);
    void close(User& user);
    void receive(User& user, const Message& message);
    /// When run_timers() must be called next.
    sim::SimTime due() const;
    void run_timers();
    User* find(NodeId id);
    /// When the client will forbid the work under this lock, unless it gets a message.
    sim::SimTime believes_until(const User& user, std::size_t lock) const;

    std::deque<User> all;
    std::map<std::size_t, FencingToken> highest;  ///< by lock, of the tokens that users have got
    std::vector<Message> sent;                    ///< the owner takes these
    bool tells_calls = true;                      ///< otherwise the story gets only the results

private:
    LocalTime now(const User& user) const { return user.clock.at(stage_.now.time); }
    bool believes(const User& user, std::size_t lock) const;
    void poll(User& user);
    void follow(User& user);
    void on(User& user, const LockNews& news);
    void check_alone(const User& user, std::size_t lock, bool is_new);

    Stage& stage_;
};

}  // namespace lockstep::adversary
