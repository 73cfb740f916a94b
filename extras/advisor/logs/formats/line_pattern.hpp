#pragma once

#include "core/base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::logs {

/// A user's regular expression, in the syntax of Perl. Lines of any length are safe to search: the
/// search does not use the stack, and its work is limited for each line and for all together.
class LinePattern {
public:
    static Result<LinePattern> compile(const std::string& text);
    LinePattern(LinePattern&&) noexcept;
    LinePattern& operator=(LinePattern&&) noexcept;
    ~LinePattern();

    enum class Outcome : std::uint8_t { None, Match, TooMuchWork };
    Outcome search(std::string_view line);
    /// After a match: the text of a group, as a part of the searched line. Groups count from 1.
    std::optional<std::string_view> group(std::size_t number) const;
    /// The name of each group, by its number. Empty for a group without a name, and for number 0.
    std::vector<std::string> names() const;

private:
    struct State;
    explicit LinePattern(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace lockstep::logs
