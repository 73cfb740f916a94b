#pragma once

#include "core/node/effects.hpp"
#include "scenarios/services/lockstepd/version.hpp"
#include "scenarios/world/upgrade_plan.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace lockstep::services::lockstepd {

struct Scene;

/// Checks that each process of an upgrade reads what the other side meant. A misreading often does
/// its harm much later, or only to real users. So it is judged at once.
class VersionAudit {
public:
    explicit VersionAudit(Scene& scene);

    /// Call this at each start of a server.
    void started(sim::ProcessId server, const world::PlannedLife& life) {
        lives_[server.value] = life;
    }
    /// The newest life of each server, by its id.
    const std::vector<world::PlannedLife>& lives() const { return lives_; }
    Version version_of(sim::ProcessId process) const;
    /// Returns "n1 (old)".
    std::string name_of(sim::ProcessId process) const;
    /// False if old servers may be from before the time when answers named their cluster.
    bool names_clusters() const;

    // These three need world::has_both_sides().
    void check_request(sim::ProcessId server, sim::ProcessId caller, const Call& call,
                       const Text& text);
    /// `meant` is the answer as docs/server/openapi.yaml reads it.
    void check_answer(sim::ProcessId client, sim::ProcessId server, const holder::Call& call,
                      const Answer& meant, const holder::Answer& read);
    void check_link_frame(const node::Config& receiver, sim::ProcessId sender,
                          std::string_view frame, bool is_greeting);

    // These two only write notes for explanations. Other checks judge what follows.
    void note_frame(const node::Config& receiver, sim::ProcessId sender, std::string_view frame);
    void note_entries(sim::ProcessId server, std::span<const node::Effects::Write> writes,
                      std::span<const node::Effects::Report> reports);

    /// The run has servers of both versions, and is no control run.
    const bool is_mixed;
    const bool has_both_sides;

private:
    struct Entry {
        std::string order{};  ///< empty if the servers have made the entry by themselves
        std::string first_applier{};
        std::string outcome{};
        std::uint64_t state_hash = 0;
    };

    template <class Checks>
    void judge(sim::ProcessId process, const Checks& checks);

    Scene& scene_;
    std::vector<world::PlannedLife> lives_;
    std::map<std::tuple<std::uint32_t, Term, LogIndex>, Entry> entries_;  ///< only with notes
    bool has_noted_entry_ = false;
};

/// The events with which the lock table has answered the entry that `reports` begins with.
std::vector<events::Event> outcome_of_entry(std::span<const node::Effects::Report> reports);

}  // namespace lockstep::services::lockstepd
