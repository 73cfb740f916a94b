#include "extras/advisor/model/rate.hpp"

#include "core/base/format.hpp"
#include "support/input/words.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/targets.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>

namespace lockstep::advisor {
namespace {

bool is_word(std::string_view text) {
    return !text.empty() && std::ranges::all_of(text, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    });
}

/// Parses "30s" or "5s..90s".
bool parse_lengths(std::string_view option, std::string_view text, Source& source) {
    const std::size_t dots = text.find("..");
    const auto low = lease::parse_length(option, text.substr(0, dots));
    if (!low || text.contains("...")) return false;
    source.shortest = source.longest = low.value();
    if (dots == std::string_view::npos) return true;
    const auto high = lease::parse_length(option, text.substr(dots + 2));
    if (!high || high.value() < source.shortest) return false;
    source.longest = high.value();
    return true;
}

}  // namespace

Result<Source> parse_rate(std::string_view option, std::string_view text, Duration otherwise) {
    const Error no{
        fmt::format(
            "{}: '{}' is not a rate with a length; write 2/month x 5s..90s, 1/week x 30s or 2/day",
            option, text::printable(text)),
        "", 0, 0};
    Source source;
    source.shortest = source.longest = otherwise;
    const std::size_t slash = text.find('/');
    if (slash == std::string_view::npos)
        return parse_lengths(option, input::trimmed(text), source) ? Result<Source>(source) : no;
    const std::size_t times = text.find('x', slash);
    const auto rate = lease::times_a_day(input::trimmed(text.substr(0, times)));
    const std::string_view period =
        input::trimmed(text.substr(slash + 1, times - std::min(times, slash + 1)));
    if (lease::seconds_of(period) == 0 && is_word(period))
        return Error{
            fmt::format(
                "{}: '{}' is not a period; write hour, day, week, month or year, as in 4/year",
                option, period),
            "", 0, 0};
    if (!rate) return no;
    source.per_day = *rate;
    if (times == std::string_view::npos) return source;
    return parse_lengths(option, input::trimmed(text.substr(times + 1)), source)
               ? Result<Source>(source)
               : no;
}

std::optional<Source> assumed_source(const Input& input) {
    if (input.measured) return std::nullopt;
    auto source = parse_rate(
        "", input.said, input.kind() == Input::Kind::Failovers ? usual_failover : usual_outage);
    return source ? std::optional(std::move(source).value()) : std::nullopt;
}

bool looks_like_rate(std::string_view text) {
    const std::string_view number = input::trimmed(text);
    std::size_t digits = 0;
    while (digits < number.size() &&
           ((number[digits] >= '0' && number[digits] <= '9') || number[digits] == '.'))
        ++digits;
    if (digits == 0) return false;
    const std::string_view rest = number.substr(digits);
    std::error_code unreadable;
    const bool is_file = std::filesystem::exists(number, unreadable);
    if (rest.starts_with("/"))
        return (!is_file && is_word(rest.substr(1, rest.find(' ') - 1))) ||
               lease::seconds_of(rest.substr(1, rest.find_first_of(" x") - 1)) > 0;
    return !is_file && lease::parse_length("", number.substr(0, number.find(".."))).has_value();
}

}  // namespace lockstep::advisor
