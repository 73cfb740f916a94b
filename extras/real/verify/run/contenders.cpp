#include "extras/real/verify/run/contenders.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

namespace lockstep::real::verify {
namespace {

/// A file that is made once and then left alone is only a mark. A lock is also filled, renewed or
/// removed, and not by `who` alone.
bool is_lock_file(const std::string& path, std::string_view who,
                  std::span<const Request> requests) {
    const auto is_inside = [&path](const std::string& one) {
        return one == path || one.starts_with(path + "/");
    };
    std::uint64_t changes = 0;
    bool is_shared = false;
    for (const Request& call : requests) {
        if (!call.is_stored || std::ranges::none_of(call.paths, is_inside)) continue;
        changes += call.times();
        is_shared = is_shared || call.who != who;
    }
    return is_shared && changes > 1;
}

}  // namespace

bool may_have_asked_for_lock(std::string_view who, std::span<const Request> requests) {
    Names changed;
    for (const Request& request : requests)
        if (request.who != who && request.may_change())
            changed.insert(request.names.begin(), request.names.end());
    std::set<std::string> paths;
    for (const Request& request : requests) {
        if (request.who != who || request.is_routine) continue;
        if (request.call == "flock" || request.call == "fcntl" ||
            (!request.server.empty() && (request.may_change() || request.names_any_of(changed))))
            return true;
        // Only a look at a file, or a change that fails, can show that a lock is held.
        if (!request.paths.empty() && !request.is_stored && request.call != "close")
            paths.insert(request.paths.back());
    }
    return std::ranges::any_of(
        paths, [&](const std::string& path) { return is_lock_file(path, who, requests); });
}

}  // namespace lockstep::real::verify
