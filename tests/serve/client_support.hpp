#pragma once

#include "serve/client/client.hpp"
#include "tests/support/catch.hpp"

#include <chrono>
#include <future>
#include <iostream>
#include <optional>
#include <string>

namespace lockstep::test::real_client {

/// Lets the Python test do something to the servers, and waits until it is done.
inline void have(const std::string& deed) {
    std::cout << "please " << deed << '\n' << std::flush;
    std::string done;
    REQUIRE(std::getline(std::cin, done));
}

template <class T>
T got(std::optional<T> result) {
    if (!result) throw ClientError("the call has returned nothing");
    return *std::move(result);
}

inline std::future<std::optional<Lock>> waiting(Client& client,
                                                const std::stop_token& cancel = {}) {
    return std::async(std::launch::async, [&client, cancel] {
        return client.acquire("a", std::chrono::seconds::max(), cancel);
    });
}

}  // namespace lockstep::test::real_client
