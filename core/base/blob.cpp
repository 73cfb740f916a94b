#include "core/base/blob.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"

#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <new>

namespace lockstep {
namespace {

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define LOCKSTEP_SANITIZES_ADDRESSES
#endif
#endif

/// Keeps the memory of small Blobs for the next ones of their size. Each message and each name is
/// a Blob, and malloc and free would cost several times as much as the copy.
class Spares {
public:
    void* take(std::size_t bytes) {
        const std::size_t size_class = class_of(bytes);
        if (size_class >= classes) return ::operator new(bytes);
        Shelf& shelf = shelves_[size_class];
        if (shelf.count > 0) return shelf.blocks[--shelf.count];
        return ::operator new(size_class * grain + odd);
    }
    /// The block must come from take(), for at least as many bytes.
    void give_back(void* block, std::size_t bytes) {
        const std::size_t size_class = class_of(bytes);
        if (size_class >= classes || shelves_[size_class].count == most_kept)
            return ::operator delete(block);
        Shelf& shelf = shelves_[size_class];
        shelf.blocks[shelf.count++] = block;
    }

private:
    /// The sizes are those that malloc rounds to anyway.
    static constexpr std::size_t grain = 16;
    static constexpr std::size_t odd = 8;
#if defined(__SANITIZE_ADDRESS__) || defined(LOCKSTEP_SANITIZES_ADDRESSES)
    static constexpr std::size_t classes = 1;  // none in use, so that a use after free is found
#else
    static constexpr std::size_t classes = 16;
#endif
    static constexpr std::size_t most_kept = 31;

    static std::size_t class_of(std::size_t bytes) { return (bytes + grain - 1 - odd) / grain; }

    struct Shelf {
        std::size_t count = 0;
        void* blocks[most_kept]{};
    };
    Shelf shelves_[classes]{};
};

/// Has no destructor, because a static Blob may be destroyed after it.
constinit thread_local Spares spares;

}  // namespace

std::uint64_t hash_bytes(std::span<const std::byte> bytes, std::uint64_t seed) {
    return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

std::uint64_t hash_joined(std::initializer_list<std::span<const std::byte>> parts,
                          std::uint64_t seed) {
    const std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state(XXH3_createState(),
                                                                         XXH3_freeState);
    LOCKSTEP_ASSERT(state != nullptr, "no memory for a hash of {} parts", parts.size());
    XXH3_64bits_reset_withSeed(state.get(), seed);
    for (const auto part : parts) XXH3_64bits_update(state.get(), part.data(), part.size());
    return XXH3_64bits_digest(state.get());
}

std::uint64_t hash_name(const char* name) {
    return XXH3_64bits(name, std::strlen(name));
}

Blob Blob::copy_of(std::span<const std::byte> bytes) {
    Blob blob;
    if (bytes.empty()) return blob;
    LOCKSTEP_ASSERT(bytes.size() <= UINT32_MAX, "blob of {} bytes", bytes.size());
    void* memory = spares.take(sizeof(Rep) + bytes.size());
    blob.rep_ = new (memory) Rep{1, static_cast<std::uint32_t>(bytes.size()), 0};
    std::memcpy(blob.rep_ + 1, bytes.data(), bytes.size());
    return blob;
}

void Blob::Builder::reserve(std::size_t room) {
    room_ = std::min<std::size_t>(room, UINT32_MAX);
    Blob larger;
    larger.rep_ =
        new (spares.take(sizeof(Rep) + room_)) Rep{1, static_cast<std::uint32_t>(size()), 0};
    if (size() > 0) std::memcpy(larger.rep_ + 1, blob_.rep_ + 1, size());
    blob_ = std::move(larger);
}

void Blob::Builder::append(std::span<const std::byte> bytes) {
    if (bytes.empty()) return;
    const std::size_t needed = size() + bytes.size();
    LOCKSTEP_ASSERT(needed <= UINT32_MAX, "blob of {} bytes", needed);
    if (blob_.rep_ == nullptr || needed > room_) reserve(2 * needed);
    std::memcpy(reinterpret_cast<std::byte*>(blob_.rep_ + 1) + size(), bytes.data(), bytes.size());
    blob_.rep_->size = static_cast<std::uint32_t>(needed);
}

Blob Blob::Builder::finish() {
    Blob whole = std::exchange(blob_, {});
    return whole.empty() ? Blob() : std::move(whole);
}

std::uint64_t Blob::first_hash() const {
    return rep_->hash = hash_bytes(bytes());
}

void Blob::destroy(Rep* rep) {
    spares.give_back(rep, sizeof(Rep) + rep->size);
}

bool Blob::operator==(const Blob& o) const {
    if (rep_ == o.rep_) return true;
    return text() == o.text();
}

}  // namespace lockstep
