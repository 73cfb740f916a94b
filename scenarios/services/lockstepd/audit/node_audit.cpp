#include "scenarios/services/lockstepd/audit/node_audit.hpp"

#include "properties/audit/audit_violation.hpp"
#include "properties/audit/replica_audit.hpp"
#include "properties/facts/design.hpp"
#include "scenarios/services/lockstepd/admin_desk.hpp"
#include "scenarios/services/lockstepd/messages.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace lockstep::kinds {
const ViolationKind copy_acts_only_in_its_term{
    Audit1,
    "copy-acts-only-in-its-term",
    {.looks_like = "a leader that does not check the term of a forwarded call",
     .harm = harms::wrong_table,
     .rule = properties::Rule::CopiesStayInTheirTerm}};
const ViolationKind denial_is_confirmed{
    Audit1,
    "denial-is-confirmed",
    {.looks_like = "a leader that answers from its own state, although it may be deposed",
     .harm = harms::misled}};
const ViolationKind address_is_corrected{
    Audit1,
    "address-is-corrected",
    {.looks_like = "a member whose new address does not get into the log",
     .harm = harms::no_locks}};
const ViolationKind member_catches_up{
    Audit1,
    "member-catches-up",
    {.looks_like = "a replication that is stuck, and that no timer gets going again",
     .harm = harms::no_locks}};
const ViolationKind sigterm_stops_server{
    Audit1,
    "sigterm-stops-server",
    {.looks_like = "a server whose orderly stop waits for something that never comes"}};
