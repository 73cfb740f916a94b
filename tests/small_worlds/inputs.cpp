#include "tests/small_worlds/inputs.hpp"

#include "core/base/overloaded.hpp"
#include "core/raft/codec.hpp"
#include "core/wire/codec.hpp"
#include "properties/audit/audit_violation.hpp"
#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/fingerprint.hpp"

#include <array>
#include <limits>
#include <utility>

namespace lockstep::test::small_worlds {
namespace {

constexpr std::array action_words{"finishes a write to its disk",
                                  "crashes and restarts",
                                  "times out and campaigns",
                                  "is due to send heartbeats",
                                  "proposes a command",
                                  "takes a snapshot",
                                  "sees a tick pass",
                                  "sleeps through a tick",
                                  "looks at its timers",
                                  "opens a session",
                                  "asks for the lock",
                                  "asks for the lock, and will wait for one tick",
                                  "releases the lock",
                                  "closes its session"};
static_assert(action_words.size() == action_count);

}  // namespace

Inputs::Inputs(std::vector<std::string> names) : names_(std::move(names)) {
    for (int process = 0; process < std::ssize(names_); ++process)
        for (int action = 0; action < action_count; ++action)
            inputs_.push_back({process, process, static_cast<Action>(action)});
}

InputId Inputs::id_of(Input input) {
    std::uint32_t& id = ids_[StateReader().fingerprint(input)];
    if (id == 0) {
        SMALL_WORLD_DEMAND("search-finishes", inputs_.size() <= std::numeric_limits<InputId>::max(),
                           "the search is unfinished after {} different messages", inputs_.size());
        id = inputs_.size();
        inputs_.push_back(std::move(input));
    }
    return static_cast<InputId>(id);
}

std::string Inputs::describe(InputId id) const {
    const Input& input = inputs_[id];
    const Overloaded words{
        [](Action action) -> std::string { return action_words[static_cast<int>(action)]; },
        [](Read) -> std::string { return "is asked to confirm that it leads"; },
        [&](const auto& message) {
            return fmt::format("receives from {}: {}", name_of(input.from), to_string(message));
        }};
    return name_of(input.to) + " " + std::visit(words, input.content);
}

}  // namespace lockstep::test::small_worlds
