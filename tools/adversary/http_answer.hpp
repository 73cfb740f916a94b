#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::adversary {

/// The documented members of an answer with the status 200.
struct HttpAnswer {
    struct Lock {
        std::size_t lock = 0;  ///< its place in the scenario's locks
        FencingToken token{};  ///< zero: nobody holds it
        std::string holder{};
        std::string value{};
        Duration lease{};
        std::optional<Duration> held_for{};  ///< not in a watch, and then the next is not either
        Duration at_least{};
        std::size_t waiter_count = 0;
        std::optional<std::vector<std::string>> waiters{};
    };

    FencingToken token{};
    Duration valid_for{};
    std::string session{};
    std::vector<Lock> locks{};
    bool more = false;
    bool changed = false;
    Duration lease_max{};  ///< of a backup
};

/// Returns std::nullopt if the body is no JSON object, if a member has another type, or if it names
/// an unknown lock.
std::optional<HttpAnswer> read_http_answer(const std::string& body,
                                           const std::vector<std::string>& locks);

/// Returns the members of a JSON object as " key=value", for a line of a story. Leaves out those
/// that tell least.
std::string main_members(const std::string& body);

}  // namespace lockstep::adversary
