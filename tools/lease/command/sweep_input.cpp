#include "tools/lease/command/sweep_input.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/frequency.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

namespace lockstep::lease::command {
namespace {

Result<void> refuse_options_of_logs(const LeaseArguments& arguments, bool has_frequencies) {
    constexpr std::array<std::string_view, 14> own{
        "--vary", "--budget", "scenario", "--lease", "--renew", "--points", "--seeds",
        "--set",  "--jobs",   "--json",   "--csv",   "--html",  "--plots",  "--verbose"};
    constexpr std::array<std::string_view, 3> of_a_month{"--want", "--loss-cost", "--seed"};
    using Advice = std::pair<std::string_view, std::string_view>;
    constexpr std::array<Advice, 8> instead{{{"--deadline", "--set lease.margin=1s"},
                                             {"--lock-delay", "--set lease.lock_delay=15s"},
                                             {"--preset", "--set service=NAME"},
                                             {"--rtt", "--set network.delay=1ms..5ms"},
                                             {"--disk", "--set disk.sync=1ms..5ms"},
                                             {"--job", "--set workload.hold=1s..5s"},
                                             {"--seed", "--seeds N"},
                                             {"--span", "--seeds N"}}};
    for (const std::string& option : arguments.given) {
        if (std::ranges::contains(own, option)) continue;
        if (has_frequencies && std::ranges::contains(of_a_month, option)) continue;
        if (option == "--want" || option == "--loss-cost")
            return cli::error_of(fmt::format(
                "{} needs to know how often the faults happen; give each fault a frequency, such "
                "as frequency = \"4/day\"",
                option));
        const auto* advice = std::ranges::find(instead, option, &Advice::first);
        return cli::error_of(fmt::format(
            "{} belongs to the advice from logs, but a scenario has its own faults and settings; "
            "{}",
            option,
            advice != instead.end()
                ? fmt::format("with a scenario, type {}", advice->second)
                : fmt::format("leave out {}, or leave out {}", option, arguments.scenario)));
    }
    return {};
}

Result<SweepAxes> axes_of_sweep(const LeaseArguments& arguments) {
    const auto leases =
        parse_choice("--lease", arguments.lease.empty() ? usual_leases : arguments.lease);
    if (!leases) return leases.error();
    if (!leases.value().is_range() && leases.value().kind != Choice::Kind::Fixed)
        return cli::error_of(fmt::format("--lease: found '{}'; expected 15s, 5s,10s,30s or 2s..60s",
                                         arguments.lease));
    const bool never_renews = arguments.renew == "never";
    const auto renewals = parse_choice("--renew", never_renews ? "" : arguments.renew);
    if (!renewals) return renewals.error();
    SweepAxes axes{leases.value(), renewals.value(), never_renews};
    if (has_typed(arguments, "--points")) axes.points = arguments.points;
    return axes;
}

/// Loads the scenario and applies the --set options. The options may be invalid with the scenario's
/// own lease. In that case, uses the shortest lease of the sweep with which they are valid.
Result<scenario::Scenario> load_for_sweep(const LeaseArguments& arguments, const SweepAxes& axes) {
    std::vector<std::string> sets = arguments.sets;
    std::erase_if(sets, [&](const auto& set) { return is_replaced_by_renew(arguments, set); });
    const auto load = [&] {
        return cli::load_scenario(arguments.scenario, {{}, sets, {}, arguments.sets_from});
    };
    auto own = load();
    if (own || sets.empty()) return own;
    Error at_last_lease = own.error();
    sets.emplace_back();
    for (const Duration lease : axes.leases()) {
        sets.back() = RowSetting{lease}.sets().front();
        auto other = load();
        if (other) return other;
        at_last_lease = other.error();
    }
    // If changing the lease did not change the error, the lease is not the cause. In that case,
    // report the original error.
    const std::string& message = at_last_lease.message;
    if (own.error().message.ends_with(message.substr(message.rfind(':') + 1))) return own;
    return at_last_lease;
}

Result<scenario::Scenario> scenario_of_sweep(const LeaseArguments& arguments,
                                             const SweepAxes& axes) {
    auto loaded = load_for_sweep(arguments, axes);
    std::error_code code;
    if (!loaded && !arguments.scenario.ends_with(".toml") &&
        std::filesystem::is_regular_file(arguments.scenario, code))
        return cli::error_of(fmt::format(
            "{0} is no scenario; to read it as a log, type --pauses {0}", arguments.scenario));
    if (!loaded) return loaded;
    if (const auto done =
            refuse_options_of_logs(arguments, scenario::has_frequencies(loaded.value()));
        !done)
        return done.error();
    return loaded;
}

using Sets = std::vector<std::string>;

/// Returns KEY=A and KEY=B for KEY=A,B. `keys` collects the keys.
Result<Sets> values_of(const LeaseArguments& arguments, const std::string& vary,
                       std::set<std::string>& keys) {
    const auto refused = [&](const char* why) {
        return cli::error_of(fmt::format("--vary {}: {}", text::printable(vary), why));
    };
    const std::size_t equals = std::min(vary.find('='), vary.size());
    const std::string key = vary.substr(0, equals);
    Sets values = scenario::split(vary.substr(std::min(equals + 1, vary.size())));
    if (key.empty() || values.size() < 2 ||
        std::set(std::from_range, values).size() < values.size())
        return refused("expected a key and different values, such as lease.margin=50ms,2s");
    if (key == "lease.ttl") return refused("name the leases with --lease");
    if (is_replaced_by_renew(arguments, vary)) return refused("leave out this option, or --renew");
    if (!keys.insert(key).second)
        return refused("an earlier --vary has this key; join their values");
    for (std::string& value : values) value.insert(0, key + "=");
    return values;
}

Result<std::vector<Sets>> combinations_of(const LeaseArguments& arguments) {
    constexpr std::size_t most = 64;
    std::vector<Sets> all(1);
    std::set<std::string> keys;
    for (const std::string& vary : arguments.vary) {
        const auto values = values_of(arguments, vary, keys);
        if (!values) return values.error();
        if (all.size() * values.value().size() > most)
            return cli::error_of(
                fmt::format("--vary: expected at most {} combinations of values", most));
        for (const Sets& earlier : std::exchange(all, {}))
            for (const std::string& value : values.value())
                all.emplace_back(earlier).push_back(value);
    }
    return all;
}

Result<Variant> variant_of(const LeaseArguments& arguments, const Sets& sets,
                           const std::string& renew) {
    LeaseArguments own = arguments;
    own.renew = renew;
    const auto axes = axes_of_sweep(own);
    if (!axes) return axes.error();
    own.sets.append_range(sets);
    auto loaded = scenario_of_sweep(own, axes.value());
    if (!loaded) {
        Error error = loaded.error();
        for (const std::string& set : sets)
            if (const std::size_t at = error.message.find("--set " + set.substr(0, set.find('=')));
                at != std::string::npos)
                error.message.replace(at, std::string_view("--set").size(), "--vary");
        return error;
    }
    Sets names = sets;
    if (renew != arguments.renew) names.push_back("a renewal every " + renew);
    return Variant{sets, text::printable(joined(names)), std::move(loaded).value(), axes.value()};
}

}  // namespace

bool has_typed(const LeaseArguments& arguments, std::string_view option) {
    return std::ranges::contains(arguments.given, option);
}

bool is_replaced_by_renew(const LeaseArguments& arguments, const std::string& set) {
    return !arguments.renew.empty() && set.starts_with("lease.renew_every=");
}

Result<std::vector<Variant>> variants_of(const LeaseArguments& arguments) {
    const auto combinations = combinations_of(arguments);
    if (!combinations) return combinations.error();
    // A list of times is an axis of one variant. Shares such as lease/3,lease/6 are not.
    const Sets renewals = arguments.renew.contains("lease") ? scenario::split(arguments.renew)
                                                            : Sets{arguments.renew};
    std::vector<Variant> variants;
    for (const Sets& sets : combinations.value())
        for (const std::string& renew : renewals) {
            auto variant = variant_of(arguments, sets, renew);
            if (!variant) return variant.error();
            variants.push_back(std::move(variant).value());
        }
    return variants;
}

Result<lease::month::MonthQuestion> question_of(const LeaseArguments& arguments) {
    lease::month::MonthQuestion question{.seed = arguments.seed};
    for (const std::string& text : arguments.wants) {
        auto want = parse_want(text);
        if (!want) return want.error();
        question.wants.push_back(std::move(want).value());
    }
    std::optional<double> stated;
    if (!arguments.loss_cost.empty()) {
        const auto cost = parse_length("--loss-cost", arguments.loss_cost);
        if (!cost) return cost.error();
        stated = in_seconds(cost.value());
    }
    question.loss_cost_s = loss_cost_of(stated, question.wants);
    return question;
}

}  // namespace lockstep::lease::command
