#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace lockstep::adversary {

/// One value for index zero of a log, and one for each index from the log's first on. The first
/// index may be huge, as after a restore. The indices before it share the value of zero.
template <class Value>
class ByIndex {
public:
    explicit ByIndex(std::uint64_t first = 1) : gap_(first > 0 ? first - 1 : 0) {}

    /// One more than the last index.
    std::uint64_t size() const { return values_.size() + (values_.size() > 1 ? gap_ : 0); }
    const Value& operator[](std::uint64_t index) const { return values_[place_of(index)]; }
    const Value& at(std::uint64_t index) const { return values_.at(place_of(index)); }
    const Value& back() const { return values_.back(); }
    void push_back(Value value) { values_.push_back(std::move(value)); }
    /// Drops the values after this index.
    void end_at(std::uint64_t index) { values_.resize(place_of(index) + 1); }

private:
    std::size_t place_of(std::uint64_t index) const { return index > gap_ ? index - gap_ : 0; }

    std::uint64_t gap_;
    std::vector<Value> values_;
};

}  // namespace lockstep::adversary
