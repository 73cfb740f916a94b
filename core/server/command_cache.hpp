#pragma once

#include "core/base/state_reader.hpp"
#include "core/lock/command.hpp"
#include "core/raft/types.hpp"

#include <array>

namespace lockstep::server {

/// The commands of the latest entries. A follower needs each command twice: before it stores the
/// entry, and when it applies the entry.
class CommandCache {
public:
    /// Returns nullptr if the entry contains no command. The result is valid until the next call.
    const lock::Command* decode(const raft::Entry& entry) {
        Slot& slot = slots_[entry.index.value % slots_.size()];
        if (slot.encoded.bytes().data() != entry.command.bytes().data()) {
            slot.valid = lock::decode(entry.command.bytes(), slot.command);
            slot.encoded = entry.command;
        }
        return slot.valid ? &slot.command : nullptr;
    }

private:
    friend StateReader;

    struct Slot {
        Blob encoded;  ///< keeps the bytes alive, so that no other entry gets their address
        lock::Command command;
        bool valid = false;
    };
    std::array<Slot, 16> slots_;
};

}  // namespace lockstep::server
