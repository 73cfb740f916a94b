#pragma once

#include "extras/advisor/logs/series/series.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::logs {

/// The distribution of lengths, in constant memory. Lengths are accurate to 0.1%.
class Histogram {
public:
    void add(const Point& point);
    void add(const Histogram& other);
    /// Moves the longest length later by `by`, and into the given file.
    void move_longest(Duration by, std::uint32_t file) {
        longest_.at += by;
        longest_.file = file;
    }

    std::uint64_t count() const { return count_; }
    /// The sum of all lengths, at most Duration::max().
    Duration total() const { return total_; }
    /// The longest length. If several are equally long, the first of them.
    const Point& longest() const { return longest_; }
    /// Returns the length that `share` (in parts per million) of all lengths do not exceed. Returns
    /// std::nullopt if there are too few lengths to tell it from the longest one. For example,
    /// 999,900 needs 10,000 lengths.
    std::optional<Duration> quantile(std::uint64_t share) const;
    /// Returns how many lengths are longer.
    std::uint64_t longer_than(Duration length) const;

private:
    static constexpr unsigned precision = 10;  ///< significant bits of a length

    static std::size_t slot_of(std::uint64_t ns);
    static std::uint64_t middle_of(std::size_t slot);

    std::vector<std::uint64_t> slots_;
    std::uint64_t count_ = 0;
    Duration total_;
    Point longest_;
};

/// The series must have points.
Histogram histogram_of(const Series& series);

}  // namespace lockstep::logs
