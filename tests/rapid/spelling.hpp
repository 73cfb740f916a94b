#pragma once

#include "tests/rapid/luck.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace lockstep::test::node_readers {

/// Writes the fields of one HTTP call into its body, its query or both. It draws values at their
/// limits, and gives the call at most one flaw.
class Spelling {
public:
    explicit Spelling(Luck& draws) : luck(draws) {}

    /// True if the caller must now add a flaw, whose refusal has these words and this status.
    bool spoils(std::string words, int status = 400);
    /// Decides at random whether the call has the next optional field. If true, write it next.
    bool optional() { return optional_ = luck.below(2) == 0; }
    template <class T>
    T one_of(std::initializer_list<T> choices) {
        return *(choices.begin() + luck.below(choices.size()));
    }

    // These two write a field, and return its value.
    std::string text(std::string_view name, std::size_t shortest, std::size_t longest);
    std::uint64_t number(std::string_view name, std::uint64_t least, std::uint64_t most);
    /// Draws a text without writing it.
    std::string value(std::string_view name, std::size_t shortest, std::size_t longest);
    void put(std::string_view name, const std::string& value);
    std::string escaped(std::string_view text, bool in_query);

    // Call these two once, after all fields.
    std::string query();
    std::string body();
    /// The words that the refusal must contain. Empty if the call is valid.
    const std::string& flaw() const { return flaw_; }
    int status() const { return status_; }

    Luck& luck;

private:
    bool leaves_out(std::string_view name);
    void in_body(std::string_view name, std::string_view json);
    void in_query(std::string_view name, std::string_view value);

    std::string members_;
    std::string query_;
    std::string flaw_;
    int status_ = 0;
    bool optional_ = false;
};

}  // namespace lockstep::test::node_readers
