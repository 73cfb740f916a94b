#include "properties/audit/request_key.hpp"

#include "core/base/format.hpp"
#include "core/base/overloaded.hpp"
#include "core/events/event.hpp"

namespace lockstep::audit {

using events::Operation;

RequestKey key_of(const wire::Request& request) {
    RequestKey key{static_cast<Operation>(request.index())};  // both have the same order
    std::visit(
        [&](const auto& r) {
            if constexpr (requires { r.session; }) key.session = r.session;
            if constexpr (requires { r.seq; }) key.seq = r.seq;
        },
        request);
    return key;
}

RequestKey key_of(const wire::Reply& reply) {
    return std::visit(
        Overloaded{[](const wire::OpenReply&) { return RequestKey{Operation::Open}; },
                   [](const wire::KeepAliveReply& r) {
                       return RequestKey{Operation::KeepAlive, r.session};
                   },
                   [](const auto& r) { return RequestKey{r.operation, r.session, r.seq}; }},
        reply);
}

std::string to_string(const RequestKey& key) {
    return fmt::format("{} session={} seq={}", events::to_string(key.operation), key.session.value,
                       key.seq.value);
}

}  // namespace lockstep::audit
