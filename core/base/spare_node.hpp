#pragma once

namespace lockstep {

/// The node that a map has erased last, with a default value. It saves the next insertion an
/// allocation. Copies of the map do not share it.
template <class Map>
struct SpareNode {
    SpareNode() = default;
    SpareNode(const SpareNode& /*other*/) noexcept {}
    SpareNode& operator=(const SpareNode& /*other*/) noexcept { return *this; }
    ~SpareNode() = default;

    typename Map::node_type node;
};

}  // namespace lockstep
