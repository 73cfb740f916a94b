#include "core/lock/order.hpp"

#include "core/wire/messages.hpp"

namespace lockstep::lock {
namespace {

constexpr std::uint8_t order_mark = 0x81;

}  // namespace

void encode(const Order& order, Writer& out) {
    out.u8(order_mark);
    out.u8(static_cast<std::uint8_t>(order.kind));
    out.blob(order.caller);
    out.u64(order.key);
    out.blob(order.name);
    out.id(order.session);
    out.id(order.token);
    out.duration(order.ttl);
    out.boolean(order.waits);
    out.id(order.via);
}

Order read_order(Reader& in) {
    if (in.u8() != order_mark) in.fail();
    Order order;
    order.kind = in.enumerator<Order::Kind>(static_cast<std::size_t>(Order::Kind::Release) + 1);
    order.caller = in.blob();
    order.key = in.u64();
    order.name = in.blob();
    order.session = in.id<SessionId>();
    order.token = in.id<FencingToken>();
    order.ttl = in.duration();
    order.waits = in.boolean();
    order.via = in.id<NodeId>();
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
