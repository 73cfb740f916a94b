#include "tools/adversary/adversary_engine.hpp"

#include "harness/engine/engine.hpp"
#include "harness/meters/marks.hpp"
#include "harness/result/probes.hpp"
#include "harness/result/run_log.hpp"
#include "harness/services/built_in.hpp"
#include "properties/facts/decide.hpp"
#include "properties/facts/property_traits.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "sim/fiber.hpp"
#include "tools/adversary/client_checker.hpp"
#include "tools/adversary/cluster.hpp"
#include "tools/adversary/mixed_options.hpp"
#include "tools/adversary/scale.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace lockstep::adversary {
namespace {

/// Of the simulated world, the adversary uses only the time and the names of the processes.
class Adversary final : public harness::Engine {
public:
    Adversary(scenario::Resolved settings, harness::RunOptions options);

    void observe(world::Observer& observer) override { recorder_.add(observer); }
    void run() override;
    void finish(harness::Outcome& outcome) override {
        outcome.log = take_log();
        report_so_far(outcome);
    }
    void report_so_far(harness::Outcome& outcome) const override;
    std::vector<harness::LoggedEvent> take_log() override {
        return log_ ? std::exchange(log_->events, {}) : std::vector<harness::LoggedEvent>();
    }
    const sim::World& simulated_world() const override { return world_; }
    std::uint64_t events_so_far() const override { return 0; }

private:
    const scenario::Resolved settings_;
    const scenario::Resolved scaled_;
    const harness::RunOptions options_;
    sim::StackPool stacks_;
    world::Recorder recorder_;
    sim::World world_;
    harness::RunClock clock_;
    std::unique_ptr<harness::RunLog> log_;
    Stage stage_;
};

Adversary::Adversary(scenario::Resolved settings, harness::RunOptions options)
    : settings_(std::move(settings)),
      scaled_(at_scale(settings_)),
      options_(std::move(options)),
      world_(settings_.seed, stacks_, recorder_),
      clock_(world_, options_),
      stage_{scaled_, recorder_} {
    recorder_.attach(world_);
    recorder_.ledger().follow(properties::core_design());
    const auto never_started = [](sim::Process&) { return std::unique_ptr<sim::Program>(); };
    for (const std::string& name : settings_.servers)
        world_.add_process(name, sim::ProcessKind::Server, never_started);
    for (const std::string& name : settings_.clients)
        world_.add_process(name, sim::ProcessKind::Client, never_started);
    if (options_.keep_log) {
        log_ = std::make_unique<harness::RunLog>(world_);
        recorder_.add(*log_);
        recorder_.keep_notes(true);
    }
    if (options_.observer != nullptr) recorder_.add(*options_.observer);
}

void Adversary::report_so_far(harness::Outcome& outcome) const {
    outcome.is_of_adversary = true;
    outcome.digest = stage_.digest;
    outcome.steps = stage_.now.step;
    clock_.report(outcome);
    for (std::size_t i = 0; i < harness::mark_count; ++i)
        outcome.marks.push_back({std::string(to_string(static_cast<harness::Mark>(i)))});
    if (log_) outcome.probes = log_->probes;
    outcome.raised.clear();
    for (const std::string_view member : stage_.undrawn_members)
        outcome.raised.push_back(
            {harness::DemandKind::Unchecked, fmt::format("the member {}", member),
             fmt::format("the test is incomplete, because the adversary cannot draw the member "
                         "\"{}\" of core/node/routes.hpp. Follow the steps in "
                         "docs/change-the-core.md, under \"A new operation\"",
                         member)});
    harness::report_names(world_, settings_, outcome);
    outcome.reports = decide(recorder_.ledger(),
                             {settings_.expected_violations, false, options_.is_known_difference});
}

void Adversary::run() {
    const Advance advance = [this](sim::SimTime to) { return clock_.advance(to); };
    // In the order of scenario::Layer.
    constexpr std::array makers{make_replicas, make_servers, make_embedded, make_nodes,
                                make_clients};
    const auto cluster = makers.at(static_cast<std::size_t>(layer.in(stage_.settings)))(stage_);
    std::optional<properties::Citing> citing;
    std::optional<harness::ProbeListener> probes;
    if (log_) {
        citing.emplace(stage_.cited);
        probes.emplace(std::bind_front(&harness::RunLog::on_probe, log_.get()));
    }
    try {
        cluster->play(moves_of(stage_.settings), advance);
    } catch (const Broken& broken) {
        // The run has no events. So the ordinal is the number of the decisive note.
        Moment decided = stage_.now;
        for (const Moment& named : {stage_.decided, broken.clue.decided})
            if (named.note > 0) decided = named;
        stage_.page.violated(*broken.kind, {stage_.now.time, {}, decided.note}, [&] {
            cite(stage_.cited);
            return broken.what();
        });
        if (!broken.clue.facts.empty())
            stage_.tell(NoteKind::Objection, {}, "{}", world::with_short_names(broken.clue.facts));
    } catch (const CutOff&) {
        return;  // the clock knows why the run has ended
    }
}

std::optional<std::string> objection_to_moves(std::string_view text) {
    if (text == scenario::drawn_moves) return std::nullopt;
    const auto moves = scenario::parse_moves(text);
    return moves ? std::nullopt : std::optional(moves.error().message);
}

template <scenario::Layer... layers>
bool plays(const scenario::Resolved& settings) {
    return ((layer.in(settings) == layers) || ...);
}

std::vector<world::KeyCondition> layer_conditions() {
    using enum scenario::Layer;
    std::vector<world::KeyCondition> all{
        {"lease.hold_max", "the layer server or embedded", plays<Server, Embedded>},
        {"service_settings.what_ifs", "the layer embedded or client", plays<Embedded, Client>},
        {"service_settings.mixed_clients", "the layer client", plays<Client>},
        {"service_settings.table_bytes", "the layer node", plays<Node>},
        {"service_settings.shards", "the layer node or client", plays<Node, Client>},
        {"service_settings.one_address", "the layer client", plays<Client>},
        {"service_settings.overloads", "the layer client", plays<Client>},
        {"service_settings.renewals_in_lease", "the layer client", plays<Client>}};
    for (const char* key :
         {"lease.checkpoint_every", "lease.lock_delay", "service_settings.colliding_names",
          "service_settings.long_name", "service_settings.first_index",
          "service_settings.expiries_at_once", "service_settings.lowers_lease_max"})
        all.push_back({key, "another layer than raft", plays<Server, Embedded, Node, Client>});
    return all;
}

class AdversaryRules final : public world::ServiceRules {
public:
    AdversaryRules()
        : ServiceRules({.subject = "Lockstep's own lock service", .runs_core = true}) {}

