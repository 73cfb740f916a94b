#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace lockstep::second_judge {

using Nanoseconds = std::int64_t;
/// A shard and a number. Each shard numbers its sessions by itself.
using SessionId = std::pair<std::uint64_t, std::uint64_t>;

/// One line of JSON. The lines are flat, and only the text of a note has commas or escapes.
class Event {
public:
    explicit Event(std::string_view line)
        : line_(line), name(text("event")), process(text("process")) {}

    /// Returns "" if the event lacks the field.
    std::string_view text(std::string_view key) const {
        const std::size_t found = line_.find('"' + std::string(key) + "\":");
        if (found == std::string_view::npos) return {};
        const std::string_view rest = line_.substr(found + key.size() + 3);
        return rest.starts_with('"') ? rest.substr(1, rest.find('"', 1) - 1)
                                     : rest.substr(0, rest.find_first_of(",}"));
    }
    /// Returns 0 if the event lacks the field.
    std::uint64_t number(std::string_view key) const {
        const std::string_view digits = text(key);
        std::uint64_t value = 0;
        std::from_chars(digits.data(), digits.data() + digits.size(), value);
        return value;
    }
    SessionId in_shard(std::string_view key) const { return {number("group"), number(key)}; }
    SessionId session() const { return in_shard("session"); }
    bool is_one_of(std::initializer_list<std::string_view> names) const {
        return std::ranges::contains(names, name);
    }

private:
    std::string_view line_;

public:
    const std::string_view name;
    const std::string process;
};

/// Rude clients and the probe are no workers.
inline bool is_worker(const std::string& process) {
    return process.starts_with("worker-");
}

/// The key of `deadline-passed` is a session, or with this bit a lock and 40 bits of a token.
inline constexpr std::uint64_t key_of_grant = std::uint64_t{1} << 63;
inline constexpr std::uint64_t token_in_key = (std::uint64_t{1} << 40) - 1;

}  // namespace lockstep::second_judge
