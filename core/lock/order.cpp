#include "core/lock/order.hpp"

#include "core/wire/messages.hpp"

namespace lockstep::lock {
namespace {

constexpr std::uint8_t order_mark = 0x81;
constexpr std::uint8_t extended_order_mark = 0x82;

}  // namespace

void encode(const Order& order, Writer& out) {
    const bool extended = order.is_extended();
    out.u8(extended ? extended_order_mark : order_mark);
    out.u8(static_cast<std::uint8_t>(order.kind));
    out.blob(order.caller);
    out.u64(order.key);
    out.blob(order.name);
    out.id(order.session);
    out.id(order.token);
    out.duration(order.ttl);
    out.boolean(order.waits);
    out.id(order.via);
    if (!extended) return;
    out.blob(order.value);
    out.duration(order.at_least);
}

Order read_order(Reader& in) {
    const std::uint8_t mark = in.u8();
    const bool extended = mark == extended_order_mark;
    if (!extended && mark != order_mark) in.fail();
    Order order;
    order.kind = in.enumerator<Order::Kind>(static_cast<std::size_t>(Order::Kind::CloseLater) + 1);
    order.caller = in.blob();
    order.key = in.u64();
    order.name = in.blob();
    order.session = in.id<SessionId>();
    order.token = in.id<FencingToken>();
    order.ttl = in.duration();
    order.waits = in.boolean();
    order.via = in.id<NodeId>();
    if (extended) {
        order.value = in.blob();
        order.at_least = in.duration();
    }
    if (extended != order.is_extended() || order.at_least.ns < 0) in.fail();
    if (order.ttl.ns < 0 || order.name.size() > wire::max_lock_name) in.fail();
    return order;
}

[[gnu::flatten]] std::optional<Order> decode_order(std::span<const std::byte> bytes) {
    Reader in(bytes);
    Order order = read_order(in);
    if (!in.done()) return std::nullopt;
    return order;
}

}  // namespace lockstep::lock
