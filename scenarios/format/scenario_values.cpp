#include "scenarios/format/scenario_values.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/base/strings.hpp"
#include "scenarios/format/fault_aliases.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/toml_hints.hpp"
#include "support/text/lengths.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace lockstep::scenario {
namespace {

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

/// Returns a number such as `12` or `1.5` times `unit`, exactly. Returns std::nullopt if the text
/// is not a number, or if the result is too large or not a whole number.
std::optional<std::int64_t> scaled(std::string_view digits, std::int64_t unit) {
    const std::size_t point = digits.find('.');
    const std::string_view whole = digits.substr(0, point);
    const std::string_view part = point == std::string_view::npos ? "" : digits.substr(point + 1);
    if (whole.empty() || (point != std::string_view::npos && part.empty())) return std::nullopt;
    if (!std::ranges::all_of(whole, is_digit) || !std::ranges::all_of(part, is_digit) ||
        whole.size() > 18 || part.size() > 9)
        return std::nullopt;
    __int128 value = 0;
    for (const char c : whole) value = value * 10 + (c - '0');
    value *= unit;
    __int128 step = unit;
    for (const char c : part) {
        if (step % 10 != 0 && c != '0') return std::nullopt;
        step /= 10;
        value += step * (c - '0');
    }
    if (value >= INT64_MAX) return std::nullopt;
    return static_cast<std::int64_t>(value);
}

/// Parses a number that is followed by one of the units.
template <std::size_t n>
std::optional<std::int64_t> measured(
    std::string_view text, const std::array<std::pair<std::string_view, std::int64_t>, n>& units) {
    const bool negative = text.starts_with('-');
    if (negative) text.remove_prefix(1);
    const std::size_t end = text.find_first_not_of("0123456789.");
    if (end == std::string_view::npos) return std::nullopt;
    for (const auto& [name, unit] : units) {
        if (text.substr(end) != name) continue;
        const auto value = scaled(text.substr(0, end), unit);
        return value && negative ? -*value : value;
    }
    return std::nullopt;
}

template <class E, std::size_t n>
Parsed parse_name(std::string_view text, const std::array<std::string_view, n>& names, E& to) {
    std::string allowed;
    for (std::size_t i = 0; i < n; ++i) {
        if (names[i] == text) {
            to = static_cast<E>(i);
            return {};
        }
        allowed += fmt::format("{}\"{}\"", i == 0 ? "" : i + 1 == n ? " or " : ", ", names[i]);
    }
    return std::unexpected(allowed);
}

constexpr std::array<std::string_view, 3> fencings{"fenced", "write_only", "none"};
constexpr std::array<std::string_view, 3> link_choices{"datagram", "ordered", "drawn"};
constexpr std::array<std::string_view, 3> switches{"off", "on", "drawn"};
constexpr std::array<std::string_view, 8> workloads{"counter",  "election",   "append", "cron",
                                                    "payments", "many_locks", "herd",   "drain"};
constexpr std::array<std::string_view, 5> mistakes{
    "none", "never-checks", "stops-when-disconnected", "reuses-state", "releases-early"};
constexpr std::array<std::string_view, 4> resources{"store", "endpoint", "row", "mailer"};
constexpr std::array<std::string_view, 2> budgets{"recoverable", "unlimited"};
constexpr std::array<std::string_view, 4> operation_kinds{"add", "remove", "replace", "transfer"};
constexpr std::array<std::string_view, 3> directions{"both", "out", "in"};
constexpr std::array<std::string_view, 2> clock_modes{"runs", "frozen"};

template <class E, std::size_t n>
std::string name_in(const std::array<std::string_view, n>& names, E v) {
    return std::string(names.at(static_cast<std::size_t>(v)));
}

}  // namespace

Parsed parse(std::string_view text, Duration& to) {
    const std::optional<Duration> length = text::read_length(text);
    if (!length)
        return std::unexpected(
            "a duration such as \"10s\", \"250ms\", \"1.5s\" (ns, us, ms, s, m, h)");
    to = *length;
    return {};
}

Parsed parse(std::string_view text, DurationRange& to) {
    const std::size_t dots = text.find("..");
    DurationRange range;
    const bool bad = !parse(text.substr(0, dots), range.min) || text.contains("...");
    range.max = range.min;
    if (bad || (dots != std::string_view::npos && !parse(text.substr(dots + 2), range.max)))
        return std::unexpected(
            "a duration such as \"10s\" or a range such as \"2s..5s\" (ns, us, ms, s, m, h)");
    to = range;
    return {};
}

