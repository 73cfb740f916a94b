#include "tools/lease/settings/setting.hpp"

#include "core/base/format.hpp"
#include "support/text/lengths.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/decimal.hpp"
#include "tools/lease/settings/emit.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace lockstep::lease {
namespace {

constexpr Duration longest_length = seconds(400'000'000);

Error refused(std::string_view option, std::string_view text, std::string_view allowed) {
    return {fmt::format("{}: '{}' is not a {}", option, text::printable(text), allowed), "", 0, 0};
}

Duration rounded(double ns) {
    const double place = std::pow(10, std::floor(std::log10(ns)) - 2);
    return {std::llround(std::round(ns / place) * place)};
}

/// Returns the roundest length that differs from this one by less than the factor `room`.
Duration roundest_near(Duration length, double room) {
    for (const std::int64_t ms : {86'400'000, 21'600'000, 3'600'000, 1'800'000, 600'000, 300'000,
                                  60'000, 30'000, 10'000, 5'000, 1'000, 500, 100, 50, 10, 5, 1}) {
        const Duration step = milliseconds(ms);
        const Duration near = step * ((length + step / 2).ns / step.ns);
        const double ratio = static_cast<double>(near.ns) / static_cast<double>(length.ns);
        if (ratio < room && ratio * room > 1) return near;
    }
    return length;
}

std::vector<Preset> make_presets() {
    const auto usual = [](const systems::System& system) {
        return defaults_of(system, system.granted(system.lease));
    };
    // library-go, pkg/config/leaderelection/leaderelection.go: it always sets ReleaseOnCancel.
    Setting openshift =
        with_times(usual(systems::kubernetes), seconds(137), seconds(107), seconds(26));
    openshift.release_on_cancel = openshift.accepts_slow_release = true;
    std::vector<Preset> all{
        {"etcd", "sessions of etcd's concurrency package: TTL 60 s", usual(systems::etcd)},
        {"kubernetes", "leader election of client-go: 15 s, 10 s, 2 s", usual(systems::kubernetes)},
        {"openshift", "OpenShift's choice for its operators: 137 s, 107 s, 26 s", openshift, false},
        {"consul", "sessions of Consul's lock: TTL 15 s, lock-delay 15 s", usual(systems::consul)},
        {"redisson", "Redisson's watchdog: 30 s, renewed every 10 s", usual(systems::redis)},
        {"zookeeper-least", "ZooKeeper's shortest session at tickTime 2 s: 4 s",
         defaults_of(systems::zookeeper, systems::zookeeper.shortest_lease)},
        {"zookeeper", "ZooKeeper's longest session at tickTime 2 s: 40 s",
         usual(systems::zookeeper)},
        {"dynamodb", "the DynamoDB lock client: lease 20 s, heartbeat 5 s",
         usual(systems::dynamodb)},
        {"patroni", "Patroni: ttl 30, retry_timeout 10, loop_wait 10", usual(patroni), false},
        {"lockstep", "Lockstep's clients for C++ and Python, and lockstepctl",
         own_client_defaults(), false},
        {"embedded", "core/client, which programs embed", Setting(), false},
    };
    for (Preset& one : all) one.setting.name = one.name;
    return all;
}

}  // namespace

const std::vector<Preset>& presets() {
    static const std::vector<Preset> all = make_presets();
    return all;
}

const Preset* preset(std::string_view name) {
    const auto it = std::ranges::find(presets(), name, &Preset::name);
    return it == presets().end() ? nullptr : &*it;
}

Duration Setting::believes_for() const {
    if (deadline.ns == 0 && system == systems::zookeeper.name)
        return lease - systems::zookeeper_reconnects_within;
    return stops_working_after() + deadline_grace;
}

std::string why_not(const Setting& setting) {
    const auto text = [](Duration d) { return text::span_text(d); };
    if (setting.lease < milliseconds(1))
        return fmt::format("a lease of {} is too short; expected at least 1 ms",
                           text(setting.lease));
    const systems::System* system = system_named(setting.system);
    if (system != nullptr) {
        if (std::string why = why_refused(*system, setting); !why.empty()) return why;
    } else if (!setting.system.empty()) {
        return fmt::format("no known system is called '{}'", setting.system);
    } else if (setting.renew_every.ns <= 0 || setting.renew_every * 3 > setting.lease) {
        return fmt::format(
            "renewals every {} are too rare for a lease of {}; expected at most a third of the "
            "lease, or another --preset",
            text(setting.renew_every), text(setting.lease));
    }
    // Patroni's deadline may be shorter than its loop, because it begins with the next renewal.
    if (system != &patroni && setting.stops_working_after() <= setting.renew_every)
        return fmt::format(
            "the holder would stop working after {}, before its next renewal after {}",
            text(setting.stops_working_after()), text(setting.renew_every));
    // A real library may accept such a deadline; see why_unsafe().
    if ((system == nullptr || has_own_deadline(setting)) &&
        setting.believes_for() > setting.lease + setting.expires_late)
        return fmt::format(
            "the holder would work for {}, longer than its lease of {}; expected a shorter "
            "deadline",
            text(setting.believes_for()), text(setting.lease));
    if (setting.retry_every.ns <= 0) return "the retry interval must be above 0";
    if (setting.lock_delay.ns < 0 || setting.poll_every.ns < 0 || setting.expires_late.ns < 0 ||
        setting.deadline_grace.ns < 0)
        return "a length is negative";
    if (setting.poll_jitter_percent < 0 || setting.poll_jitter_percent > 1'000)
        return "the jitter of polls must be 0% to 1000%";
    if (setting.jitter_percent < 0 || setting.jitter_percent >= 100)
        return "the jitter of renewals must be 0% to 99%";
    return "";
}

Duration parameter(const Setting& setting, std::string_view axis) {
    if (axis == "renew") return setting.renew_every;
    if (axis == "deadline") return setting.stops_working_after();
    if (axis == "lock-delay") return setting.lock_delay;
    return setting.lease;
}

Result<Duration> parse_length(std::string_view option, std::string_view text) {
    const std::optional<Duration> length = text::read_length(text);
    if (length && length->ns >= 0 && *length <= longest_length) return *length;
    return refused(option, text, "length of time; write 250ms, 15s, 1.5s, 2min, 1h, 7d or 1y");
}

Choice scaled(Duration length, const Setting& base) {
    return {Choice::Kind::Scaled, length, base.lease, {}, {}};
}

namespace {

/// "15s,20s,26s"
Result<Choice> parse_list(std::string_view option, std::string_view text) {
    Choice choice;
    choice.kind = Choice::Kind::Range;
    for (std::string_view rest = text; !rest.empty();) {
        const std::size_t comma = std::min(rest.find(','), rest.size());
        const auto length = parse_length(option, rest.substr(0, comma));
        if (!length) return length.error();
        choice.listed.push_back(length.value());
        rest.remove_prefix(std::min(comma + 1, rest.size()));
    }
    std::ranges::sort(choice.listed);
    const auto repeated = std::ranges::unique(choice.listed);
    choice.listed.erase(repeated.begin(), repeated.end());
    if (choice.listed.size() < 2 || choice.listed.front().ns == 0)
        return refused(option, text,
                       "list of different lengths above 0; write them like 15s,20s,26s");
    choice.low = choice.listed.front();
    choice.high = choice.listed.back();
    return choice;
}

}  // namespace

Result<Choice> parse_choice(std::string_view option, std::string_view text) {
    Choice choice;
    if (text.empty()) return choice;
    const Error no = refused(option, text,
                             "length, a range, a list or a share of the lease; write 15s, "
                             "2s..120s, 15s,20s,26s, lease/3, lease*0.8, lease-30s or lease+5s");
    if (text.contains(',')) return parse_list(option, text);
    if (!text.starts_with("lease")) {
        const std::size_t dots = text.find("..");
        const auto low = parse_length(option, text.substr(0, dots));
        if (!low || text.contains("...")) return no;
        choice.kind = Choice::Kind::Fixed;
        choice.low = choice.high = low.value();
        if (dots == std::string_view::npos) return choice;
        const auto high = parse_length(option, text.substr(dots + 2));
        if (high && (high.value() <= choice.low || choice.low.ns == 0))
            return refused(option, text,
                           "range from a shorter to a longer time above 0; write it like 2s..120s");
        if (!high) return no;
        choice.kind = Choice::Kind::Range;
        choice.high = high.value();
        return choice;
    }
    text.remove_prefix(5);
    const char operation = text.empty() ? '*' : text.front();
    const std::string_view operand = text.empty() ? "1" : text.substr(1);
    if (operation == '-' || operation == '+') {
        const auto by = parse_length(option, operand);
        if (!by) return no;
        choice.kind = operation == '-' ? Choice::Kind::Less : Choice::Kind::More;
        choice.low = by.value();
        return choice;
    }
    std::string_view rest = operand;
    const auto number = take_decimal(rest);
    const bool known = operation == '*' || operation == '/';
    if (!known || !number || !rest.empty() || !(*number > 1e-3) || *number > 1e3) return no;
    choice.kind = Choice::Kind::Share;
    choice.share = {std::llround((operation == '*' ? *number : 1 / *number) * 1e6)};
    return choice;
}

std::vector<Duration> Choice::values(Duration lease, std::size_t points) const {
    switch (kind) {
        case Kind::Unset:
            return {};
        case Kind::Fixed:
            return {low};
        case Kind::Share:
            // Rounds down, so that a third of the lease is not more than a third.
            return {Duration{static_cast<std::int64_t>(static_cast<__int128>(lease.ns) *
                                                       share.value / 1'000'000)}};
        case Kind::Scaled:
            return {Duration{
                static_cast<std::int64_t>(static_cast<__int128>(lease.ns) * low.ns / high.ns)}};
        case Kind::Less:
            return {lease - low};
        case Kind::More:
            return {lease + low};
        case Kind::Range:
            if (!listed.empty()) return listed;
            break;
    }
    std::vector<Duration> values;
    const double ratio = static_cast<double>(high.ns) / static_cast<double>(low.ns);
    const std::size_t steps = std::max<std::size_t>(points, 2) - 1;
    for (std::size_t i = 0; i <= steps; ++i) {
        const double power = static_cast<double>(i) / static_cast<double>(steps);
        const Duration value = rounded(static_cast<double>(low.ns) * std::pow(ratio, power));
        if (values.empty() || value > values.back()) values.push_back(value);
    }
    return values;
}

std::vector<Duration> Choice::round_values(Duration lease, std::size_t points) const {
    const std::vector<Duration> exact = values(lease, points);
    std::vector<Duration> round = exact;
    const auto ratio = [&exact](std::size_t i) {
        return static_cast<double>(exact[i + 1].ns) / static_cast<double>(exact[i].ns);
    };
    // A length moves less than half of the way to its neighbours, so no two become equal.
    for (std::size_t i = 1; listed.empty() && i + 1 < exact.size(); ++i)
        round[i] =
            roundest_near(exact[i], std::pow(std::min({ratio(i - 1), ratio(i), 1.5}), 0.499));
    return round;
}

namespace {

/// Returns the leases to try. A range ends at the limits of the system, and has only leases that
/// the system can express.
std::vector<Duration> leases_to_try(const Choices& choices, std::size_t points) {
    if (choices.lease.kind == Choice::Kind::Unset) return {choices.base.lease};
    Choice choice = choices.lease;
    const systems::System* system = system_named(choices.base.system);
    if (choices.round_lease && points <= round_leases_s.size()) {
        const std::size_t steps = std::max<std::size_t>(points, 2) - 1;
        for (std::size_t i = 0; i <= steps; ++i)
            choice.listed.push_back(
                seconds(round_leases_s.at(i * (round_leases_s.size() - 1) / steps)));
    }
    if (system == nullptr || !choices.emit.empty() || !choice.is_range() ||
        !choice.listed.empty() || choice.high < system->shortest_lease ||
        choice.low > system->longest_lease)
        return choice.round_values(choices.base.lease, points);
    choice.low = system->granted(choice.low);
    choice.high = system->granted(choice.high);
    std::vector<Duration> leases = choice.round_values(choices.base.lease, points);
    for (Duration& lease : leases) lease = system->granted(lease);
    return leases;
}

/// Like rounded_down(), for a length that may be a fraction of the lease. Never returns zero.
Duration typed_down(Duration length, Duration whole_from) {
    // "lease/3" has six digits, so a third of 60 s is just below 20 s.
    const Duration rounded = rounded_down(length + length / 500'000, whole_from);
    return rounded.ns > 0 ? rounded : length;
}

/// Returns the deadline for a lease that keeps the renewal of `base`. Patroni needs room for two
/// deadlines. Others leave as much of the lease unused as `base` does, and at least a fifth.
Duration stretched_deadline(const Setting& base, Duration lease) {
    if (base.system == patroni.name) return (lease - base.renew_every) / 2;
    return lease - std::max(base.lease - base.deadline, lease / 5);
}

bool keeps_renewal(const Choices& choices, Duration lease) {
    const Setting& base = choices.base;
    const systems::System* system = system_named(base.system);
    if (system == nullptr || system->deadline != systems::Deadline::FromNextRenewal ||
        choices.renew.kind != Choice::Kind::Scaled)
        return false;
    return lease > base.lease && (choices.keeps_renewal || system == &patroni);
}

bool has_free_deadline(const Choices& choices) {
    return choices.deadline.kind == Choice::Kind::Scaled ||
           choices.deadline.kind == Choice::Kind::Unset;
}

/// Shortens a deadline that the user did not give, as far as slow answers and a slow clock demand.
/// If that makes the setting invalid, it stays as it is, and the advice rules it out later.
Setting with_safe_deadline(const Setting& setting, const Choices& choices) {
    const bool has_demands =
        choices.slowest_answer.ns > 0 || choices.least_room.ns > 0 || choices.drift.value > 0;
    if (!has_free_deadline(choices) || !has_demands || has_fixed_deadline(setting)) return setting;
    const Duration longest =
        std::min(longest_safe_deadline(setting, choices.slowest_answer, choices.drift),
                 deadline_with_room(setting, choices.least_room, choices.drift));
    if (setting.stops_working_after() <= longest) return setting;
    Setting cut = setting;
    cut.deadline = rounded_down(longest, seconds(setting.system.empty() ? 100 : 3));
    return cut.deadline.ns > 0 && why_not(cut).empty() ? cut : setting;
}

/// Returns the setting with these times, rounded as far as the choices or the system ask.
Setting typed_setting(const Choices& choices, Duration lease, Duration deadline, Duration renew) {
    const systems::System* system = system_named(choices.base.system);
    const auto needs_whole = [system](const Choice& one) {
        return system == &patroni && one.kind == Choice::Kind::Scaled;
    };
    const bool deadline_is_free = choices.deadline.kind == Choice::Kind::Scaled;
    if (keeps_renewal(choices, lease)) {
        renew = choices.base.renew_every;
        if (deadline_is_free) deadline = stretched_deadline(choices.base, lease);
    }
    if (choices.renew.kind == Choice::Kind::Scaled && system != nullptr &&
        system->renewal_is_setting)
        renew = std::min(renew, choices.rarest_renewal);
    if ((choices.round_renew && (system == nullptr || system->renewal_is_setting)) ||
        needs_whole(choices.renew))
        renew = typed_down(renew, seconds(3));
    Setting setting = with_times(choices.base, lease, deadline, renew);
    if (deadline_is_free && setting.release_on_cancel)
        setting.deadline =
            std::min(deadline, typed_down(longest_safe_deadline(setting), seconds(3)));
    setting = with_safe_deadline(setting, choices);
    // Our own client works until just before its lease ends. A second less would cost a short lease
    // much of its room.
    if ((choices.round_deadline &&
         (system == nullptr || system->deadline == systems::Deadline::FromNextRenewal)) ||
        needs_whole(choices.deadline))
        setting.deadline =
            typed_down(setting.stops_working_after(), seconds(system == nullptr ? 30 : 3));
    return setting;
}

/// Returns the setting as it will be simulated, or the reason why it must not be recommended.
Result<Setting> candidate_of(const Setting& setting, const Choices& choices) {
    const std::string& emit_for = choices.emit;
    std::string why = emit_for.empty() ? why_not(setting) : "";
    if (why.empty()) why = why_unsafe(setting);
    if (!why.empty()) return Error{why, "", 0, 0};
    if (emit_for.empty()) return setting;
    auto emitted = emit(emit_for, setting, choices.slowest_answer);
    // emit() leaves out the deadline of another preset. One that the user gave is for a timer.
    if (emitted && !has_free_deadline(choices) && has_fixed_deadline(emitted.value().setting)) {
        Setting timed = emitted.value().setting;
        timed.deadline = setting.deadline;
        emitted = emit(emit_for, timed, choices.slowest_answer);
    }
    if (!emitted) return emitted.error();
    return with_safe_deadline(emitted.value().setting, choices);
}

/// To with_times(), a deadline as long as the lease means that the program has none. One that the
/// user gave must not get lost in this way.
Result<Setting> keeping_deadline(Result<Setting> tried, const Choices& choices) {
    if (!tried || has_free_deadline(choices) || !has_fixed_deadline(tried.value()) ||
        is_of_own_clients(tried.value()))
        return tried;
    return Error{fmt::format("the holder would work for its whole lease of {}; expected a shorter "
                             "deadline",
                             text::span_text(tried.value().lease)),
                 "", 0, 0};
}

/// Returns all possible combinations, with `points` values for each range. `why` receives the
/// reason why the first impossible setting was left out.
std::vector<Setting> grid(const Choices& choices, std::size_t points, std::string& why) {
    const auto of = [points](const Choice& choice, Duration lease, Duration otherwise) {
        const auto values = choice.round_values(lease, points);
        return values.empty() ? std::vector<Duration>{otherwise} : values;
    };
    const Setting& base = choices.base;
    std::vector<Setting> settings;
    for (const Duration lease : leases_to_try(choices, points))
        for (const Duration renew : of(choices.renew, lease, base.renew_every))
            for (const Duration deadline : of(choices.deadline, lease, base.deadline))
                for (const Duration delay : of(choices.lock_delay, lease, base.lock_delay)) {
                    Setting setting = typed_setting(choices, lease, deadline, renew);
                    setting.lock_delay = delay;
                    // A deadline of zero would mean that none is set.
                    if (choices.deadline.kind != Choice::Kind::Unset && deadline.ns <= 0) {
                        if (why.empty())
                            why = fmt::format(
                                "with a lease of {} the holder would stop working before it begins",
                                text::span_text(lease));
                        continue;
                    }
                    auto tried = keeping_deadline(candidate_of(setting, choices), choices);
                    // The deadline may have been cut, or the system may be that of --emit.
                    if (tried && base.requests_hang) tried = in_partitions(tried.value());
                    if (!tried && why.empty()) why = tried.error().message;
                    if (tried && !std::ranges::contains(settings, tried.value()))
                        settings.push_back(tried.value());
                }
    return settings;
}

/// Refuses a listed value with which no setting is possible. A user who lists values expects
/// results for each of them.
Result<void> refuse_impossible(const Choices& choices) {
    constexpr std::array<std::pair<std::string_view, Choice Choices::*>, 4> all{
        {{"--lease", &Choices::lease},
         {"--renew", &Choices::renew},
         {"--deadline", &Choices::deadline},
         {"--lock-delay", &Choices::lock_delay}}};
    for (const auto& [option, choice] : all)
        for (const Duration value : (choices.*choice).listed) {
            Choices one = choices;
            (one.*choice).listed = {value};
            std::string why;
            if (grid(one, choices.points, why).empty())
                return Error{
                    fmt::format("{}: {} is impossible: {}", option, text::span_text(value), why),
                    "", 0, 0};
        }
    return {};
}

}  // namespace

Result<std::vector<Setting>> settings_of(const Choices& choices) {
    const int ranges = choices.lease.is_range() + choices.renew.is_range() +
                       choices.deadline.is_range() + choices.lock_delay.is_range();
    if (ranges > 2)
        return Error{
            "found more than two ranges or lists; expected at most two in --lease, --renew, "
            "--deadline and --lock-delay. The default of --lease can be a range, too",
            "", 0, 0};
    if (const auto checked = refuse_impossible(choices); !checked) return checked.error();
    std::string why;
    std::vector<Setting> settings;
    if (ranges < 2) {
        settings = grid(choices, choices.points, why);
    } else {
        // Some pairs are impossible. A finer grid makes up for them.
        const auto least = static_cast<std::size_t>(
            std::ceil(std::sqrt(static_cast<double>(choices.points)) - 1e-9));
        for (std::size_t points = least; points <= 2 * least; ++points) {
            settings = grid(choices, points, why);
            if (settings.size() + least / 2 >= choices.points) break;
        }
    }
    if (settings.empty()) return Error{fmt::format("no setting is possible: {}", why), "", 0, 0};
    return settings;
}

}  // namespace lockstep::lease
