#pragma once

#include "core/base/assert.hpp"
#include "core/base/time.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The settings of your own service. Scenarios set them in [service_settings]. On the command line,
/// use `--set service_settings.NAME=VALUE`.
namespace lockstep::world {

/// A setting as text, to check it and to list it.
struct SettingFace {
    std::string name;
    std::string by_default;
    std::string meaning;
    /// If the text is invalid, returns what was expected. Otherwise returns std::nullopt.
    std::function<std::optional<std::string>(std::string_view text)> objection;
    std::vector<std::string> choices = {};  ///< empty unless the value is one of several names
};

template <class T>
concept SettingValue =
    std::same_as<T, bool> || std::same_as<T, std::uint64_t> || std::same_as<T, Duration>;

/// The highest value of a setting that names none.
template <SettingValue T>
constexpr T highest() {
    if constexpr (std::same_as<T, Duration>)
        return Duration::max();
    else
        return std::numeric_limits<T>::max();
}

/// A setting of a service: a switch (`true`), a number (`5`) or a time span (`"1500ms"`). Define it
/// once, at namespace scope. Its text is checked before anything runs, so reading it cannot fail.
template <SettingValue T>
struct Setting {
    const char* name;
    T by_default;
    const char* meaning;
    T least = T{};
    T most = highest<T>();

    /// Returns the value from the scenario, or the default.
    T in(const scenario::Resolved& settings) const {
        T value = by_default;
        for (const auto& [key, text] : settings.service_settings)
            if (key == name) {
                const auto parsed = scenario::parse(text, value);
                LOCKSTEP_ASSERT(parsed.has_value(), "{} = {}: expected {}", key, text,
                                parsed.error());
            }
        return value;
    }
    operator SettingFace() const {  // NOLINT(google-explicit-constructor)
        return {name, text_of(by_default), meaning,
                [least = least, most = most](std::string_view text) -> std::optional<std::string> {
                    T value{};
                    if (auto parsed = scenario::parse(text, value); !parsed) return parsed.error();
                    if (value >= least && value <= most) return std::nullopt;
                    return most == highest<T>() ? text_of(least) + " or more"
                                                : text_of(least) + " to " + text_of(most);
                }};
    }

private:
    static std::string text_of(bool v) { return v ? "true" : "false"; }
    static std::string text_of(std::uint64_t v) { return std::to_string(v); }
    static std::string text_of(Duration v) { return sim::to_string(v); }
};

/// A setting that is one of several names. `E` is an enumeration whose values are 0, 1, ... in the
/// order of the names.
template <class E, std::size_t n>
struct Choice {
    const char* name;
    E by_default;
    const char* meaning;
    std::array<const char*, n> names;

    E in(const scenario::Resolved& settings) const {
        for (const auto& [key, text] : settings.service_settings)
            if (key == name)
                for (std::size_t i = 0; i < n; ++i)
                    if (names[i] == text) return static_cast<E>(i);
        return by_default;
    }
    operator SettingFace() const {  // NOLINT(google-explicit-constructor)
        return {name,
                names[static_cast<std::size_t>(by_default)],
                meaning,
                [names = names](std::string_view text) -> std::optional<std::string> {
                    std::string all;
                    for (const char* known : names) {
                        if (known == text) return std::nullopt;
                        all += (all.empty() ? "one of " : ", ") + std::string(known);
                    }
                    return all;
                },
                {names.begin(), names.end()}};
    }
};

/// An error in the settings of a scenario: a name that the service does not know, or a value that
/// it cannot read. `key` is the name of the setting.
struct SettingObjection {
    std::string key;
    std::string message;
};
std::optional<SettingObjection> check_settings(
    const std::vector<std::pair<std::string, std::string>>& given,
    const std::vector<SettingFace>& known);

}  // namespace lockstep::world
