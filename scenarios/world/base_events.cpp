#include "scenarios/world/base_events.hpp"

#include "core/base/format.hpp"
#include "scenarios/world/base_calls.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <sstream>
#include <variant>

namespace lockstep::world {
namespace {

struct EventShape {
    struct Field {
        std::string name;
        std::size_t offset = 0;
        std::size_t size = 0;
    };
    std::string name;
    std::vector<Field> fields;

    const Field* find(const std::string& field) const {
        const auto found = std::ranges::find(fields, field, &Field::name);
        return found == fields.end() ? nullptr : &*found;
    }
};

std::vector<EventShape> read_shapes(const std::string& text) {
    std::vector<EventShape> shapes;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        words >> shapes.emplace_back().name;
        for (EventShape::Field field; words >> field.name >> field.offset >> field.size;)
            shapes.back().fields.push_back(field);
    }
    return shapes;
}

/// Gives `event` this kind, with zeros in its fields, and returns their memory.
template <class... Kinds>
char* reset_event(std::variant<Kinds...>& event, std::size_t kind) {
    using Event = std::variant<Kinds...>;
    static constexpr std::array<char* (*)(Event&), sizeof...(Kinds)> reset{
        [](Event& to) { return reinterpret_cast<char*>(&to.template emplace<Kinds>()); }...};
    return reset.at(kind)(event);
}

}  // namespace

BaseEvents::BaseEvents(const std::string& shapes) {
    const std::vector<EventShape> own = read_shapes(base_calls::shapes_of(events::Event()));
    for (const EventShape& theirs : read_shapes(shapes)) {
        Kind& kind = kinds_.emplace_back(Kind{events::kind_of(theirs.name)});
        if (kind.ours == events::event_kinds) {
            gaps_.push_back(theirs.name);
            continue;
        }
        const EventShape& ours = own[kind.ours];
        for (const EventShape::Field& field : ours.fields) {
            const EventShape::Field* from = theirs.find(field.name);
            // A field that was only renamed has kept its place and its size.
            for (const EventShape::Field& other : theirs.fields)
                if (from == nullptr && ours.find(other.name) == nullptr &&
                    other.offset == field.offset && other.size == field.size)
                    from = &other;
            if (from == nullptr)
                gaps_.push_back(fmt::format("{}.{}", ours.name, field.name));
            else  // the low bytes come first, so a number keeps its value in a wider field
                kind.copies.push_back(
                    {from->offset, field.offset, std::min(from->size, field.size)});
        }
    }
}

std::optional<events::Event> BaseEvents::read(std::size_t kind, std::string_view memory) const {
    const Kind& known = kinds_.at(kind);
    if (known.ours == events::event_kinds) return std::nullopt;
    events::Event event;
    char* const to = reset_event(event, known.ours);
    for (const Copy& copy : known.copies)
        std::memcpy(to + copy.to, memory.data() + copy.from, copy.size);
    return event;
}

const BaseEvents& base_events() {
    static const BaseEvents events(lockstep_base_events());
    return events;
}

}  // namespace lockstep::world
