// Puts load on one server at 127.0.0.1, and prints the rate and the latencies of the turns.
#include "tests/bench/service/transport.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <thread>
#include <unistd.h>
#include <utility>

namespace lockstep::bench {
namespace {

constexpr const char* usage =
    "usage: bench_lock_load lockstepd|etcd PORT CLIENTS TURNS pairs|fresh|hold[-long] "
    "[TURNS_PER_SECOND]\n"
    "  pairs  in each turn, a client acquires its own lock and releases it\n"
    "  fresh  the same, with a new lock in each turn\n"
    "  hold   in each turn, a client acquires a new lock and keeps it\n"
    "  -long  each name has 1,024 bytes; only for lockstepd\n";

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

struct Plan {
    std::size_t clients = 0;
    std::size_t turns = 0;
    bool new_names = false;
    bool releases = true;
    double rate = 0;             ///< turns per second; zero: as fast as the answers come
    std::size_t name_bytes = 0;  ///< at least
};

class Load {
public:
    Load(Transport& transport, const Plan& plan)
        : transport_(transport), plan_(plan), clients_(plan.clients) {}

    void run() {
        for (std::size_t client = 0; client < clients_.size(); ++client) begin_turn(client);
        while (latencies_.size() < plan_.turns)
            for (const std::size_t client : transport_.receive()) go_on(client);
        const double took = Seconds(Clock::now() - began_).count();
        std::ranges::stable_sort(latencies_);
        std::cout << "turns_per_s=" << static_cast<double>(plan_.turns) / took
                  << " p50_ms=" << percentile_ms(50) << " p99_ms=" << percentile_ms(99)
                  << " max_ms=" << percentile_ms(100) << '\n';
    }

private:
    struct Client {
        std::string lock;
        Clock::time_point began;
        bool owes_release = false;
    };

    void begin_turn(std::size_t client) {
        if (begun_ == plan_.turns) return;
        if (plan_.rate > 0)
            std::this_thread::sleep_until(began_ +
                                          Seconds(static_cast<double>(begun_) / plan_.rate));
        clients_[client] = {prefix_ + std::to_string(plan_.new_names ? begun_ : client),
                            Clock::now(), plan_.releases};
        std::string& lock = clients_[client].lock;
        lock.resize(std::max(lock.size(), plan_.name_bytes), 'x');
        ++begun_;
        transport_.acquire(client, clients_[client].lock);
    }

    void go_on(std::size_t client) {
        Client& one = clients_[client];
        if (std::exchange(one.owes_release, false)) return transport_.release(client, one.lock);
        latencies_.push_back(Clock::now() - one.began);
        begin_turn(client);
    }

    double percentile_ms(std::size_t percent) const {
        const std::size_t rank = (latencies_.size() * percent + 99) / 100;
        return Seconds(latencies_[rank - 1]).count() * 1'000;
    }

    Transport& transport_;
    Plan plan_;
    std::vector<Client> clients_;
    std::string prefix_ = "bench-" + std::to_string(::getpid()) + "-";
    Clock::time_point began_ = Clock::now();
    std::size_t begun_ = 0;
    std::vector<Clock::duration> latencies_;
};

void run(const std::vector<std::string>& words) {
    if (words.size() != 5 && words.size() != 6) throw std::invalid_argument("count");
    const std::string& service = words[0];
    const bool long_names = words[4].ends_with("-long");
    const std::string mode = words[4].substr(0, long_names ? words[4].rfind('-') : SIZE_MAX);
    const int port = std::stoi(words[1]);
    const int clients = std::stoi(words[2]);
    const int turns = std::stoi(words[3]);
    if ((service != "lockstepd" && service != "etcd") ||
        (mode != "pairs" && mode != "fresh" && mode != "hold") || port < 1 || port > 65'535 ||
        clients < 1 || turns < 1)
        throw std::invalid_argument("value");
    const Plan plan{static_cast<std::size_t>(clients),
                    static_cast<std::size_t>(turns),
                    mode != "pairs",
                    mode != "hold",
                    words.size() == 6 ? std::stod(words[5]) : 0,
                    long_names ? 1'024U : 0U};
    const auto connect = service == "etcd" ? to_etcd : to_lockstepd;
    Load(*connect(static_cast<std::uint16_t>(port), plan.clients), plan).run();
}

}  // namespace
}  // namespace lockstep::bench

int main(int argc, char** argv) try {
    lockstep::bench::run({argv + 1, argv + argc});
    return 0;
} catch (const std::logic_error&) {
    std::cerr << lockstep::bench::usage;
    return 2;
} catch (const std::exception& error) {
    std::cerr << "bench_lock_load: " << error.what() << '\n';
    return 1;
}
