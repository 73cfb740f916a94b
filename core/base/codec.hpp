#pragma once

#include "core/base/assert.hpp"
#include "core/base/blob.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

/// Appends values to a byte buffer, in little-endian order on every platform. `clear` keeps the
/// memory, so a Writer can be reused.
class Writer {
public:
    [[gnu::always_inline]] void u8(std::uint8_t v) {
        if (used_ == room_.size()) [[unlikely]]
            grow(1);
        room_[used_++] = static_cast<std::byte>(v);
    }
    void u32(std::uint32_t v) { word(v); }
    void u64(std::uint64_t v) { word(v); }
    void i64(std::int64_t v) { u64(static_cast<std::uint64_t>(v)); }
    /// Variable-length integer: seven bits per byte, low bits first. Most numbers are small and
    /// take one byte.
    [[gnu::always_inline]] void varint(std::uint64_t v) {
        if (v < 0x80) [[likely]]
            return u8(static_cast<std::uint8_t>(v));
        long_varint(v);
    }
    void raw(std::span<const std::byte> bytes) {
        if (bytes.size() > room_.size() - used_) [[unlikely]]
            grow(bytes.size());
        std::copy(bytes.begin(), bytes.end(), room_.data() + used_);
        used_ += bytes.size();
    }
    void blob(const Blob& b) {
        varint(b.size());
        raw(b.bytes());
    }
    void text(std::string_view s) {
        varint(s.size());
        raw(std::as_bytes(std::span(s)));
    }
    void boolean(bool v) { u8(v ? 1 : 0); }
    void duration(Duration d) { i64(d.ns); }
    template <class Tag, class Rep>
    void id(Strong<Tag, Rep> v) {
        varint(v.value);
    }

    std::span<const std::byte> bytes() const { return {room_.data(), used_}; }
    std::size_t size() const { return used_; }
    void clear() { used_ = 0; }
    /// Drops all bytes after the first `size`.
    void keep(std::size_t size) { used_ = std::min(used_, size); }

    /// Overwrites bytes that were written before. Use it for a value that is known only later, such
    /// as a length.
    void u32_at(std::size_t at, std::uint32_t v) { overwrite(at, little_endian(v)); }
    void u64_at(std::size_t at, std::uint64_t v) { overwrite(at, little_endian(v)); }

private:
    [[gnu::noinline]] void long_varint(std::uint64_t v) {
        static constexpr std::size_t longest = 10;  // bytes
        if (longest > room_.size() - used_) [[unlikely]]
            grow(longest);
        std::byte* next = room_.data() + used_;
        for (; v >= 0x80; v >>= 7) *next++ = static_cast<std::byte>(v | 0x80);
        *next++ = static_cast<std::byte>(v);
        used_ = static_cast<std::size_t>(next - room_.data());
    }
    template <class Word>
    static std::array<std::byte, sizeof(Word)> little_endian(Word v) {
        auto bytes = std::bit_cast<std::array<std::byte, sizeof(Word)>>(v);
        if constexpr (std::endian::native == std::endian::big) std::ranges::reverse(bytes);
        return bytes;
    }
    template <class Word>
    [[gnu::always_inline]] void word(Word v) {
        if (sizeof(Word) > room_.size() - used_) [[unlikely]]
            grow(sizeof(Word));
        std::byte* const at = room_.data() + used_;
        used_ += sizeof(Word);
        std::memcpy(at, little_endian(v).data(), sizeof(Word));
    }
    void overwrite(std::size_t at, std::span<const std::byte> bytes) {
        LOCKSTEP_ASSERT(at + bytes.size() <= used_, "at={} more={} size={}", at, bytes.size(),
                        used_);
        std::ranges::copy(bytes, room_.data() + at);
    }
    /// Doubles the buffer. The first allocation has room for most messages and records. Starting
    /// with a single byte would take about six allocations for each of them.
    [[gnu::noinline]] void grow(std::size_t more) {
        static constexpr std::size_t at_first = 128;
        room_.resize(std::max({used_ + more, 2 * room_.size(), at_first}));
    }

    // The bytes in use are counted in `used_`, not by the vector's size: the vector's own insertion
    // functions cost more than copying the bytes.
    std::vector<std::byte> room_;
    std::size_t used_ = 0;
};

