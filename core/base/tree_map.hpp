#pragma once

#include <map>

namespace lockstep {

/// A std::map with FlatMap's `find`, for tables that may grow large.
template <class Key, class Value>
class TreeMap : private std::map<Key, Value> {
    using Map = std::map<Key, Value>;

public:
    using Map::begin, Map::end, Map::size, Map::empty, Map::contains, Map::erase, Map::operator[];

    Value* find(const Key& key) {
        const auto it = Map::find(key);
        return it == end() ? nullptr : &it->second;
    }
    const Value* find(const Key& key) const {
        const auto it = Map::find(key);
        return it == end() ? nullptr : &it->second;
    }
};

}  // namespace lockstep
