// bench_pairs COUNT: acquires and releases one lock so often, and prints the milliseconds of a
// pair. It waits for a line of input first, when its session is open. mutex_pairs.go does the same.
#include "serve/client/client.hpp"

#include <chrono>
#include <exception>
#include <iostream>
#include <string>

int main(int count, char** words) try {
    if (count != 2) return 2;
    const int pairs = std::stoi(words[1]);
    lockstep::Client client({.lease = std::chrono::seconds(600)});
    if (!client.acquire("pairs")) return 1;
    std::cout << "ready\n" << std::flush;
    std::cin.get();
    const auto began = std::chrono::steady_clock::now();
    for (int pair = 0; pair < pairs; ++pair)
        if (!client.acquire("pairs")) return 1;
    const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - began;
    std::cout << took.count() / pairs << '\n' << std::flush;
    std::cin.get();
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
