#pragma once

#include "core/base/blob.hpp"
#include "core/base/codec.hpp"
#include "core/base/state_reader.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <vector>

namespace lockstep::lock {

/// A map that can be written out bit by bit, as it was at one moment, while it keeps changing.
/// Each access that could change an item first saves the item's bytes, unless it is written
/// already. So a reference to a value must not be kept across freeze() or write_frozen().
template <template <class, class> class Map, class Key, class Value>
class Freezable {
public:
    /// Must write at least one byte.
    using Encode = void (*)(Key, const Value&, Writer&);

    std::size_t size() const { return map_.size(); }
    bool empty() const { return size() == 0; }
    bool contains(Key key) const { return map_.contains(key); }
    const Value* find(Key key) const { return map_.find(key); }
    const Map<Key, Value>& items() const { return map_; }

    Value* find(Key key) { return changing(key).find(key); }
    Value& operator[](Key key) { return changing(key)[key]; }
    bool erase(Key key) { return changing(key).erase(key); }

    /// Chooses the moment. The previous one must be written completely.
    void freeze(Encode encode) {
        encode_ = encode;
        unwritten_ = size();
        from_ = Key();
    }
    /// Writes the next items in the order of their keys, each for one unit of `budget`. Returns
    /// true when all are written.
    bool write_frozen(Writer& out, std::size_t& budget) {
        for (; unwritten_ > 0 && budget > 0; --budget) write_next(out);
        if (unwritten_ > 0) return false;
        saved_.clear();
        upcoming_.clear();
        return true;
    }

    /// For a map that is about to be destroyed.
    Map<Key, Value>& remains() { return map_; }

private:
    friend StateReader;

    Map<Key, Value>& changing(Key key) {
        if (unwritten_ > 0) [[unlikely]]
            save(key);
        return map_;
    }
    [[gnu::noinline]] void save(Key key) {
        if (key < from_ || saved_.contains(key)) return;
        Writer bytes;
        write_if_present(key, bytes);
        saved_[key] = Blob::copy_of(bytes.bytes());
    }
    void write_if_present(Key key, Writer& out) {
        if (const Value* value = map_.find(key)) encode_(key, *value, out);
    }

    // A key of `upcoming_` that is not saved still has its frozen value. A key that the map has
    // gained since `upcoming_` was filled is saved.
    void write_next(Writer& out) {
        if (upcoming_.empty()) {
            upcoming_ = map_.some_keys_from(from_);
            std::ranges::reverse(upcoming_);
        }
        Key key;
        if (!saved_.empty() && (upcoming_.empty() || saved_.begin()->first <= upcoming_.back())) {
            const auto item = saved_.extract(saved_.begin());
            key = item.key();
            out.raw(item.mapped().bytes());
            if (!item.mapped().empty()) --unwritten_;
        } else {
            key = upcoming_.at(upcoming_.size() - 1);
            encode_(key, *map_.find(key), out);
            --unwritten_;
        }
        if (!upcoming_.empty() && upcoming_.back() == key) upcoming_.pop_back();
        from_ = key.next();
    }

    Map<Key, Value> map_;
    std::size_t unwritten_ = 0;  ///< of the frozen items
    Encode encode_ = nullptr;
    Key from_;                   ///< all lower keys are written
    std::map<Key, Blob> saved_;  ///< no bytes: the key was absent
    std::vector<Key> upcoming_;  ///< the next keys of the map, the lowest one last
};

/// Erases about `budget` items of a TreeMap or HashMap, and lowers `budget` by their number.
/// Returns true when the map is empty.
template <class Map>
bool erase_some(Map& map, std::size_t& budget) {
    while (map.size() > 0 && budget > 0) {
        const auto keys = map.some_keys_from({});
        for (const auto& key : keys) map.erase(key);
        budget -= std::min(budget, keys.size());
    }
    return map.size() == 0;
}

}  // namespace lockstep::lock
