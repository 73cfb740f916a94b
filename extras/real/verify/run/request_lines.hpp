#pragma once

#include "extras/real/verify/run/excerpt.hpp"
#include "extras/real/verify/run/request.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// With the time and the name, a line of a story has at most 110 columns.
inline constexpr std::size_t longest_story_line = 87;

/// Formats requests for a failure report. Long requests and replies are shortened. The shortened
/// text keeps the words that differ from nearby requests for the same key or table.
class RequestLines {
public:
    /// The requests are in the story's order, and must outlive this. The values that several
    /// `essential` writes have, such as the ID of a job, are also shown where other requests have
    /// them.
    RequestLines(const std::vector<const Request*>& requests,
                 const std::vector<const Request*>& essential);

    /// An important request may take two lines. What a script has changed takes a further one.
    std::string text_of(const Request& request, bool is_important) const;

private:
    /// The different texts about the same data, in their order and with short IDs.
    struct Family {
        std::vector<std::string> texts;
        std::map<std::string_view, std::size_t> places;  ///< by the whole text
    };

    Excerpt excerpt(const Request& request, const std::string& part) const;

    std::map<std::string, Family> families_;
    std::vector<std::string_view> links_;  ///< those values
};

}  // namespace lockstep::real::verify
