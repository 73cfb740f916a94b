// Binds libraft to Lockstep's kit. It replaces libraft's IO on libuv, and nothing else.
#include <algorithm>
#include <cstring>
#include <lockstep/raft_kit.hpp>
#include <tuple>
extern "C" {
#define static_assert(...)  // NOLINT: those of version 0.22 are not valid C++
#include <raft.h>
#undef static_assert
}

namespace {

namespace kit = lockstep::raft_kit;
using Numbers = std::vector<std::uint64_t>;
using Entries = std::vector<kit::Entry>;
/// The kinds of messages, in the order of libraft's types, which count from 1.
enum Kind : std::uint8_t { Append, AppendReply, Vote, VoteReply, Install, TimeoutNow };

/// The kit frees what libraft does not, when the server ends.
template <class T>
T* allocate(std::size_t count = 1) {
    return static_cast<T*>(raft_calloc(count, sizeof(T)));
}

kit::Bytes bytes_of(const raft_buffer& buffer) {
    return {static_cast<const char*>(buffer.base), buffer.len};
}

raft_buffer buffer_of(std::string_view bytes) {
    char* copy = allocate<char>(bytes.size());
    return {copy, bytes.copy(copy, bytes.size())};
}

Entries from_c(std::span<const raft_entry> entries) {
    Entries all;
    for (const raft_entry& e : entries) all.push_back({e.term, e.type, bytes_of(e.buf)});
    return all;
}

/// libraft wants the data of all entries in one block, the batch.
raft_entry* to_c(std::span<const kit::Entry> entries) {
    if (entries.empty()) return nullptr;
    kit::Bytes data;
    for (const kit::Entry& entry : entries) data += entry.data;
    char* batch = static_cast<char*>(buffer_of(data).base);
    auto* all = allocate<raft_entry>(entries.size());
    for (std::size_t i = 0, offset = 0; i < entries.size(); offset += entries[i++].data.size())
        all[i] = {.term = entries[i].term,
                  .type = static_cast<decltype(all->type)>(entries[i].type),
                  .buf = {batch + offset, entries[i].data.size()},
                  .batch = batch};
    return all;
}

kit::Bytes encode(const raft_configuration& configuration) {
    raft_buffer buffer{};
    raft_configuration_encode(&configuration, &buffer);
    return bytes_of(buffer);
}

/// Version 0.15 exports no decoder. The format: its number, a count, then id, address and role of
/// each server. Count and id have eight bytes, of which the kit's groups need the first.
void for_each_server(std::string_view configuration, auto&& on_server) {
    const char* at = configuration.data() + 9;
    for (char left = configuration[1]; left > 0; --left) {
        const char* role = at + 8 + std::strlen(at + 8) + 1;
        on_server(*at, at + 8, *role);
        at = role + 1;
    }
}

raft_configuration decode(std::string_view bytes) {
    raft_configuration all{};
    for_each_server(bytes, [&](auto... server) { raft_configuration_add(&all, server...); });
    return all;
}

raft_snapshot* to_c(const kit::Snapshot& stored) {
    if (stored.index == 0) return nullptr;
    auto* snapshot = allocate<raft_snapshot>();
    raft_index changed = 0;
    kit::Bytes members;
    kit::unpack(stored.extra, changed, members);
    *snapshot = {stored.index, stored.term, decode(members), changed, allocate<raft_buffer>(), 1};
    snapshot->bufs[0] = buffer_of(stored.state);
    return snapshot;
}

/// Calls `field(name, value)` for each number of a message. Stories leave out those without a name.
void for_each_number(std::size_t kind, raft_message& message, auto&& field) {
    const auto visit = [&](auto& m) {
        field("term", m.term);
        if constexpr (requires { m.prev_log_index; }) field("prev", m.prev_log_index);
        if constexpr (requires { m.prev_log_term; }) field("prev_term", m.prev_log_term);
        if constexpr (requires { m.n_entries; }) field("entries", m.n_entries);
        if constexpr (requires { m.leader_commit; }) field("commit", m.leader_commit);
        if constexpr (requires { m.rejected; }) field("rejected", m.rejected);
        if constexpr (requires { m.last_log_index; }) field("last", m.last_log_index);
        if constexpr (requires { m.last_log_term; }) field("last_term", m.last_log_term);
        if constexpr (requires { m.last_index; }) field("last", m.last_index);
        if constexpr (requires { m.last_term; }) field("last_term", m.last_term);
        if constexpr (requires { m.conf_index; }) field("", m.conf_index);
        if constexpr (requires { m.candidate_id; }) field("", m.candidate_id);
        if constexpr (requires { m.disrupt_leader; }) field("transfer", m.disrupt_leader);
        if constexpr (requires { m.vote_granted; }) field("granted", m.vote_granted);
        if constexpr (requires { m.pre_vote; }) field("pre_vote", m.pre_vote);
        if constexpr (requires { m.features; }) field("", m.features);
        if constexpr (requires { m.capacity; }) field("", m.capacity);
        if constexpr (requires { m.version; }) m.version = 2;  // libraft leaves this to its IO
    };
    if (kind == Append) visit(message.append_entries);
    if (kind == AppendReply) visit(message.append_entries_result);
    if (kind == Vote) visit(message.request_vote);
    if (kind == VoteReply) visit(message.request_vote_result);
    if (kind == Install) visit(message.install_snapshot);
    if (kind == TimeoutNow) visit(message.timeout_now);
}

std::tuple<Numbers, Entries, kit::Snapshot> unpack_message(std::string_view bytes) {
    std::tuple<Numbers, Entries, kit::Snapshot> parts;
    std::apply([&](auto&... part) { kit::unpack(bytes, part...); }, parts);
    return parts;
}

std::string describe(std::size_t kind, std::string_view bytes) {
    const Numbers numbers = std::get<Numbers>(unpack_message(bytes));
    raft_message names{};
    std::string text;
    for_each_number(kind, names, [&, i = 0](const std::string& name, auto) mutable {
        if (!name.empty()) text += " " + name + "=" + std::to_string(numbers[i]);
        ++i;
    });
    return text.substr(1);
}

raft_message with_numbers(std::size_t kind, kit::ServerId from, const Numbers& numbers) {
    raft_message message{static_cast<decltype(message.type)>(kind + 1), from, "a peer", {}};
    for_each_number(kind, message, [next = numbers.begin()](auto, auto& value) mutable {
        value = static_cast<std::remove_reference_t<decltype(value)>>(*next++);
    });
    return message;
}

kit::Promise promise(std::size_t kind, std::string_view bytes) {
    if (kind != VoteReply && kind != AppendReply) return {};
    const raft_message message = with_numbers(kind, 0, std::get<Numbers>(unpack_message(bytes)));
    const raft_request_vote_result& vote = message.request_vote_result;
    // In version 0.15, pre_vote is an enumeration in which 1 means true and 2 means false.
    if (kind == VoteReply)
        return {vote.term, vote.vote_granted && static_cast<int>(vote.pre_vote) != 1};
    const raft_append_entries_result& reply = message.append_entries_result;
    return {reply.term, false, reply.rejected == 0 ? reply.last_log_index : 0};
}

class Libraft final : public kit::Server {
public:
    explicit Libraft(kit::Host& host) : host_(host) {}

