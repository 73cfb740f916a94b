#pragma once

#include "tools/testing/testing.hpp"

#include <optional>
#include <string>

/// Workers with a common mistake, or with its repair.
namespace lockstep::test::workers {

using namespace std::chrono_literals;

inline Test::Turn write_without_token(bool repaired) {
    return [=](Worker& me) {
        auto lock = me.locks().acquire("account");
        if (!lock) return;
        auto balance = me.store().read("balance", lock->token());
        me.sleep(200ms);
        if (balance && lock->held())
            me.store().write("balance", *balance + 1, repaired ? lock->token() : no_token);
    };
}

inline Test::Turn value_kept(bool repaired) {
    return [=](Worker& me) {
        auto lock = me.locks().acquire("account");
        if (!lock) return;
        auto balance = me.store().read("balance", lock->token());
        me.sleep(200ms);
        if (!lock->held()) {
            lock = me.locks().acquire("account");
            if (!lock) return;
            if (repaired) balance = me.store().read("balance", lock->token());
        }
        if (balance) me.store().write("balance", *balance + 1, lock->token());
    };
}

inline Test::Turn read_before_acquire(bool repaired) {
    return [=](Worker& me) {
        auto balance = me.store().read("balance");
        auto lock = me.locks().acquire("account");
        if (!lock) return;
        if (repaired) balance = me.store().read("balance", lock->token());
        me.sleep(200ms);
        if (balance) me.store().write("balance", *balance + 1, lock->token());
    };
}

inline Test::Turn release_before_confirmation(bool repaired) {
    return [=](Worker& me) {
        auto lock = me.locks().acquire("account");
        if (!lock) return;
        auto balance = me.store().read("balance", lock->token());
        me.sleep(200ms);
        if (balance) me.store().write_async("balance", *balance + 1, lock->token());
        if (repaired) me.store().flush();
    };
}

inline Test::Turn payment_repeated(bool repaired) {
    return [=](Worker& me) {
        auto lock = me.locks().acquire("account");
        if (!lock) return;
        const std::string order = me.new_id();
        me.sleep(200ms);
        while (!me.call("pay order " + order, repaired ? order : "")) me.sleep(100ms);
    };
}

inline Test::Turn opposite_orders(bool repaired) {
    return [=](Worker& me) {
        const bool forwards = repaired || me.random(2) == 0;
        auto first = me.locks().acquire(forwards ? "checking" : "savings");
        if (!first) return;
        auto second = me.locks().acquire(forwards ? "savings" : "checking");
        if (!second) return;
        const Token token = forwards ? first->token() : second->token();
        auto moved = me.store().read("moved", token);
        me.sleep(200ms);
        if (moved) me.store().write("moved", *moved + 1, token);
    };
}

inline Promise all_three() {
    return MutualExclusion() && NoLostGrant() && NoLostUpdate();
}

}  // namespace lockstep::test::workers
