#pragma once

#include "core/wire/messages.hpp"

#include <compare>
#include <string>

namespace lockstep::audit {

/// What a request and all replies to it have in common. Fields that they lack are zero.
struct RequestKey {
    events::Operation operation{};
    SessionId session{};
    RequestSeq seq{};
    auto operator<=>(const RequestKey&) const = default;
};

RequestKey key_of(const wire::Request& request);
RequestKey key_of(const wire::Reply& reply);
std::string to_string(const RequestKey& key);

}  // namespace lockstep::audit