    void start() override {
        const kit::Config& config = host_.config();
        if (store().last() == 0 && config.founders.contains(config.self)) bootstrap();
        bind_process_and_state_machine();
        bind_store();
        raft_init(&raft_, &io_, &fsm_, config.self, "this server");
        raft_set_election_timeout(&raft_, config.election_min.ns / ns_per_ms);
        raft_set_heartbeat_timeout(&raft_, config.heartbeat.ns / ns_per_ms);
        raft_set_install_snapshot_timeout(&raft_, config.election_max.ns / ns_per_ms);
        raft_set_snapshot_threshold(&raft_, config.snapshot_every);
        raft_set_snapshot_trailing(&raft_, std::max<unsigned>(config.tail_entries, 1));
        raft_set_pre_vote(&raft_, config.pre_vote);
        if (const int error = raft_start(&raft_)) host_.shut_down(raft_strerror(error));
    }

    void receive(kit::ServerId from, std::size_t kind, std::string_view bytes) override {
        const auto [numbers, entries, snapshot] = unpack_message(bytes);
        raft_message message = with_numbers(kind, from, numbers);
        if (kind == Append) message.append_entries.entries = to_c(entries);
        if (kind == Install) message.install_snapshot.data = buffer_of(snapshot.state);
        if (kind == Install) message.install_snapshot.conf = decode(snapshot.extra);
        stale_ = numbers.front() < raft_.current_term;
        on_message_(&io_, &message);
        stale_ = false;
        if (raft_.state == RAFT_UNAVAILABLE) host_.shut_down("RAFT_UNAVAILABLE after a message");
    }

