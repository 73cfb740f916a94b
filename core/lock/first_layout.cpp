#include "core/lock/first_layout.hpp"

#include "core/base/hash.hpp"
#include "core/lock/table.hpp"

namespace lockstep::lock::first_layout {
namespace {

/// Copies a table into the layout of format 1, and sums up the hashes of its parts as version 0.1.0
/// did. Table::decode judges the result.
class TableCopy {
public:
    TableCopy(Reader& in, Writer& out) : in_(in), out_(out) {}

    /// Returns the state's hash.
    std::uint64_t run() {
        const std::uint64_t applied = number();
        out_.boolean(false);  // no limits
        each([this] { session(); });
        each([this] { lock(); });
        each([this] { client(); });
        return hash_words(applied, sum_);
    }

private:
    enum Part : std::uint8_t { Session = 1, Kept, Lock, Waiter, Ended };

    std::uint64_t number() {
        const std::uint64_t value = in_.varint();
        out_.varint(value);
        return value;
    }
    std::uint64_t byte() {
        const std::uint8_t value = in_.u8();
        out_.u8(value);
        return value;
    }
    std::uint64_t duration() {
        const std::uint64_t value = in_.u64();
        out_.u64(value);
        return value;
    }
    void each(const auto& copy) {
        const std::size_t count = in_.count();
        out_.varint(count);
        for (std::size_t i = 0; i < count && !in_.failed(); ++i) copy();
    }
    void add(Part part, auto... words) { sum_ += hash_words(std::uint64_t{part}, words...); }

    void session() {
        const std::uint64_t id = number();
        const std::uint64_t client = number();
        const std::uint64_t nonce = number();
        const std::uint64_t ttl = duration();
        out_.duration({});  // no hold_max
        const std::uint64_t mark = number();
        const std::uint64_t has_checkpoint = byte();
        const std::uint64_t checkpoint = has_checkpoint != 0 ? duration() : 0;
        add(Session, id, client, nonce, ttl, mark, has_checkpoint, checkpoint);
        each([&] { kept(id); });
    }
    void kept(std::uint64_t session) {
        const std::uint64_t seq = number();
        const std::uint64_t operation = byte();
        const std::uint64_t status = byte();
        const std::uint64_t lock = number();
        const std::uint64_t token = number();
        const std::uint64_t other_seq = number();
        add(Kept, session, seq, operation, status, lock, token, other_seq, byte());
    }
    void lock() {
        const std::uint64_t id = number();
        const std::uint64_t holder = number();
        const std::uint64_t seq = number();
        const std::uint64_t token = number();
        add(Lock, id, holder, seq, token, duration());
        out_.blob({});  // no name
        each([&] {
            const std::uint64_t waiter = number();
            const std::uint64_t request = number();
            add(Waiter, id, waiter, request, number());
        });
    }
    void client() {
        const std::uint64_t id = number();
        each([&] {
            const std::uint64_t nonce = number();
            add(Ended, id, nonce, number());
        });
    }

    Reader& in_;
    Writer& out_;
    std::uint64_t sum_ = 0;
};

}  // namespace

// The elements of a braced list are read from left to right.
bool decode(std::span<const std::byte> bytes, Command& command) {
    Reader in(bytes);
    switch (in.u8()) {
        case 0:
            command = Open{in.id<Nonce>(), in.duration(), in.id<NodeId>()};
            break;
        case 2:
            command = Acquire{in.id<SessionId>(), in.id<RequestSeq>(), in.id<RequestSeq>(),
                              in.id<LockId>(), in.boolean()};
            break;
        case 3:
            command = Cancel{in.id<SessionId>(), in.id<RequestSeq>(), in.id<RequestSeq>(),
                             in.id<LockId>()};
            break;
        case 4:
            command = Release{in.id<SessionId>(), in.id<RequestSeq>(), in.id<RequestSeq>(),
                              in.id<LockId>(), in.id<FencingToken>()};
            break;
        default:
            return false;
    }
    return in.done();
}

std::optional<Blob> copy_table(std::span<const std::byte> bytes) {
    Reader in(bytes);
    Writer out;
    TableCopy(in, out).run();
    if (!in.done()) return std::nullopt;
    return Blob::copy_of(out.bytes());
}

void migrate(Blob& state, std::uint64_t& state_hash) {
    Reader in(state.bytes());
    Writer out;
    if (TableCopy(in, out).run() != state_hash || !in.done()) return;
    const std::optional<Table> table = Table::decode(out.bytes());
    if (!table) return;
    state = Blob::copy_of(out.bytes());
    state_hash = table->state_hash();
}

}  // namespace lockstep::lock::first_layout