/// Reads what Writer wrote. Accepts any bytes: it never asserts and never reads past the end. After
/// the first error `failed` returns true and every read returns zero, so one check at the end is
/// enough.
class Reader {
public:
    explicit Reader(std::span<const std::byte> bytes) : rest_(bytes) {}

    [[gnu::always_inline]] std::uint8_t u8() {
        if (rest_.empty()) {
            fail();
            return 0;
        }
        const auto v = static_cast<std::uint8_t>(*rest_.data());
        skip(1);
        return v;
    }
    std::uint32_t u32() { return word<std::uint32_t>(); }
    std::uint64_t u64() { return word<std::uint64_t>(); }
    std::int64_t i64() { return static_cast<std::int64_t>(u64()); }
    [[gnu::always_inline]] std::uint64_t varint() {
        if (!rest_.empty() && static_cast<std::uint8_t>(*rest_.data()) < 0x80) [[likely]]
            return u8();
        const Varint read = long_varint(rest_);
        if (read.size == 0) fail();
        skip(read.size);
        return read.value;
    }
    std::span<const std::byte> raw(std::size_t n) {
        if (n > rest_.size()) {
            fail();
            return {};
        }
        const auto head = rest_.first(n);
        skip(n);
        return head;
    }
    Blob blob() { return Blob::copy_of(raw(varint())); }
    std::string text() {
        const auto bytes = raw(varint());
        return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
    }
    bool boolean() {
        const auto v = u8();
        if (v > 1) fail();
        return v == 1;
    }
    Duration duration() { return {i64()}; }
    template <class Id>
    [[gnu::always_inline]] Id id() {
        const std::uint64_t v = varint();
        if (v > static_cast<typename Id::rep>(-1)) {
            fail();
            return Id();
        }
        return Id(static_cast<typename Id::rep>(v));
    }
    /// Reads an enumerator that was written as its number. Fails if the number is not below
    /// `count`.
    template <class E>
    E enumerator(std::size_t count) {
        const auto v = u8();
        if (v >= count) {
            fail();
            return E{};
        }
        return static_cast<E>(v);
    }
    /// Reads the number of elements that follow. Each element takes at least one byte, so a number
    /// that is higher than the number of remaining bytes is an error. A corrupt number therefore
    /// cannot make a decoder reserve too much memory.
    std::size_t count() {
        const auto n = varint();
        if (n > rest_.size()) {
            fail();
            return 0;
        }
        return n;
    }

    std::size_t left() const { return rest_.size(); }
    bool failed() const { return failed_; }
    /// True if all bytes were read without an error.
    bool done() const { return !failed_ && rest_.empty(); }
    void fail() {
        failed_ = true;
        rest_ = {};
    }

private:
    struct Varint {
        std::uint64_t value = 0;
        std::size_t size = 0;  ///< in bytes; zero if they are not a number
    };
    /// The first byte, if any, must not end the number. Static, so that a Reader can stay in
    /// registers.
    [[gnu::noinline]] static Varint long_varint(std::span<const std::byte> bytes) {
        if (bytes.empty()) return {};
        std::uint64_t v = static_cast<std::uint64_t>(bytes[0]) & 0x7f;
#pragma GCC unroll 9
        for (std::size_t i = 1; i < 10; ++i) {
            if (i == bytes.size()) break;
            const auto b = static_cast<std::uint64_t>(bytes[i]);
            v |= (b & 0x7f) << (7 * i);
            if (b >= 0x80) continue;
            // Refuse a last byte of zero, so that each number has exactly one encoding.
            if (b == 0 || (i == 9 && b > 1)) break;
            return {v, i + 1};
        }
        return {};
    }
    template <class Word>
    [[gnu::always_inline]] Word word() {
        if (rest_.size() < sizeof(Word)) {
            fail();
            return 0;
        }
        std::array<std::byte, sizeof(Word)> bytes;
        std::memcpy(bytes.data(), rest_.data(), sizeof(Word));
        if constexpr (std::endian::native == std::endian::big) std::ranges::reverse(bytes);
        skip(sizeof(Word));
        return std::bit_cast<Word>(bytes);
    }
    /// Unlike subspan(), this is inlined also in the everyday build.
    [[gnu::always_inline]] void skip(std::size_t n) {
        rest_ = {rest_.data() + n, rest_.size() - n};
    }

    std::span<const std::byte> rest_;
    bool failed_ = false;
};

}  // namespace lockstep
