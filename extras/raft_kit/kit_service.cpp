#include "extras/raft_kit/kit_service.hpp"

#include "extras/raft_kit/hosted_server.hpp"
#include "properties/facts/excuses.hpp"

#include <cstddef>

namespace lockstep::raft_kit {

KitService::KitService(const Binding& binding, const scenario::Resolved& settings,
                       world::Recorder& recorder)
    : own_(settings, recorder),
      run_{binding, settings, recorder, own_.groups(),
           Referee(settings, binding.library.members_at_commit, recorder.ledger()),
           // A library without snapshots applies its whole log again.
           services::FirstApplier(1'000'000)} {}

std::unique_ptr<sim::Program> KitService::make_server(sim::Process& process, std::size_t) {
    return std::make_unique<HostedServer>(run_, process);
}

void KitService::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    own_.on_world_event(stamp, event);
    if (std::holds_alternative<sim::ProcessStopped>(event)) run_.running.erase(stamp.process.value);
    if (const auto* broken = std::get_if<sim::AssumptionBroken>(&event))
        run_.referee.assumption_broken({broken->assumption, broken->kind});
}

std::string KitService::tell_standstill() const {
    note_standstill(run_.running, run_.referee, run_.recorder);
    return name_standstill(run_.running, run_.referee);
}

void KitService::add_excuses(properties::Ledger& ledger) const {
    using enum properties::ExcuseId;
    if (!pre_vote.in(run_.settings)) ledger.excuse({NoPreVotes});
    // Their bounds need timeouts that fit network and disk. Runs that never heal draw any.
    if (!run_.settings.recoverable) ledger.excuse({NoHealing});
    if (!run_.referee.leaders_showed_changes()) ledger.excuse({UnseenChanges});
}

}  // namespace lockstep::raft_kit
