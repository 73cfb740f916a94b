#include "extras/real/verify/run/request.hpp"

#include "core/base/hash.hpp"
#include "extras/real/verify/run/excerpt.hpp"

#include <algorithm>
#include <span>

namespace lockstep::real::verify {

bool Request::names_any_of(const Names& wanted) const {
    return std::ranges::any_of(names, [&](std::uint64_t name) { return wanted.contains(name); });
}

void Request::add_round(const Request& later) {
    (later.identity == identity ? repeats : similar) += 1 + later.repeats;
    similar += later.similar;
    until = std::max(later.at, later.until);
}

std::uint64_t hash_of_name(std::string_view name) {
    return hash_bytes(std::as_bytes(std::span(name)), 0);
}

std::string text_of(const Request& request, std::size_t most) {
    return (request.server.empty() ? "" : request.server + ": ") + excerpt_of(request.text, most);
}

}  // namespace lockstep::real::verify
