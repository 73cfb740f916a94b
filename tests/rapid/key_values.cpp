#include "tests/rapid/key_values.hpp"

#include "core/base/format.hpp"
#include "core/events/event.hpp"
#include "scenarios/format/fault_aliases.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace lockstep::rapid {
namespace {

using Words = std::vector<std::string>;

template <class Names>
void append(Words& to, const Names& names) {
    to.append_range(names);
}

template <class List>
const auto& one_of(const List& list, Prng& luck) {
    return list.at(luck.below(list.size()));
}

scenario::Scenario with_empty_lists() {
    scenario::Scenario scenario;
    scenario.swarm.emplace();
    scenario.faults.emplace_back();
    scenario.operations.emplace_back();
    return scenario;
}

Words processes_and_roles() {
    Words all{"n1", "n2", "worker-a", "worker-b", "store"};
    append(all, scenario::role_names);
    return all;
}

Words kinds_of_faults() {
    Words all;
    for (std::size_t kind = 0; kind < sim::fault_kinds; ++kind)
        all.emplace_back(sim::to_string(static_cast<sim::FaultKind>(kind)));
    return all;
}

/// Returns a random number from `middle / 16` to `middle * 16`, spread evenly on a logarithmic
/// scale.
std::int64_t around(std::int64_t middle, Prng& luck) {
    const std::int64_t low = (middle << luck.below(8)) / 16;
    return luck.between(low, low * 2 + 1);
}

/// Rounds down to two significant digits, like a number that a person would write.
std::int64_t rounded(std::int64_t number) {
    std::int64_t unit = 1;
    while (number / unit >= 100) unit *= 10;
    return number / unit * unit;
}

}  // namespace

KeyValues::KeyValues(const harness::ServiceEntry& service, std::string key)
    : service_(service), key_(std::move(key)) {
    if (const std::size_t open = key_.find('['); open != std::string::npos)
        key_.replace(open + 1, key_.find(']') - open - 1, "1");
    for (const world::SettingFace& setting : service.face.settings)
        if (key_ == "service_settings." + setting.name) setting_ = &setting;
}

std::optional<std::string> KeyValues::refusal_of(std::string_view text,
                                                 std::optional<scenario::Shape> shape) const {
    if (setting_ != nullptr) return setting_->objection(text);
    static std::map<std::string, std::optional<std::string>> known;
    const auto [entry, is_new] = known.try_emplace(
        fmt::format("{} {} {}", key_, text, shape ? static_cast<int>(*shape) : -1));
    if (!is_new) return entry->second;
    scenario::Scenario scenario = with_empty_lists();
    return entry->second = scenario::set_value(scenario, key_, text, shape);
}

bool KeyValues::takes_time() const {
    return refusal_of("?") && (!refusal_of("1s") || !refusal_of("10s"));
}

bool KeyValues::makes_trigger() const {
    if (refusal_of("?")) return false;
    scenario::Scenario scenario = with_empty_lists();
    (void)scenario::set_value(scenario, key_, "?");
    return scenario.faults[0].trigger.value_or(sim::Trigger()).what == "?";
}

/// Returns the values to draw for a key that the parser stores as plain text, such as `service`.
/// For other keys, find_words() reads the values from the parser's error message.
Words KeyValues::names_for_free_text() const {
    Words all;
    if (key_ == "service") {
        for (const harness::ServiceEntry& service : harness::services())
            all.push_back(service.name);
    } else if (key_.ends_with("message")) {
        const scenario::Vocabulary names = harness::message_names(service_);
        for (const Words& some : {names.between_servers, names.from_clients, names.to_clients})
            append(all, some);
    } else if (key_ == "fault[1].aim" || key_ == "fault[1].peers") {
        all = processes_and_roles();
        append(all, scenario::group_names);
        all.emplace_back("zone-1");
        if (key_.ends_with("peers")) append(all, Words{"others", "!leader", "!store"});
        if (key_.ends_with("peers")) return all;
        append(all, scenario::drawn_aims);
        append(all, Words{"trigger", std::string(sim::zone_of_leader)});
    } else if (key_ == "fault[1].when.at") {
        all = processes_and_roles();
        append(all, scenario::drawn_aims);
    } else if (key_ == "fault[1].when.event") {
        for (std::size_t kind = 0; kind < events::event_kinds; ++kind)
            all.emplace_back(events::kind_name(kind));
    } else if (key_ == "fault[1].when.point") {
        append(all, scenario::point_names);
        all.emplace_back(sim::after_check);
    } else if (key_ == "fault[1].when.disk") {
        append(all, scenario::disk_operations);
    } else if (key_ == "fault[1].frequency") {
        all = {"4/day"};
    } else if (key_ == "operation[1].aim") {
        all = {"n1", "n2", "leader", "follower", "servers"};
    } else if (key_ == "marks.required") {
        all = {"leader-elected"};
    } else if (key_ == "name" || key_ == "workload.worker" || setting_ != nullptr) {
        all = {setting_ == nullptr || setting_->by_default.empty() ? "mine" : setting_->by_default};
    }
    return all;
}

