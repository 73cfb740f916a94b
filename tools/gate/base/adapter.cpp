// Lets the simulator run the server code of an older commit (the "base"), to test upgrades.
// script/gate compiles and links this file against that commit's headers and libraries. It then
// hides all symbols except the functions at the end of this file.
#include "core/lock/order.hpp"
#include "core/node/greeting.hpp"
#include "core/node/node.hpp"
#include "core/raft/log_file.hpp"
#include "scenarios/world/base_calls.hpp"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>

namespace lockstep {
namespace {

namespace calls = base_calls;
using Bytes = std::span<const std::byte>;

std::string_view as_text(Bytes bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// Connects the old version's Raft log file to the simulated disk.
class Log final : raft::LogFile::Disk, raft::LogFile::Owner {
public:
    Log(calls::Side simulator, const raft::Identity& identity)
        : file(*this, *this, identity), simulator_(simulator), group_(identity.group) {}

    raft::LogFile file;
    raft::Stored stored;

private:
    using Name = const std::string&;
    using Sync = raft::LogFile::Sync;

    bool exists(Name name) override { return simulator_.word(calls::Exists, group_, name) != 0; }
    std::vector<std::byte> read(Name name) override {
        const std::string text = simulator_(calls::Read, group_, name);
        const Bytes bytes = std::as_bytes(std::span(text));
        return {bytes.begin(), bytes.end()};
    }
    void install(Name name, Bytes bytes) override {
        simulator_(calls::Install, group_, name, as_text(bytes));
    }
    std::uint64_t size(Name name) override { return simulator_.word(calls::Size, group_, name); }
    bool append(Name name, Bytes bytes) override {
        return simulator_.word(calls::Append, group_, name, as_text(bytes)) != 0;
    }
    void truncate(Name name, std::uint64_t size) override {
        simulator_(calls::Truncate, group_, name, size);
    }
    // These two override nothing in a commit whose log has no tail.
    // NOLINTBEGIN(modernize-use-override)
#pragma GCC diagnostic push
#ifdef __clang__
#pragma GCC diagnostic ignored "-Winconsistent-missing-override"
#endif
    bool overwrite(Name name, Bytes bytes) {
        return simulator_.word(calls::Overwrite, group_, name, as_text(bytes)) != 0;
    }
    std::size_t block_size() const { return simulator_.word(calls::BlockSize, group_, ""); }
#pragma GCC diagnostic pop
    // NOLINTEND(modernize-use-override)
    void rename(Name from, Name to) override { simulator_(calls::Rename, group_, from, to); }
    void remove(Name name) override { simulator_(calls::Remove, group_, name); }
    void sync(Name name, Sync purpose) override {
        simulator_(calls::Sync, group_, name, static_cast<std::uint64_t>(purpose),
                   purpose == Sync::Appended);
    }
    void sync_folder(Sync purpose) override {
        simulator_(calls::SyncFolder, group_, "", static_cast<std::uint64_t>(purpose));
    }
    void on_opened(raft::Stored read) override {
        stored = std::move(read);
        simulator_(calls::Opened, group_, "");
    }
    void on_durable(PersistId id, bool /*rewritten*/) override {
        simulator_(calls::Durable, group_, "", id.value);
    }
    void on_event(const events::Event& event) override {
        simulator_(calls::LogEvent, group_, "", event);
    }
    void on_failed() override { simulator_(calls::Failed, group_, ""); }
    std::uint64_t life() override { return simulator_.word(calls::Life, group_, ""); }

    calls::Side simulator_;
    std::uint32_t group_;
};

template <class File>
constexpr bool has_tail = requires(File file) { file.close(); };

template <class File>
void close_log(File& file) {
    if constexpr (has_tail<File>) file.close();
}

/// Sets the field of `config` that is called `name`, and returns false if there is none. This
/// function is a template, so that it also compiles against a commit that lacks some of the fields.
bool set(auto& config, std::string_view name, std::uint64_t value) {
    // NOLINTBEGIN(bugprone-macro-parentheses): the argument is a member's name
#define SET(fixed_name, field)                                         \
    if constexpr (requires { config.field; })                          \
        if (name == fixed_name) {                                      \
            config.field = static_cast<decltype(config.field)>(value); \
            return true;                                               \
        }
    // NOLINTEND(bugprone-macro-parentheses)
    LOCKSTEP_BASE_SETTINGS(SET)
#undef SET
    if (name != "checkpoint-every") return false;
    config.server.checkpoint_every = Duration{static_cast<std::int64_t>(value)};
    return true;
}

std::string known_settings() {
    node::Config config;
    std::string names = " ";
#define ADD(fixed_name, field) \
    if (set(config, fixed_name, 0)) names += fixed_name " ";
    LOCKSTEP_BASE_SETTINGS(ADD)
#undef ADD
    return names;
}

void put_members(const raft::Membership& members, calls::Words& out) {
    out.put(members.since.value, members.members.size(), members.retired.size());
    for (const raft::Member& member : members.members)
        out.put(member.id.value, member.votes, member.address);
    for (const NodeId id : members.retired) out.put(id.value);
}

class Server {
public:
    explicit Server(calls::Side simulator) : simulator_(simulator) {}

    std::string serve(calls::ToServer what, calls::Reading in) {
        switch (what) {
            case calls::Configure:
                config_.server = {};
                config_.address = in.text();
                while (!in.rest.empty()) {
                    const std::string_view name = in.text();
                    set(config_, name, in.word());
                }
                return {};
            case calls::OpenLog:
                open_log(in);
                return {};
            case calls::Synced: {
                Log& log = logs_[in.word()];
                const auto purpose = static_cast<raft::LogFile::Sync>(in.word());
                log.file.on_synced(purpose, in.word() != 0);
                return {};
            }
            case calls::WriteNext: {
                const node::Effects::Write write = std::move(writes_.front());
                writes_.pop_front();
                logs_[write.group].file.write(std::span(&write.persist, 1));
                return {};
            }
            case calls::CloseLogs:
                for (Log& log : logs_) close_log(log.file);
                return {};
            case calls::KeyOf:
                return calls::Words().put(node().key_of(node::CallId(in.word()))).bytes;
            default:
                return results(step(what, in));
        }
    }

private:
    node::Node& node() { return *node_; }

    /// Opens the log of the next Raft group. `in` may hold an initial state for the log. The old
    /// version must write that state itself, because it may use an older file format.
    void open_log(calls::Reading& in) {
        Log& log = logs_.emplace_back(simulator_,
                                      config_.identity(static_cast<std::uint32_t>(logs_.size())));
        if (in.rest.empty()) return log.file.open(std::nullopt);
        const LogIndex first(in.word());
        const Duration quiet{in.signed_word()};
        const Term term(in.word());
        raft::Membership members;
        while (!in.rest.empty())
            members.members.push_back({NodeId(static_cast<std::uint32_t>(in.word())),
                                       in.word() != 0, std::string(in.text())});
        if (members.members.empty()) return log.file.open(raft::Stored());
        raft::Stored state = node::restored_state(members, first, quiet);
        state.hard.term = std::max(state.hard.term, term);
        log.file.open(std::move(state));
    }

    /// Passes one input from the simulator to the server. If the input is a network frame that the
    /// server rejects, returns the reason. Otherwise returns "".
    std::string step(calls::ToServer what, calls::Reading& in) {
        const node::Now now{LocalTime{in.signed_word()}, in.signed_word()};
        const std::uint64_t number = in.word();
        const auto small_number = static_cast<std::uint32_t>(number);
        if (what == calls::Begin) {
            std::vector<raft::Stored> stored;
            stored.reserve(logs_.size());
            for (Log& log : logs_) stored.push_back(std::move(log.stored));
            node_ = std::make_unique<node::Node>(config_, std::move(stored), Prng(number), now,
                                                 effects_);
        }
        if (what == calls::Request)
            node().on_request(
                node::CallId(number),
                {in.text(), in.text(), in.text(), in.text(), static_cast<node::Role>(in.word())},
                now, effects_);
        if (what == calls::HangUp) node().on_hangup(node::CallId(number), now, effects_);
        if (what == calls::LinkReset) node().on_link_reset(NodeId(small_number), now, effects_);
        if (what == calls::Persisted)
            node().on_persisted(small_number, PersistId(in.word()), now, effects_);
        if (what == calls::Tick) node().tick(now, effects_);
        if (what == calls::Leave) node().leave(now, effects_);
        if (what != calls::Frame) return {};
        const std::string_view frame = in.text();
        return node().on_frame(std::as_bytes(std::span(frame)), now, effects_);
    }

    /// Serializes the server's output from the last step, such as network frames and disk writes.
    /// BaseNode::step() in the simulator parses these bytes.
    std::string results(const std::string& refusal) {
        calls::Words out;
        out.put(refusal, node().wake_at().ns, node().has_left(), node().open_calls());
        out.put(effects_.frames.size());
        for (const auto& frame : effects_.frames) out.put(frame.to.value, frame.bytes.text());
        out.put(effects_.answers.size());
        for (const auto& answer : effects_.answers)
            out.put(answer.call.value, answer.response.status, answer.response.body);
        out.put(effects_.writes.size());
        for (auto& write : effects_.writes) {
            put_orders(write, out);
            writes_.push_back(std::move(write));
        }
        out.put(effects_.reports.size());
        for (const auto& report : effects_.reports) out.put(report.group, report.event);
        for (std::uint32_t group = 0; group < config_.groups; ++group) {
            const raft::Replica& replica = node().server(group).replica();
            out.put(replica.leader().value, replica.commit_index().value,
                    replica.last_index().value);
            // The server reports an event whenever the group's members change. If there was no
            // event, the simulator already has the current members.
            if (effects_.reports.empty()) continue;
            put_members(replica.members(), out);
            put_members(replica.members_at(replica.commit_index()), out);
        }
        effects_.clear();
        return std::move(out.bytes);
    }

    /// Appends the log entries of `write` to `out`, so that the checkers can match them to client
    /// calls. The entries must be decoded here, because they use the old version's format.
    static void put_orders(const node::Effects::Write& write, calls::Words& out) {
        out.put(write.group, write.persist.entries.size());
        for (const raft::Entry& entry : write.persist.entries) {
            const auto order = entry.kind == raft::EntryKind::Command
                                   ? lock::decode_order(entry.command.bytes())
                                   : std::nullopt;
            out.put(entry.index.value, entry.term.value, order.has_value());
            if (order)
                out.put(static_cast<std::uint64_t>(order->kind), order->key, order->name.text());
        }
    }

    calls::Side simulator_;
    node::Config config_;
    std::deque<Log> logs_;
    std::unique_ptr<node::Node> node_;
    node::Effects effects_;
    /// Disk writes that have not started yet. Each calls::WriteNext starts the oldest.
    std::deque<node::Effects::Write> writes_;
};

std::string serve(void* self, std::string_view request) {
    auto* const server = static_cast<Server*>(self);
    calls::Reading in{request};
    const auto what = static_cast<calls::ToServer>(in.word());
    if (what != calls::Destroy) return server->serve(what, in);
    delete server;
    return {};
}

}  // namespace
}  // namespace lockstep

const char* lockstep_base_commit() {
    return LOCKSTEP_BASE_COMMIT;
}

const char* lockstep_base_events() {
    static const std::string shapes = base_calls::shapes_of(lockstep::events::Event());
    return shapes.c_str();
}

const char* lockstep_base_settings() {
    static const std::string names = lockstep::known_settings();
    return names.c_str();
}

std::uint32_t lockstep_base_link_version() {
    return lockstep::node::link_version;
}

bool lockstep_base_has_tail() {
    return lockstep::has_tail<lockstep::raft::LogFile>;
}

base_calls::Side lockstep_base_server(base_calls::Side simulator) {
    return {new lockstep::Server(simulator), lockstep::serve};
}
