#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>

namespace lockstep {

/// Adds one word to a running 64-bit hash: multiplies to 128 bits, then XORs the high half into the
/// low half.
constexpr std::uint64_t fold(std::uint64_t hash, std::uint64_t word) {
    const auto product = static_cast<unsigned __int128>(hash ^ 0x9e3779b97f4a7c15ULL) *
                         (word ^ 0xd6e8feb86659fd93ULL);
    return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64) ^
           (hash >> 29);
}

/// Spreads the bits of a word (the finaliser of splitmix64).
constexpr std::uint64_t spread(std::uint64_t x) {
    x += 0x9e3779b97f4a7c15ULL;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
    return x ^ (x >> 31);
}

template <class... Words>
constexpr std::uint64_t hash_words(std::uint64_t seed, Words... words) {
    std::uint64_t h = spread(seed);
    ((h = fold(h, static_cast<std::uint64_t>(words))), ...);
    return spread(h);
}

/// XXH3 hash of the bytes. The result is the same on every platform.
std::uint64_t hash_bytes(std::span<const std::byte> bytes, std::uint64_t seed = 0);
/// The same as hash_bytes() of all parts in a row.
std::uint64_t hash_joined(std::initializer_list<std::span<const std::byte>> parts,
                          std::uint64_t seed);
/// Hash of a name, for example the name of a stream of random numbers: `stream("loss")`.
std::uint64_t hash_name(const char* name);

}  // namespace lockstep
