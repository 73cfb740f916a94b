#include "core/base/assert.hpp"
#include "core/wire/codec.hpp"
#include "tests/rapid/strays.hpp"

#include <tuple>

namespace lockstep::test {
namespace {

struct AnyField {
    template <class T>
    operator T() const;  // NOLINT(google-explicit-constructor): it stands for a field of any type
};

/// The compiler counts the fields, so none can be forgotten.
template <class T>
auto all_fields(const T& message) {
    if constexpr (requires(AnyField x) { T{x, x, x, x, x, x, x}; }) {
        const auto& [a, b, c, d, e, f, g] = message;
        return std::tie(a, b, c, d, e, f, g);
    } else if constexpr (requires(AnyField x) { T{x, x, x, x, x, x}; }) {
        const auto& [a, b, c, d, e, f] = message;
        return std::tie(a, b, c, d, e, f);
    } else if constexpr (requires(AnyField x) { T{x, x, x, x, x}; }) {
        const auto& [a, b, c, d, e] = message;
        return std::tie(a, b, c, d, e);
    } else if constexpr (requires(AnyField x) { T{x, x, x, x}; }) {
        const auto& [a, b, c, d] = message;
        return std::tie(a, b, c, d);
    } else if constexpr (requires(AnyField x) { T{x, x, x}; }) {
        const auto& [a, b, c] = message;
        return std::tie(a, b, c);
    } else {
        const auto& [a, b] = message;
        return std::tie(a, b);
    }
}

template <class Message>
void round_trip(const Message& message) {
    Writer out;
    wire::encode(message, out);
    Reader in(out.bytes());
    Message read;
    const auto equal = [&]<class T>(const T& sent) {
        const T* copy = std::get_if<T>(&read);
        return copy != nullptr && all_fields(*copy) == all_fields(sent);
    };
    LOCKSTEP_ASSERT(wire::decode(in, read) && in.done() && std::visit(equal, message),
                    "the codec changes or loses a field of: {}", wire::to_string(message));
}

}  // namespace

void check_round_trip(const wire::Request& message) {
    round_trip(message);
}
void check_round_trip(const wire::Reply& message) {
    round_trip(message);
}
void check_round_trip(const wire::ResourceRequest& message) {
    round_trip(message);
}
void check_round_trip(const wire::ResourceReply& message) {
    round_trip(message);
}

}  // namespace lockstep::test
