#pragma once

#include <lockstep/testing.hpp>

inline void ship_next_order(lockstep::Worker& me) {
    auto lock = me.locks().acquire("orders");
    if (!lock) return;
    auto shipped = me.store().read("shipped", lock->token());
    if (!shipped || *shipped == 20) return;
    const std::string order = "order-" + std::to_string(*shipped + 1);
    if (me.call("ship " + order, /*idempotency_key=*/order))
        me.store().write("shipped", *shipped + 1, lock->token());
}

inline lockstep::Test orders(std::string_view scenario = "chaos") {
    using lockstep::State;
    return lockstep::Test(scenario)
        .workers(3, ship_next_order)
        .always("only shipped orders count",
                [](const State& s) { return s.value("shipped") <= std::ssize(s.effects()); })
        .eventually("all are shipped", [](const State& s) { return s.effects().size() == 20; })
        .sometimes("an order is shipped, but not counted yet",
                   [](const State& s) { return s.value("shipped") < std::ssize(s.effects()); });
}
