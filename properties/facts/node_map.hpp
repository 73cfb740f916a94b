#pragma once

#include "core/base/flat_map.hpp"
#include "core/base/strong.hpp"

#include <map>
#include <vector>

namespace lockstep::properties {

/// A map with a value for each process or lock. Ids count from 1, so the values are in an array.
/// Events may contain very large ids. Their values are in a second map, because an array would
/// become huge.
template <class Id, class Value>
class NodeMap {
public:
    /// Returns the value of the id. Creates a default value if there was none.
    [[gnu::always_inline]] Value& operator[](Id id) {
        if (id.value < dense_.size()) [[likely]]
            return dense_[id.value];
        return beyond(id);
    }

    /// May return null, or a default value, for an id that was never used.
    const Value* find(Id id) const {
        if (id.value < dense_.size()) return &dense_[id.value];
        const auto found = sparse_.find(id);
        return found != sparse_.end() ? &found->second : nullptr;
    }

    /// Calls f(value) for each value, in the order of ids. This may include default values of ids
    /// that were never used.
    template <class F>
    void for_each(F&& f) {
        for (Value& value : dense_) f(value);
        for (auto& item : sparse_) f(item.second);
    }

    /// Calls f(id, value) for each value, like for_each().
    template <class F>
    void for_each_item(F&& f) {
        for (std::size_t i = 0; i < dense_.size(); ++i)
            f(Id(static_cast<typename Id::rep>(i)), dense_[i]);
        for (auto& [id, value] : sparse_) f(id, value);
    }

private:
    [[gnu::noinline]] Value& beyond(Id id) {
        if (id.value >= dense_limit) return sparse_[id];
        dense_.resize(id.value + 1);
        return dense_[id.value];
    }

    static constexpr typename Id::rep dense_limit = 4096;
    std::vector<Value> dense_;
    std::map<Id, Value> sparse_;
};

}  // namespace lockstep::properties
