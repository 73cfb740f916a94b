// Exit code 0 means that the test took place, whichever command has judged the runs.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/demands/table.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/key_tables.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/rapid.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::test::demand_laws {
namespace {

using program::Answer;
using program::Folder;
using program::says;

template <class Values>
auto one_of(const Values& values) {
    return values[*rc::gen::resize(100, rc::gen::inRange<std::size_t>(0, std::size(values)))];
}

/// A few lines of a scenario file. Its runs are short, because a demand may take a thousand.
struct Lines {
    std::vector<std::string> keys;
    std::vector<std::string> faults = {};
    std::string named_by = {};  ///< words of the message that says that they test nothing

    Lines& operator+=(const Lines& more) {
        for (const std::string& key : more.keys)
            if (!std::ranges::contains(keys, key)) keys.push_back(key);
        faults.append_range(more.faults);
        return *this;
    }
    std::string text() const {
        return fmt::format(
            "lease.ttl = '1s'\nrun.faults_for = '9s'\nraft.election_timeout_min = '600ms'\n"
            "raft.election_timeout_max = '800ms'\nraft.heartbeat = '250ms'\n{}\nfault = [{}]\n",
            joined(keys, "\n"), joined(faults));
    }
};

/// Each of these faults has an effect in nearly every run.
Lines sound_scenario() {
    Lines lines{{"workload.think = '10ms..100ms'", "workload.hold = '300ms..600ms'",
                 one_of(std::array{"", "cluster.servers = 1", "resource.fencing = 'write_only'"})}};
    const std::array faults{
        "{ kind = 'pause', aim = 'holder', at = '3s..4s', for = '200ms' }",
        "{ kind = 'crash-kill', aim = 'holder', at = '4s..5s', for = '1s' }",
        "{ kind = 'delay', aim = 'clients', at = '3s', for = '2s', extra = '9ms' }"};
    for (const char* fault : faults)
        if (one_of(std::array{false, true})) lines.faults.emplace_back(fault);
    return lines;
}

/// No seed can make these happen in a sound scenario.
const std::vector<Lines>& impossible_lines() {
    static const std::vector<Lines> all{
        {{},
         {"{ kind = 'disk-stall', aim = 'holder', at = '3s', for = '1s' }"},
         "(disk-stall) touched nothing"},
        {{},
         {"{ kind = 'pause', aim = 'holder', when = { point = 'before-write', nth = 900 }, for = "
          "'2s' }"},
         "(pause) never fired"},
        {{"cluster.servers = 1"},
         {"{ kind = 'failover', at = '7s', for = '1s' }"},
         "no server took over"},
        {{"marks.required = ['hold-ended']"}, {}, "'hold-ended' was never reached"},
        {{"expect = [{ violated = 'LOCK-1' }]"}, {}, "no run violated LOCK-1"},
        {{"expect = [{ held = 'WAKE-1' }]"}, {}, "WAKE-1 is expected to hold"},
        {{"properties.LIVE-5 = '10%'"}, {}, "properties.LIVE-5"},
        {{"cluster.clients = 1"}, {}, "cluster.clients"},
        {{"lease.hold_max = '200ms'"}, {}, "no-work-done"},
        {{"workload.served_within = '30s'", "workload.kind = 'cron'", "resource.kind = 'endpoint'"},
         {},
         "workload.served_within"}};
    return all;
}

/// Runs each command that judges many runs. The map's keys name the commands.
std::map<std::string, Answer> answers_to(const Lines& lines, const Folder& folder) {
    folder.write("s.toml", lines.text());
    const int seeds = one_of(std::array{2, 3, 7, 24});
    const int parts = one_of(std::array{2, std::min(seeds, 3)});
    std::map<std::string, Answer> answers;
    const auto ask = [&](const std::string& command) {
        answers.emplace(command, folder.lockstep_says(command));
        RC_LOG() << command << "\n" << answers.at(command).out;
    };
    RC_LOG() << lines.text();
    ask(fmt::format("explore s.toml --seeds {} --no-shrink --out whole", seeds));
    ask("merge whole");
    ask(fmt::format("gate s.toml --corpus 1 --seeds {0} --no-shrink --base {0}", seeds - 1));
    ask(fmt::format("lease s.toml --lease 1s,2s --seeds {}", seeds));
    for (int part = 1; part <= parts; ++part)
        folder.lockstep_says(fmt::format(
            "explore s.toml --seeds {} --shard {}/{} --no-shrink --out parts", seeds, part, parts));
    ask("merge parts");
    return answers;
}

std::string events_of(const scenario::Scenario& scenario, std::uint64_t seed) {
    std::string text;
    for (const harness::LoggedEvent& one : harness::run(scenario, seed, {.keep_log = true}).log)
        if (const auto* event = std::get_if<events::Event>(&one.what))
            text += fmt::format("{} {} {};", one.at.ns, one.process.value, event->index());
    return text;
}

bool changes_some_run(const scenario::Scenario& scenario, std::size_t fault) {
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        const scenario::Resolved run = harness::resolve(scenario, seed);
        const scenario::Scenario with = scenario::pinned(scenario, run);
        scenario::Scenario without = with;
        without.faults.clear();
        for (std::size_t i = 0; i < run.plan.size(); ++i)
            if (run.listed_positions.at(i) != fault) without.faults.push_back(run.plan[i]);
        if (events_of(with, seed) != events_of(without, seed)) return true;
    }
    return false;
}

