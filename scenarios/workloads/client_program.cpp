#include "scenarios/workloads/client_program.hpp"

#include "core/base/format.hpp"
#include "scenarios/world/payloads.hpp"

namespace lockstep::workloads {
namespace {

/// While this object lives, events bear the name of one worker, unless it is the only one.
class ActingFor {
public:
    ActingFor(sim::Process& process, std::size_t slot, std::size_t workers) : process_(process) {
        if (workers > 1) process.act_for(static_cast<std::uint32_t>(slot + 1));
    }
    ActingFor(const ActingFor&) = delete;
    ActingFor& operator=(const ActingFor&) = delete;
    ~ActingFor() { process_.act_for(0); }

private:
    sim::Process& process_;
};

}  // namespace

ClientProgram::Post::Post(std::uint32_t slot, sim::Process& process, world::Recorder& recorder,
                          world::Operations& operations, const ClientPlan& plan,
                          const scenario::Resolved& settings, const Resources& guarded,
                          const bool& stopping)
    : name(slot == 0 ? "worker" : fmt::format("worker-{}", slot + 1)),
      locks(plan.locks(process, world::ClientSlot{slot})),
      resources(process, recorder, operations),
      workload(plan.workloads()),
      worker{process, *locks,   resources, recorder,     settings,
             guarded, stopping, slot,      plan.mistake, Prng(process.prng().next())} {}

ClientProgram::ClientProgram(sim::Process& process, world::Recorder& recorder,
                             const ClientPlan& plan, const scenario::Resolved& settings,
                             const Resources& guarded, const bool& stopping) {
    posts_.reserve(plan.sessions);
    for (std::uint32_t slot = 0; slot < plan.sessions; ++slot) {
        const ActingFor acting(process, slot, plan.sessions);
        posts_.push_back(std::make_unique<Post>(slot, process, recorder, operations_, plan,
                                                settings, guarded, stopping));
    }
}

void ClientProgram::start(sim::Process& process) {
    for (const auto& post : posts_) {
        const ActingFor acting(process, post->worker.slot, posts_.size());
        process.spawn(post->name.c_str(),
                      [post = post.get()] { post->workload->run(post->worker); });
    }
}

/// An answer that nobody takes came too late.
void ClientProgram::on_message(sim::Process& process, sim::Envelope& message) {
    const bool is_of_resource = message.payload.holds<wire::ResourceReply>();
    for (const auto& post : posts_) {
        const ActingFor acting(process, post->worker.slot, posts_.size());
        if (is_of_resource
                ? post->resources.on_message(message) || post->workload->on_answer(message)
                : post->locks->on_message(message))
            return;
    }
}

void ClientProgram::on_timer(sim::Process& process, sim::TimerId timer) {
    // A client of several groups uses further slots, in steps of the number of workers.
    const std::size_t slot = timer / world::LockClient::timers % posts_.size();
    const ActingFor acting(process, slot, posts_.size());
    posts_[slot]->locks->on_timer(timer);
}

void ClientProgram::on_reset(sim::Process& process, sim::ProcessId peer) {
    for (const auto& post : posts_) {
        const ActingFor acting(process, post->worker.slot, posts_.size());
        post->resources.on_reset(peer);
        post->workload->on_reset(peer);
        post->locks->on_reset(peer);
        post->worker.on_reset(peer);
    }
}

}  // namespace lockstep::workloads
