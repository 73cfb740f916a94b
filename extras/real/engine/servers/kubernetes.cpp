#include "extras/real/engine/servers/kubernetes.hpp"

#include "core/base/format.hpp"
#include "support/posix/pipe.hpp"

#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <optional>
#include <poll.h>
#include <string_view>
#include <system_error>
#include <unistd.h>

namespace lockstep::real {
namespace {

constexpr const char* api_token = "lockstep";
/// Older versions lack some of our flags, and also listen on port 8080.
constexpr int oldest_minor = 20;

struct ApiVersion {
    int minor = 0;
    int patch = 0;
};

std::optional<ApiVersion> ask_for_version(const std::string& program) {
    constexpr int longest_answer_ms = 30'000;
    posix::Pipe pipe;
    const auto child =
        posix::Child::program({.command = {program, "--version"}, .output = pipe.writer.get()});
    pipe.writer.close();
    pollfd answer{pipe.reader.get(), POLLIN, 0};
    std::array<char, 64> text{};
    ApiVersion version;
    if (!child || ::poll(&answer, 1, longest_answer_ms) != 1 ||
        ::read(answer.fd, text.data(), text.size() - 1) <= 0 ||
        std::sscanf(text.data(), "Kubernetes v1.%4d.%4d", &version.minor, &version.patch) != 2)
        return std::nullopt;
    return version;
}

/// A running server tells its version only over TLS. The program is slow to load, so it is asked
/// once, before the trials.
std::optional<ApiVersion> api_version_of(const std::string& program) {
    static std::map<std::string, std::optional<ApiVersion>> known;
    if (!known.contains(program)) known[program] = ask_for_version(program);
    return known[program];
}

std::optional<std::string> runnable(const std::filesystem::path& file) {
    std::error_code unknown;
    if (!std::filesystem::is_regular_file(file, unknown) || ::access(file.c_str(), X_OK) != 0)
        return std::nullopt;
    return std::filesystem::absolute(file).string();
}

std::optional<std::string> in_assets_or_path(const char* name) {
    const char* const assets = std::getenv("KUBEBUILDER_ASSETS");
    if (assets != nullptr && *assets != '\0')
        if (auto program = runnable(std::filesystem::path(assets) / name)) return program;
    return runnable(posix::installed(name).value_or(""));
}

std::optional<std::string> etcd_for(std::filesystem::path api_server) {
    const auto beside = runnable(api_server.replace_filename("etcd"));
    return beside ? beside : in_assets_or_path("etcd");
}

/// Asks etcd for /registry/services/specs/default/kubernetes, which the API server writes when it
/// is ready for the first time.
Probe has_been_ready() {
    constexpr std::string_view body =
        R"({"key": "L3JlZ2lzdHJ5L3NlcnZpY2VzL3NwZWNzL2RlZmF1bHQva3ViZXJuZXRlcw=="})";
    return {fmt::format("POST /v3/kv/range HTTP/1.0\r\nContent-Length: {}\r\n\r\n{}", body.size(),
                        body),
            R"("kvs")"};
}

}  // namespace

Result<std::string> find_api_server(const ServerKind& kind, const std::string& given) {
    const auto missing = [](const ServerKind& part) {
        return Error{fmt::format("{} is not installed in PATH or KUBEBUILDER_ASSETS. Type: {}",
                                 part.program, part.install),
                     {}};
    };
    auto program = given.empty() ? in_assets_or_path(kind.program) : runnable(given);
    if (!program && given.empty()) return missing(kind);
    if (!program) program = runnable(std::filesystem::path(given) / kind.program);
    if (!program)
        return Error{
            fmt::format("--server: cannot run {}; expected kube-apiserver or its folder", given),
            {}};
    if (const auto version = api_version_of(*program); !version || version->minor < oldest_minor)
        return Error{
            fmt::format("{} --version: found {}; expected Kubernetes 1.{} or later. Name "
                        "another kube-apiserver with --server PATH",
                        *program, version ? fmt::format("1.{}", version->minor) : "no such version",
                        oldest_minor),
            {}};
    if (!etcd_for(*program)) return missing(*server_kind("etcd"));
    return *program;
}

std::vector<ServerStep> kubernetes_steps(const ServerPlace& place) {
    const Node& node = place.node();
    Node store = node;
    store.ports = {node.ports[1], node.ports[2], 0};
    std::vector<ServerStep> steps =
        server_kind("etcd")->steps({etcd_for(place.program).value_or("etcd"), {store}});
    steps.front().probe.before_version.clear();

    // Service accounts need a key, too. They reuse the one that the server generates for TLS.
    const std::string key = node.seen("certificates/apiserver.key");
    const std::string tokens =
        node.write("tokens", fmt::format("{},lockstep,1,system:masters\n", api_token));
    std::vector<std::string> command{
        place.program, "--etcd-servers=http://" + store.address(), "--bind-address=" + node.host,
        "--advertise-address=" + node.host, fmt::format("--secure-port={}", node.ports[0]),
        "--endpoint-reconciler-type=none", "--service-cluster-ip-range=127.1.0.0/24",
        "--cert-dir=" + node.seen("certificates"), "--token-auth-file=" + tokens,
        "--service-account-key-file=" + key, "--service-account-signing-key-file=" + key,
        "--service-account-issuer=https://localhost",
        // Clients may use any namespace, and make pods, without creating anything else first.
        "--disable-admission-plugins=NamespaceLifecycle,ServiceAccount",
        // Each trial starts a server, so leave out what only a large cluster needs.
        "--watch-cache=false", "--enable-priority-and-fairness=false", "--profiling=false",
        "--etcd-count-metric-poll-period=0", "--etcd-db-metric-poll-interval=0"};
    const ApiVersion version = api_version_of(place.program).value_or(ApiVersion{});
    // Probes speak no TLS, but only a server that serves complains about that.
    Probe serves{.request = "GET / HTTP/1.0\r\n\r\n",
                 .ready = "HTTPS server",
                 .version = fmt::format("1.{}.{}", version.minor, version.patch)};
    // From 1.33 to 1.35, the start can enter a busy loop that only real time ends.
    if (node.seen() != node.folder.string() && version.minor > 32 && version.minor <= 35) {
        command.emplace_back("--emulated-version=1.32");
        serves.version += " with --emulated-version=1.32";
    }
    steps.push_back({{command}, store.ports[0], has_been_ready()});
    steps.push_back({{}, node.ports[0], serves});
    for (ServerStep& step : steps) step.launch.environment = {"GOGC=400", "GOMAXPROCS=1"};
    return steps;
}

std::vector<std::string> kubernetes_client_settings(const Node& entrance) {
    // A client with a wrong clock would refuse the certificate.
    constexpr const char* kubeconfig = R"(apiVersion: v1
kind: Config
current-context: lockstep
contexts:
- name: lockstep
  context:
    cluster: lockstep
    user: lockstep
    namespace: default
clusters:
- name: lockstep
  cluster:
    server: https://{}
    insecure-skip-tls-verify: true
users:
- name: lockstep
  user:
    token: {}
)";
    const std::string file = entrance.write(fmt::format("kubeconfig-{}", entrance.ports[0]),
                                            fmt::format(kubeconfig, entrance.address(), api_token));
    std::vector<std::string> variables{"KUBECONFIG=" + file, "KUBECACHEDIR=" + file + "-cache"};
    // KUBERNETES_SERVICE_HOST, KUBERNETES_MASTER and their like lead to the user's real cluster.
    for (char** entry = environ; *entry != nullptr; ++entry)
        if (const std::string_view text = *entry; text.starts_with("KUBERNETES_"))
            variables.emplace_back(text.substr(0, text.find('=')));
    return variables;
}

}  // namespace lockstep::real
