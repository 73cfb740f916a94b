#pragma once

#include "extras/models/kv/messages.hpp"

/// What the members of a group tell each other (group.hpp).
namespace lockstep::kv {

/// Changes from the primary, or its whole table.
struct Replicate {
    static constexpr const char* name = "kv-replicate";
    std::uint64_t epoch = 0;
    std::uint64_t stream = 0;  ///< changes during one life of one primary
    std::uint64_t first = 0;   ///< the number of the first change in the stream
    /// `changes` are all records of the table, and contain the stream before `first`.
    bool whole = false;
    std::vector<Change> changes;
    static void visit(auto&& self, auto&& field) {
        field("epoch", self.epoch);
        field("stream", self.stream);
        field("first", self.first);
        field("whole", self.whole);
        field("changes", self.changes);
    }
};

/// Sent every so often, and to confirm or request changes. Spreads the news about a new primary.
struct Beat {
    static constexpr const char* name = "kv-beat";
    std::uint64_t epoch = 0;  ///< grows with each new primary
    sim::ProcessId primary;
    std::uint64_t stream = 0;
    std::uint64_t has = 0;  ///< number of changes of this stream that the sender has
    bool lacks = false;     ///< a replica asks for the whole table
    static void visit(auto&& self, auto&& field) {
        field("epoch", self.epoch);
        field("primary", self.primary);
        field("stream", self.stream);
        field("has", self.has);
        field("lacks", self.lacks);
    }
};

/// A member that has not heard from the primary asks the others to agree.
struct Vote {
    static constexpr const char* name = "kv-vote";
    std::uint64_t epoch = 0;  ///< the epoch that would begin
    bool agrees = false;      ///< true in the answer of a member that agrees
    static void visit(auto&& self, auto&& field) {
        field("epoch", self.epoch);
        field("agrees", self.agrees);
    }
};

}  // namespace lockstep::kv

namespace lockstep::sim {

template <>
struct PayloadTraits<kv::Replicate> : world::PlainPayload<kv::Replicate, world::StoreFamily + 4> {};
template <>
struct PayloadTraits<kv::Beat> : world::PlainPayload<kv::Beat, world::StoreFamily + 5> {};
template <>
struct PayloadTraits<kv::Vote> : world::PlainPayload<kv::Vote, world::StoreFamily + 6> {};

}  // namespace lockstep::sim
