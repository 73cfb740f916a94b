// What the table of servers gives to an application: variables and decoders.
#include "extras/real/verify/run/decoders.hpp"
#include "extras/real/verify/run/variables.hpp"
#include "tests/support/catch.hpp"

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <unistd.h>

namespace lockstep::real::verify {
namespace {

std::map<std::string, std::string> variables_with(const std::vector<const ServerKind*>& kinds,
                                                  const std::string& command = "true") {
    Setup setup;
    std::vector<Node> nodes;
    for (const ServerKind* kind : kinds) {
        setup.parts.emplace_back().server = kind;
        for (std::size_t i = 0; i < kind->nodes; ++i)
            nodes.push_back({"db", {usual_port(*kind, i)}});
    }
    std::map<std::string, std::string> all;
    for (const std::string& entry :
         real::verify::launch_of(command, "worker-a", setup, nodes).environment)
        all[entry.substr(0, entry.find('='))] = entry.substr(entry.find('=') + 1);
    return all;
}

}  // namespace

TEST_CASE("servers: each has its usual port and its own variables") {
    using real::server_kind;
    auto all =
        variables_with({server_kind("mysql"), server_kind("postgres"), server_kind("mongodb")});
    CHECK(all["DATABASE_URL"] == "mysql://root@db:3306/test");
    CHECK(all["PGPORT"] == "5432");
    CHECK(all["MONGODB_URI"] == "mongodb://db:27017/test");
    CHECK_FALSE(all.contains("LOCKSTEP_SERVER"));
    CHECK(variables_with({server_kind("lockstepd")})["LOCKSTEP_SERVER"] == "db:7400");

    ServerKind further = *server_kind("consul");
    further.product = "Another";
    further.variables = nullptr;
    CHECK_FALSE(variables_with({&further}).contains("LOCKSTEP_SERVER"));
}

TEST_CASE("servers: etcdctl gets its endpoints either as a flag or as a variable") {
    const auto has_variable = [](const std::string& command) {
        const auto all = variables_with({real::server_kind("etcd")}, command);
        CHECK(all.contains("ETCD_ENDPOINTS"));
        return all.contains("ETCDCTL_ENDPOINTS");
    };
    const std::string worker =
        std::filesystem::temp_directory_path() / ("lockstep-etcdctl-" + std::to_string(::getpid()));
    const std::string helper = worker + "-helper";
    std::ofstream(worker) << "n=$(" << helper << " get n); " << worker << "\n";
    std::ofstream(helper) << "exec etcdctl \"$@\"\n";
    CHECK(has_variable(worker + " wrong"));
    CHECK_FALSE(has_variable("etcdctl --endpoints=$ETCD_ENDPOINTS get n"));
    std::ofstream(helper) << "exec etcdctl --endpoints \"$ETCD_ENDPOINTS\" \"$@\"\n";
    CHECK_FALSE(has_variable(worker + " wrong"));
    std::filesystem::remove(worker);
    std::filesystem::remove(helper);
}

TEST_CASE("servers: the first bytes of either side choose the decoder") {
    using namespace std::string_literals;
    Secrets secrets;
    const std::string greeting = "\x4a\0\0\0\n8.4.0\0"s;
    CHECK(decoder_for(greeting, false, secrets) != nullptr);
    CHECK(decoder_for(greeting, true, secrets) == nullptr);
    CHECK(decoder_for("220 mail ready\r\n", false, secrets) == nullptr);
    CHECK(decoder_for("*1\r\n", false, secrets) == nullptr);
    // The size of this message of MongoDB begins with the star of Redis.
    const std::string ping =
        "*\0\0\0\1\0\0\0\0\0\0\0\xdd\7\0\0\0\0\0\0\0"s + "\x15\0\0\0\x10ping\0\1\0\0\0\nwait\0\0"s;
    const auto wire = decoder_for(ping, true, secrets);
    REQUIRE(wire != nullptr);
    CHECK(wire->request(ping).text.shown == "ping");
}

}  // namespace lockstep::real::verify
