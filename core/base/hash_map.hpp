#pragma once

#include <algorithm>
#include <cstddef>
#include <unordered_map>
#include <utility>
#include <vector>

namespace lockstep {

/// A map for numbers that are hashes already. In a large tree, each such key would miss the cache
/// on many levels. A hash table's order depends on the library, so this class has no iterators.
template <class Key, class Value>
class HashMap {
public:
    std::size_t size() const { return map_.size(); }
    bool contains(const Key& key) const { return map_.contains(key); }

    /// Returns the value of the key. Inserts a default value if the key is absent.
    Value& operator[](const Key& key) { return map_[key]; }
    bool erase(const Key& key) { return map_.erase(key) > 0; }

    Value* find(const Key& key) {
        const auto it = map_.find(key);
        return it == map_.end() ? nullptr : &it->second;
    }
    const Value* find(const Key& key) const {
        const auto it = map_.find(key);
        return it == map_.end() ? nullptr : &it->second;
    }

    /// Calls visitor(Key, const Value&) in the order of the keys, which it sorts first.
    template <class Visitor>
    void for_each(const Visitor& visitor) const {
        using Item = std::pair<Key, const Value*>;
        std::vector<Item> items;
        items.reserve(map_.size());
        for (const auto& [key, value] : map_) items.emplace_back(key, &value);
        std::ranges::sort(items, {}, &Item::first);
        for (const auto& [key, value] : items) visitor(key, *value);
    }

private:
    struct Number {
        std::size_t operator()(const Key& key) const noexcept {
            if constexpr (requires { key.value; })
                return key.value;
            else
                return key;
        }
    };
    std::unordered_map<Key, Value, Number> map_;
};

}  // namespace lockstep
