#include "extras/real/engine/servers/mongodb.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/servers/variables.hpp"

#include <algorithm>
#include <filesystem>

namespace lockstep::real {
namespace {

// The probe needs only strings, numbers and documents, and must work without libbson.

std::string int32_bytes(std::size_t value) {
    std::string bytes;
    for (int shift = 0; shift < 32; shift += 8) bytes += static_cast<char>(value >> shift);
    return bytes;
}

std::string bson_number(const std::string& name, std::size_t value) {
    return '\x10' + name + '\0' + int32_bytes(value);
}

std::string bson_string(const std::string& name, const std::string& value) {
    return '\2' + name + '\0' + int32_bytes(value.size() + 1) + value + '\0';
}

std::string bson_of(const std::string& fields) {
    return int32_bytes(fields.size() + 5) + fields + '\0';
}

std::string bson_nested(const std::string& name, const std::string& fields, bool is_array = false) {
    return (is_array ? '\4' : '\3') + name + '\0' + bson_of(fields);
}

/// An OP_MSG: its header, no flags, and one section.
std::string admin_command(const std::string& fields) {
    constexpr std::size_t op_msg = 2013;
    const std::string rest = int32_bytes(1) + int32_bytes(0) + int32_bytes(op_msg) +
                             int32_bytes(0) + '\0' + bson_of(fields + bson_string("$db", "admin"));
    return int32_bytes(rest.size() + 4) + rest;
}

std::string before_mongodb_version() {
    return std::string("\2version") + '\0';
}

/// Founds the replica set, and waits until the server takes writes. A server that has its set
/// already, or cannot have one, refuses the first command and answers the others.
Probe mongodb_probe(const Node& node) {
    const std::string member = bson_number("_id", 0) + bson_string("host", node.address());
    const std::string set =
        bson_string("_id", "lockstep") + bson_nested("members", bson_nested("0", member), true);
    return {admin_command(bson_nested("replSetInitiate", set)) +
                admin_command(bson_number("buildInfo", 1)) +
                admin_command(bson_number("isMaster", 1)),
            std::string("ismaster") + '\0' + '\1', before_mongodb_version()};
}

}  // namespace

std::vector<ServerStep> mongodb_steps(const ServerPlace& place) {
    const Node& node = place.node();
    // As a replica set, version 8 spins in a thread that makes no system call, which stops the
    // sandbox. So it runs alone, and has no transactions.
    constexpr const char* choose_settings = R"(version=$("$0" --version) && mkdir "$1" || exit
        case $version in
            "db version v"[4-7].*) echo 'replication: {replSetName: lockstep, oplogSizeMB: 64}' ;;
            *) echo 'storage: {engine: wiredTiger}' ;;
        esac > "$1/settings.yaml")";
    std::vector<ServerStep> steps;
    if (!std::filesystem::exists(node.folder / "data"))
        steps.push_back({{{"/bin/sh", "-c", choose_settings, place.program, node.seen("data")}}});
    // Each commit reaches the journal before its reply. Otherwise a kill loses the last ones.
    constexpr const char* engine =
        "--wiredTigerEngineConfigString=transaction_sync=(enabled=true,method=none),"
        "log=(file_max=2MB,prealloc=false),eviction=(threads_min=1,threads_max=1)";
    std::vector<std::string> command{place.program,
                                     "--dbpath=" + node.seen("data"),
                                     "--bind_ip=" + node.host,
                                     fmt::format("--port={}", node.ports[0]),
                                     "--nounixsocket",
                                     "--quiet",
                                     "--networkMessageCompressors=disabled",
                                     "--wiredTigerCacheSizeGB=0.25",
                                     "--setParameter=diagnosticDataCollectionEnabled=false",
                                     engine};
    // A client of `live` that learned the member's own address would go around the proxy.
    if (place.keeps_data) command.push_back("--config=" + node.seen("data/settings.yaml"));
    steps.push_back({{command}, node.ports[0], mongodb_probe(node)});
    return steps;
}

std::vector<std::string> mongodb_variables(std::span<const Node> nodes) {
    const std::string url = fmt::format("mongodb://{}/test", nodes.front().address());
    return host_and_port("MONGODB_", nodes.front(),
                         {"MONGODB_URI=" + url, "MONGODB_URL=" + url, "MONGO_URL=" + url});
}

std::string mongodb_product(const std::string& reply) {
    constexpr std::size_t size_of_length = 4;
    const std::string mark = before_mongodb_version();
    const std::string rest =
        reply.substr(std::min(reply.find(mark) + mark.size() + size_of_length, reply.size()));
    return "MongoDB " + rest.substr(0, rest.find_first_not_of("0123456789."));
}

}  // namespace lockstep::real
