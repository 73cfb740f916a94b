#include "extras/advisor/command/lease_input.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/advice/search.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/model/failovers.hpp"
#include "extras/advisor/model/rate.hpp"
#include "harness/explore/explore_shard.hpp"
#include "harness/services.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <utility>
#include <vector>

namespace lockstep::advisor::command {
namespace {

/// Returns the renewal of `base`, in proportion to another lease.
lease::Choice scaled_renewal(const lease::Setting& base) {
    return base.system.empty() ? lease::parse_choice("--renew", "lease/3").value()
                               : scaled(base.renew_every, base);
}

/// Returns `base` with this lease, and with its other times in proportion.
Result<lease::Setting> scaled_setting(const lease::Setting& base, Duration lease) {
    lease::Choices choices{base,
                           {lease::Choice::Kind::Fixed, lease, lease, {}, {}},
                           scaled_renewal(base),
                           base.deadline.ns > 0 ? scaled(base.deadline, base) : lease::Choice{},
                           {}};
    choices.base.name.clear();
    // OpenShift's proportions stay as they are, although they leave no room for a release.
    choices.base.release_on_cancel = base.release_on_cancel && !base.accepts_slow_release;
    const auto settings = lease::settings_of(choices);
    if (!settings) return settings.error();
    lease::Setting setting = settings.value().front();
    setting.release_on_cancel = base.release_on_cancel;
    return setting;
}

/// Parses "15s/10s/2s": lease, deadline, renewal, or the lease alone. Other values come from
/// `base`.
Result<lease::Setting> parse_now(const std::string& text, const lease::Setting& base) {
    const Error no{
        fmt::format(
            "--now '{}': write a lease or lease/deadline/renewal, such as 15s or 15s/10s/2s",
            text::printable(text)),
        "", 0, 0};
    std::vector<Duration> lengths;
    std::string rest = text + "/";
    for (std::size_t at; (at = rest.find('/')) != std::string::npos; rest.erase(0, at + 1)) {
        const auto length = lease::parse_length("--now", rest.substr(0, at));
        if (!length) return no;
        lengths.push_back(length.value());
    }
    if (lengths.size() == 1) {
        auto setting = scaled_setting(base, lengths.front());
        if (setting) return setting;
        return Error{fmt::format("--now '{}': {}; write lease/deadline/renewal if your other times "
                                 "are not those of the preset",
                                 text::printable(text), setting.error().message),
                     "", 0, 0};
    }
    if (lengths.size() != 3) return no;
    lease::Setting setting = lease::with_times(base, lengths[0], lengths[1], lengths[2]);
    setting.name.clear();
    std::string why = lease::why_not(setting);
    if (why.empty()) return setting;
    if (base.system != lease::patroni.name && lease::why_refused(lease::patroni, setting).empty())
        why += "; for Patroni's ttl/retry_timeout/loop_wait, add --preset patroni";
    return Error{fmt::format("--now '{}': {}", text::printable(text), why), "", 0, 0};
}

/// Refuses an assumption of which the simulation would use only one half, or nothing.
Result<void> refuse_half_used(const std::string& option, const Source& source) {
    if (source.said.empty() || !looks_like_rate(source.said)) return {};
    const auto refused = [&](const char* why, const char* example) {
        return Error{fmt::format("{}: '{}' {}; write it like '{}'", option,
                                 text::printable(source.said), why, example),
                     "", 0, 0};
    };
    const bool has_rate = source.said.contains('/');
    if (option == "--rtt" || option == "--disk") {
        if (!has_rate) return {};
        return refused("has a rate, but the lengths apply to every request", "1ms..5ms");
    }
    // The length of a failover alone gives the figure "failover adds".
    if (!has_rate && option != "--failovers")
        return refused("does not say how often this happens", "2/month x 5s..90s");
    if (option == "--pauses" && source.per_day > 0 && !source.said.contains('x'))
        return refused("does not say how long a pause takes", "1/day x 2s..20s");
    return {};
}

/// Gives each rate of failovers that has no lengths those of a simulated cluster.
void simulate_lengths(Source& failovers, std::uint64_t seed) {
    for (Source& part : failovers.added) simulate_lengths(part, seed);
    if (failovers.per_day <= 0 || failovers.said.contains('x')) return;
    failovers.series = measure_failovers(seed, 100);
    failovers.series.observed = {std::llround(static_cast<double>(failovers.series.points.size()) /
                                              failovers.per_day * 86'400e9)};
    failovers.rate_assumed = true;
}

/// Without --preset, starts from the settings of the system that --emit names.
Result<lease::Setting> base_setting(const lease::command::LeaseArguments& arguments) {
    const std::string& name = arguments.preset.empty() ? arguments.emit : arguments.preset;
    const lease::Preset* known = lease::preset(name);
    if (known == nullptr && !name.empty())
        return Error{fmt::format("--preset: no preset is called '{}'", name), "", 0, 0};
    lease::Setting base = known != nullptr ? known->setting : lease::own_client_defaults();
    if (!arguments.release_on_cancel) return base;
    if (base.system != "kubernetes" || (!arguments.emit.empty() && arguments.emit != base.system))
        return Error{"--release-on-cancel is a setting of Kubernetes; add --preset kubernetes", "",
                     0, 0};
    if (!base.release_on_cancel) base.name.clear();
    base.release_on_cancel = true;
    return base;
}

/// Sets the renewal and the deadline, as far as the user has not.
void complete_choices(const lease::command::LeaseArguments& arguments, lease::Choices& choices) {
    using Kind = lease::Choice::Kind;
    const lease::Setting& base = choices.base;
    const bool searches = arguments.lease.empty();
    choices.keeps_renewal = true;
    if (!base.system.empty() && !lease::is_of_own_clients(base))
        choices.rarest_renewal = std::min(choices.rarest_renewal, base.renew_every);
    choices.round_lease = searches && choices.lease.is_range();
    if (choices.renew.kind == Kind::Unset) {
        // For a lease that differs from that of the preset, scale the other values in proportion.
        choices.renew = scaled_renewal(base);
        choices.round_renew = searches;
    }
    if (choices.deadline.kind == Kind::Unset) {
        if (base.deadline.ns > 0) choices.deadline = scaled(base.deadline, base);
        choices.round_deadline = searches;
    }
    if (choices.lease.kind != Kind::Unset && !searches) choices.base.name.clear();
    choices.points = arguments.points;
    choices.emit = arguments.emit;
}

/// Restricts `choices`, so that the advice keeps the safeguards of the user's current setting.
void keep_safety_of_now(const lease::Setting& now, lease::Choices& choices) {
    if (choices.slowest_answer.ns == 0)
        choices.least_room =
            std::max(choices.least_room, lease::room_for_answer(now, choices.drift));
    // Some client libraries have no renewal deadline. If the user's current setting has a deadline
    // anyway, the user's own code enforces it. So the advice needs a deadline too.
    if (choices.deadline.kind == lease::Choice::Kind::Unset && lease::has_own_deadline(now) &&
        !lease::is_of_own_clients(now) &&
        lease::can_overlap(lease::with_times(now, now.lease, {}, now.renew_every), choices.drift,
                           {}))
        choices.deadline = scaled(std::max(now.deadline, now.lease * 2 / 3), now);
}

Result<void> read_settings(const lease::command::LeaseArguments& arguments, lease::Choices& choices,
                           SweepPlan& plan) {
    auto base = base_setting(arguments);
    if (!base) return base.error();
    const auto in_this_world = [&plan](const lease::Setting& setting) {
        return plan.world.partitions.happens() ? lease::in_partitions(setting) : setting;
    };
    choices.base = in_this_world(base.value());
    if (!arguments.now.empty()) {
        auto now = parse_now(arguments.now, choices.base);
        if (!now) return now.error();
        plan.now = now.value();
        plan.now_is_scaled = !arguments.now.contains('/');
        if (!plan.now_is_scaled)
            choices.rarest_renewal = lease::typeable_renewal(plan.now->renew_every);
    }
    const std::pair<const std::string*, lease::Choice*> parsed[] = {
        {&arguments.renew, &choices.renew},
        {&arguments.deadline, &choices.deadline},
        {&arguments.lock_delay, &choices.lock_delay}};
    for (const auto& [text, choice] : parsed) {
        const char* option = text == &arguments.renew      ? "--renew"
                             : text == &arguments.deadline ? "--deadline"
                                                           : "--lock-delay";
        auto read = lease::parse_choice(option, *text);
        if (!read) return read.error();
        *choice = read.value();
        if (choice->is_range()) plan.axes.emplace_back(option + 2);
    }
    choices.slowest_answer = round_trips_of(plan.world).slowest;
    choices.least_room = lease::usual_room();
    choices.drift = plan.world.drift;
    if (plan.now) keep_safety_of_now(*plan.now, choices);
    // Beside two other ranges, the lease of a preset stays as it is.
    const bool has_own_lease = !arguments.preset.empty() && plan.axes.size() >= 2;
    const std::string lease =
        arguments.lease.empty() && !has_own_lease ? "2s..120s" : arguments.lease;
    auto read = lease::parse_choice("--lease", lease);
    if (!read) return read.error();
    choices.lease = read.value();
    using Kind = lease::Choice::Kind;
    if (choices.lease.kind != Kind::Fixed && !choices.lease.is_range() &&
        choices.lease.kind != Kind::Unset)
        return Error{fmt::format("--lease: '{}' refers to itself; write 15s or 2s..120s",
                                 text::printable(lease)),
                     "", 0, 0};
    if (choices.lease.is_range()) plan.axes.insert(plan.axes.begin(), "lease");
    plan.room_is_given =
        choices.deadline.kind == Kind::Less || (!arguments.deadline.empty() && plan.axes.empty());
    plan.is_list = !choices.lease.listed.empty();
    complete_choices(arguments, choices);
    plan.searched = arguments.lease.empty() && choices.lease.is_range() && plan.axes.size() <= 2;
    if (!arguments.without_defaults)
        for (const lease::Preset& known : lease::presets())
            if (known.is_default) plan.marked.push_back(in_this_world(known.setting));
    return {};
}

Result<void> add_searched(lease::Choices choices, const std::vector<lease::Want>& wants,
                          SweepPlan& plan) {
    const lease::Preset* emitted = lease::preset(choices.emit);
    if (emitted != nullptr && emitted->setting.system != choices.base.system) {
        choices.base =
            choices.base.requests_hang ? lease::in_partitions(emitted->setting) : emitted->setting;
        if (choices.round_renew) choices.renew = scaled_renewal(choices.base);
        if (choices.round_deadline) choices.deadline = {};
    }
    auto settings = searched_settings(choices, plan, wants);
    if (!settings) return settings.error();
    plan.settings = std::move(settings).value();
    if (!plan.settings.empty()) return {};
    // remove_unsafe_with_drift() explains why no lease is long enough for these renewals.
    if (const Duration renewal = choices.renew.low;
        lease::is_of_own_clients(choices.base) &&
        choices.renew.kind == lease::Choice::Kind::Fixed &&
        lease::overlaps_avoidably(lease::with_times(choices.base, renewal * 3, {}, renewal),
                                  choices.drift))
        return {};
    // The preset's own lease shows best what is wrong with the other options.
    if (!choices.base.system.empty() && !lease::is_of_own_clients(choices.base)) choices.lease = {};
    choices.points = std::max<std::size_t>(choices.points, 2);
    const auto plain = lease::settings_of(choices);
    if (!plain) return plain.error();
    return {};
}

/// Adds the settings that the user listed, and those that a search would find in their place.
Result<void> add_listed(const lease::command::LeaseArguments& arguments,
                        const lease::Choices& choices, const std::vector<lease::Want>& wants,
                        SweepPlan& plan) {
    auto settings = lease::settings_of(choices);
    if (!settings) return settings.error();
    lease::command::LeaseArguments without_list = arguments;
    without_list.lease.clear();
    SweepPlan search = plan;
    search.axes.clear();
    search.marked.clear();
    lease::Choices open;
    if (read_settings(without_list, open, search) && search.searched) {
        open.points = 0;
        if (add_searched(open, wants, search)) plan.unlisted = std::move(search.settings);
    }
    plan.settings = std::move(settings).value();
    return {};
}

bool states_crashes(const lease::command::LeaseArguments& arguments) {
    return arguments.crashes != lease::command::LeaseArguments().crashes ||
           std::ranges::contains(arguments.given, "--crashes");
}

/// Removes the settings whose chosen deadline is too late on the slow clock.
Result<void> remove_unsafe_with_drift(SweepPlan& plan) {
    for (auto* settings : {&plan.settings, &plan.unlisted})
        std::erase_if(*settings, [&plan](const lease::Setting& setting) {
            return !lease::has_fixed_deadline(setting) &&
                   lease::can_overlap(setting, plan.world.drift, {});
        });
    if (!plan.settings.empty()) return {};
    std::vector<std::string_view> causes;
    if (plan.world.drift.value > 0) causes.emplace_back("this --drift");
    if (round_trips_of(plan.world).slowest.ns > 0) causes.emplace_back("this --rtt");
    if (causes.empty()) causes.emplace_back("these times");
    return Error{
        fmt::format("no setting is possible: with {}, a cut-off holder can work beside the "
                    "next one; expected a longer lease, or a shorter --deadline or --renew",
                    joined(causes, " and ")),
        "", 0, 0};
}

/// Finds out which part of the sweep to simulate. Works like --shard of `explore`.
Result<void> read_shard(const lease::command::LeaseArguments& arguments, SweepPlan& plan) {
    const auto found = harness::find_shard(
        arguments.shard, [](const char* name) -> const char* { return std::getenv(name); });
    if (!found) return found.error();
    const auto& [shard, source] = found.value();
    if (!shard) return {};
    if (!source.empty())
        fmt::print(stderr, "lease: simulating part {}, from {}\n", to_string(*shard), source);
    plan.shard = shard->index - 1;
    plan.shards = shard->count;
    const std::uint64_t all = plan.settings.size() + plan.marked.size() + (plan.now ? 1 : 0);
    if (plan.shards > all)
        return Error{fmt::format("part {}: there are only {} settings; use at most that many parts",
                                 to_string(*shard), all),
                     "", 0, 0};
    return {};
}

}  // namespace

Result<void> read_lease_sources(const lease::command::LeaseArguments& arguments,
                                Conditions& world) {
    using logs::Measure;
    struct Wanted {
        const char* option;
        const std::string& text;
        Measure measure;
        Duration otherwise;
        Source& source;
    };
    const std::string deploys = arguments.deploys.empty() ? "2/day" : arguments.deploys;
    const Wanted all[] = {
        {"--pauses", arguments.pauses, Measure::Pause, {}, world.pauses},
        {"--rtt", arguments.rtt, Measure::RoundTrip, {}, world.round_trip},
        {"--disk", arguments.disk, Measure::DiskSync, {}, world.disk},
        {"--outages", arguments.outages, Measure::Outage, usual_outage, world.outages},
        {"--partitions", arguments.partitions, Measure::Outage, usual_outage, world.partitions},
        {"--failovers", arguments.failovers, Measure::Outage, usual_failover, world.failovers},
        {"--crashes", arguments.crashes, Measure::Outage, usual_outage, world.crashes},
        {"--deploys", deploys, Measure::Outage, usual_outage, world.deploys},
    };
    Source unanswered;
    for (const Wanted& wanted : all) {
        auto source =
            lease_source(wanted.option, wanted.text, wanted.measure, wanted.otherwise, arguments);
        if (!source) return source.error();
        wanted.source = std::move(source.value().source);
        for (const Source* part : parts_of(wanted.source))
            if (auto checked = refuse_half_used(wanted.option, *part); !checked) return checked;
        if (wanted.measure == Measure::RoundTrip) unanswered = std::move(source.value().unanswered);
    }
    if (auto done = add_unanswered(world, std::move(unanswered)); !done) return done;
    simulate_lengths(world.failovers, arguments.seed);
    return {};
}

Result<SweepPlan> lease_plan(const lease::command::LeaseArguments& arguments,
                             const std::vector<lease::Want>& wants) {
    Conditions world;
    if (const auto done = read_lease_sources(arguments, world); !done) return done.error();
    return lease_plan(arguments, wants, std::move(world));
}

Result<SweepPlan> lease_plan(const lease::command::LeaseArguments& arguments,
                             const std::vector<lease::Want>& wants, Conditions world) {
    SweepPlan plan;
    plan.world = std::move(world);
    const auto needs_failovers = [](const lease::Want& want) {
        return figure_of(*want.metric) == &Figures::failover_adds;
    };
    if (arguments.failovers.empty() && std::ranges::any_of(wants, needs_failovers)) {
        Source& failovers = plan.world.failovers;
        failovers.shortest = failovers.longest = usual_failover;
        failovers.said = sim::to_string(usual_failover);
    }
    for (const lease::Want& want : wants)
        if (figure_of(*want.metric) == &Figures::release_p50 ||
            figure_of(*want.metric) == &Figures::release_p99)
            plan.release_limit_s = std::max(plan.release_limit_s, want.at_most);
    const auto drift = cli::parse_drift("--drift", arguments.drift);
    if (!drift) return drift.error();
    plan.world.drift = drift.value();
    lease::Choices choices;
    if (const auto done = read_settings(arguments, choices, plan); !done) return done.error();
    plan.span = default_span(plan.world);
    if (!arguments.span.empty()) {
        const auto span = lease::parse_length("--span", arguments.span);
        if (!span) return span.error();
        plan.span = span.value();
    }
    if (!arguments.budget.empty()) {
        const auto budget = cli::parse_wall_time("--budget", arguments.budget);
        if (!budget) return budget.error();
        plan.budget = budget.value();
    }
    plan.seed = arguments.seed;
    plan.every_renewal = arguments.every_renewal;
    plan.spreads_excerpts = true;
    plan.may_shorten_span = arguments.span.empty();
    if (const auto done = plan.searched ? add_searched(choices, wants, plan)
                                        : add_listed(arguments, choices, wants, plan);
        !done)
        return done.error();
    plan.crashes_by_default = !states_crashes(arguments);
    plan.deploys_by_default = arguments.deploys.empty();
    if (const auto done = remove_unsafe_with_drift(plan); !done) return done.error();
    if (const auto done = read_shard(arguments, plan); !done) return done.error();
    plan.jobs = cli::jobs_of(arguments.jobs);
    return plan;
}

std::string lease_command(const lease::command::LeaseArguments& arguments) {
    static const lease::command::LeaseArguments otherwise;
    const std::pair<const char*, std::string lease::command::LeaseArguments::*> texts[] = {
        {"--pauses", &lease::command::LeaseArguments::pauses},
        {"--rtt", &lease::command::LeaseArguments::rtt},
        {"--disk", &lease::command::LeaseArguments::disk},
        {"--outages", &lease::command::LeaseArguments::outages},
        {"--partitions", &lease::command::LeaseArguments::partitions},
        {"--failovers", &lease::command::LeaseArguments::failovers},
        {"--crashes", &lease::command::LeaseArguments::crashes},
        {"--deploys", &lease::command::LeaseArguments::deploys},
        {"--format", &lease::command::LeaseArguments::format},
        {"--column", &lease::command::LeaseArguments::column},
        {"--unit", &lease::command::LeaseArguments::unit},
        {"--decimal", &lease::command::LeaseArguments::decimal},
        {"--dates", &lease::command::LeaseArguments::dates},
        {"--cumulative", &lease::command::LeaseArguments::cumulative},
        {"--pattern", &lease::command::LeaseArguments::pattern},
        {"--preset", &lease::command::LeaseArguments::preset},
        {"--emit", &lease::command::LeaseArguments::emit},
        {"--lease", &lease::command::LeaseArguments::lease},
        {"--renew", &lease::command::LeaseArguments::renew},
        {"--deadline", &lease::command::LeaseArguments::deadline},
        {"--lock-delay", &lease::command::LeaseArguments::lock_delay},
        {"--drift", &lease::command::LeaseArguments::drift},
        {"--span", &lease::command::LeaseArguments::span},
        {"--budget", &lease::command::LeaseArguments::budget},
        {"--now", &lease::command::LeaseArguments::now},
    };
    std::string text = harness::program_name() + " lease";
    for (const auto& [option, member] : texts)
        if (arguments.*member != otherwise.*member ||
            (member == &lease::command::LeaseArguments::crashes && states_crashes(arguments)))
            text += fmt::format(" {}{}", option, shell_words(arguments.*member));
    for (const std::string& condition : arguments.where)
        text += " --where" + shell_words(condition);
    if (arguments.points != otherwise.points) text += fmt::format(" --points {}", arguments.points);
    if (arguments.release_on_cancel) text += " --release-on-cancel";
    if (arguments.without_defaults) text += " --without-defaults";
    if (arguments.every_renewal) text += " --every-renewal";
    return text + fmt::format(" --seed {}", arguments.seed);
}

Result<Sweep> lease_from(const std::vector<std::string>& files, std::string& command) {
    std::vector<Sweep> parts;
    for (const std::string& file : files) {
        const auto text = cli::read_file("--from", file);
        if (!text) return text.error();
        auto sweep = read_sweep(file, text.value(), command);
        if (!sweep) return sweep.error();
        parts.push_back(std::move(sweep).value());
    }
    auto whole = merge(std::move(parts));
    if (!whole) return Error{"--from: " + whole.error().message, "", 0, 0};
    return whole;
}

}  // namespace lockstep::advisor::command