    bool has_evidence(const world::ServiceFace& /*face*/,
                      properties::PropertyId id) const override {
        return is_checked_in(properties::CheckedIn::Adversary, id);
    }
    scenario::Checked check(const scenario::Scenario& scenario) const override {
        if (scenario.workload.work_within ||
            std::ranges::contains(scenario.draws, "workload.work_within", &scenario::Choice::key))
            return scenario::Objection{"workload.work_within",
                                       "leave it out, because the adversary runs no workers"};
        if (!scenario.workload.worker.empty())
            return scenario::Objection{
                "service", "the adversary runs no workers; use a scenario such as chaos"};
        if (scenario.swarm || !scenario.faults.empty())
            return scenario::Objection{scenario.swarm ? "swarm" : "fault[1].kind",
                                       "leave the faults out, because the adversary makes its own; "
                                       "service_settings.moves can list its moves"};
        if (scenario::value_of(scenario, "cluster.clients") == "0")
            return scenario::Objection{"cluster.clients",
                                       "expected at least 1, because the adversary needs a caller"};
        return {};
    }
};

std::unique_ptr<harness::Engine> make_adversary(const scenario::Scenario& /*scenario*/,
                                                scenario::Resolved settings,
                                                const harness::RunOptions& options) {
    return std::make_unique<Adversary>(std::move(settings), options);
}

world::ServiceFace adversary_face() {
    world::ServiceFace face;
    face.about = "Lockstep's own core, under a scheduler that owns each message, sync and clock";
    face.settings = {layer,
                     length,
                     coups,
                     lost_changes,
                     what_ifs,
                     mixed_clients,
                     mixed_options,
                     joiners,
                     shards,
                     pre_vote,
                     time_scale,
                     colliding_names,
                     long_name,
                     table_bytes,
                     failing_syncs,
                     first_index,
                     expiries_at_once,
                     lowers_lease_max,
                     one_address,
                     overloads,
                     renewals_in_lease,
                     {scenario::moves_setting, scenario::drawn_moves,
                      "the moves to play, as in a repro", objection_to_moves}};
    face.roles.clear();
    face.keys = {"lease.ttl",
                 "lease.checkpoint_every",
                 "lease.lock_delay",
                 "lease.hold_max",
                 "raft",
                 "cluster.age",
                 "limits"};
    face.conditions = layer_conditions();
    return face;
}

}  // namespace

void add_adversary() {
    static constexpr harness::EngineKind engine{
        .make = make_adversary, .has_fault_plan = false, .has_workers = false};
    harness::add_built_in(
        {service_name, nullptr, adversary_face(), std::make_unique<AdversaryRules>()}, &engine);
}

}  // namespace lockstep::adversary