    void tick() override {
        host_.tick_at(host_.now() + host_.config().heartbeat);
        on_tick_(&io_);
        if (raft_.state == RAFT_UNAVAILABLE) host_.shut_down("RAFT_UNAVAILABLE after a tick");
    }

    bool propose(std::string_view command) override {
        const raft_buffer buffer = buffer_of(command);
        return raft_apply(&raft_, allocate<struct raft_apply>(), &buffer, 1, nullptr) == 0;
    }

    bool transfer(kit::ServerId to) override {
        return raft_transfer(&raft_, allocate<struct raft_transfer>(), to, nullptr) == 0;
    }

    bool change(kit::Change change, kit::ServerId id) override {
        auto* request = allocate<raft_change>();
        if (change == kit::Change::Remove) return raft_remove(&raft_, request, id, nullptr) == 0;
        if (change == kit::Change::Add)
            return raft_add(&raft_, request, id, std::to_string(id).c_str(), nullptr) == 0;
        const int lower = host_.process().prng().below(2) == 0 ? RAFT_STANDBY : RAFT_SPARE;
        const int role = change == kit::Change::Promote ? RAFT_VOTER : lower;
        return raft_assign(&raft_, request, id, role, nullptr) == 0;
    }

    void members_after(const kit::Entry& entry, kit::Members& m) const override {
        if (entry.type != RAFT_CHANGE) return;
        m = {};
        for_each_server(entry.data, [&](raft_id id, const char*, int role) {
            (role == RAFT_VOTER ? m.voters : role == RAFT_STANDBY ? m.learners : m.idle).insert(id);
        });
    }

    kit::Status status() const override {
        const raft_id leader = raft_.follower_state.current_leader.id;
        return {raft_.current_term, raft_.state == RAFT_LEADER,
                raft_.state == RAFT_FOLLOWER ? leader : 0, raft_.commit_index};
    }

private:
    static constexpr std::int64_t ns_per_ms = 1'000'000;
    static Libraft& of(raft_io* io) { return *static_cast<Libraft*>(io->impl); }
    static Libraft& of(raft_fsm* fsm) { return *static_cast<Libraft*>(fsm->data); }
    kit::LogStore& store() { return host_.store(); }

    int store_vote(raft_term term, raft_id vote) {
        store().set_term_and_vote(term, vote);
        return store().sync() ? 0 : RAFT_IOERR;
    }

    void bootstrap() {
        raft_configuration first{};
        for (const raft_id id : host_.config().founders)
            raft_configuration_add(&first, id, std::to_string(id).c_str(), RAFT_VOTER);
        store_vote(1, 0);
        store().append({1, RAFT_CHANGE, encode(first)});
        store().sync();
    }

    void send(std::size_t kind, raft_message message) {
#if RAFT_VERSION_MINOR == 22  // leaves this field uninitialised, so that runs would not repeat
        if (stale_ && kind == AppendReply) message.append_entries_result.last_log_index = 0;
#endif
        auto [numbers, entries, snapshot] = std::tuple<Numbers, Entries, kit::Snapshot>();
        for_each_number(kind, message, [&all = numbers](auto, auto n) { all.push_back(n); });
        const raft_append_entries& append = message.append_entries;
        if (kind == Append) entries = from_c({append.entries, append.n_entries});
        if (kind == Install) snapshot.state = bytes_of(message.install_snapshot.data);
        if (kind == Install) snapshot.extra = encode(message.install_snapshot.conf);
        host_.send(message.server_id, kind, kit::pack(numbers, entries, snapshot));
    }

