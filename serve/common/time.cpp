#include "serve/common/time.hpp"

#include "core/base/format.hpp"
#include "serve/common/failure.hpp"
#include "support/text/lengths.hpp"
#include "support/text/text.hpp"

#include <array>
#include <cstdlib>
#include <ctime>
#include <utility>

namespace lockstep::serve {

LocalTime boot_time() {
    timespec now{};
    // Without this clock, no lease is safe.
    if (clock_gettime(CLOCK_BOOTTIME, &now) != 0) std::abort();
    return LocalTime{seconds(now.tv_sec).ns + now.tv_nsec};
}

Result<Duration> parse_duration(std::string_view option, std::string_view text) {
    constexpr Duration year = seconds(std::int64_t{366} * 86'400);
    if (const auto length = text::read_length(text); length && length->ns >= 0 && *length <= year)
        return *length;
    return failure(fmt::format(
        "{} is \"{}\"; expected a duration with a unit and of at most a year, such as 500ms, 30s, "
        "5m or 1h",
        option, text::printable(text)));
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