const Words& KeyValues::words() const {
    static std::map<std::pair<std::string, std::string>, Words> known;
    const auto [entry, is_new] = known.try_emplace({service_.name, key_});
    if (is_new) entry->second = find_words();
    return entry->second;
}

Words KeyValues::find_words() const {
    if (setting_ != nullptr && !setting_->choices.empty()) return setting_->choices;
    const std::optional<std::string> refusal = refusal_of("?");
    if (!refusal) return names_for_free_text();
    Words offered{"true", "false"};
    append(offered, kinds_of_faults());
    for (const scenario::FaultAlias& alias : scenario::fault_aliases)
        offered.emplace_back(alias.name);
    if (refusal_of(offered.back())) offered.resize(2);
    for (std::size_t open = refusal->find('"'); open != std::string::npos;) {
        const std::size_t close = refusal->find('"', open + 1);
        offered.push_back(refusal->substr(open + 1, close - open - 1));
        open = refusal->find('"', close + 1);
    }
    std::erase_if(offered, [&](const std::string& word) {
        return word.find_first_of("0123456789") != std::string::npos || refusal_of(word);
    });
    return offered;
}

std::string KeyValues::usual_value() const {
    if (setting_ != nullptr) return setting_->by_default;
    return scenario::value_of(with_empty_lists(), key_).value_or("");
}

Duration KeyValues::draw_time(Prng& luck) const {
    constexpr std::array extremes{Duration{}, nanoseconds(7), milliseconds(1), seconds(3'600)};
    if (luck.below(30) == 0) return one_of(extremes, luck);
    scenario::DurationRange usual;
    if (!scenario::parse(usual_value(), usual) || usual.max.ns == 0) {
        const std::array middles{microseconds(200), milliseconds(40), seconds(4)};
        const bool is_in_list = key_.contains('[');
        usual.max = is_in_list && luck.below(4) > 0 ? middles.back() : one_of(middles, luck);
    }
    // Scale up half of the short durations, to cover distant servers and slow disks.
    if (usual.max < milliseconds(10) && luck.below(2) == 0) usual.max = usual.max * 16;
    return Duration{rounded(around(usual.max.ns, luck))};
}

std::string KeyValues::draw_count(Prng& luck) const {
    std::uint64_t usual = 0;
    if (!scenario::parse(usual_value(), usual) || usual < 10 || luck.below(2) == 0)
        return std::to_string(luck.below(luck.below(2) == 0 ? 4 : 10));
    return std::to_string(rounded(around(static_cast<std::int64_t>(usual), luck)));
}

std::string KeyValues::draw(Prng& luck) const {
    const auto in_quotes = [](const std::string& text) { return '"' + text + '"'; };
    const bool takes_any_text = !refusal_of("?");
    const auto takes = [&](std::string_view text) { return !takes_any_text && !refusal_of(text); };
    if (const Words& names = words(); !names.empty() && (!takes_time() || luck.below(8) == 0)) {
        const std::string& word = one_of(names, luck);
        if (word == "true" || word == "false") return word;
        if (setting_ != nullptr || refusal_of(word, scenario::Shape::List)) return in_quotes(word);
        if (luck.below(4) == 0) return fmt::format(R"(["{}", "{}"])", word, one_of(names, luck));
        return refusal_of(word, scenario::Shape::Text) ? "[" + in_quotes(word) + "]"
                                                       : in_quotes(word);
    }
    if (takes_time()) {
        const Duration one = draw_time(luck);
        const Duration other = draw_time(luck);
        if (luck.below(key_.starts_with("fault") ? 12 : 3) == 0 && takes("1s..2s"))
            return in_quotes(scenario::text_of({std::min(one, other), std::max(one, other)}));
        return in_quotes(scenario::text_of(key_.ends_with("step") && one < other ? -one : one));
    }
    if (takes("1%")) {
        constexpr std::array shares{"0%", "0.1%", "1%", "3%", "10%", "30%", "50%", "100%", "-20%"};
        return in_quotes(one_of(shares, luck));
    }
    if (takes("1") || takes(usual_value())) return draw_count(luck);
    return takes("abcdef0") ? in_quotes("abcdef0") : "";  // the key may take a commit hash
}

}  // namespace lockstep::rapid
