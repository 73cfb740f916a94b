#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace lockstep {

/// A map in one sorted array. For a few dozen keys, as in most tables here, it is faster than a
/// tree. Iteration follows the order of the keys, so it is the same on every platform.
template <class Key, class Value>
class FlatMap {
public:
    using Item = std::pair<Key, Value>;
    using iterator = typename std::vector<Item>::iterator;
    using const_iterator = typename std::vector<Item>::const_iterator;

    iterator begin() { return items_.begin(); }
    iterator end() { return items_.end(); }
    const_iterator begin() const { return items_.begin(); }
    const_iterator end() const { return items_.end(); }
    std::size_t size() const { return items_.size(); }
    bool empty() const { return items_.empty(); }
    void clear() { items_.clear(); }

    Value* find(const Key& key) {
        const auto it = lower(key);
        return it != items_.end() && it->first == key ? &it->second : nullptr;
    }
    const Value* find(const Key& key) const { return const_cast<FlatMap*>(this)->find(key); }
    bool contains(const Key& key) const { return find(key) != nullptr; }

    /// Returns the value of the key. Inserts a default value if the key is absent.
    Value& operator[](const Key& key) {
        const auto it = lower(key);
        return it != items_.end() && it->first == key ? it->second : insert(it, key);
    }
    bool erase(const Key& key) {
        const auto it = lower(key);
        if (it == items_.end() || it->first != key) return false;
        items_.erase(it);
        return true;
    }
    iterator erase(iterator it) { return items_.erase(it); }
    template <class Predicate>
    void erase_if(Predicate&& gone) {
        std::erase_if(items_, gone);
    }
    iterator lower_bound(const Key& key) { return lower(key); }

private:
    /// Up to this size, a linear search is faster than a binary one.
    static constexpr std::size_t few = 16;

    iterator lower(const Key& key) {
        if (items_.empty() || items_.back().first < key) return items_.end();
        if (items_.size() > few) return bisect(key);
        auto it = items_.begin();
        while (it->first < key) ++it;  // stops at the last item at the latest
        return it;
    }
    [[gnu::noinline]] iterator bisect(Key key) {
        return std::lower_bound(items_.begin(), items_.end(), key,
                                [](const Item& item, const Key& k) { return item.first < k; });
    }
    [[gnu::noinline]] Value& insert(iterator at, const Key& key) {
        if (at == items_.end()) return items_.emplace_back(key, Value()).second;
        return items_.emplace(at, key, Value())->second;
    }

    std::vector<Item> items_;
};

}  // namespace lockstep
