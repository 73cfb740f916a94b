#include "core/base/blob.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"

#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <new>

namespace lockstep {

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
    void* memory = ::operator new(sizeof(Rep) + bytes.size());
    blob.rep_ = new (memory) Rep{1, static_cast<std::uint32_t>(bytes.size()), 0};
    std::memcpy(blob.rep_ + 1, bytes.data(), bytes.size());
    return blob;
}

void Blob::Builder::reserve(std::size_t room) {
    room_ = std::min<std::size_t>(room, UINT32_MAX);
    Blob larger;
    larger.rep_ =
        new (::operator new(sizeof(Rep) + room_)) Rep{1, static_cast<std::uint32_t>(size()), 0};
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
    ::operator delete(rep);
}

bool Blob::operator==(const Blob& o) const {
    if (rep_ == o.rep_) return true;
    return text() == o.text();
}

}  // namespace lockstep
