#pragma once

#include "tests/large_life/cluster.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// The calls of docs/server/http.md, made in large numbers.
namespace lockstep::large_life {

struct Call {
    std::string method;
    std::string target;
    std::string body{};
};

/// `more` has further members of the body, each after a comma.
Call acquire(std::string_view lock, std::string_view client, Duration lease,
             std::string_view more = {});
Call acquire_in(std::string_view session, std::string_view lock, std::string_view client);
Call renew(std::string_view lock, std::string_view client, std::uint64_t token);
Call release(std::string_view lock, std::string_view client, std::uint64_t token);
Call open_session(std::string_view client, Duration lease);
Call renew_session(std::string_view session, std::string_view client);
Call close_session(std::string_view session, std::string_view client);
Call watch(std::string_view lock, std::uint64_t token, Duration wait);
std::string waiting(Duration wait);

/// The members of an answer that the tests read.
struct Answer {
    std::uint64_t token = 0;  ///< of the grant, or of the holder that a read or watch names
    std::string session{};
    std::map<std::string, std::uint64_t> locks{};  ///< the tokens in a list, or in a renewal
    std::uint64_t waiters = 0;
    bool more = false;
};

class Callers {
public:
    explicit Callers(Cluster& cluster) : cluster_(cluster) {}

    /// The member that gets the calls. Zero: a follower.
    std::uint32_t at = 0;

    node::CallId begin(const Call& call);
    /// These throw if an answer has another status.
    Answer await(node::CallId call, int status = 200);
    Answer call(const Call& call, int status = 200) { return await(begin(call), status); }
    /// Makes the calls `make(0)` to `make(count - 1)`, a few hundred at a time.
    std::vector<node::CallId> begin_all(std::size_t count,
                                        const std::function<Call(std::size_t)>& make);
    /// The same, and returns the token of each answer.
    std::vector<std::uint64_t> call_all(std::size_t count,
                                        const std::function<Call(std::size_t)>& make,
                                        int status = 200);
    /// Reads all pages of the list. Locks that nobody holds have the token zero.
    void list(const std::function<void(const std::string& lock, std::uint64_t token)>& visit);
    void transfer_to(std::uint32_t member);

private:
    Cluster& cluster_;
};

}  // namespace lockstep::large_life
