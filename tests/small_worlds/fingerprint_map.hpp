#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace lockstep::test::small_worlds {

/// Maps fingerprints to numbers, by open addressing. A search spends much of its time and memory
/// here, and std::unordered_map would allocate a node for each of millions of keys.
class FingerprintMap {
public:
    /// A new key has the value zero. The reference is valid until the next call.
    std::uint32_t& operator[](std::uint64_t key) {
        if (used_ * 4 > slots_.size() * 3)
            for (const Slot& old : std::exchange(slots_, std::vector<Slot>(slots_.size() * 2)))
                if (old.used) slot_of(old.key) = old;
        Slot& slot = slot_of(key);
        if (!slot.used) {
            slot = {key, 0, true};
            ++used_;
        }
        return slot.value;
    }

private:
    struct Slot {
        std::uint64_t key;
        std::uint32_t value;
        bool used;
    };
    Slot& slot_of(std::uint64_t key) {
        for (std::size_t place = key;; ++place) {
            Slot& slot = slots_[place & (slots_.size() - 1)];
            if (!slot.used || slot.key == key) return slot;
        }
    }

    std::vector<Slot> slots_ = std::vector<Slot>(256);  ///< the size is a power of two
    std::size_t used_ = 0;
};

}  // namespace lockstep::test::small_worlds
