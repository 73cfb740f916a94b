// Link it with lockstep::lock_client, and type:
// lockstep live lockstepd-cluster --adapter ./lockstepd_client
#include <cstdlib>
#include <functional>
#include <iostream>
#include <lockstep/client.hpp>
#include <optional>
#include <string>

namespace {

std::string variable(const char* name, const char* otherwise = "") {
    const char* const value = secure_getenv(name);
    return value != nullptr ? value : otherwise;
}

void say(const std::string& text) {
    std::cout << "lockstep: " + text + "\n" << std::flush;
}

}  // namespace

int main() try {
    using std::chrono::milliseconds;
    lockstep::Client client(
        {variable("LOCK_SERVERS"), milliseconds(std::stol(variable("LOCK_TTL_MS")))});
    const milliseconds wait(std::stol(variable("LOCK_WAIT_MS", "3600000")));
    std::optional<lockstep::Lock> lock;
    std::optional<std::stop_callback<std::function<void()>>> on_loss;
    say("ready");
    for (std::string verb; std::cin >> verb;) {
        if (verb == "check") {
            say(lock && lock->held() ? "check ok" : "check no");
            continue;
        }
        on_loss.reset();
        lock.reset();
        if (verb == "acquire") lock = client.acquire(variable("LOCK_NAME"), wait);
        if (lock) {
            say("acquire ok " + std::to_string(lock->token()));
            on_loss.emplace(lock->stop_token(), [] { say("lost"); });
        } else {
            say(verb == "acquire" ? "acquire no" : "release ok");
        }
    }
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
