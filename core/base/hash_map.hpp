#pragma once

#include "core/base/flat_map.hpp"
#include "core/base/spare_node.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

namespace lockstep {

/// A map for numbers that are hashes already. In a large tree, each such key would miss the cache
/// on many levels. A hash table's order depends on the library, so this class has no iterators.
///
/// The highest byte of a key chooses one of several tables. So neither growing nor sorting ever
/// handles all keys at once. Values keep their addresses.
template <class Key, class Value>
class HashMap {
public:
    std::size_t size() const { return size_; }
    bool contains(const Key& key) const { return find(key) != nullptr; }

    /// Returns the value of the key. Inserts a default value if the key is absent.
    Value& operator[](const Key& key) {
        Part* const known = find_part(key);
        Part& part = known != nullptr ? *known : parts_[part_of(key)];
        if (const auto it = part.find(key); it != part.end()) return it->second;
        ++size_;
        // Each other key in a bucket costs a cache miss.
        if (part.size() >= 64 && part.size() * 3 > part.bucket_count())
            part.rehash(part.size() * 6);
        if (spare_.node.empty()) return part.try_emplace(key).first->second;
        spare_.node.key() = key;
        return part.insert(part.end(), std::move(spare_.node))->second;
    }
    bool erase(const Key& key) {
        Part* part = find_part(key);
        if (part == nullptr) return false;
        const auto it = part->find(key);
        if (it == part->end()) return false;
        spare_.node = part->extract(it);
        spare_.node.mapped() = Value();
        --size_;
        if (part->empty() && parts_.size() > 1) parts_.erase(part_of(key));
        return true;
    }

    Value* find(const Key& key) {
        Part* part = find_part(key);
        if (part == nullptr) return nullptr;
        const auto it = part->find(key);
        return it == part->end() ? nullptr : &it->second;
    }
    const Value* find(const Key& key) const { return const_cast<HashMap*>(this)->find(key); }

    /// Calls visitor(Key, const Value&) in the order of the keys, which it sorts first.
    template <class Visitor>
    void for_each(const Visitor& visitor) const {
        using Item = std::pair<Key, const Value*>;
        std::vector<Item> items;
        for (const auto& [byte, part] : parts_) {
            items.clear();
            for (const auto& [key, value] : part) items.emplace_back(key, &value);
            std::ranges::sort(items, {}, &Item::first);
            for (const auto& [key, value] : items) visitor(key, *value);
        }
    }

    /// The lowest keys from `first` on, in their order. Empty only if there is no such key.
    std::vector<Key> some_keys_from(const Key& first) const {
        std::vector<Key> keys;
        for (auto it = parts_.begin(); it != parts_.end() && keys.empty(); ++it) {
            if (it->first < part_of(first)) continue;
            for (const auto& [key, value] : it->second)
                if (!(key < first)) keys.push_back(key);
        }
        std::ranges::sort(keys);
        return keys;
    }

private:
    static auto number_of(const Key& key) {
        if constexpr (requires { key.value; })
            return key.value;
        else
            return key;
    }
    static std::uint8_t part_of(const Key& key) {
        return static_cast<std::uint8_t>(number_of(key) >> (8 * (sizeof(number_of(key)) - 1)));
    }
    struct Number {
        std::size_t operator()(const Key& key) const noexcept { return number_of(key); }
    };
    using Part = std::unordered_map<Key, Value, Number>;
    static_assert(std::is_nothrow_move_constructible_v<Part>, "a copy would move the values");

    Part* find_part(const Key& key) {
        const std::uint8_t byte = part_of(key);
        if (byte < parts_.size() && parts_.begin()[byte].first == byte)
            return &parts_.begin()[byte].second;
        return parts_.find(byte);
    }

    FlatMap<std::uint8_t, Part> parts_;
    std::size_t size_ = 0;
    SpareNode<Part> spare_;
};

}  // namespace lockstep