const ViolationKind sigterm_hands_over{
    Audit1, "sigterm-hands-over", {.looks_like = "a leader that stops before it has handed over"}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {
namespace {

std::size_t open_questions(const raft::Replica& replica) {
    const auto* leader = std::get_if<raft::Leader>(&replica.role());
    return leader == nullptr ? 0 : leader->asked.size();
}

}  // namespace

NodeAudit::NodeAudit(const node::Node& node, sim::Process& process, Scene& scene)
    : node_(node), process_(process), scene_(scene) {
    groups_.reserve(scene.groups.size());
    for (std::uint32_t group = 0; group < scene.groups.size(); ++group) {
        const raft::Replica& own = node.server(group).replica();
        groups_.push_back({own, audit::ReplicaAudit(own)});
    }
}

std::optional<node::Letter> NodeAudit::read(const Blob& frame, NodeId receiver) const {
    auto letter =
        node::open_letter(frame.bytes(), {scene_.config.cluster, receiver, scene_.config.groups});
    if (!letter) return std::nullopt;
    return std::move(letter).value();
}

void NodeAudit::before_frame(const Blob& frame) {
    node::Letter letter;
    if (!node::read_letter(frame.bytes(), node_.config(), letter).empty()) return;
    const auto* ask = std::get_if<node::Ask>(&letter.content);
    if (ask == nullptr) return;
    const raft::Replica& own = replica(letter.group);
    if (ask->kind == node::Ask::Kind::Change && own.voters().size() > 1) {
        unconfirmed_ = ask->id;
        asked_group_ = letter.group;
        questions_before_ = open_questions(own);
    }
    if (ask->kind == node::Ask::Kind::Order && own.leads() && ask->term != own.term())
        stale_.emplace(letter.peer, ask->id);
}

void NodeAudit::after(std::span<const node::Effects::Frame> frames,
                      std::span<const node::Effects::Write> writes,
                      std::span<const node::Effects::Report> reports) {
    for (const node::Effects::Write& write : writes)
        groups_[write.group].audit.wrote(write.persist);
    for (std::uint32_t group = 0; group < groups_.size(); ++group) {
        groups_[group].audit.stepped();
        check_address(group);
    }
    if (scene_.hosts.used()) check_progress();
    if (!unconfirmed_ && stale_.empty()) return;
    // The node asks for a confirmation with a renewal. If no question is left open for it, the
    // leader has confirmed at once, as it can with a lease.
    for (const auto& [group, event] : reports)
        if (group == asked_group_ && std::holds_alternative<events::RenewalReceived>(event) &&
            node_.server(group).serves() && open_questions(replica(group)) <= questions_before_)
            unconfirmed_.reset();
    for (const node::Effects::Frame& frame : frames) check_reply(frame);
    unconfirmed_.reset();
}

void NodeAudit::check_reply(const node::Effects::Frame& frame) {
    using Traits = sim::PayloadTraits<PeerFrame>;
    if (Traits::kind_of({0, frame.bytes}) != Traits::kind_of_replies) return;
    const auto letter = read(frame.bytes, frame.to);
    if (!letter) return;
    const auto* reply = std::get_if<node::Reply>(&letter->content);
    if (reply == nullptr) return;
    // A leader that was deposed may have missed a join. Its denial would make a removal count as
    // done. So a denial is a read, which needs a confirmation.
    LOCKSTEP_DEMAND(kinds::denial_is_confirmed,
                    unconfirmed_ != reply->id || reply->change != events::ChangeStatus::NotAMember,
                    "it denies that a member exists, without confirming that it still leads");
    // The sender may have told its caller since then that nothing was done.
    const bool stale = stale_.erase({frame.to, reply->id}) > 0;
    const bool turned_away = reply->status == node::Reply::Status::Later ||
                             reply->status == node::Reply::Status::Overloaded;
    LOCKSTEP_DEMAND_RULE(kinds::copy_acts_only_in_its_term, !stale || turned_away,
                         "it acts on a call that server {} forwarded in another term",
                         frame.to.value);
}

/// The correction is a change of members, so it has the time of one.
[[gnu::always_inline]] inline void NodeAudit::check_address(std::uint32_t number) {
    Group& group = groups_[number];
    const raft::Membership& members = replica(number).members();
    if (group.members.changed(replica(number))) {
        const raft::Member* own = members.find(process_.id());
        const bool wrong = own != nullptr && own->address != node_.config().address;
        group.wrong_since = wrong ? process_.true_now() : sim::SimTime::never();
    }
    if (group.wrong_since == sim::SimTime::never()) return;
    const sim::SimTime lately =
        process_.true_now() - scene_.config.change_timeout - scene_.times.request * 4;
    const bool had_time = group.wrong_since < lately && !scene_.audit.is_leaving(process_.id()) &&
                          members.since >= scene_.groups[number].known.since &&
                          scene_.serves_all(process_.id()) && scene_.weather.healthy_since(lately);
    LOCKSTEP_DEMAND(kinds::address_is_corrected, !had_time,
                    "group {} still has its old address, beside a healthy cluster", number);
}

/// A member that stays behind cannot help when another one fails. The others hide that, as long as
/// they are a majority.
void NodeAudit::check_progress() {
    const scenario::Resolved& settings = scene_.settings;
    const sim::SimTime now = process_.true_now();
    for (std::uint32_t group = 0; group < groups_.size(); ++group)
        scene_.committed[group] = std::max(scene_.committed[group], replica(group).commit_index());
    if (!settings.recoverable || !scene_.weather.healed() || caught_up_) return;
    if (!behind_since_) {
        behind_since_ = now;
        if (!scene_.serves_all(process_.id())) return;
        for (std::uint32_t group = 0; group < groups_.size(); ++group)
            groups_[group].owed = scene_.committed[group];
    }
    for (Group& group : groups_)
        if (std::exchange(group.last, group.replica.last_index()) < group.replica.last_index())
            group.grew_at = now;
    const Weather& weather = scene_.weather;
    const auto is_over = [&](sim::SimTime from, Duration time) {
        return now >= from + time && now >= weather.hindrances().after(from, time);
    };
    if (!is_over(*behind_since_, settings.live1_bound() + settings.slack)) return;
    caught_up_ = true;
    if (!scene_.serves_all(process_.id()) || !weather.disks_honest()) return;
    for (std::uint32_t number = 0; number < groups_.size(); ++number) {
        const Group& group = groups_[number];
        if (group.last >= group.owed || !weather.leader_of(number)) continue;
        // A large backlog may take longer. AVAIL-4 judges the speed of a member that advances.
        const sim::SimTime advanced =
            std::max(group.grew_at, weather.pieces().last_at(process_.id(), number));
        LOCKSTEP_DEMAND(
            kinds::member_catches_up,
            !is_over(advanced, settings.election_max * 3 + settings.slack),
            "long after healing, its log ends at entry {} of group {}; the others had committed {}",
            group.last.value, number, group.owed.value);
        caught_up_ = false;
    }
}

/// A handover counts as a disturbance. So if the cluster is still healthy, none was tried.
void NodeAudit::check_exit(sim::SimTime asked) const {
    if (!scene_.serves_all(process_.id()) || !scene_.weather.healthy_since(asked)) return;
    LOCKSTEP_DEMAND(kinds::sigterm_stops_server, node_.has_left(),
                    "it does not stop after SIGTERM, beside a healthy cluster");
    if (scene_.times.request + scene_.times.jitter > scene_.settings.heartbeat)
        return;  // the others may have seemed silent
    const auto could_lead = [this](NodeId voter) {
        return voter != process_.id() && !scene_.weather.down(voter);
    };
    for (std::uint32_t group = 0; group < groups_.size(); ++group)
        LOCKSTEP_DEMAND(
            kinds::sigterm_hands_over,
            !replica(group).leads() || std::ranges::none_of(replica(group).voters(), could_lead),
            "it stops without handing group {} over, beside a healthy cluster", group);
}

}  // namespace lockstep::services::lockstepd
