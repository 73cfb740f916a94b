#include "serve/ctl/lease.hpp"

#include <charconv>
#include <cstdint>
#include <memory>
#include <system_error>

namespace lockstep::ctl {
namespace {

std::optional<Duration> milliseconds_after(std::string_view word, std::string_view text) {
    const std::size_t place = text.find(word);
    if (place == std::string_view::npos) return std::nullopt;
    const std::string_view rest = text.substr(place + word.size());
    std::uint32_t count = 0;
    if (std::from_chars(std::to_address(rest.begin()), std::to_address(rest.end()), count).ec !=
        std::errc{})
        return std::nullopt;
    return milliseconds(count);
}

}  // namespace

std::optional<LeaseLimits> lease_limits_in(std::string_view reason) {
    const std::optional<Duration> shortest = milliseconds_after(" from ", reason);
    const std::optional<Duration> longest = milliseconds_after(" to ", reason);
    const bool about_length =
        reason.starts_with("leaseDurationMs") || reason.starts_with("atLeastMs");
    if (!about_length || !shortest || !longest) return std::nullopt;
    return LeaseLimits{*shortest, *longest};
}

}  // namespace lockstep::ctl
