#include "scenarios/services/lockstepd/base_node.hpp"

#include "core/lock/order.hpp"
#include "core/node/ask.hpp"
#include "core/raft/log_file.hpp"
#include "scenarios/world/base_events.hpp"
#include "scenarios/world/raft_log.hpp"
#include "sim/disk.hpp"

#include <utility>

namespace lockstep::services::lockstepd {
namespace {

using base_calls::Reading;

std::string_view bytes_as_text(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::span<const std::byte> read_bytes(Reading& in) {
    const std::string_view text = in.text();
    return std::as_bytes(std::span(text));
}

std::uint32_t read_small(Reading& in) {
    return static_cast<std::uint32_t>(in.word());
}

std::optional<events::Event> read_event(Reading& in) {
    const std::uint64_t kind = in.word();
    return world::base_events().read(kind, in.text());
}

void read_members(Reading& in, raft::Membership& members) {
    members.since = LogIndex(in.word());
    members.members.resize(in.word());
    members.retired.resize(in.word());
    for (raft::Member& member : members.members)
        member = {NodeId(read_small(in)), in.word() != 0, std::string(in.text())};
    for (NodeId& id : members.retired) id = NodeId(read_small(in));
}

/// Converts log entries that the old server version writes into the current format (lock::Order).
/// Keeps only the request's kind and key and the lock's name, because the simulator only needs to
/// match each entry with its acquire request (see claims.hpp).
node::Effects::Write read_orders(Reading& in) {
    node::Effects::Write write{read_small(in), {}};
    for (std::uint64_t left = in.word(); left > 0; --left) {
        const LogIndex index(in.word());
        const Term term(in.word());
        if (in.word() == 0) continue;
        Writer out;
        lock::encode(lock::Order{.kind = static_cast<lock::Order::Kind>(in.word()),
                                 .key = in.word(),
                                 .name = node::blob_of(in.text())},
                     out);
        write.persist.entries.push_back({index, term, Blob::copy_of(out.bytes())});
    }
    return write;
}

}  // namespace

BaseNode::BaseNode(sim::Process& process, const node::Config& config, Owner owner)
    : process_(process),
      config_(config),
      owner_(std::move(owner)),
      server_(lockstep_base_server({this,
                                    [](void* self, std::string_view request) {
                                        return static_cast<BaseNode*>(self)->serve_log({request});
                                    }})),
      groups_(config.groups) {
    base_calls::Words out;
    out.put(base_calls::Configure, config.address);
#define PUT(name, field) out.put(name, config.field);
    LOCKSTEP_BASE_SETTINGS(PUT)
#undef PUT
    if (const auto every = config.server.checkpoint_every) out.put("checkpoint-every", every->ns);
    server_.call(server_.self, out.bytes);
}

BaseNode::~BaseNode() {
    server_(base_calls::Destroy);
}

void BaseNode::open_next_log(const std::optional<FirstState>& first, Term term) {
    process_.disk().tear_blocks(lockstep_base_has_tail() ? world::RaftLog::block : 0);
    base_calls::Words out;
    out.put(base_calls::OpenLog);
    if (first) {
        out.put(first->first.value, first->quiet.ns, term.value);
        for (const raft::Member& member : first->members.members)
            out.put(member.id.value, member.votes, member.address);
    }
    server_.call(server_.self, out.bytes);
}

std::string BaseNode::step(Effects& effects, base_calls::ToServer what, Now now,
                           const auto&... more) {
    return take_results({server_(what, now.local.ns, now.unix_ms, more...)}, effects);
}

void BaseNode::begin(std::uint64_t seed, Now now, Effects& effects) {
    step(effects, base_calls::Begin, now, seed);
    has_begun_ = true;
}

void BaseNode::on_request(node::CallId id, const node::Request& request, Now now,
                          Effects& effects) {
    step(effects, base_calls::Request, now, id.value, request.method, request.target, request.body,
         request.idempotency_key, static_cast<std::uint64_t>(request.role));
}

void BaseNode::on_hangup(node::CallId id, Now now, Effects& effects) {
    step(effects, base_calls::HangUp, now, id.value);
}

std::string BaseNode::on_frame(std::span<const std::byte> bytes, Now now, Effects& effects) {
    return step(effects, base_calls::Frame, now, 0, bytes_as_text(bytes));
}

void BaseNode::on_link_reset(NodeId peer, Now now, Effects& effects) {
    step(effects, base_calls::LinkReset, now, peer.value);
}

void BaseNode::on_persisted(std::uint32_t group, PersistId id, Now now, Effects& effects) {
    step(effects, base_calls::Persisted, now, group, id.value);
}

void BaseNode::tick(Now now, Effects& effects) {
    step(effects, base_calls::Tick, now, 0);
}

void BaseNode::leave(Now now, Effects& effects) {
    step(effects, base_calls::Leave, now, 0);
}

node::Addresses BaseNode::addresses() const {
    node::Addresses found;
    for (const Group& group : groups_)
        for (const raft::Member& member : group.members().members)
            if (!member.address.empty()) found.emplace(member.id, member.address);
    return found;
}

std::string BaseNode::take_results(Reading in, Effects& effects) {
    std::string refusal(in.text());
    wake_at_ = LocalTime{in.signed_word()};
    has_left_ = in.word() != 0;
    open_calls_ = in.word();
    for (std::uint64_t left = in.word(); left > 0; --left)
        effects.frames.push_back({NodeId(read_small(in)), node::blob_of(in.text())});
    for (std::uint64_t left = in.word(); left > 0; --left)
        effects.answers.push_back(
            {node::CallId(in.word()), {static_cast<int>(in.word()), std::string(in.text())}});
    for (std::uint64_t left = in.word(); left > 0; --left)
        effects.writes.push_back(read_orders(in));
    const std::uint64_t reports = in.word();
    for (std::uint64_t left = reports; left > 0; --left) {
        const std::uint32_t group = read_small(in);
        if (const auto event = read_event(in)) effects.reports.push_back({group, *event});
    }
    for (Group& group : groups_) {
        group.leader_ = NodeId(read_small(in));
        group.commit_ = LogIndex(in.word());
        group.last_ = LogIndex(in.word());
        if (reports == 0) continue;
        read_members(in, group.newest_);
        read_members(in, group.committed_);
    }
    return refusal;
}

void BaseNode::tell_owner(base_calls::ToSimulator what, std::uint32_t group, Reading in) {
    if (what == base_calls::Opened) owner_.on_opened();
    if (what == base_calls::Durable) owner_.on_durable(group, PersistId(in.word()));
    if (what == base_calls::Failed) process_.fail();
    if (what != base_calls::LogEvent) return;
    if (const auto event = read_event(in)) owner_.on_event(group, *event);
}

bool BaseNode::overwrite_tail(std::uint32_t group, std::string_view file,
                              std::span<const std::byte> bytes) {
    sim::Disk& disk = process_.disk();
    if (!disk.overwrite(file, bytes)) return false;
    if (bytes.empty()) disk.outlive_process(file);
    if (!std::exchange(groups_[group].is_tail_timed_, true) || bytes.empty())
        disk.time_like(file, raft::LogFile::name_of(config_.identity(group)));
    return true;
}

/// Performs a disk operation, such as a read or a sync, for the Raft log of the old server version.
/// world::RaftLog does the same for the current version.
std::string BaseNode::serve_log(Reading in) {
    const auto what = static_cast<base_calls::ToSimulator>(in.word());
    const std::uint32_t group = read_small(in);
    const std::string_view file = in.text();
    const auto word = [](std::uint64_t value) { return base_calls::Words().put(value).bytes; };
    const auto on_synced = [&] {
        return [this, group, purpose = read_small(in)](bool ok) {
            server_(base_calls::Synced, group, purpose, ok);
        };
    };
    sim::Disk& disk = process_.disk();
    switch (what) {
        case base_calls::Exists:
            return word(disk.exists(file) ? 1 : 0);
        case base_calls::Read:
            return std::string(bytes_as_text(disk.read(file)));
        case base_calls::Size:
            return word(disk.size(file));
        case base_calls::Append:
            return word(disk.append(file, read_bytes(in)) ? 1 : 0);
        case base_calls::Overwrite:
            return word(overwrite_tail(group, file, read_bytes(in)) ? 1 : 0);
        case base_calls::BlockSize:
            return word(world::RaftLog::block);
        case base_calls::Life:
            return word(process_.life());
        case base_calls::Install:
            disk.install(file, read_bytes(in));
            disk.outlive_process(file);
            break;
        case base_calls::Truncate:
            disk.truncate(file, in.word());
            break;
        case base_calls::Rename:
            disk.rename(file, in.text());
            groups_[group].is_tail_timed_ = false;
            break;
        case base_calls::Remove:
            disk.remove(file);
            break;
        case base_calls::Sync: {
            const auto done = on_synced();
            if (const bool is_of_append = in.word() != 0; !is_of_append) disk.outlive_process(file);
            disk.sync(file, done);
            break;
        }
        case base_calls::SyncFolder:
            disk.sync_dir(on_synced());
            break;
        default:
            tell_owner(what, group, in);
    }
    return {};
}

}  // namespace lockstep::services::lockstepd
