#pragma once

#include "core/events/event.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::world {

/// Turns the events of another commit into ours. Matches kinds and fields by their names.
class BaseEvents {
public:
    /// `shapes` is what base_calls::shapes_of() returns in the other commit.
    explicit BaseEvents(const std::string& shapes);

    /// `kind` and `memory` are the other commit's. Fields that it lacks are zero. Returns
    /// std::nullopt for a kind that we no longer have.
    std::optional<events::Event> read(std::size_t kind, std::string_view memory) const;
    /// Our fields that stay zero, as "event.field", and the kinds that are dropped.
    const std::vector<std::string>& gaps() const { return gaps_; }

private:
    struct Copy {
        std::size_t from, to, size;
    };
    struct Kind {
        std::size_t ours;  ///< events::event_kinds if there is none
        std::vector<Copy> copies{};
    };

    std::vector<Kind> kinds_;
    std::vector<std::string> gaps_;
};

/// For the base that script/gate has linked into this program. There must be one.
const BaseEvents& base_events();

}  // namespace lockstep::world
