#include "core/base/format.hpp"
#include "serve/daemon/base/fatal.hpp"
#include "serve/daemon/base/logging.hpp"
#include "serve/daemon/base/system.hpp"
#include "serve/daemon/commands.hpp"
#include "serve/daemon/daemon.hpp"
#include "serve/daemon/disk/data_folder.hpp"
#include "serve/daemon/net/address.hpp"
#include "serve/daemon/net/certificates.hpp"

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <memory>
#include <utility>

namespace lockstep::serve {
namespace {

void choose_addresses(const RunOptions& options, DaemonSettings& settings) {
    const Result<HostPort> where = parse_host_port(options.listen);
    if (!where) throw WrongUsage("--listen: " + where.error().message);
    settings.listen = value_or_throw(resolve(where.value()));
    if (options.callers.binds_holders && !options.tls.any())
        throw WrongUsage(
            "--bind-holders needs certificates; add --tls-cert, --tls-key and --tls-ca");
    if (options.tls.any() && options.insecure)
        throw WrongUsage("--insecure has no meaning with TLS; leave one of them out");
    if (!options.tls.any() && !std::ranges::all_of(settings.listen, &SocketAddress::is_loopback)) {
        if (!options.insecure)
            throw WrongUsage(fmt::format(
                "--listen {} is not a loopback address, so it needs TLS. Add --tls-cert, --tls-key "
                "and --tls-ca. Or add --insecure, which lets everybody who reaches the port take "
                "locks and change the cluster",
                options.listen));
        log_warning("--insecure: everybody who reaches this port has all rights");
    }
    if (!options.address.empty())
        settings.node.address = reachable_address(options.address);
    else if (!settings.listen.front().is_wildcard())
        settings.node.address = where.value().text();
    else
        log_info("before other servers join, tell them how to reach this one: --address HOST:PORT");
}

void load_certificates(const TlsFiles& files, DaemonSettings& settings) {
    if (!files.any()) return;
    if (files.cert.empty() || files.key.empty() || files.ca.empty())
        throw WrongUsage("TLS needs all three of --tls-cert, --tls-key and --tls-ca");
    ServerTls tls = value_or_throw(load_server_tls(files));
    settings.tls = files;
    settings.accepting = std::make_unique<TlsContext>(std::move(tls.accepting));
    settings.connecting = std::make_unique<TlsContext>(std::move(tls.connecting));
}

void set_timeouts(Duration election, node::Config& config) {
    config.server.raft.election_min = election;
    config.server.raft.election_max = election * 2;
    config.server.raft.heartbeat = election / 10;
    config.call_timeout = std::max(config.call_timeout, election * 4);
    config.change_timeout = std::max(config.change_timeout, election * 4);
}

/// Keeps descriptors for logs and peers, however many callers come.
void share_descriptors(DaemonSettings& settings) {
    const std::size_t limit = raise_descriptor_limit();
    const std::size_t for_files = 20 + 6 * std::size_t{settings.node.groups};
    if (limit < for_files + 32)
        throw Fatal(
            fmt::format("the limit of {} open files is too low; raise it with: ulimit -n {}", limit,
                        for_files + 20'000));
    const std::size_t for_sockets = limit - for_files;
    CallerLimits& callers = settings.callers;
    settings.peer_links = std::min(settings.peer_links, for_sockets / 4);
    callers.spare = std::min(callers.spare, for_sockets / 8);
    const std::size_t left = for_sockets - settings.peer_links - callers.spare;
    if (left >= callers.connections) return;
    callers.connections = left;
    log_warning(fmt::format("the limit of {} open files allows only {} connections", limit, left));
}

}  // namespace

void run_server(const RunOptions& options) {
    // Until the daemon watches this signal, it would end the process.
    if (std::signal(SIGHUP, SIG_IGN) == SIG_ERR) throw_system_failure("cannot ignore SIGHUP");
    DaemonSettings settings;
    settings.node = options.node;
    settings.callers = options.callers;
    settings.events = options.events;
    set_timeouts(options.election_timeout, settings.node);
    choose_addresses(options, settings);
    load_certificates(options.tls, settings);

    DataFolder folder = DataFolder::open(options.data);
    const raft::Identity identity = folder.identity();
    settings.node.cluster = identity.cluster;
    settings.node.self = identity.member;
    settings.node.groups = identity.groups;
    share_descriptors(settings);
    tune_heap();

    Daemon daemon(folder, std::move(settings));
    log_info(fmt::format("lockstepd {}: member {} of cluster {:016x} is listening on {}://{}",
                         LOCKSTEP_VERSION, identity.member.value, identity.cluster,
                         options.tls.any() ? "https" : "http", options.listen));
    daemon.run();
    log_info("stopped");
    std::_Exit(0);  // does not wait for a disk or a name server that hangs
}

}  // namespace lockstep::serve
