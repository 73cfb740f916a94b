#include "tools/lease/settings/targets.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/frequency.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/input/words.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/decimal.hpp"
#include "tools/lease/settings/setting.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::lease {
namespace {

constexpr Metric survived_outage{"outage survived", "s"};
constexpr Metric survived_pause{"pause survived", "s"};

/// Tables and the manual have other names for some figures than JSON and Metric::name.
struct ShortName {
    std::string_view in_tables;
    std::string_view name;
    bool is_suggested = false;  ///< by the error for an unknown figure
};
constexpr ShortName short_names[] = {{"interruptions", "losses"},
                                     {"no holder", "without holder"},
                                     {"stopped working", "stood down", true},
                                     {"graceful", "release takeover", true},
                                     {"crash", "crash takeover"},
                                     {"release", "release takeover"}};

/// Leaves one space between words, and turns hyphens into spaces.
std::string squeezed(std::string_view text) {
    std::string out;
    for (const char c : input::trimmed(text))
        if (c != ' ' || (!out.empty() && out.back() != ' ')) out += c == '-' ? ' ' : c;
    return out;
}

/// A worst case has no upper limit, so it cannot be a target.
bool is_worst_case(const Metric& metric) {
    return metric.name.ends_with(" worst");
}

std::string names() {
    std::string all;
    for (const Metric& metric : metrics()) {
        std::string name(metric.name);
        for (const ShortName& known : short_names)
            if (known.is_suggested && name.starts_with(known.name))
                name.replace(0, known.name.size(), known.in_tables);
        if (!is_worst_case(metric)) all += name + ", ";
    }
    return all + "pause survived, outage survived; interruptions means losses";
}

Error refused(std::string_view text, const std::string& why) {
    return {fmt::format("--want '{}': {}", text::printable(text), why), "", 0, 0};
}

/// Returns the bound in the unit of the figure, or std::nullopt if the text has another unit.
std::optional<double> bound_of(std::string_view text, const Metric& metric) {
    text = input::trimmed(text);
    std::string_view rest = text;
    const auto number = take_decimal(rest);
    if (!number) return std::nullopt;
    rest = input::trimmed(rest);
    if (metric.unit == "a month") {
        if (!rest.starts_with('/')) return std::nullopt;
        const double period = seconds_of(rest.substr(1));
        return period > 0 ? std::optional(*number * month_s / period) : std::nullopt;
    }
    if (metric.unit == "share") {
        std::string tight(text);
        std::erase(tight, ' ');
        Ppm share;
        if (!scenario::parse(tight, share)) return std::nullopt;
        return static_cast<double>(share.value) / 1e6;
    }
    if (metric.unit == "a second") return rest.empty() ? number : std::nullopt;
    const std::size_t slash = rest.find('/');
    const std::string_view span =
        text.substr(0, text.size() - rest.size() + std::min(slash, rest.size()));
    const auto length = parse_length("--want", span);
    if (!length) return std::nullopt;
    const double in_seconds = static_cast<double>(length.value().ns) / 1e9;
    if (metric.unit == "s") return slash == rest.npos ? std::optional(in_seconds) : std::nullopt;
    if (slash == rest.npos) return std::nullopt;
    const double period = seconds_of(rest.substr(slash + 1));
    return period > 0 ? std::optional(in_seconds * year_s / period) : std::nullopt;
}

std::string_view example_of(const Metric& metric) {
    if (metric.unit == "a month") return "1/month";
    if (metric.unit == "share") return "0.1%";
    if (metric.unit == "a second") return "500";
    return metric.unit == "s" ? "20s" : "10s/year";
}

}  // namespace

