#include "core/base/format.hpp"
#include "extras/advisor/advice/candidate.hpp"
#include "extras/advisor/advice/migrations.hpp"
#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/model/account.hpp"
#include "extras/advisor/model/expected_losses.hpp"
#include "extras/advisor/model/identity.hpp"
#include "harness/services.hpp"
#include "support/input/document.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <tuple>
#include <utility>

/// Reads what report_json.cpp writes. If a member is missing or has another type, the JSON library
/// throws an exception. read_sweep() turns it into an error.
namespace lockstep::advisor {
namespace {

using Json = nlohmann::ordered_json;

/// Thrown for a value that has the right type, but is impossible.
struct Nonsense {
    std::string what;
};

double number(const Json& json) {
    return json.is_null() ? std::numeric_limits<double>::infinity() : json.get<double>();
}

Duration duration(const Json& json) {
    const double seconds = json.get<double>();
    if (!(seconds >= 0 && seconds < 9e9))
        throw Nonsense{fmt::format("found a length of {} s", seconds)};
    return {std::llround(seconds * 1e9)};
}

std::uint64_t hex(const Json& json) {
    const auto text = json.get<std::string>();
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, 16);
    if (error != std::errc() || end != text.data() + text.size())
        throw Nonsense{fmt::format("'{}' is not a hexadecimal number", text)};
    return value;
}

/// Reads a count or a measured value.
double amount(const Json& json) {
    const double value = json.get<double>();
    if (!(value >= 0 && value <= 1e15)) throw Nonsense{fmt::format("found the value {}", value)};
    return value;
}

std::uint64_t count_of(const Json& json) {
    if (!json.is_number_unsigned())
        throw Nonsense{fmt::format("found {}; expected a count", json.dump())};
    return json.get<std::uint64_t>();
}

lease::Interval interval(const Json& json) {
    const lease::Interval made{number(json.at(0)), number(json.at(1))};
    if (!(made.low >= 0 && made.low <= made.high && made.low <= 1e15))
        throw Nonsense{fmt::format("found an interval from {} to {}", made.low, made.high)};
    return made;
}

Figure figure(const Json& json) {
    return {amount(json.at("value")), interval(json.at("simulation")), interval(json.at("data")),
            amount(json.at("assumed"))};
}

/// Makes text from a file printable, so that it cannot control the terminal.
std::string shown(const Json& json) {
    return text::printable(json.get<std::string>());
}

lease::Setting setting(const Json& json) {
    lease::Setting made;
    made.name = shown(json.at("name"));
    made.lease = duration(json.at("lease_s"));
    if (json.at("deadline_is_set").get<bool>()) made.deadline = duration(json.at("deadline_s"));
    made.renew_every = duration(json.at("renew_s"));
    made.retry_every = duration(json.at("retry_s"));
    made.lock_delay = duration(json.at("lock_delay_s"));
    made.drift_bound = {json.at("drift_bound_ppm").get<std::int64_t>()};
    made.margin = duration(json.at("margin_s"));
    made.jitter_percent = json.at("jitter_percent").get<std::int64_t>();
    made.deadline_grace = duration(json.at("deadline_grace_s"));
    made.poll_every = duration(json.at("poll_s"));
    made.poll_jitter_percent = json.at("poll_jitter_percent").get<std::int64_t>();
    made.waiters_count_lease = json.at("waiters_count_lease").get<bool>();
    made.expires_late = duration(json.at("expires_late_s"));
    made.renewals_write = json.at("renewals_write").get<bool>();
    made.failover_extends = json.at("failover_extends").get<bool>();
    if (json.contains("system")) made.system = shown(json.at("system"));
    made.release_on_cancel = json.value("release_on_cancel", false);
    made.accepts_slow_release = json.value("accepts_slow_release", false);
    if (const std::string why = lease::why_not(made); !why.empty()) throw Nonsense{why};
    return made;
}

Harm::Kind kind_of(const Json& json) {
    const auto name = json.get<std::string>();
    for (int kind = 0; kind <= static_cast<int>(Harm::Kind::DiskStall); ++kind)
        if (to_string(static_cast<Harm::Kind>(kind)) == name) return static_cast<Harm::Kind>(kind);
    throw Nonsense{fmt::format("'{}' is not a known cause of losses", name)};
}

Harm harm(const Json& json) {
    Harm made{};
    made.kind = kind_of(json.at("kind"));
    made.where = shown(json.at("where"));
    made.length = duration(json.at("length_s"));
    made.times = count_of(json.at("times"));
    made.losses = count_of(json.at("losses"));
    return made;
}

SettingResult result(const Json& json) {
    SettingResult made;
    made.position = count_of(json.at("position"));
    made.setting = setting(json.at("setting"));
    made.simulated = duration(json.at("simulated_s"));
    const Json& counts = json.at("counts");
    made.counts = {count_of(counts.at("losses")),     count_of(counts.at("stood_down")),
                   count_of(counts.at("taken_over")), count_of(counts.at("refused_writes")),
                   count_of(counts.at("crashes")),    count_of(counts.at("releases")),
                   count_of(counts.at("renewals"))};
    for (const lease::Metric& metric : lease::metrics())
        made.figures.*figure_of(metric) = figure(json.at("figures").at(std::string(metric.name)));
    if (json.contains("counted_losses")) made.counted_losses = figure(json.at("counted_losses"));
    made.figures.skew_ratio = json.at("skew_ratio").get<double>();
    made.figures.skew = duration(json.at("skew_s"));
    made.figures.outage_borne = duration(json.at("outage_borne_s"));
    if (const auto expected = json.find("expected"); expected != json.end())
        made.expected = {amount(expected->at("losses")), amount(expected->at("losses_with_margin")),
                         amount(expected->at("crash_wait_s")),
                         amount(expected->at("deploy_wait_s")), amount(json.at("pause_borne_s"))};
    made.figures.pause_borne_s = pause_survived(made);
    for (const Json& one : json.at("harms")) made.harms.push_back(harm(one));
    for (const Json& one : json.at("causes"))
        made.causes.push_back(
            {kind_of(one.at("kind")), duration(one.at("shortest_s")), count_of(one.at("losses"))});
    made.steps = count_of(json.at("steps"));
    made.digest = hex(json.at("digest"));
    return made;
}

Input input(const Json& json) {
    Input made;
    made.name = shown(json.at("name"));
    made.said = shown(json.at("said"));
    made.about = shown(json.at("about"));
    made.measured = json.at("measured").get<bool>();
    for (const Json& one : json.at("skipped"))
        made.skipped.push_back({shown(one.at("why")), count_of(one.at("lines")),
                                shown(one.at("file")), count_of(one.at("first_line")),
                                one.at("unreadable").get<bool>()});
    for (const Json& one : json.at("notes")) made.notes.push_back(shown(one));
    if (!made.measured) return made;
    made.count = count_of(json.at("count"));
    made.observed = duration(json.at("observed_s"));
    made.longest = duration(json.at("longest_s"));
    made.longest_where = shown(json.at("longest_where"));
    if (json.contains("stalls")) made.stalls = count_of(json.at("stalls"));
    for (const Json& one : json.at("lengths"))
        made.lengths.push_back(
            {duration(one.at("above_s")),
             one.at("up_to_s").is_null() ? Duration::max() : duration(one.at("up_to_s")),
             count_of(one.at("count"))});
    return made;
}

Sweep parsed(Json json, std::string& command) {
    if (!json.contains("lockstep_lease"))
        throw Nonsense{"it has no advice from logs. For a scenario, run `lease SCENARIO` again"};
    if (const int version = json.at("lockstep_lease").get<int>(); version < 1 || version > 4)
        throw Nonsense{"the file has another version of the format"};
    migrate_report(json);
    command = json.at("command").get<std::string>();
    Sweep sweep;
    sweep.seed = json.at("seed").get<std::uint64_t>();
    sweep.span = duration(json.at("span_s"));
    const bool is_full = json.at("fidelity").get<std::string>() == "full";
    sweep.fidelity = is_full ? Fidelity::Full : Fidelity::Lease;
    sweep.release = json.at("release").get<std::string>();
    sweep.identity = hex(json.at("identity"));
    sweep.shard = json.at("shard").get<std::uint64_t>();
    sweep.shards = json.at("shards").get<std::uint64_t>();
    sweep.total = json.at("total").get<std::uint64_t>();
    sweep.whole = json.at("whole").get<bool>();
    sweep.skip_unreadable = json.at("skip_unreadable").get<bool>();
    sweep.axes = json.at("axes").get<std::vector<std::string>>();
    sweep.observed = duration(json.at("observed_s"));
    sweep.crashes_a_month = amount(json.at("crashes_a_month"));
    for (const Json& one : json.at("inputs")) sweep.inputs.push_back(input(one));
    for (const Json& one : json.at("settings")) sweep.results.push_back(result(one));
    for (const Json& one : json.at("marked")) sweep.marked.push_back(result(one));
    if (json.contains("now")) sweep.now = result(json.at("now"));
    sweep.deploys_a_month = amount(json.at("deploys_a_month"));
    sweep.crashes_by_default = json.at("crashes_by_default").get<bool>();
    sweep.deploys_by_default = json.at("deploys_by_default").get<bool>();
    const auto lacks = [&command](const char* option) { return !command.contains(option); };
    sweep.room_is_given =
        !lacks(" --deadline lease-") || (!lacks(" --deadline ") && sweep.axes.empty());
    sweep.searched = json.at("searched").get<bool>();
    sweep.is_list = json.at("is_list").get<bool>();
    sweep.now_is_scaled = json.value("now_is_scaled", false);
    sweep.searched_for = json.at("searched_for").get<std::vector<std::string>>();
    sweep.drift = {json.at("drift_ppm").get<std::int64_t>()};
    sweep.round_trips = {duration(json.at("slow_round_trip_s")),
                         duration(json.at("slowest_round_trip_s"))};
    sweep.unlisted_total = json.at("unlisted_total").get<std::uint64_t>();
    for (const Json& one : json.at("unlisted")) sweep.unlisted.push_back(result(one));
    if (sweep.shards == 1 && sweep.results.empty()) throw Nonsense{"the file has no settings"};
    if (sweep.shards == 0 || sweep.shard >= sweep.shards || sweep.shards > 100'000)
        throw Nonsense{"the number of the part is impossible"};
    return sweep;
}

/// Parts of releases up to 0.3.0 have only counted losses. To be comparable, all settings then do.
/// The same holds for the closed forms, which parts of releases up to 0.4.0 lack.
void make_losses_comparable(Sweep& sweep) {
    std::vector<SettingResult*> all;
    for (auto* results : {&sweep.results, &sweep.marked, &sweep.unlisted})
        for (SettingResult& one : *results) all.push_back(&one);
    if (sweep.now) all.push_back(&*sweep.now);
    if (std::ranges::any_of(all, [](const SettingResult* one) { return !one->expected; }))
        for (SettingResult* one : all) one->expected.reset();
    const auto has_both = [](const SettingResult* one) { return one->counted_losses.has_value(); };
    if (std::ranges::all_of(all, has_both)) return;
    for (SettingResult* one : all) use_counted_losses(*one);
}

}  // namespace

Result<Sweep> read_sweep(const std::string& name, std::string_view json, std::string& command) {
    const auto refused = [&](const std::string& why) {
        return Error{fmt::format("is not a result of `{} lease --json`: {}",
                                 harness::program_name(), text::printable(why)),
                     name, 0, 0};
    };
    if (const auto checked = input::check_json_nesting(json); !checked)
        return refused(checked.error().message);
    try {
        return parsed(Json::parse(json), command);
    } catch (const Json::exception& e) {
        return refused(e.what());
    } catch (const Nonsense& nonsense) {
        return refused(nonsense.what);
    }
}

Result<Sweep> merge(std::vector<Sweep> shards) {
    const auto refused = [](std::string why) { return Error{std::move(why), "", 0, 0}; };
    if (shards.empty()) return refused("nothing to merge");
    std::ranges::stable_sort(shards, {}, &Sweep::shard);
    Sweep whole = std::move(shards.front());
    const std::uint64_t count = whole.shards;
    std::vector<bool> there(count);
    there[whole.shard] = true;
    for (std::size_t i = 1; i < shards.size(); ++i) {
        Sweep& part = shards[i];
        const bool same = same_sweep(part.identity, whole.identity);
        if (!same && part.release != whole.release && part.shards == count &&
            part.seed == whole.seed && part.span == whole.span)
            return refused(
                fmt::format("the results of part {0}/{2} (release {3}) and part {1}/{2} (release "
                            "{4}) differ: if the options and data were the same, these releases "
                            "simulate them differently. Simulate all parts with one release",
                            whole.shard + 1, part.shard + 1, count, text::printable(whole.release),
                            text::printable(part.release)));
        if (!same || part.shards != count)
            return refused(
                "these are parts of different sweeps; expected the same settings, data, span and "
                "seed");
        if (there[part.shard])
            return refused(fmt::format("part {}/{} was given twice", part.shard + 1, count));
        there[part.shard] = true;
        std::ranges::move(part.results, std::back_inserter(whole.results));
        std::ranges::move(part.marked, std::back_inserter(whole.marked));
        std::ranges::move(part.unlisted, std::back_inserter(whole.unlisted));
        if (part.unlisted_total != whole.unlisted_total) whole.unlisted_total = 0;
        whole.drift = {std::max(whole.drift.value, part.drift.value)};
        if (part.now) whole.now = std::move(part.now);
        whole.whole = whole.whole && part.whole;
        // Parts of earlier releases do not say what was skipped. Keep the fullest account.
        const auto told = [](const Sweep& sweep) {
            return std::tuple{withholds_advice(sweep), unreadable_lines(sweep),
                              account_lines(sweep).size()};
        };
        if (told(part) <= told(whole)) continue;
        whole.inputs = std::move(part.inputs);
        whole.skip_unreadable = part.skip_unreadable;
    }
    for (std::uint64_t i = 0; i < count; ++i)
        if (!there[i]) return refused(fmt::format("part {}/{} is missing", i + 1, count));
    if (whole.results.size() + whole.marked.size() + (whole.now ? 1 : 0) != whole.total)
        return refused(fmt::format(
            "expected {} settings in all parts together, but found another number", whole.total));
    std::ranges::sort(whole.results, {}, &SettingResult::position);
    std::ranges::sort(whole.marked, {}, &SettingResult::position);
    // Parts of earlier releases have no unlisted settings, and a sample of them would mislead.
    if (whole.unlisted.size() != whole.unlisted_total) whole.unlisted.clear();
    whole.unlisted_total = whole.unlisted.size();
    std::ranges::sort(whole.unlisted, {}, &SettingResult::position);
    make_losses_comparable(whole);
    whole.shard = 0;
    whole.shards = 1;
    return whole;
}

}  // namespace lockstep::advisor
