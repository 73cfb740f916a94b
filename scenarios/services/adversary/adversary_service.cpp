#include "scenarios/services/adversary/adversary_service.hpp"

#include "scenarios/services/adversary/client_judge.hpp"
#include "scenarios/services/adversary/cluster.hpp"
#include "scenarios/services/adversary/mixed_options.hpp"
#include "scenarios/services/adversary/scale.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace lockstep::services {
namespace adversary {
namespace {

class Adversary final : public world::Service, public Scheduler {
public:
    Adversary(const scenario::Resolved& settings, world::Recorder& recorder)
        : settings_(at_scale(settings)), stage_{settings_, recorder} {}

    void play(const Advance& advance) override;
    std::uint64_t digest() const override { return stage_.digest; }
    std::uint64_t steps() const override { return stage_.now.step; }

    // The simulation starts no process of a Scheduler.
    std::unique_ptr<sim::Program> make_server(sim::Process&, std::size_t) override { return {}; }
    std::unique_ptr<world::LockClient> make_client(sim::Process&, world::ClientSlot) override {
        return {};
    }
    std::optional<sim::ProcessId> who_is(std::string_view) const override { return {}; }
    void on_event(const world::Stamp&, const events::Event&) override {}
    void on_world_event(const world::Stamp&, const sim::WorldEvent&) override {}

private:
    const scenario::Resolved settings_;
    Stage stage_;
};

void Adversary::play(const Advance& advance) {
    const scenario::Layer played = layer.in(stage_.settings);
    const auto cluster = played == scenario::Layer::Raft     ? make_replicas(stage_)
                         : played == scenario::Layer::Server ? make_servers(stage_)
                         : played == scenario::Layer::Node   ? make_nodes(stage_)
                                                             : make_clients(stage_);
    try {
        cluster->play(moves_of(stage_.settings), advance);
    } catch (const Broken& broken) {
        // The run has no events. So the ordinal is the number of the decisive note.
        const Moment& decided = broken.clue.decided.note > 0 ? broken.clue.decided : stage_.now;
        stage_.page.violated(*broken.kind, {stage_.now.time, {}, decided.note},
                             [&] { return broken.what(); });
        if (!broken.clue.facts.empty())
            stage_.tell(NoteKind::Objection, {}, "{}", world::with_short_names(broken.clue.facts));
    } catch (const CutOff&) {
        return;  // the simulation knows why the run has ended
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
        {"lease.hold_max", "the layer server", plays<Server>},
        {"service_settings.table_bytes", "the layer node", plays<Node>},
        {"service_settings.shards", "the layer node or client", plays<Node, Client>},
        {"service_settings.one_address", "the layer client", plays<Client>},
        {"service_settings.overloads", "the layer client", plays<Client>},
        {"service_settings.renewals_in_lease", "the layer client", plays<Client>}};
    for (const char* key :
         {"lease.checkpoint_every", "lease.lock_delay", "service_settings.colliding_names",
          "service_settings.long_name", "service_settings.first_index",
          "service_settings.expiries_at_once", "service_settings.lowers_lease_max"})
        all.push_back({key, "the layer server, node or client", plays<Server, Node, Client>});
    return all;
}

}  // namespace
}  // namespace adversary

std::unique_ptr<world::Service> make_adversary(const scenario::Resolved& settings,
                                               world::Recorder& recorder) {
    return std::make_unique<adversary::Adversary>(settings, recorder);
}

world::ServiceFace adversary_face() {
    world::ServiceFace face;
    face.about = "Lockstep's own core, under a scheduler that owns each message, sync and clock";
    face.settings = {adversary::layer,
                     adversary::length,
                     adversary::coups,
                     adversary::mixed_options,
                     adversary::joiners,
                     adversary::shards,
                     adversary::pre_vote,
                     adversary::time_scale,
                     adversary::colliding_names,
                     adversary::long_name,
                     adversary::table_bytes,
                     adversary::failing_syncs,
                     adversary::first_index,
                     adversary::expiries_at_once,
                     adversary::lowers_lease_max,
                     adversary::one_address,
                     adversary::overloads,
                     adversary::renewals_in_lease,
                     {scenario::moves_setting, scenario::drawn_moves,
                      "the moves to play, as in a repro", adversary::objection_to_moves}};
    face.roles.clear();
    face.keys = {"lease.ttl",
                 "lease.checkpoint_every",
                 "lease.lock_delay",
                 "lease.hold_max",
                 "raft",
                 "cluster.age",
                 "limits"};
    face.conditions = adversary::layer_conditions();
    return face;
}

}  // namespace lockstep::services