TEST_CASE("passes: a pass could have failed") {
    int passes = 0;
    check_property(
        "a pass could have failed",
        [&] {
            Lines lines = sound_scenario();
            const std::string limit = one_of(std::array{"", "served_within", "work_within"});
            if (!limit.empty()) lines.keys.push_back(fmt::format("workload.{} = '20s'", limit));
            const Lines more = one_of(std::vector<Lines>{{},
                                                         {},
                                                         {{"cluster.clients = 1"}},
                                                         {{"run.budget = 'unlimited'"}},
                                                         impossible_lines()[0],
                                                         impossible_lines()[1]});
            const Folder folder;
            const auto answers = answers_to(lines += more, folder);
            if (std::ranges::none_of(answers, [](const auto& one) { return one.second.code == 0; }))
                return;
            ++passes;
            const auto scenario = harness::load_scenario(folder.path() + "/s.toml", {}).value();
            for (std::size_t i = 0; i < scenario.faults.size(); ++i)
                RC_ASSERT(changes_some_run(scenario, i));
            const std::string explore =
                "explore s.toml --seeds 50 --no-out --no-shrink --fail-fast ";
            if (!limit.empty()) {
                RC_ASSERT(
                    folder.lockstep_says(fmt::format("{} --set workload.{}=1ms", explore, limit))
                        .code == 1);
                return;
            }
            lines.faults.clear();
            folder.write("s.toml", lines.text());
            RC_ASSERT(folder.lockstep_says(explore + "--set service=none").code == 1);
        },
        cases_of_law(few_or_all(3, 8)));
    CHECK(passes > 0);
}

TEST_CASE("demand-laws: all commands give one answer") {
    const std::size_t place = GENERATE(range(0UZ, few_or_all(1UZ, impossible_lines().size())));
    const Lines& impossible = impossible_lines()[place];
    auto params = cases_of_law(1);
    params.seed += place;
    check_property(
        "each command is inconclusive: " + impossible.named_by,
        [&] {
            Lines lines = sound_scenario();
            for (const auto& [command, answer] : answers_to(lines, Folder()))
                RC_ASSERT(answer.code == 0);
            for (const auto& [command, answer] : answers_to(lines += impossible, Folder())) {
                RC_ASSERT(answer.code == 4);
                RC_ASSERT(says(answer, impossible.named_by));
            }
        },
        params);
}

using Reasons = std::map<std::string, std::string>;

/// Returns the first word of each line that begins with `indent`, up to `end`.
std::set<std::string> names_in(const std::string& text, const std::string& indent, char end) {
    std::set<std::string> names;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);)
        if (line.starts_with(indent) && line.size() > indent.size() && line[indent.size()] >= 'a')
            names.insert(line.substr(indent.size(), line.find(end, indent.size()) - indent.size()));
    return names;
}

void check_covered(const std::set<std::string>& names, const std::set<std::string>& judged,
                   const Reasons& exempt) {
    for (const std::string& name : names) {
        INFO(name << " needs a demand, or a reason why it has none");
        CHECK(judged.contains(name) != exempt.contains(name));
    }
    for (const auto& [name, reason] : exempt) {
        INFO(name << " is exempt, but does not exist");
        CHECK(names.contains(name));
    }
}