std::optional<double> times_a_day(std::string_view frequency) {
    return scenario::frequency_of(frequency).transform([](const scenario::Frequency& one) {
        return static_cast<double>(one.billionths) / 1e9 *
               (86'400 / static_cast<double>(one.in_seconds));
    });
}

double seconds_of(std::string_view period) {
    return static_cast<double>(scenario::seconds_of_period(period));
}

const std::vector<Metric>& metrics() {
    static const std::vector<Metric> all{
        {"losses", "a month", true},     {"stood down", "a month", true},
        {"taken over", "a month", true}, {"refused writes", "a month", true},
        {"double belief", "s a year"},   {"crash takeover mean", "s"},
        {"crash takeover p50", "s"},     {"crash takeover p99", "s"},
        {"crash takeover worst", "s"},   {"release takeover p50", "s"},
        {"release takeover p99", "s"},   {"release takeover worst", "s"},
        {"without holder", "share"},     {"renewals", "a second"},
        {"failover adds", "s"},
    };
    return all;
}

namespace {

/// Expands the short names that tables use because they have less room.
std::string full_name(std::string name) {
    if (name == "expiries" || name == "expired") return "losses";
    for (const ShortName& known : short_names) {
        const bool already = name.starts_with(known.name);
        if (!already && name.starts_with(known.in_tables))
            return std::string(known.name) + name.substr(known.in_tables.size());
    }
    return name;
}

/// `sign` is the position of the '<' or '>'.
Result<Want> parse_survival(std::string_view text, std::size_t sign, const Metric& survived) {
    std::string_view bound = text.substr(sign + 1);
    const bool or_equal = bound.starts_with('=');
    if (or_equal) bound.remove_prefix(1);
    const double length = bound_of(bound, survived).value_or(0);
    if (text[sign] != '>' || length <= 0)
        return refused(text,
                       fmt::format("expected a least length; write '{} > 60s'", survived.name));
    return Want{std::string(input::trimmed(text)), &survived, unbounded, "", length, or_equal};
}

Duration longest_wanted(const std::vector<Want>& wants, const Metric& survived) {
    double longest = 0;
    for (const Want& want : wants)
        if (want.metric == &survived) longest = std::max(longest, want.at_least);
    return {std::llround(longest * 1e9)};
}

}  // namespace

Duration outage_to_survive(const std::vector<Want>& wants) {
    return longest_wanted(wants, survived_outage);
}

Duration pause_to_survive(const std::vector<Want>& wants) {
    return longest_wanted(wants, survived_pause);
}

bool limits_losses(const std::vector<Want>& wants) {
    return std::ranges::any_of(wants, [](const Want& want) {
        return want.metric->name == "losses" || want.metric->name == "stood down";
    });
}

double loss_cost_of(std::optional<double> stated, const std::vector<Want>& wants) {
    return stated.value_or(limits_losses(wants) ? 0 : default_loss_cost_s);
}

Result<Want> parse_want(std::string_view text) {
    if (const std::size_t sign = text.find_first_of("<>"); sign < text.size()) {
        const std::string name = squeezed(text.substr(0, sign));
        if (name == "outage survived" || name == "outages survived")
            return parse_survival(text, sign, survived_outage);
        if (name == "pause survived" || name == "pauses survived")
            return parse_survival(text, sign, survived_pause);
    }
    const std::size_t less = text.find('<');
    if (less == std::string_view::npos)
        return refused(text,
                       "found no '<'; write 'losses < 1/month', 'crash takeover p99 < 20s' or "
                       "'outage survived > 60s'");
    const std::string name = full_name(squeezed(text.substr(0, less)));
    const auto metric = std::ranges::find(metrics(), name, &Metric::name);
    if (metric == metrics().end())
        return refused(text, fmt::format("no figure is called '{}'; expected one of {}",
                                         text::printable(name), names()));
    if (is_worst_case(*metric))
        return refused(text, fmt::format("the worst case has no upper limit; use '{} p99' instead",
                                         name.substr(0, name.size() - 6)));
    std::string_view bound = text.substr(less + 1);
    if (bound.starts_with('=')) bound.remove_prefix(1);
    const auto value = bound_of(bound, *metric);
    if (value && *value <= 0)
        return refused(
            text,
            "expected a limit above 0, because no log can prove that something never happens");
    if (!value)
        return refused(text, fmt::format("'{}' is not a limit for {}; write '{} < {}'",
                                         text::printable(input::trimmed(bound)), metric->name,
                                         metric->name, example_of(*metric)));
    Want want{std::string(input::trimmed(text)), &*metric, *value, ""};
    if (const std::size_t slash = bound.rfind('/'); slash != std::string_view::npos)
        want.period = input::trimmed(bound.substr(slash + 1));
    return want;
}

}  // namespace lockstep::lease
