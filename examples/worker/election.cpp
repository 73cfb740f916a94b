// Start several, each with its own address: election 10.0.0.1:8080
#include <lockstep/client.hpp>

#include <iostream>
#include <thread>

using namespace std::chrono_literals;

int main(int count, char** words) try {
    lockstep::Client client;  // reads LOCKSTEP_SERVER
    std::cout << std::unitbuf;
    const std::jthread follower([&](const std::stop_token& stop) {
        std::optional seen = lockstep::Leader();
        while ((seen = client.observe("scheduler", seen->token, lockstep::no_limit, stop)))
            std::cout << (seen->token ? "the leader is " + seen->value + "\n" : "no leader\n");
    });
    while (true) {
        auto lead = client.campaign("scheduler", count > 1 ? words[1] : "localhost:8080");
        if (!lead) continue;
        // A leader's work, with lead->token() in each write.
        for (int step = 0; step < 50 && lead->held(); ++step) std::this_thread::sleep_for(100ms);
        lead->resign();
    }
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
