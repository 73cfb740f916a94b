#include "extras/raft_kit/standstill.hpp"

#include "support/text/text.hpp"

#include <cstdint>

namespace lockstep::raft_kit {

// Fingerprints that users have stored depend on these words. Do not reword them.
std::string name_standstill(const RunningServers& servers, const Referee& referee) {
    const LastSeen* leader = nullptr;
    const Node* newest = nullptr;
    for (const auto& [id, seen] : servers) {
        if (seen.status.leads && (leader == nullptr || seen.status.term > leader->status.term))
            leader = &seen;
        if (newest == nullptr || referee.log_of(id).is_newer_than(*newest))
            newest = &referee.log_of(id);
    }
    if (leader != nullptr)
        return leader->refused ? "the leader refuses" : "the leader does not finish";
    if (newest == nullptr) return "no server runs";
    bool voter_has_newest = false;
    bool promotion_missed = false;
    for (const auto& [id, seen] : servers) {
        if (!is_voter(*newest->members, id)) continue;
        const Node& log = referee.log_of(id);
        voter_has_newest = voter_has_newest || !newest->is_newer_than(log);
        promotion_missed = promotion_missed || !is_voter(*log.members, id) ||
                           (!seen.voters.empty() && !seen.voters.contains(id) &&
                            newest->members->voters.contains(id));
    }
    if (!voter_has_newest) return "no leader, and no voter has the newest log";
    return promotion_missed ? "no leader, and a voter missed its promotion" : "no leader";
}

void note_standstill(const RunningServers& servers, const Referee& referee,
                     world::Recorder& recorder) {
    for (const auto& [id, seen] : servers) {
        const sim::ProcessId process(static_cast<std::uint32_t>(id));
        const Node& log = referee.log_of(id);
        if (!was_ever_member(referee.committed(), id) && seen.sent_to == 0) continue;  // a spare
        recorder.note_as(world::NoteKind::Standstill, process,
                         "at the end: {} term {}; its log {} and names the voters {}{}",
                         seen.status.leads ? "leads" : "is in", seen.status.term, end_of(log),
                         referee.voters_of(*log.members),
                         seen.voters.empty() ? "" : "; it counts on " + referee.names(seen.voters));
        if (seen.sent_to != 0)
            recorder.note_as(world::NoteKind::Standstill, process,
                             "at the end: last sent to {} at {}: {}", referee.name(seen.sent_to),
                             text::seconds_text(seen.sent_at.ns), to_string(seen.sent));
    }
}

}  // namespace lockstep::raft_kit
