#pragma once

#include "core/base/format.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace lockstep::node {

/// The members of a JSON object. Accepts any bytes. Remembers the first number that is missing or
/// wrong.
class JsonMembers {
public:
    explicit JsonMembers(std::string_view text)
        : json_(nlohmann::json::parse(text, nullptr, false)) {}

    std::string text(const char* name) const {
        const auto found = json_.find(name);
        return found != json_.end() && found->is_string() ? found->get<std::string>() : "";
    }

    bool is_true(const char* name) const {
        const auto found = json_.find(name);
        return found != json_.end() && found->is_boolean() && found->get<bool>();
    }

    std::uint64_t number(const char* name, std::uint64_t lowest, std::uint64_t highest) {
        const auto found = json_.find(name);
        if (found != json_.end() && found->is_number_unsigned()) {
            const auto value = found->get<std::uint64_t>();
            if (value >= lowest && value <= highest) return value;
        }
        if (problem_.empty())
            problem_ = fmt::format("has no valid \"{}\"; expected a whole number from {} to {}",
                                   name, lowest, highest);
        return lowest;
    }

    const std::string& problem() const { return problem_; }

private:
    nlohmann::json json_;
    std::string problem_;
};

}  // namespace lockstep::node