Parsed parse(std::string_view text, Ppm& to) {
    constexpr std::array<std::pair<std::string_view, std::int64_t>, 2> units{
        {{"%", 10'000}, {"ppm", 1}}};
    const auto ppm = measured(text, units);
    if (!ppm)
        return std::unexpected(
            "a percentage such as \"1%\" or \"0.02%\" (at most four decimals), or \"200ppm\"");
    to = {*ppm};
    return {};
}

Parsed parse(std::string_view text, std::uint64_t& to) {
    if (text.empty() || !std::ranges::all_of(text, is_digit))
        return std::unexpected("a whole number, not negative");
    // A number that is too large to store is above every limit. `check` refuses it with a better
    // message (see as_written).
    const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), to);
    if (failed == std::errc::result_out_of_range) to = UINT64_MAX;
    return {};
}

Parsed parse(std::string_view text, std::uint32_t& to) {
    std::uint64_t value = 0;
    if (auto parsed = parse(text, value); !parsed) return parsed;
    to = static_cast<std::uint32_t>(std::min<std::uint64_t>(value, UINT32_MAX));
    return {};
}

Parsed parse(std::string_view text, CountRange& to) {
    const std::size_t dots = text.find("..");
    CountRange range;
    const bool bad = !parse(text.substr(0, dots), range.min);
    range.max = range.min;
    if (bad || (dots != std::string_view::npos && !parse(text.substr(dots + 2), range.max)))
        return std::unexpected("a whole number such as 100 or a range such as \"5..1000\"");
    to = range;
    return {};
}

std::string as_written(std::string message, std::string_view text) {
    for (const auto most : {std::uint64_t{UINT32_MAX}, std::uint64_t{UINT64_MAX}}) {
        const std::string found = fmt::format("found {};", most);
        if (message.starts_with(found))
            return message.replace(0, found.size(), fmt::format("found {};", text));
    }
    return message;
}

Parsed parse(std::string_view text, bool& to) {
    if (text != "true" && text != "false") return std::unexpected("true or false");
    to = text == "true";
    return {};
}

Parsed parse(std::string_view text, Fencing& to) {
    return parse_name(text, fencings, to);
}
Parsed parse(std::string_view text, LinkChoice& to) {
    return parse_name(text, link_choices, to);
}
Parsed parse(std::string_view text, Switch& to) {
    return parse_name(text, switches, to);
}
Parsed parse(std::string_view text, WorkloadKind& to) {
    return parse_name(text, workloads, to);
}
Parsed parse(std::string_view text, Mistake& to) {
    return parse_name(text, mistakes, to);
}
Parsed parse(std::string_view text, ResourceKind& to) {
    return parse_name(text, resources, to);
}
Parsed parse(std::string_view text, Budget& to) {
    return parse_name(text, budgets, to);
}
Parsed parse(std::string_view text, OperationKind& to) {
    return parse_name(text, operation_kinds, to);
}
Parsed parse(std::string_view text, sim::Direction& to) {
    return parse_name(text, directions, to);
}
Parsed parse(std::string_view text, sim::ClockMode& to) {
    return parse_name(text, clock_modes, to);
}

Parsed parse(std::string_view text, sim::FaultKind& to) {
    for (const FaultAlias& alias : fault_aliases)
        if (text == alias.name) text = sim::to_string(alias.kind);
    std::array<std::string_view, sim::fault_kinds> names;
    for (std::size_t i = 0; i < names.size(); ++i)
        names[i] = sim::to_string(static_cast<sim::FaultKind>(i));
    Parsed parsed = parse_name(text, names, to);
    if (parsed) return parsed;
    if (const auto hint = fault_meant_by(text))
        return std::unexpected("Lockstep's names of faults: " + *hint);
    return parsed;
}

std::string text_of(Duration d) {
    return d == Duration::max() ? "forever" : sim::to_string(d);
}

std::string text_of(const DurationRange& r) {
    return r.min == r.max ? text_of(r.min) : text_of(r.min) + ".." + text_of(r.max);
}

std::string text_of(const CountRange& r) {
    return r.min == r.max ? fmt::format("{}", r.min) : fmt::format("{}..{}", r.min, r.max);
}

std::string text_of(Ppm p) {
    const std::int64_t size = p.value < 0 ? -p.value : p.value;
    std::string text =
        fmt::format("{}{}.{:04}", p.value < 0 ? "-" : "", size / 10'000, size % 10'000);
    while (text.back() == '0') text.pop_back();
    if (text.back() == '.') text.pop_back();
    return text + "%";
}

std::string text_of(Fencing v) {
    return name_in(fencings, v);
}
std::string text_of(LinkChoice v) {
    return name_in(link_choices, v);
}
std::string text_of(Switch v) {
    return name_in(switches, v);
}
std::string text_of(WorkloadKind v) {
    return name_in(workloads, v);
}
std::string text_of(Mistake v) {
    return name_in(mistakes, v);
}
std::string text_of(ResourceKind v) {
    return name_in(resources, v);
}
std::string text_of(Budget v) {
    return name_in(budgets, v);
}
std::string text_of(OperationKind v) {
    return name_in(operation_kinds, v);
}
std::string text_of(sim::Direction v) {
    return name_in(directions, v);
}
std::string text_of(sim::ClockMode v) {
    return name_in(clock_modes, v);
}

sim::Aim aim_of(std::string_view name) {
    if (name == "trigger") return {sim::Aim::By::Trigger, ""};
    if (name.contains(',')) return {sim::Aim::By::Several, joined(split(name), ",")};
    if (name.starts_with("zone-") || std::ranges::contains(group_names, name))
        return {sim::Aim::By::Group, std::string(name)};
    const auto is = [name](const char* other) { return name == other; };
    const bool role = std::ranges::any_of(role_names, is) || std::ranges::any_of(drawn_aims, is);
    return {role ? sim::Aim::By::Role : sim::Aim::By::Process, std::string(name)};
}

std::vector<std::string> split(std::string_view list) {
    std::vector<std::string> parts;
    for (std::string_view part : words_in(list, ",")) {
        while (part.starts_with(' ')) part.remove_prefix(1);
        while (part.ends_with(' ')) part.remove_suffix(1);
        if (!part.empty()) parts.emplace_back(part);
    }
    return parts;
}

}  // namespace lockstep::scenario
