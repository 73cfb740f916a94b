#pragma once

#include "core/base/spare_node.hpp"

#include <map>
#include <utility>
#include <vector>

namespace lockstep {

/// A std::map with FlatMap's `find`, for tables that may grow large.
template <class Key, class Value>
class TreeMap : private std::map<Key, Value> {
    using Map = std::map<Key, Value>;

public:
    using Map::begin, Map::end, Map::size, Map::empty, Map::contains;

    /// Returns the value of the key. Inserts a default value if the key is absent.
    Value& operator[](const Key& key) {
        const auto it = Map::lower_bound(key);
        if (it != end() && !(key < it->first)) return it->second;
        if (spare_.node.empty()) return Map::try_emplace(it, key)->second;
        spare_.node.key() = key;
        return Map::insert(it, std::move(spare_.node))->second;
    }
    bool erase(const Key& key) {
        const auto it = Map::find(key);
        if (it == end()) return false;
        spare_.node = Map::extract(it);
        spare_.node.mapped() = Value();
        return true;
    }
    auto erase(typename Map::iterator it) { return Map::erase(it); }

    [[gnu::flatten]] Value* find(const Key& key) {
        const auto it = Map::find(key);
        return it == end() ? nullptr : &it->second;
    }
    [[gnu::flatten]] const Value* find(const Key& key) const {
        const auto it = Map::find(key);
        return it == end() ? nullptr : &it->second;
    }

    /// The lowest keys from `first` on, in their order. Empty only if there is no such key.
    std::vector<Key> some_keys_from(const Key& first) const {
        std::vector<Key> keys;
        for (auto it = Map::lower_bound(first); it != end() && keys.size() < 256; ++it)
            keys.push_back(it->first);
        return keys;
    }

private:
    SpareNode<Map> spare_;
};

}  // namespace lockstep
