#include "extras/raft_kit/hosted_server.hpp"

#include "core/base/format.hpp"
#include "extras/raft_kit/packet.hpp"
#include "properties/raft/referee_kinds.hpp"

#include <cstdint>
#include <exception>
#include <span>
#include <utility>

namespace lockstep::raft_kit {
namespace {

constexpr sim::TimerId tick_timer = 0;
constexpr sim::TimerId meddle_timer = 1;
constexpr sim::TimerId restart_timer = 2;
/// The simulator cannot end such a loop, because all these steps run within one of its own.
constexpr std::uint64_t most_steps_in_an_instant = 1'000'000;

Config config_of(Run& run, const sim::Process& process) {
    const scenario::Resolved& settings = run.settings;
    return {process.id().value,
            run.referee.tree().empty().members->voters,
            settings.election_min,
            settings.election_max,
            settings.heartbeat,
            settings.snapshot_every,
            settings.raft.tail_entries,
            settings.raft.append_entries,
            run.binding.library.pre_vote && pre_vote.in(settings)};
}

}  // namespace

HostedServer::HostedServer(Run& run, sim::Process& process)
    : run_(run),
      process_(process),
      config_(config_of(run, process)),
      runtime_(process.prng().next()),
      witness_(run, process),
      store_(*this, witness_, [this] { on_disk_failure(); }) {}

void HostedServer::start(sim::Process&) {
    if (run_.groups != nullptr && run_.groups->has_lost_disk(process_.id())) {
        is_over_ = true;
        run_.referee.has_lost_disk(config_.self);
        return witness_.emit(events::LogMissing{});
    }
    process_.spawn_with_callbacks("library", [this] { runtime_.guard([this] { serve(); }); });
}

void HostedServer::serve() {
    server_ = run_.binding.make(*this);
    LOCKSTEP_ASSERT(server_ != nullptr, "add_raft: the function returned no server");
    witness_.watch(*server_);
    desks_ = std::make_unique<Desks>(
        Desks{{run_, process_, witness_, *server_}, {run_, process_, witness_, *server_}});
    if (!run_.binding.library.own_files) store_.open();
    // What has arrived before the library listens is lost.
    steps_.clear();
    tick_at(now() + config_.heartbeat / 2);
    process_.set_timer(meddle_timer, now());
    server_->start();
    sim::SimTime instant;
    for (std::uint64_t steps = 0;; ++steps) {
        end_step();
        block_until([this] { return !steps_.empty(); });
        if (instant != process_.true_now()) steps = 0;
        instant = process_.true_now();
        LOCKSTEP_ASSERT(steps < most_steps_in_an_instant,
                        "{} posts steps without end, while no time passes", process_.name());
        const std::function<void()> step = std::move(steps_.front());
        steps_.pop_front();
        step();
    }
}

void HostedServer::end_step() {
    if (is_over_) return;
    desks_->locks.attend(witness_.look(true));
    LastSeen& seen = run_.running[config_.self];
    seen.status = witness_.look(true);
    if (run_.groups != nullptr && process_.true_now().ns > run_.settings.faults_for.ns)
        seen.voters = server_->voters();
    desks_->operations.publish_members();
}

void HostedServer::block_until(const std::function<bool()>& done) {
    // Process::wait does not block while a crash unwinds the fiber.
    const int unwinding = std::uncaught_exceptions();
    while ((is_over_ || !done()) && unwinding == 0) {
        CRuntime::leave();
        process_.wait(woken_);
        runtime_.enter();
    }
}

void HostedServer::sleep(Duration span) {
    CRuntime::leave();
    process_.sleep(span);
    runtime_.enter();
}

void HostedServer::post(std::function<void()> step) {
    if (is_over_) return;
    steps_.push_back(std::move(step));
    wake();
}

void HostedServer::on_message(sim::Process&, sim::Envelope& message) {
    sim::Payload& payload = message.payload;
    const NodeId from = message.from;
    if (payload.holds<Packet>()) {
        post([this, from, packet = std::move(payload.get<Packet>()), arrived = now()] {
            const std::size_t kind = std::size_t{packet.kind} - run_.binding.first_kind;
            tell_lag(from, kind, now() - arrived);
            server_->receive(from.value, kind, packet.bytes.text());
        });
    } else if (payload.holds<wire::Request>()) {
        post([this, from, request = std::move(payload.get<wire::Request>())] {
            desks_->locks.take(from, request);
        });
    } else if (payload.holds<services::ChangeRequest>()) {
        post([this, from, request = std::move(payload.get<services::ChangeRequest>())] {
            desks_->operations.take(from, request);
        });
    }
}

void HostedServer::tell_lag(NodeId from, std::size_t kind, Duration waited) {
    if (waited < config_.heartbeat / 2) return;
    const std::string& message = run_.binding.library.messages[kind];
    const std::string& sender = run_.settings.servers[from.value - 1];
    if (waited < config_.election_min)
        return run_.recorder.note(process_.id(), "only now reads the {} from {}", message, sender);
    run_.recorder.note_as(
        world::NoteKind::Lag, process_.id(),
        "lags behind its inbox: the {} from {} has waited {} ms, with {} more behind it", message,
        sender, waited.ns / milliseconds(1).ns, steps_.size());
}

void HostedServer::on_timer(sim::Process&, sim::TimerId timer) {
    if (timer == restart_timer) {
        end_life();
    } else if (timer == meddle_timer) {
        post([this] { process_.set_timer(meddle_timer, desks_->operations.meddle()); });
    } else {
        post([this] {
            tick_at(now() + config_.heartbeat / 2);
            server_->tick();
        });
    }
}

void HostedServer::on_reset(sim::Process&, sim::ProcessId peer) {
    if (peer.value <= run_.settings.servers.size())
        post([this, peer] { server_->link_reset(peer.value); });
}

void HostedServer::tick_at(LocalTime at) {
    process_.set_timer(tick_timer, at);
}

HostedServer::Desks& HostedServer::desks() {
    LOCKSTEP_ASSERT(desks_ != nullptr, "use the Host in Server::start, not in the constructor");
    return *desks_;
}

LogStore& HostedServer::store() {
    LOCKSTEP_ASSERT(!run_.binding.library.own_files, "with own files, use Host::report");
    return store_;
}

LogReport& HostedServer::report() {
    LOCKSTEP_ASSERT(run_.binding.library.own_files, "set Library::own_files, or use Host::store");
    return witness_;
}

void HostedServer::send(ServerId to, std::size_t kind, std::string_view bytes) {
    const std::size_t kinds = run_.binding.library.messages.size();
    LOCKSTEP_ASSERT(kind < kinds, "send: kind {}, but Library::messages has {} names", kind, kinds);
    if (is_over_) return;
    const Library& library = run_.binding.library;
    if (to == 0)
        return run_.recorder.note(process_.id(), "sends {} to nobody", library.messages[kind]);
    if (to > run_.settings.servers.size()) {
        // The evidence leaves out the id. It may be an address, which differs from run to run.
        witness_.check(kinds::message_to_unknown_server, false, [&] {
            return fmt::format("sent {} to an id that no server ever had", library.messages[kind]);
        });
        return run_.recorder.note(process_.id(), "sends {} to a server that does not exist",
                                  library.messages[kind]);
    }
    witness_.sends(to, library.promise != nullptr ? library.promise(kind, bytes) : Promise());
    LastSeen& seen = run_.running[config_.self];
    seen.sent = {static_cast<std::uint16_t>(run_.binding.first_kind + kind),
                 Blob::copy_of(std::as_bytes(std::span(bytes)))};
    seen.sent_to = to;
    seen.sent_at = process_.true_now();
    process_.send_value(NodeId(static_cast<std::uint32_t>(to)), Packet(seen.sent));
}

void HostedServer::apply(Index index, std::string_view command) {
    desks().locks.apply(index, command);
}

void HostedServer::note(std::string_view text) {
    run_.recorder.note(process_.id(), "{}", text);
}

void HostedServer::check(std::string_view promise, bool holds, std::string_view evidence) {
    run_.recorder.checked();
    if (!holds) run_.recorder.violated(promise, process_.id(), evidence);
}

void HostedServer::shut_down(std::string_view reason) {
    if (is_over_) return;
    const Referee& referee = run_.referee;
    const bool has_cause = store_.failed() || process_.disk().troubled() ||
                           !referee.disks_are_honest() ||
                           !is_member(*witness_.log().members, config_.self) ||
                           !is_member(*referee.committed().members, config_.self);
    run_.recorder.note(process_.id(), "shuts itself down: {}", reason);
    witness_.check(kinds::server_shut_down, has_cause, [&] {
        return fmt::format("shut itself down in term {}, with a log that ends with {}: {}",
                           server_->status().term, to_string(witness_.log()), reason);
    });
    end_life();
}

void HostedServer::on_disk_failure() {
    if (!run_.binding.library.takes_failed_writes) return end_life();
    process_.set_timer(restart_timer,
                       now() + process_.prng().between(Duration(), config_.election_min));
}

void HostedServer::end_life() {
    if (!std::exchange(is_over_, true)) process_.fail();
}

}  // namespace lockstep::raft_kit
