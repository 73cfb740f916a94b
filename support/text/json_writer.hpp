#pragma once

#include "support/text/lists.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace lockstep::text {

/// Returns the text in double quotes and with escapes. A byte that is not UTF-8 becomes
/// the text `\xe9`, as in printable().
std::string quoted(std::string_view text);

/// Returns a JSON array. `to_json` returns the JSON of one item.
template <class Items, class ToJson>
std::string array_of(const Items& items, ToJson to_json) {
    return "[" + joined(mapped(items, to_json), ",") + "]";
}

/// Builds one JSON object. The members keep the order in which they are added.
/// nlohmann::ordered_json would slow the first build by 1.7 s for each unit that lacks it, and
/// needs three times as long for a line of a history.
class JsonObject {
public:
    JsonObject& text(std::string_view name, std::string_view value) {
        return raw(name, quoted(value));
    }
    JsonObject& number(std::string_view name, std::uint64_t value) {
        return raw(name, std::to_string(value));
    }
    JsonObject& number(std::string_view name, std::int64_t value) {
        return raw(name, std::to_string(value));
    }
    /// Adds a member whose value is JSON already.
    JsonObject& raw(std::string_view name, std::string_view value) {
        if (!body_.empty()) body_ += ',';
        body_ += quoted(name);
        body_ += ':';
        body_ += value;
        return *this;
    }
    /// Adds the members of the other object.
    JsonObject& members(const JsonObject& other) {
        if (!body_.empty() && !other.body_.empty()) body_ += ',';
        body_ += other.body_;
        return *this;
    }
    std::string str() const { return "{" + body_ + "}"; }

private:
    std::string body_;
};

}  // namespace lockstep::text
