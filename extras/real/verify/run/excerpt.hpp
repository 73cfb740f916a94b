#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// Makes long requests and replies fit into a line.
namespace lockstep::real::verify {

/// Shortens the UUIDs and hashes in some texts to eight digits, and keeps different ones apart.
class ShortIds {
public:
    /// Call it with all texts before the first applied_to().
    void add(std::string_view text);
    std::string applied_to(std::string_view text) const;

private:
    /// For each short form: the ID that it stands for, or an empty text if several have that form.
    std::map<std::string, std::string> ids_;
};

/// Chooses parts of a text: first its beginning, then what differs from similar texts, then its end
/// and what surrounds those parts. It does not cut numbers.
class Excerpt {
public:
    /// The text must outlive this. Those of the `others` that are not similar have no effect.
    explicit Excerpt(std::string_view text, const std::vector<std::string_view>& others = {});

    /// Prefers the first occurrence of this word, next after what differs.
    void stress(std::string_view word);
    /// Returns at most so many bytes, with "..." for each part that is left out.
    std::string within(std::size_t most) const;

private:
    std::string_view text_;
    std::vector<std::string_view> pieces_;  ///< each is a word with the signs that follow it
    std::vector<std::size_t> preferred_;    ///< places in `pieces_`, the most telling one first
};

/// Returns the quoted words and the long numbers of a text.
std::set<std::string_view> values_in(std::string_view text);

/// Shortens a text that stands alone.
std::string excerpt_of(std::string_view text, std::size_t most);

}  // namespace lockstep::real::verify
