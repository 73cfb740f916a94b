// `lockstep live kubernetes`. The first cases use stand-ins for kube-apiserver and etcd.
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/sandbox/world.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace lockstep::test::program::kubernetes {
namespace {

/// Writes a program that tells the version, or gives each probe its answer.
std::string stand_in(const Folder& folder, const std::string& name,
                     const std::string& version = "v1.31.4") {
    std::filesystem::create_directories(
        (std::filesystem::path(folder.path()) / name).parent_path());
    std::string path = folder.write(
        name, "#!/bin/sh\n[ $1 = --version ] && echo Kubernetes " + version + R"sh( && exit
exec /usr/bin/python3 -S -c '
import socket, sys
flags = dict(word.split("=", 1) for word in sys.argv[1:])
host, port = flags.get("--listen-client-urls", "http://:")[7:].split(":")
server = socket.create_server((host or flags["--bind-address"], int(port or flags["--secure-port"])))
while True:
    with server.accept()[0] as client:
        client.recv(4096)
        client.send(b"\"health\":\"true\" \"kvs\" HTTPS server")
' "$@"
)sh");
    std::filesystem::permissions(path, std::filesystem::perms::owner_all);
    return path;
}

Answer run(const Folder& folder, const std::string& variables, const std::string& options) {
    Answer answer = shell("cd " + folder.path() + " && " + variables + " " + places::program +
                          " live kubernetes " + options);
    UNSCOPED_INFO(answer.out);
    return answer;
}

bool has(const std::string& program) {
    const bool found = shell("PATH=$KUBEBUILDER_ASSETS:$PATH; command -v " + program).code == 0;
    if (!found) skipped("no " + program);
    return found;
}

bool has_sandbox() {
    const std::string why = sandbox::why_unavailable();
    if (!why.empty()) skipped(why);
    return why.empty();
}

/// The first row of the report.
nlohmann::json row_of(const std::string& adapter, const std::string& options, int code) {
    const Folder folder;
    REQUIRE(run(folder, "", "--json report.json --adapter '" + adapter + "' " + options).code ==
            code);
    return nlohmann::json::parse(folder.read("report.json")).at("situations").at(0);
}

std::string lease_adapter() {
    return "/usr/bin/python3 -S " + std::string(places::source_dir) +
           "/tests/extras/live/adapter/kubernetes_lease.py";
}

}  // namespace

TEST_CASE("kubernetes: a missing or wrong program is named") {
    refuses("live kubernetes", "add --adapter COMMAND");
    const Folder folder;
    stand_in(folder, "alone/kube-apiserver");
    stand_in(folder, "old/kube-apiserver", "v1.19.2");
    stand_in(folder, "other", "?");
    const auto fails = [&](const std::string& variables, const std::string& options,
                           const char* why) {
        const Answer answer =
            run(folder, "PATH=none KUBEBUILDER_ASSETS= " + variables, "--adapter cat " + options);
        return answer.code == 2 && says(answer, why);
    };
    CHECK(fails("", "", "kube-apiserver is not installed in PATH or KUBEBUILDER_ASSETS. Type: "));
    CHECK(fails("PATH=alone", "", "etcd is not installed"));
    CHECK(fails("PATH=alone KUBEBUILDER_ASSETS=old", "", "found 1.19; expected Kubernetes 1.20"));
    CHECK(fails("KUBEBUILDER_ASSETS=old", "--server alone", "etcd is not installed"));
    CHECK(fails("PATH=alone", "--server .", "--server: cannot run .; expected kube-apiserver"));
    CHECK(fails("", "--server other", "other --version: found no such version"));
}

TEST_CASE("kubernetes: the report names the version, and any that is emulated") {
    const real::ServerKind& kind = *real::server_kind("kubernetes");
    const auto named = [&](const std::string& version, const std::string& seen_folder) {
        const Folder folder;
        const real::Node node{"127.0.0.1", {1, 2, 3}, folder.path(), seen_folder};
        const auto steps = kind.steps({stand_in(folder, "kube-apiserver", version), {node}});
        std::string text = real::version_in(kind, steps.back().probe, "");
        const std::string& last_flag = steps.at(1).launch.command.back();
        CHECK(last_flag.starts_with("--emulated-version") == text.ends_with(last_flag));
        return text;
    };
    CHECK(named("v1.34.3", "") == "Kubernetes 1.34.3");
    CHECK(named("v1.34.3", "/sandbox/server") == "Kubernetes 1.34.3 with --emulated-version=1.32");
    CHECK(named("v1.25.3-dirty", "/sandbox/server") == "Kubernetes 1.25.3");
    CHECK(named("v1.36.0", "/sandbox/server") == "Kubernetes 1.36.0");
}

TEST_CASE("kubernetes: a client is led to its own entrance, and to no inherited cluster") {
    if (!has("/usr/bin/python3")) return;
    for (const std::string mode : {"", "--simulate"}) {
        if (!mode.empty() && !has_sandbox()) continue;
        const Folder folder;
        stand_in(folder, "kube-apiserver");
        stand_in(folder, "etcd");
        folder.write("client",
                     R"sh(echo "$(grep -c "server: https://$LOCK_SERVERS$" "$KUBECONFIG")" \
    "$(env | grep -c -e ^KUBERNETES_ -e =inherited)" >> seen
[ "$(wc -l < seen)" -ge 2 ] || { echo lockstep: ready; sleep 60; }
)sh");
        run(folder,
            "KUBECONFIG=inherited KUBERNETES_SERVICE_HOST=inherited KUBERNETES_MASTER=inherited",
            "--server . --adapter 'sh client' --situation calm " + mode);
        CHECK_THAT(folder.read("seen"), Catch::StartsWith("1 0\n1 0\n"));
    }
}

TEST_CASE("kubernetes: the default lease is that of client-go") {
    if (!has("/usr/bin/python3")) return;
    const Folder folder;
    stand_in(folder, "kube-apiserver");
    stand_in(folder, "etcd");
    const std::string options = "--server . --situation calm --adapter 'echo ttl=$LOCK_TTL_MS'";
    CHECK(says(run(folder, "", options), "ttl=15000"));
    CHECK(says(run(folder, "", options + " --ttl 2s"), "ttl=2000"));
}

TEST_CASE("kubernetes: a cut in real time reaches the holder") {
    if (!has("kube-apiserver")) return;
    CHECK(row_of(lease_adapter(), "--ttl 3s --situation holder-cut-off", 0).at("result") ==
          "passed");
}

TEST_CASE("kubernetes: a lease outlives a restart, and a holder without a deadline fails") {
    if (!has("kube-apiserver") || !has_sandbox()) return;
    const std::string options = "--ttl 15s --simulate --situation ";
    CHECK_THAT(
        row_of(lease_adapter(), options + "server-restarted", 0).at("text").get<std::string>(),
        Catch::Contains("still held the lock"));
    CHECK(row_of(lease_adapter() + " trusting", options + "holder-cut-off", 1).at("result") ==
          "never-told");
}

// Needs the program of examples/adapters in PATH. A cut gives two leaders about every other time.
TEST_CASE("kubernetes: client-go with ReleaseOnCancel has two leaders, again from the same seed") {
    if (!has("kube-apiserver") || !has("kubernetes_election") || !has_sandbox()) return;
    const std::string adapter = "kubernetes_election -release-on-cancel";
    const std::string cut = "--ttl 15s --simulate --situation holder-cut-off ";
    const nlohmann::json row = row_of(adapter, cut + "--runs 8", 1);
    REQUIRE(row.at("result") == "told-late");
    for (const nlohmann::json& trial : row.at("trials")) {
        if (trial.at("result") != "told-late") continue;
        const std::string again = cut + "--seed " + trial.at("seed").dump();
        CHECK(row_of(adapter, again, 1).at("trials").at(0).at("digest") == trial.at("digest"));
        CHECK(row_of("kubernetes_election", again + " --max-idle 30s", 0).at("result") == "passed");
        break;
    }
}

}  // namespace lockstep::test::program::kubernetes
