#pragma once

#include "core/base/assert.hpp"
#include "core/base/state_reader.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

/// The arithmetic of majorities.
namespace lockstep::raft {

/// MemberSet has one bit for each member in a 64-bit word. No real group is that large.
inline constexpr std::size_t max_members = 64;

/// How many of `members` are a majority: any two majorities have a member in common.
constexpr std::size_t quorum_of(std::size_t members) {
    return members / 2 + 1;
}

/// Collects one value from each member and finds the highest value that a majority has reached.
/// Create a new object for each calculation. It allocates no memory.
template <class T>
class QuorumValues {
public:
    QuorumValues() {}

    void add(T value) {
        LOCKSTEP_ASSERT(size_ < max_members, "size={}", size_);
        // Insertion sort in descending order, which is the fastest for so few members.
        std::size_t i = size_++;
        for (; i > 0 && values_[i - 1] < value; --i) values_[i] = values_[i - 1];
        values_[i] = value;
    }
    std::size_t size() const { return size_; }
    /// Returns the highest value that a majority of the added values reach.
    T reached() const {
        LOCKSTEP_ASSERT(size_ > 0, "no value was added");
        return values_[quorum_of(size_) - 1];
    }

private:
    union {  // leaves the values uninitialised, which saves more time than sorting them takes
        T values_[max_members];
    };
    std::size_t size_ = 0;
};

/// A set of members. Each member is given by its place in the group.
class MemberSet {
public:
    void add(std::size_t place) { bits_ |= std::uint64_t{1} << place; }
    bool contains(std::size_t place) const { return (bits_ >> place & 1) != 0; }
    std::size_t size() const { return static_cast<std::size_t>(__builtin_popcountll(bits_)); }

private:
    friend StateReader;

    std::uint64_t bits_ = 0;
};

}  // namespace lockstep::raft
