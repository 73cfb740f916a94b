#pragma once

#include "core/raft/types.hpp"
#include "core/wire/messages.hpp"
#include "tests/small_worlds/fingerprint_map.hpp"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::test::small_worlds {

/// Processes count from 0, and their addresses from 1.
inline NodeId address_of(int process) {
    return NodeId(process + 1);
}
inline int process_at(NodeId address) {
    return static_cast<int>(address.value) - 1;
}

/// What can happen to a process besides a message. inputs.cpp has the words for each.
enum class Action : std::uint8_t {
    Sync,
    Crash,
    Campaign,
    Heartbeat,
    Propose,
    Compact,
    Tick,
    TickWhilePaused,
    Wake,
    Open,
    Acquire,
    AcquireBriefly,
    Release,
    Close,
};
inline constexpr int action_count = static_cast<int>(Action::Close) + 1;

/// Asks a replica to confirm that it leads. A confirmation must cover the log up to `must_cover`.
struct Read {
    /// For a leader that already has a successor, and so must not confirm at all.
    static constexpr std::uint64_t impossible = UINT64_MAX;
    std::uint64_t must_cover;
};

struct Input {
    int from;  ///< equals `to`, unless this is a message
    int to;
    std::variant<Action, Read, raft::Message, wire::Request, wire::Reply, wire::ResourceRequest,
                 wire::ResourceReply>
        content;

    bool is_message() const { return from != to; }
    bool is(Action action) const {
        return std::holds_alternative<Action>(content) && std::get<Action>(content) == action;
    }
};

using InputId = std::uint16_t;

/// Numbers the inputs of a world, so that its states are small. Equal inputs get the same number.
class Inputs {
public:
    /// Takes the name of each process.
    explicit Inputs(std::vector<std::string> names);

    static InputId id_of(int process, Action action) {
        return static_cast<InputId>(process * action_count + static_cast<int>(action));
    }
    InputId id_of(Input input);
    /// The reference is valid until the next input gets a number.
    const Input& operator[](InputId id) const { return inputs_[id]; }

    const std::string& name_of(int process) const { return names_[process]; }
    std::string describe(InputId id) const;

private:
    std::vector<std::string> names_;
    std::vector<Input> inputs_;
    FingerprintMap ids_;
};

}  // namespace lockstep::test::small_worlds
