// bench_many_locks SERVERS N: holds N locks with one client, until its input ends.
#include "serve/client/client.hpp"

#include <algorithm>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

int main(int count, char** words) try {
    if (count != 3) throw lockstep::ClientError("usage: bench_many_locks SERVERS N");
    std::vector<lockstep::Lock> locks;
    lockstep::Client client({words[1], std::chrono::seconds(3)});
    while (locks.size() < std::stoul(words[2]))
        if (auto lock = client.acquire(std::string(words[2]) + "/" + std::to_string(locks.size())))
            locks.push_back(*std::move(lock));
    std::cout << "held\n" << std::flush;
    std::cin.ignore();
    return std::ranges::all_of(locks, &lockstep::Lock::held) ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 2;
}
