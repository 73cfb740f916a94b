#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace lockstep::sim {

/// Reusable objects, each addressed by a small number (its slot). Objects never move, so references
/// stay valid when more slots are taken. A reused slot still holds its old value: the user must
/// clear it.
template <class T>
class Slab {
public:
    std::uint32_t take() {
        if (free_count_ == 0) grow();
        return free_[--free_count_];
    }
    /// The slot that `take` will return next.
    std::uint32_t next() {
        if (free_count_ == 0) grow();
        return free_[free_count_ - 1];
    }
    void give_back(std::uint32_t slot) { free_[free_count_++] = slot; }

    T& operator[](std::uint32_t slot) { return *objects_[slot]; }
    const T& operator[](std::uint32_t slot) const { return *objects_[slot]; }
    std::size_t in_use() const { return objects_.size() - free_count_; }

private:
    static constexpr std::uint32_t chunk = 64;

    [[gnu::noinline]] void grow() {
        const auto first = static_cast<std::uint32_t>(chunks_.size()) * chunk;
        chunks_.push_back(std::make_unique<std::array<T, chunk>>());
        for (T& object : *chunks_.back()) objects_.push_back(&object);
        free_.resize(chunks_.size() * chunk);  // give_back needs room for every slot
        for (std::uint32_t i = chunk; i > 0; --i) give_back(first + i - 1);
    }

    std::vector<std::unique_ptr<std::array<T, chunk>>> chunks_;
    std::vector<T*> objects_;  ///< by slot
    /// Stack of free slots; only the first free_count_ are valid.
    std::vector<std::uint32_t> free_;
    std::size_t free_count_ = 0;
};

}  // namespace lockstep::sim
