#include "extras/history/server_events/event_reader.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <type_traits>
#include <unistd.h>
#include <utility>
#include <variant>

namespace lockstep::history {
namespace {

constexpr std::string_view end_of_event_line = " .";
constexpr std::uint64_t most_groups = 64;
/// 146 years. The properties add times and durations.
constexpr std::uint64_t most_nanoseconds = std::numeric_limits<std::int64_t>::max() / 2;

/// Takes the words of a line. After the first mistake, all numbers are zero.
class EventWords {
public:
    explicit EventWords(std::string_view line) : rest_(line) {}

    std::string_view word() {
        const std::string_view word = rest_.substr(0, rest_.find(' '));
        rest_.remove_prefix(std::min(word.size() + 1, rest_.size()));
        return word;
    }
    /// Reads `name=NUMBER`, or only the number if `name` is empty.
    std::uint64_t number(std::string_view name, std::uint64_t most = UINT64_MAX) {
        const std::string label = name.empty() ? "" : std::string(name) + "=";
        const std::string_view found = word();
        const std::string_view digits = found.substr(std::min(label.size(), found.size()));
        std::uint64_t value = 0;
        const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value);
        if (!found.starts_with(label) || error != std::errc() || end != digits.end())
            object(found, label + "NUMBER");
        else if (value > most)
            object(found, fmt::format("at most {}", most));
        return mistake_.empty() ? value : 0;
    }
    LocalTime time(std::string_view name) {
        return {static_cast<std::int64_t>(number(name, most_nanoseconds))};
    }
    template <class Field>
    void fill(std::string_view name, Field& field) {
        if constexpr (requires { field.value; })
            fill(name, field.value);
        else if constexpr (requires { field.ns; })
            field.ns = static_cast<std::int64_t>(number(name, most_nanoseconds));
        else if constexpr (std::is_enum_v<Field>)
            fill_enumerator(name, field);
        else
            field = static_cast<Field>(number(name, std::numeric_limits<Field>::max()));
    }
    void object(std::string_view found, std::string_view expected) {
        if (mistake_.empty())
            mistake_ = fmt::format("found '{}'; expected {}", found.substr(0, 40), expected);
    }
    /// Returns the first mistake, or an empty text.
    std::string finish() {
        if (rest_ != ".") object(rest_, "the end of the line");
        return mistake_;
    }

private:
    template <class Enum>
    void fill_enumerator(std::string_view name, Enum& field) {
        const std::uint64_t value = number(name, UINT8_MAX);
        field = static_cast<Enum>(value);
        if constexpr (requires { events::to_string(field); })
            if (events::to_string(field) == "?")
                object(std::to_string(value), fmt::format("a known {}", name));
    }

    std::string_view rest_;
    std::string mistake_;
};

template <std::size_t... kinds>
std::array<events::Event, sizeof...(kinds)> blank_events(std::index_sequence<kinds...> /*all*/) {
    std::array<events::Event, sizeof...(kinds)> blanks;
    (blanks[kinds].template emplace<kinds>(), ...);  // compiles faster than the constructors
    return blanks;
}

events::Event take_event(EventWords& words) {
    static const auto blanks = blank_events(std::make_index_sequence<events::event_kinds>());
    const std::string_view name = words.word();
    const std::size_t kind = events::kind_of(name);
    if (kind == events::event_kinds) {
        words.object(name, "the name of an event");
        return {};
    }
    events::Event event = blanks[kind];
    // `visit` passes references to the members of `event`, which is not constant.
    const auto fill = [&words]<class Field>(const char* field_name, const Field& field) {
        words.fill(field_name, const_cast<Field&>(field));
    };
    std::visit([&fill](const auto& fields) { fields.visit(fill); }, event);
    return event;
}

}  // namespace

bool has_server_events(const input::InputFile& file) {
    std::array<char, 32> bytes{};
    if (::pread(file.fd(), bytes.data(), bytes.size(), 0) <= 0) return false;
    const std::string_view text(bytes.data(), bytes.size());
    const std::size_t at = text.find(events::event_lines_magic);
    return at != std::string_view::npos && at == text.find_first_not_of("\r\n\ufeff");
}

Error EventReader::error_here(std::string message) const {
    return {std::move(message), name_, static_cast<int>(lines_.number())};
}

bool EventReader::refuse(std::string message) {
    error_ = error_here(std::move(message));
    return false;
}

bool EventReader::next() {
    bool after_cut = false;
    for (std::string_view line; !error_ && lines_.next(line);) {
        line = line.substr(0, line.find_last_not_of(' ') + 1);
        if (line.empty()) continue;
        const bool is_heading = line.starts_with(events::event_lines_magic);
        if (after_cut && !is_heading)
            return refuse("the line before is unfinished; expected the heading of a new life");
        after_cut = !line.ends_with(end_of_event_line);
        if (after_cut) continue;
        if (!is_heading) return read_event(line);
        if (!read_heading(line)) return false;
    }
    if (const auto& failure = lines_.failure()) return refuse(*failure);
    return false;
}

bool EventReader::read_heading(std::string_view line) {
    EventWords words(line);
    words.word();
    if (const std::string_view version = words.word();
        version != std::to_string(events::event_lines_version))
        words.object(version, fmt::format("version {}; use the lockstep that came with lockstepd",
                                          events::event_lines_version));
    events::Life life;
    words.fill("cluster", life.cluster);
    words.fill("member", life.member);
    life.began = words.time("life");
    life.groups = static_cast<std::uint32_t>(words.number("groups", most_groups));
    if (!life.member) words.object("member=0", "1 or more");
    if (std::string mistake = words.finish(); !mistake.empty()) return refuse(std::move(mistake));
    current_.life = life;
    return true;
}

bool EventReader::read_event(std::string_view line) {
    const events::Life& life = current_.life;
    if (!life.member) return refuse("found no heading; expected a file of lockstepd run --events");
    EventWords words(line);
    const LocalTime before = std::exchange(current_.at, words.time(""));
    const std::uint64_t member = words.number("");
    const LocalTime began = words.time("");
    words.fill("", current_.group);
    current_.event = take_event(words);
    if (std::string mistake = words.finish(); !mistake.empty()) return refuse(std::move(mistake));
    if (member != life.member.value || began != life.began || current_.group >= life.groups)
        return refuse(
            "member, life or group differ from the heading; give each server a file of its own");
    if (current_.at < before)
        return refuse("the time goes back; expected events from one boot of one machine");
    return true;
}

}  // namespace lockstep::history
