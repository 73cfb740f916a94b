#include "extras/real/live/real/proxy.hpp"

#include "extras/real/live/real/loopback.hpp"
#include "tests/support/catch.hpp"

#include <array>
#include <cerrno>
#include <cstddef>
#include <functional>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

namespace lockstep::real::live {
namespace {

/// One connection through a proxy, with both of its ends.
struct ProxiedPair {
    ProxiedPair() {
        REQUIRE(soon([&] { return static_cast<bool>(server = accept_from(listener)); }));
    }

    /// Pumps until the condition holds, or for so many rounds. No rounds are needed for a stall.
    bool soon(const std::function<bool()>& condition, int rounds = 10'000) {
        for (int i = 0; i < rounds; ++i) {
            Poller poller;
            proxy.watch(poller);
            poller.wait(milliseconds(2));
            proxy.pump(poller);
            if (condition()) return true;
        }
        return false;
    }
    /// Returns the next bytes, "FIN", "RST", or "" if nothing comes.
    std::string next(const Descriptor& end, int rounds = 10'000) {
        std::array<char, 65'536> block{};
        ssize_t size = 0;
        const auto came = [&] {
            size = ::recv(end.get(), block.data(), block.size(), 0);
            return size >= 0 || errno != EAGAIN;
        };
        if (!soon(came, rounds)) return "";
        return size < 0    ? "RST"
               : size == 0 ? "FIN"
                           : std::string(block.data(), static_cast<std::size_t>(size));
    }
    static void put(const Descriptor& end, const std::string& text) {
        REQUIRE(::send(end.get(), text.data(), text.size(), MSG_NOSIGNAL) == std::ssize(text));
    }

    Port listener = listen_on(reserve_port());
    std::vector<std::uint16_t> ports{listener.number};
    Proxy proxy{ports, 0};  ///< treats the server as a sentinel
    Descriptor client = connect_to(proxy.port(0));
    Descriptor server;
};

constexpr int few_rounds = 20;

}  // namespace

TEST_CASE("adapter-proxy: a cut stalls bytes, the end of a stream, and new connections") {
    ProxiedPair pair;
    pair.proxy.cut(0);
    ProxiedPair::put(pair.client, "request");
    ProxiedPair::put(pair.server, "reply");
    ::shutdown(pair.client.get(), SHUT_WR);
    const Descriptor second = connect_to(pair.proxy.port(0));
    CHECK(pair.next(pair.server, few_rounds).empty());
    CHECK(pair.next(pair.client, few_rounds).empty());
    CHECK_FALSE(accept_from(pair.listener));
    pair.proxy.heal();
    CHECK(pair.next(pair.server) == "request");
    CHECK(pair.next(pair.server) == "FIN");
    CHECK(pair.next(pair.client) == "reply");
    CHECK(pair.soon([&] { return static_cast<bool>(accept_from(pair.listener)); }));
}

TEST_CASE("adapter-proxy: a delay holds one direction from its message on") {
    ProxiedPair pair;
    pair.proxy.set({Direction::Reply, 2, false});
    ProxiedPair::put(pair.server, "one");
    CHECK(pair.next(pair.client) == "one");
    ProxiedPair::put(pair.client, "ask");
    CHECK(pair.next(pair.server) == "ask");
    ProxiedPair::put(pair.server, "two");
    CHECK(pair.soon([&] { return pair.proxy.caught_at().has_value(); }));
    ProxiedPair::put(pair.client, "again");
    CHECK(pair.next(pair.server) == "again");
    pair.server.close();
    CHECK(pair.next(pair.client, few_rounds).empty());
    pair.proxy.heal();
    CHECK(pair.next(pair.client) == "two");
    CHECK(pair.next(pair.client) == "FIN");
}

TEST_CASE("adapter-proxy: a lost message takes its connection with it") {
    ProxiedPair pair;
    pair.proxy.set({Direction::Request, 1, true});
    ProxiedPair::put(pair.client, "request");
    CHECK(pair.next(pair.server) == "RST");
    CHECK(pair.next(pair.client) == "RST");
    CHECK_FALSE(pair.proxy.reset());
}

TEST_CASE("adapter-proxy: more bytes than it keeps arrive whole after a cut") {
    ProxiedPair pair;
    std::string all;
    for (int i = 0; all.size() < 3'000'000; ++i) all += std::to_string(i) + ',';
    std::size_t sent = 0;
    const auto send_more = [&] {
        const ssize_t size = ::send(pair.client.get(), &all[sent], all.size() - sent, MSG_NOSIGNAL);
        if (size > 0) sent += static_cast<std::size_t>(size);
        return false;
    };
    pair.proxy.cut(0);
    pair.soon(send_more, 100);
    pair.proxy.heal();
    std::string got;
    for (std::string part = "-"; got.size() < all.size() && !part.empty(); got += part) {
        send_more();
        part = pair.next(pair.server);
    }
    CHECK((got == all));
}

TEST_CASE("adapter-proxy: the port of a server that is down refuses connections") {
    ProxiedPair pair;
    pair.proxy.set_down(0, true);
    const Descriptor refused = connect_to(pair.proxy.port(0));
    CHECK((!refused || pair.next(refused) == "RST"));
    CHECK_FALSE(accept_from(pair.listener));
    pair.proxy.set_down(0, false);
    const Descriptor second = connect_to(pair.proxy.port(0));
    CHECK(pair.soon([&] { return static_cast<bool>(accept_from(pair.listener)); }));
}

TEST_CASE("adapter-proxy: a sentinel's reply names the proxy, and not the server") {
    ProxiedPair pair;
    const std::string real = std::to_string(pair.listener.number);
    const std::string own = std::to_string(pair.proxy.port(0));
    if (real.size() != own.size()) return;
    ProxiedPair::put(pair.server,
                     "$5\r\n" + real + "\r\nid" + real + " 1" + real + " " + real + " ");
    CHECK(pair.next(pair.client) ==
          "$5\r\n" + own + "\r\nid" + real + " 1" + real + " " + own + " ");
}

TEST_CASE("adapter-proxy: a connection to the server is traced to its process") {
    const ProxiedPair pair;
    CHECK(is_connected_to(pair.ports, tcp_sockets_of({::getpid()})));
    CHECK_FALSE(is_connected_to(pair.ports, {}));
    const Port unused = reserve_port();
    CHECK_FALSE(is_connected_to({unused.number}, tcp_sockets_of({::getpid()})));
}

}  // namespace lockstep::real::live
