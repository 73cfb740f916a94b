#include "scenarios/services/raft/operator.hpp"

#include "core/base/hash.hpp"
#include "scenarios/services/raft/groups.hpp"

#include <algorithm>

namespace lockstep::services {

using events::ChangeKind;
using events::ChangeStatus;
using scenario::OperationKind;

class Operator::Terminal final : public sim::Program {
public:
    explicit Terminal(Operator& owner) : owner_(owner) {}
    void start(sim::Process& process) override { owner_.act(process); }
    void on_timer(sim::Process& process, sim::TimerId /*timer*/) override { owner_.act(process); }
    void on_message(sim::Process& process, sim::Envelope& message) override {
        owner_.take(process, message.payload.get<ChangeReply>());
    }

private:
    Operator& owner_;
};

Operator::Operator(const scenario::Resolved& settings, sim::World& world, world::Recorder& recorder,
                   Deployment& service)
    : settings_(settings),
      world_(world),
      recorder_(recorder),
      service_(service),
      groups_(*service.groups()) {
    NodeId joiner(settings.first_servers());
    for (const scenario::Operation& operation : settings.operations) {
        const bool joins =
            operation.kind == OperationKind::Add || operation.kind == OperationKind::Replace;
        if (joins) joiner = joiner.next();
        jobs_.push_back({&operation, joins ? joiner : NodeId()});
    }
}

std::unique_ptr<sim::Program> Operator::make_program() {
    return std::make_unique<Terminal>(*this);
}

const scenario::Operation* Operator::unfinished() const {
    const auto found = std::ranges::find(jobs_, false, &Job::over);
    return found == jobs_.end() ? nullptr : found->operation;
}

/// Asks often enough to meet a leader that was just elected.
void Operator::act(sim::Process& process) {
    const Duration again =
        std::max(settings_.election_min / 8, settings_.client_link.delay.max * 2);
    Duration sleep = Duration::max();
    for (Job& job : jobs_) {
        const Duration left = sim::SimTime{job.operation->at.ns} - process.true_now();
        if (!job.begun && left.ns <= 0 && may_begin(job)) begin(job);
        if (job.active()) ask(process, job);
        if (!job.over()) sleep = std::min(sleep, left.ns > 0 ? left : again);
    }
    if (sleep != Duration::max()) process.set_timer(0, process.now() + sleep);
}

/// While a voter has no disk, removing another one could cost the majority for ever.
bool Operator::may_begin(const Job& job) const {
    const bool alone = !job.operation->overlaps || job.operation->disk_lost;
    return std::ranges::all_of(jobs_, [&](const Job& other) {
        if (other.active() && (job.operation->disk_lost || other.operation->disk_lost))
            return false;
        return &other >= &job || other.over() || (!alone && other.begun);
    });
}

NodeId Operator::server_for(const scenario::Operation& operation) const {
    const auto named = std::ranges::find(settings_.servers, operation.aim);
    if (named != settings_.servers.end())
        return NodeId(static_cast<std::uint32_t>(named - settings_.servers.begin()) + 1);
    const NodeId leader = service_.leader_of(operation.group);
    if (!leader || operation.aim == "leader") return leader;
    const std::vector<NodeId>& voters = groups_[operation.group].directory.servers;
    const auto next = std::ranges::upper_bound(voters, leader);
    return next == voters.end() ? voters.front() : *next;
}

void Operator::begin(Job& job) {
    job.aim = server_for(*job.operation);
    if (!job.aim && job.operation->kind != OperationKind::Add) return;  // nobody leads
    job.begun = true;
    plan(job);
    job.number = ++steps_;
    if (job.operation->disk_lost) lose_disk(job.aim);
}

void Operator::plan(Job& job) {
    const scenario::Operation& operation = *job.operation;
    const bool adds = operation.kind == OperationKind::Add;
    if (operation.kind == OperationKind::Transfer) {
        job.steps.push_back({operation.group, {ChangeKind::Transfer, job.aim}});
        return;
    }
    for (std::uint32_t group = 0; group < groups_.size(); ++group) {
        if (!adds && groups_[group].known.find(job.aim) == nullptr) continue;
        if (job.joiner)
            job.steps.push_back(
                {group,
                 {ChangeKind::AddLearner, job.joiner, settings_.servers[job.joiner.value - 1]}});
        if (job.joiner && !operation.learner)
            job.steps.push_back({group, {ChangeKind::Promote, job.joiner}});
        if (!adds) job.steps.push_back({group, {ChangeKind::Remove, job.aim}});
    }
    // The leader's answer tells the story why nothing happens.
    if (job.steps.empty()) job.steps.push_back({operation.group, {ChangeKind::Remove, job.aim}});
}

void Operator::ask(sim::Process& process, Job& job) {
    const Step& step = job.steps.front();
    if (!job.asked || job.unanswered >= 2) {
        const std::vector<raft::Member>& members = groups_[step.group].known.members;
        const auto next = std::ranges::upper_bound(members, job.asked, {}, &raft::Member::id);
        job.asked = (next == members.end() ? members.front() : *next).id;
        job.unanswered = 0;
    }
    ++job.unanswered;
    ChangeRequest request{job.number, step.change};
    request.change.after = groups_[step.group].known.since;
    groups_.route(step.group).send(process, job.asked, std::move(request));
}

void Operator::take(sim::Process& process, const ChangeReply& reply) {
    const auto job = std::ranges::find(jobs_, reply.number, &Job::number);
    if (job == jobs_.end() || !job->active()) return;
    const Step step = job->steps.front();
    groups_.saw_committed(step.group, reply.members);
    if (reply.status == ChangeStatus::NotLeader) {
        const bool names_another = reply.leader && reply.leader != job->asked;
        job->unanswered = names_another ? 0 : 2;
        if (names_another) job->asked = reply.leader;
        return;
    }
    job->unanswered = 0;
    if (std::exchange(job->told, reply.status) != reply.status)
        recorder_.emit(process.id(),
                       events::ChangeTold{step.change.kind, step.change.server, reply.status},
                       groups_.route(step.group).group);
    if (!events::is_final(reply.status)) return;
    if (reply.status != ChangeStatus::Done) job->steps.resize(1);
    next_step(*job);
    if (job->active()) ask(process, *job);
    stop_removed();
}

void Operator::next_step(Job& job) {
    const Step done = job.steps.front();
    job.steps.pop_front();
    job.number = ++steps_;
    job.told.reset();
    if (job.active() && job.steps.front().group != done.group) job.asked = NodeId();
    if (!job.active() && done.change.kind == ChangeKind::Remove && !job.operation->keeps_running)
        to_stop_.push_back(job.aim);
}

/// A group of one or two voters would stop for ever, so their disks are spared.
void Operator::lose_disk(NodeId server) {
    for (std::uint32_t group = 0; group < groups_.size(); ++group)
        if (groups_[group].known.votes(server) && groups_[group].directory.servers.size() < 3)
            return recorder_.note(server, "keeps its disk, because no majority would be left");
    world_.at(world_.now(), hash_words(hash_name("operator/disk"), server.value), [this, server] {
        groups_.lose_disk(server);
        world_.hold_down(server);
        if (world_.up(server)) world_.crash(server, sim::CrashKind::Power);
        world_.let_up(server);
    });
}

/// An overlapping operation may still add the server to a further group.
void Operator::stop_removed() {
    if (std::ranges::any_of(jobs_, &Job::active)) return;
    for (const NodeId server : std::exchange(to_stop_, {})) {
        bool needed = std::ranges::any_of(
            jobs_, [&](const Job& job) { return !job.begun && job.joiner == server; });
        for (std::uint32_t group = 0; group < groups_.size(); ++group)
            needed = needed || groups_[group].known.find(server) != nullptr;
        if (needed) continue;
        world_.at(world_.now(), hash_words(hash_name("operator/stop"), server.value),
                  [this, server] {
                      world_.hold_down(server);
                      if (world_.up(server)) world_.crash(server, sim::CrashKind::Kill);
                  });
    }
}

}  // namespace lockstep::services
