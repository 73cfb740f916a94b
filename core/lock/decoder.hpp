#pragma once

#include "core/base/codec.hpp"
#include "core/base/state_reader.hpp"
#include "core/lock/table.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace lockstep::lock {

/// Reads what Table::encode wrote, in pieces of any size. Accepts any bytes. The work for a piece
/// depends on the piece's size, not on the table's.
class TableDecoder {
public:
    /// `limits` apply unless the bytes have some.
    explicit TableDecoder(Limits limits = {}) : table_(limits) {}

    void take(std::span<const std::byte> piece);
    /// True if the pieces so far are exactly one table. No later entry can then make an assertion
    /// of that table fail.
    bool complete() const;
    /// Unless complete(), the table is only good for Table::discard.
    Table& table() { return table_; }

private:
    friend StateReader;

    enum class Part : std::uint8_t { Start, Sessions, Locks, Ended, Callers, Invalid };

    // Each reads one item. If `in` fails, nothing has changed, and the result has no meaning.
    // Otherwise they return whether the item is valid.
    bool read_next(Reader& in);
    bool read_start(Reader& in);
    bool read_count(Reader& in);
    bool read_session(Reader& in);
    bool read_lock(Reader& in);
    bool read_ended(Reader& in);
    bool read_caller(Reader& in);

    bool read_kept(Reader& in, Table::Session& session) const;
    bool add_holder(LockId id, const Table::Lock& lock);
    bool add_waiter(LockId id, Table::Lock& lock, const Waiter& waiter);
    bool is_next(std::uint64_t key);

    Table table_;
    std::vector<std::byte> rest_;  ///< the beginning of an item
    Part part_ = Part::Start;
    std::uint64_t left_ = 0;             ///< items of this part
    std::optional<std::uint64_t> last_;  ///< the key of this part's last item
    std::uint64_t unmatched_ = 0;        ///< kept answers that say Queued, and are in no queue yet
};

}  // namespace lockstep::lock
