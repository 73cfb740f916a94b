#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace lockstep::logs {

/// A fast filter: tells in one pass whether a line contains any of many parts of words, in upper or
/// lower case. Parsing a line word by word is slow, so readers parse only the lines that match.
class Stems {
public:
    /// Each stem has four characters, in lower case.
    constexpr Stems(std::initializer_list<std::string_view> stems) {
        for (const std::string_view stem : stems) {
            std::uint32_t window = 0;
            for (const char c : stem) window = shifted(window, c);
            std::size_t slot = slot_of(window);
            while (slots_.at(slot) != 0) ++slot;
            slots_.at(slot) = window;
        }
    }

    bool occur_in(std::string_view line) const {
        std::uint32_t window = 0;
        for (const char c : line) {
            window = shifted(window, c);
            for (std::size_t slot = slot_of(window); slots_[slot] != 0; ++slot)
                if (slots_[slot] == window) return true;
        }
        return false;
    }

private:
    static constexpr std::uint32_t shifted(std::uint32_t window, char c) {
        return window << 8 | static_cast<unsigned char>(c) | 0x20U;
    }
    static constexpr std::size_t slot_of(std::uint32_t window) {
        return (window * 2'654'435'761U) >> 21;
    }

    /// A hash table with linear probing. The slots at its end take the place of a wrap-around.
    std::array<std::uint32_t, 2'048 + 64> slots_{};
};

}  // namespace lockstep::logs
