#include "serve/common/time.hpp"

#include "core/base/format.hpp"
#include "serve/common/failure.hpp"
#include "support/text/text.hpp"

#include <array>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <locale>
#include <sstream>
#include <utility>

namespace lockstep::serve {

LocalTime boot_time() {
    timespec now{};
    // Without this clock, no lease is safe.
    if (clock_gettime(CLOCK_BOOTTIME, &now) != 0) std::abort();
    return LocalTime{seconds(now.tv_sec).ns + now.tv_nsec};
}

Result<Duration> parse_duration(std::string_view option, std::string_view text) {
    constexpr std::array<std::pair<std::string_view, double>, 5> units = {
        {{"ms", 1e6}, {"s", 1e9}, {"m", 60e9}, {"min", 60e9}, {"h", 3600e9}}};
    constexpr double year = 366 * 24 * 3600e9;
    if (text == "0") return Duration{};
    // libc++ has no from_chars for fractions, and strtod follows the application's locale.
    const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789."));
    std::istringstream in{std::string(digits)};
    in.imbue(std::locale::classic());
    if (double number = 0; in >> number && in.eof()) {
        for (const auto& [name, ns] : units) {
            if (text.substr(digits.size()) == name && number * ns <= year)
                return Duration{std::llround(number * ns)};
        }
    }
    return failure(fmt::format(
        "{} is \"{}\"; expected a duration with a unit and of at most a year, such as 500ms, 30s, "
        "5m or 1h",
        option, harness::printable(text)));
}

std::string option_text(Duration duration) {
    constexpr std::array<std::pair<std::string_view, std::int64_t>, 3> units = {
        {{"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}}};
    const std::int64_t ms = duration.ns / million;
    for (const auto& [name, unit] : units)
        if (ms % unit == 0) return fmt::format("{}{}", ms / unit, name);
    return fmt::format("{}ms", ms);
}

}  // namespace lockstep::serve
