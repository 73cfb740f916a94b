#include "properties/facts/decide.hpp"
#include "tests/support/catch.hpp"
#include "tools/adversary/client_checker.hpp"

#include <string>

namespace lockstep::adversary::client_tests {

TEST_CASE("adversary: a client gives up its cluster only after 30 s of another one's answers") {
    const auto violation = [](Duration waited, bool own_cluster_answers) {
        scenario::Resolved settings;
        settings.clients = {"worker-a"};
        world::Recorder recorder;
        Stage stage{settings, recorder};
        const HttpChecker http(stage, {});
        ClientChecker judge(stage, http);
        Process& process = judge.add_process(0, seconds(10));
        judge.on_wrong_address(process, NodeId(1), true);
        stage.now.time = stage.now.time + waited;
        if (own_cluster_answers) judge.on_decision(process, NodeId(1));
        judge.on_wrong_address(process, NodeId(1), true);
        judge.on_cluster_changed(process);
        // The warning stays if another violation ends the run, but it then adds no fingerprint.
        stage.page.violated(properties::PropertyId::Lock1, "later", {}, [] { return ""; });
        const auto warning = decide(recorder.ledger())
                                 .at(static_cast<std::size_t>(properties::PropertyId::Live2))
                                 .first;
        return warning && warning->gives_way ? warning->kind : "";
    };
    CHECK(violation(seconds(30), false).empty());
    CHECK(violation(seconds(29), false) == "cluster-given-up-early");
    CHECK(violation(seconds(30), true) == "cluster-given-up-early");
}

}  // namespace lockstep::adversary::client_tests
