#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::real {

/// Finds given values in a text, also after a program has quoted or escaped them.
class SecretValues {
public:
    struct Match {
        std::size_t begin = 0;
        std::size_t end = 0;
        std::string_view label;  ///< what a report shows in place of these bytes
    };

    /// Ignores a value of fewer than 12 characters, which may well be an ordinary word.
    /// Returns false then.
    bool add(const std::string& value, const std::string& label);
    /// The matches may overlap. If the text `is_cut`, it may end in the middle of a value.
    std::vector<Match> find_in(std::string_view text, bool is_cut) const;
    const std::set<std::string>& labels() const { return labels_; }

private:
    /// Programs' output arrives in lines. A short line of a value counts only where it would
    /// stand: the last one at the start of the text, and the others at its end.
    enum class Place : std::uint8_t { Anywhere, AtStart, AtEnd };
    struct Needle {
        std::string text;
        std::string label;
        Place place = Place::Anywhere;

        auto operator<=>(const Needle&) const = default;
    };

    void add_spellings(const std::string& value, const std::string& label, Place place);
    static void find(const Needle& needle, std::string_view text, bool is_cut,
                     std::vector<Match>& matches);

    std::set<Needle> exact_;
    std::set<Needle> unescaped_;
    std::set<std::string> labels_;
};

/// NAME=VALUE in a command of the shell.
struct Assignment {
    std::string name;
    std::string value;
    std::string typed;  ///< the value with its quotes and backslashes
};

/// Leaves out values that the shell computes, such as that of URL=$HOST/jobs.
std::vector<Assignment> assignments_in(std::string_view commands);

}  // namespace lockstep::real
