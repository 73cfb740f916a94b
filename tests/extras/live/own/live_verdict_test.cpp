// What `lockstep live` concludes, without real servers.
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/engine/servers/versions.hpp"
#include "extras/real/live/own/client_news.hpp"
#include "extras/real/live/own/strength.hpp"
#include "extras/real/live/real/network.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"

#include <array>
#include <cerrno>
#include <netinet/in.h>
#include <string>
#include <sys/socket.h>
#include <system_error>

namespace lockstep::real::live {
namespace {

/// A test with a lease of 10 s in which nothing broke.
TestResult calm_result(FaultKind fault, Aim aim, Duration fault_for = {}) {
    TestResult result;
    history::Findings findings;
    findings.checked(properties::PropertyId::Lock1);
    result.report.findings = findings.finish();
    result.store.writes = 10;
    result.faults = {{"victim", 1, 2, true, false, true}};
    result.options.fault = fault;
    result.options.aim = aim;
    result.options.fault_for = fault_for;
    result.options.lock.ttl = seconds(10);
    result.options = with_strong_fault(result.options, seconds(3));
    return result;
}

std::string doubt_about(const TestResult& result) {
    return why_inconclusive(result, seconds(3));
}

/// Answers each request with the status of a healthy etcd, but only after 220 ms.
[[noreturn]] void serve_from_afar(int listener) {
    const std::string answer =
        "HTTP/1.0 200 OK\r\n\r\n"
        R"({"header":{"member_id":"1"},"leader":"1","version":"3.5.16"})";
    for (std::array<char, 1'024> request{};;) {
        const int client = ::accept(listener, nullptr, nullptr);
        if (client < 0) ::_exit(1);
        ::recv(client, request.data(), request.size(), 0);
        sleep_for(milliseconds(220));
        ::send(client, answer.data(), answer.size(), MSG_NOSIGNAL);
        ::shutdown(client, SHUT_WR);  // a close would reset the connection if bytes are unread
    }
}

}  // namespace

TEST_CASE("live: a fault must outlast the lease") {
    for (const FaultKind fault : {FaultKind::Pause, FaultKind::Cut, FaultKind::Delay}) {
        CHECK(calm_result(fault, Aim::Holder).options.fault_for == seconds(17));
        CHECK(doubt_about(calm_result(fault, Aim::Leader)).empty());
        CHECK(doubt_about(calm_result(fault, Aim::Leader, seconds(13))).empty());
        CHECK(doubt_about(calm_result(fault, Aim::Leader, seconds(12)))
                  .ends_with("--fault-for 13s or more"));
        CHECK(doubt_about(calm_result(fault, Aim::Holder, seconds(5)))
                  .ends_with("--fault-for 13500ms or more"));
    }
    TestResult slow = calm_result(FaultKind::Delay, Aim::Leader);
    slow.options.extra = milliseconds(500);
    CHECK(doubt_about(slow).ends_with("--extra 5s or more"));
    CHECK(doubt_about(calm_result(FaultKind::CrashKill, Aim::Holder)).empty());
}

TEST_CASE("live: a pass needs a takeover during the fault, and work after it") {
    TestResult result = calm_result(FaultKind::Pause, Aim::Holder);
    CHECK(doubt_about(result).starts_with("no other client"));
    result.faults[0].others_wrote = true;
    CHECK(doubt_about(result).empty());
    result.faults[0].hit_holder = false;
    CHECK(doubt_about(result) == "no fault hit the holder");
    result.last_idle = seconds(40);
    CHECK(doubt_about(result).starts_with("no client wrote in the last"));
    result.faults[0].recovered = false;
    CHECK(doubt_about(result).ends_with("after the last fault"));
}

TEST_CASE("live: the gate stops one holder for each fault") {
    const test::program::Folder folder;
    const WorkGate gate(folder.path());
    CHECK_FALSE(gate.stops_me());
    gate.close();
    CHECK(gate.stops_me());
    CHECK_FALSE(gate.stops_me());
    gate.open();
    gate.wait_until_open();
}

TEST_CASE("live: a cut that has no effect is an error") {
    const Network without_router(0);
    CHECK_THROWS(without_router.set_links(1, true, {}));
    CHECK_THROWS(without_router.set_links(1, false, {}));
}

TEST_CASE("live: a version is blamed only for its own bugs") {
    CHECK_FALSE(EtcdVersion("etcd 3.4.37").checks_own_key);
    CHECK(EtcdVersion("etcd 3.5.0").checks_own_key);
    CHECK(EtcdVersion("etcd 3.4.30").known_bug(true).contains("15247"));
    CHECK(EtcdVersion("etcd 3.4.31").known_bug(true).contains("11456"));
    CHECK(EtcdVersion("etcd 3.5.12").known_bug(true).contains("15247"));
    CHECK(EtcdVersion("etcd 3.5.12").known_bug(false).empty());
    for (const char* fixed : {"etcd 3.5.13", "etcd 3.6.0-rc.1", "etcd 4.0.0", "etcd "})
        CHECK(EtcdVersion(fixed).known_bug(true).empty());
}

TEST_CASE("live: a distant etcd is accepted, and a missing one gets no hint about passwords") {
    if (etcd_factory() == nullptr) return;
    const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (listener < 0) throw std::system_error(errno, std::generic_category());
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    REQUIRE((::bind(listener, any, size) == 0 && ::getsockname(listener, any, &size) == 0));
    Access access;
    access.endpoints = {"127.0.0.1:" + std::to_string(ntohs(address.sin_port))};
    const auto etcd = etcd_factory()(access);
    const std::string refused =
        etcd->await_answer([] { return false; }, {}).error_or(Error{}).message;
    CHECK(refused.contains("connect"));
    CHECK(!refused.contains("password"));
    REQUIRE(::listen(listener, 4) == 0);
    const Child server = Child::function([&]() -> int { serve_from_afar(listener); });
    ::close(listener);
    CHECK(etcd->await_answer([] { return false; }));
    CHECK(etcd->version() == "etcd 3.5.16");
}

TEST_CASE("live: a user who cannot open /dev/net/tun is told what to do") {
    CHECK(why_no_tun(EACCES).starts_with("cannot open /dev/net/tun: Permission denied. Ask root"));
    CHECK(why_no_tun(ENOENT).ends_with("--device /dev/net/tun"));
}

TEST_CASE("live: Valkey is not called Redis") {
    const std::string info = "# Server\r\nredis_version:7.2.4\r\n";
    CHECK(redis_product(info) == "Redis 7.2.4");
    CHECK(redis_product(info + "valkey_version:9.1.0\r\n") == "Valkey 9.1.0");
}

}  // namespace lockstep::real::live
