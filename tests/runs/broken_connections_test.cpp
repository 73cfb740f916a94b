#include "tests/cli/program.hpp"

#include <string>

namespace lockstep::test::broken_connections {

TEST_CASE("faults: a reset counts if it broke a connection, however well the client copes") {
    const program::Folder folder;
    folder.write("reset.toml", R"(service = "zookeeper"
        lease.ttl = "30s"
        workload = { kind = "election", hold = "10m", must_survive = true }
        fault = [{ kind = "reset", aim = "holder", peers = ["servers"], at = "15s" }])");
    const auto is_idle = [&](const std::string& set) {
        const program::Answer answer = folder.lockstep_says("run reset.toml --set " + set);
        INFO(set << "\n" << answer.out);
        CHECK(answer.code == 0);
        return program::says(answer, "touched nothing");
    };
    CHECK_FALSE(is_idle("service_settings.stops_when=expired"));
    CHECK_FALSE(is_idle("service_settings.real_timeouts=false"));
    CHECK_FALSE(is_idle("service=consul"));
    CHECK(is_idle("network.client_links=datagram"));
}

}  // namespace lockstep::test::broken_connections