    // Parameter packs also fit the copy in dqlite, where two functions have other parameters.
    void bind_process_and_state_machine() {
#if RAFT_VERSION_MINOR >= 22
        io_.capacity = UINT16_MAX;  // free space on the disk
#endif
        io_.init = [](raft_io*, raft_id, const char*) { return 0; };
        io_.time = [](raft_io* io) -> raft_time { return of(io).host_.now().ns / ns_per_ms; };
        io_.random = [](raft_io* io, int low, int high) {
            return low + static_cast<int>(of(io).host_.process().prng().below(high - low));
        };
        io_.start = [](raft_io* io, unsigned, raft_io_tick_cb tick, raft_io_recv_cb receive) {
            std::tie(of(io).on_tick_, of(io).on_message_) = std::pair(tick, receive);
            return 0;
        };
        io_.send = [](raft_io* io, raft_io_send* request, const raft_message* message, auto done) {
            of(io).send(message->type - 1, *message);
            if (done != nullptr) of(io).host_.post([=] { done(request, 0); });
            return 0;
        };
        fsm_.apply = [](raft_fsm* fsm, const raft_buffer* command, auto... /*result*/) {
            of(fsm).host_.apply(of(fsm).raft_.last_applied + 1, bytes_of(*command));
            return 0;
        };
        fsm_.snapshot = [](raft_fsm* fsm, raft_buffer** buffers, unsigned* count) {
            *buffers = allocate<raft_buffer>(*count = 1);
            **buffers = buffer_of(of(fsm).host_.snapshot());
            return 0;
        };
        fsm_.restore = [](raft_fsm* fsm, raft_buffer* state) {
            of(fsm).host_.restore(bytes_of(*state));
            return 0;
        };
    }

    void bind_store() {
        io_.load = [](raft_io* io, raft_term* term, raft_id* vote, raft_snapshot** snapshot,
                      raft_index* first, raft_entry** entries, std::size_t* count) {
            const kit::LogStore& log = of(io).store();
            std::tie(*term, *vote, *first) = std::tuple(log.term(), log.vote(), log.first());
            std::tie(*entries, *count) = std::pair(to_c(log.entries()), log.entries().size());
            *snapshot = to_c(log.snapshot());
            return 0;
        };
        io_.set_term = [](raft_io* io, raft_term term) { return of(io).store_vote(term, 0); };
        io_.set_vote = [](raft_io* io, raft_id id) {
            return of(io).store_vote(of(io).store().term(), id);
        };
        io_.append = [](raft_io* io, auto* request, const raft_entry* all, unsigned n, auto done) {
            of(io).store().append(from_c({all, n}));
            of(io).store().sync([=](bool) { done(request, 0); });
            return 0;
        };
        io_.truncate = [](raft_io* io, auto... rest) {
            const auto from = std::get<raft_index>(std::tuple(rest...));
            if (from <= of(io).store().last()) of(io).store().truncate(from);
            return 0;
        };
        // libraft keeps no entries if the snapshot comes from the leader.
        io_.snapshot_put = [](raft_io* io, unsigned keep, auto* request, auto* from, auto done) {
            kit::LogStore& log = of(io).store();
            const auto members = kit::pack(from->configuration_index, encode(from->configuration));
            const kit::Snapshot snapshot{from->index, from->term, bytes_of(*from->bufs), members};
            keep == 0 ? log.install_snapshot(snapshot) : log.save_snapshot(snapshot);
            if (keep > 0 && from->index > keep) log.compact(from->index - keep + 1);
            log.sync([=](bool) { done(request, 0); });
            return 0;
        };
        io_.snapshot_get = [](raft_io* io, auto* request, auto done) {
            of(io).store().sync([=](bool) { done(request, to_c(of(io).store().snapshot()), 0); });
            return 0;
        };
    }

    kit::Host& host_;
    raft raft_{};
    raft_io io_{.version = 1, .impl = this};
    raft_fsm fsm_{.version = 1, .data = this};
    raft_io_tick_cb on_tick_ = nullptr;
    raft_io_recv_cb on_message_ = nullptr;
    bool stale_ = false;  ///< libraft handles a message of an earlier term
};

}  // namespace

int main(int argc, char** argv) {
    static raft_heap heap{};
    heap.malloc = [](void*, std::size_t size) { return lockstep_malloc(size); };
    heap.calloc = [](void*, std::size_t n, std::size_t size) { return lockstep_calloc(n, size); };
    heap.realloc = [](void*, void* old, std::size_t size) { return lockstep_realloc(old, size); };
    heap.free = [](void*, void* block) { lockstep_free(block); };
    raft_heap_set(&heap);
    kit::Library library{.about = "a lock on libraft, the Raft library of dqlite and Incus"};
    library.messages = {"append", "append-reply", "vote", "vote-reply", "snapshot", "timeout-now"};
    library.describe = describe;
    library.promise = promise;
    library.pre_vote = library.transfers = true;
    library.changes_members = library.demotes = library.readmits = true;
    kit::add_raft<Libraft>("libraft", library);
    return lockstep::cli_main(argc, argv);
}
