#include "core/base/format.hpp"
#include "core/node/backup.hpp"
#include "core/server/server.hpp"
#include "serve/common/http_client.hpp"
#include "serve/common/time.hpp"
#include "serve/daemon/base/fatal.hpp"
#include "serve/daemon/base/system.hpp"
#include "serve/daemon/commands.hpp"
#include "serve/daemon/disk/data_folder.hpp"
#include "serve/daemon/documents.hpp"
#include "serve/daemon/net/address.hpp"
#include "support/text/encoding.hpp"
#include "support/text/text.hpp"

#include <array>
#include <chrono>
#include <fcntl.h>
#include <thread>
#include <vector>

namespace lockstep::serve {
namespace {

constexpr NodeId founder(1);

raft::Membership founder_alone() {
    return raft::Membership::of_voters(std::array{founder});
}

std::string tls_words(const TlsFiles& tls) {
    if (!tls.any()) return {};
    return fmt::format(" --tls-cert {} --tls-key {} --tls-ca {}", text::shell_word(tls.cert),
                       text::shell_word(tls.key), text::shell_word(tls.ca));
}

/// Without a backup, only the clock keeps the tokens growing.
node::Backup read_backup(const RestoreOptions& options) {
    if (options.backup.empty()) {
        if (options.quiet) return {};
        throw WrongUsage(
            "expected --backup FILE. If you have no backup, give --quiet DURATION with the longest "
            "lease that the old cluster has granted");
    }
    const std::string text = File(options.backup, O_RDONLY).read_text(65'536);
    if (const auto refusal = text::refuse_wide_file(text, {options.backup}))
        throw Fatal(options.backup + ": " + *refusal);
    const auto read = node::parse_backup(text);
    if (!read) throw Fatal(options.backup + " " + read.error().message);
    return read.value();
}

/// Says what the quiet time takes for granted, which only the operator can know.
void print_assumption(const RestoreOptions& options, const node::Backup& backup, Duration quiet) {
    if (quiet < backup.lease_max)
        fmt::print("Warning: the backup allows leases of {}, which is longer than --quiet.\n",
                   text::span_text(backup.lease_max));
    if (options.quiet) return;
    fmt::print(
        "{} If the old cluster may have granted a lease of more than {}, restore into a new "
        "folder with a longer --quiet.\n",
        backup.covers_leases
            ? "The backup cannot know whether --lease-max was raised after it."
            : "Warning: this backup may not name the longest lease, because version 0.2.0 "
              "took part in it, or a member did not answer.",
        text::span_text(quiet));
}

/// Repeats the call only while it is certain that nothing was done.
raft::Identity ask_to_join(const std::vector<std::string>& servers, HttpClient& client,
                           const std::string& address) {
    const HttpCall call{.method = "POST",
                        .target = "/cluster/members",
                        .body = fmt::format(R"({{"address":"{}"}})", address),
                        .timeout = seconds(30)};
    const LocalTime deadline = boot_time() + seconds(10);
    for (std::size_t attempt = 0;; ++attempt) {
        const std::string& server = servers[attempt % servers.size()];
        const HttpAnswer answer = client.call(server, call);
        if (answer.status == 200) {
            const Result<raft::Identity> identity = parse_new_member(answer.body);
            if (identity) return identity.value();
            throw Fatal(fmt::format("the answer of {} {}", server, identity.error().message));
        }
        const bool not_done =
            answer.status == 503 || answer.problem == HttpAnswer::Problem::NotSent;
        if (not_done && (boot_time() < deadline || attempt + 1 < servers.size())) {
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
            continue;
        }
        const bool unknown = answer.status == 504 || answer.problem == HttpAnswer::Problem::Unknown;
        throw Fatal(fmt::format(
            "cannot join through {}: {}{}", server, error_in(answer.body),
            unknown ? ". If `lockstepctl status` shows the new member, remove it. Then try again"
                    : ""));
    }
}

}  // namespace

std::string reachable_address(const std::string& text) {
    const Result<HostPort> where = parse_host_port(text);
    if (!where) throw WrongUsage("--address: " + where.error().message);
    const auto number = resolve_number(where.value());
    if (number && number.value().front().is_wildcard())
        throw WrongUsage(fmt::format(
            "--address {} is a wildcard; expected the address at which others reach this server",
            text));
    return where.value().text();
}

void init_cluster(const InitOptions& options) {
    const raft::Identity identity{random_number(), founder, 0, options.shards};
    DataFolder::open_empty(options.data).fill(identity, server::first_state(founder_alone()));
    fmt::print("Created cluster {:016x}, with this server as member 1. To start it, type:\n",
               identity.cluster);
    fmt::print("  lockstepd run --data {}\n", text::shell_word(options.data));
}

void join_cluster(const JoinOptions& options) {
    const std::string address = reachable_address(options.address);
    const auto servers = value_or_throw<WrongUsage>(parse_servers(options.servers, options.tls));
    HttpClient client = value_or_throw(HttpClient::open(options.tls));
    const DataFolder folder = DataFolder::open_empty(options.data);
    const raft::Identity identity = ask_to_join(servers, client, address);
    folder.fill(identity, {});
    fmt::print(
        "Joined cluster {:016x} as member {}, without a vote. To start it, and give it one:\n",
        identity.cluster, identity.member.value);
    fmt::print("  lockstepd run --data {} --listen {}{}\n", text::shell_word(options.data),
               text::shell_word(address), tls_words(options.tls));
    fmt::print("  lockstepctl member add {}\n", identity.member.value);
}

void restore_cluster(const RestoreOptions& options) {
    const node::Backup backup = read_backup(options);
    const auto [first, quiet] = value_or_throw(
        node::plan_restore(backup, {options.quiet, options.tokens_above}, unix_microseconds()));
    const raft::Identity identity{random_number(), founder, 0, backup.shards};
    DataFolder::open_empty(options.data)
        .fill(identity, node::restored_state(founder_alone(), first, quiet));
    fmt::print("Created cluster {:016x}, with this server as member 1. Tokens will be above {}.\n",
               identity.cluster, first.value);
    print_assumption(options, backup, quiet);
    fmt::print("It grants nothing in its first {}. Stop all old servers, and then type:\n",
               text::span_text(quiet));
    fmt::print("  lockstepd run --data {}\n", text::shell_word(options.data));
}

}  // namespace lockstep::serve
