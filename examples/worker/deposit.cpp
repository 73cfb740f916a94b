// Makes 100 deposits into the file `balance`. Start several at once.
#include "deposit.hpp"

#include "file_store.hpp"
#include <lockstep/client.hpp>

#include <iostream>

int main() try {
    lockstep::Client locks;  // reads LOCKSTEP_SERVER
    FileStore store(".");
    int made = 0;
    for (int turn = 0; turn < 100; ++turn) made += deposit(locks, store) ? 1 : 0;
    std::cout << "made " << made
              << " of 100 deposits; the file `balance` has the sum and the highest token\n";
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
