#pragma once

#include "core/lock/table.hpp"
#include "core/node/effects.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

namespace lockstep::node {

/// The calls that wait for something in this member's table of one group. An entry costs nothing
/// for the calls that it does not concern.
class Watches {
public:
    bool empty() const { return topics_.empty(); }
    std::size_t size() const { return topics_.size(); }
    void await_entry(CallId call, LogIndex index, const lock::Table& table);
    void await_new_holder(CallId call, const Blob& name, const lock::Table& table);
    void remove(CallId call);
    /// Unless empty(), call this after each step of the server. It removes and returns the calls
    /// whose wait may be over.
    std::vector<CallId> take_due(std::span<const events::Event> events, const lock::Table& table);

private:
    /// No event names the locks of a session that ends. So a held lock is filed under its session.
    enum class By : std::uint8_t { Index, Session, NameHash };
    using Topic = std::tuple<By, std::uint64_t, LockId>;

    void add(CallId call, Topic topic, const lock::Table& table);

    std::map<CallId, Topic> topics_;
    std::set<std::pair<Topic, CallId>> calls_;
    LogIndex applied_;
};

}  // namespace lockstep::node
