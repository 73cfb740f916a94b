#pragma once

#include <lockstep/locks.hpp>

// deposit_test.cpp runs this function in the simulator, and deposit.cpp against real servers.
bool deposit(lockstep::Locks& locks, auto& store) {
    auto lock = locks.acquire("account");
    if (!lock) return false;
    auto balance = store.read("balance", lock->token());
    return balance && lock->held() && store.write("balance", *balance + 1, lock->token());
}