TEST_CASE("demand-laws: no key of a scenario is forgotten") {
    // Each of these makes a demand in harness/demands/table.cpp. A table stands for its keys.
    const std::set<std::string> judged{"workload.kind",
                                       "cluster.clients",
                                       "fault",
                                       "swarm.kinds",
                                       "operation",
                                       "swarm.operations",
                                       "marks.required",
                                       "expect",
                                       "workload.worker",
                                       "properties",
                                       "workload.must_survive",
                                       "workload.no_interruptions",
                                       "workload.served_within",
                                       "workload.work_within"};
    // These tables only describe the world. Each of their keys is in force in every run.
    const std::set<std::string> of_the_world{"lease",    "raft",    "limits",
                                             "resource", "network", "disk"};
    std::set<std::string> keys{"fault",      "operation", "expect",
                               "properties", "draw",      "service_settings"};
    for (const std::string& key : keys)
        CHECK(scenario::is_in_known_table(
            key + (key == "fault" || key == "operation" || key == "expect" ? "[1].x" : ".x")));
    for (const std::string& key : scenario::setting_keys())
        if (!of_the_world.contains(key.substr(0, key.find('.')))) keys.insert(key);
    Reasons exempt;
    const auto because = [&](const char* reason, const std::string& names) {
        std::istringstream words(names);
        for (std::string name; words >> name;) exempt[name] = reason;
    };
    because("it describes the world, and names no event and no check",
            "name service draw service_settings cluster.servers cluster.locks cluster.sessions "
            "cluster.rude_clients cluster.zones cluster.timer_resolution cluster.mixed_settings "
            "cluster.shards cluster.group_size cluster.spares cluster.message_cost cluster.age "
            "workload.think workload.hold workload.wait_max workload.mistake "
            "workload.request_timeout workload.period workload.writes workload.drain "
            "workload.stop_every workload.locks_at_once run.faults_for run.quiet run.slack "
            "run.budget run.wire_codec run.audits run.exact_times");
    because("it only allows a swarm to draw more",
            "swarm.break_clocks swarm.break_disks swarm.patterns");
    check_covered(keys, judged, exempt);
}

TEST_CASE("demand-laws: no method of a test and no command is forgotten") {
    const std::string header =
        program::shell(
            fmt::format("sed -n '/^class .* Test {{/,/^private:/s/..nodiscard.. Runs/Test/;"
                        "/^class .* Test {{/,/^private:/p' '{}/tools/testing/testing.hpp'",
                        places::source_dir))
            .out;
    // tests/testing/demand_laws_test.cpp has a case for each of these.
    check_covered(
        names_in(header, "    Test ", '('),
        {"workers", "fault", "always", "at_end", "eventually", "sometimes", "verify", "explore"},
        {{"set", "it changes a key of the scenario"},
         {"with", "it calls set and fault"},
         {"common_keys", "it declares an intent"},
         {"harmless", "it declares an intent"},
         {"run", "one run asks about one failure"}});

    Reasons exempt;
    const auto because = [&](const char* reason, std::initializer_list<const char*> names) {
        for (const char* name : names) exempt[name] = reason;
    };
    because("it asks about one failure",
            {"run", "shrink", "replay", "pinpoint", "confirm", "accept"});
    because("it judges real programs or histories", {"verify", "live", "check"});
    because("each cell of its table says whether it was exercised", {"compare"});
    because("it judges nothing",
            {"digest", "data", "probe", "list", "show", "explain", "completion", "version"});
    std::set<std::string> commands = names_in(program::lockstep_says("--help").out, "  ", ' ');
    commands.erase("lockstep");
    check_covered(commands, {"gate", "explore", "merge", "lease"}, exempt);
}

TEST_CASE("demand-laws: each kind of fault is demanded by the catalogue, or fires in chaos") {
    std::set<std::string> kinds;
    for (const harness::CatalogueFile& file : harness::catalogue_files()) {
        const auto scenario = harness::load_scenario(std::string(file.name), {}).value();
        for (const sim::Fault& fault : scenario.faults)
            if (!fault.may_be_harmless) kinds.emplace(sim::to_string(fault.kind));
        for (const sim::FaultKind kind : scenario.swarm.value_or(scenario::Swarm()).kinds)
            kinds.emplace(sim::to_string(kind));
    }
    const program::Folder folder;
    // This program lacks the scenarios of lockstepd, which demand two more kinds.
    for (const std::string runs : {"chaos --seeds 60", "lockstepd-narrow-links --seeds 1"}) {
        folder.lockstep_says("explore " + runs + " --no-out --json e.json");
        const auto fired = nlohmann::json::parse(folder.read("e.json")).at("scenarios").at(0);
        for (const auto& fault : fired.at("faults"))
            if (fault.at("fired") > 0) kinds.insert(fault.at("kind"));
    }
    CAPTURE(kinds);
    CHECK(kinds.size() == sim::fault_kinds);
}

}  // namespace
}  // namespace lockstep::test::demand_laws
