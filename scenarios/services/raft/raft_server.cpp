#include "scenarios/services/raft/raft_server.hpp"

#include "core/raft/wal.hpp"
#include "scenarios/audit/server_audit.hpp"
#include "scenarios/world/raft_payload.hpp"

#include <functional>
#include <utility>

namespace lockstep::services {
namespace {

constexpr sim::TimerId wake_timer = 0;

/// If the event says that the log file is refused, returns the reason that recovery gives.
std::string_view refusal_behind(const events::Event& event, const sim::Disk& disk) {
    if (std::holds_alternative<events::StorageRefused>(event))
        return raft::wal::recover_created(disk.read("log")).reason;
    const auto* would = std::get_if<events::WouldRecover>(&event);
    if (would == nullptr || !would->refused) return {};
    return raft::wal::recover_created(disk.durable_content("log").value()).reason;
}

/// True for events that come from applying an entry. They are the same on every replica.
bool made_by_applying(const events::Event& event) {
    return std::holds_alternative<events::SessionOpened>(event) ||
           std::holds_alternative<events::Granted>(event) ||
           std::holds_alternative<events::Queued>(event) ||
           std::holds_alternative<events::Refused>(event) ||
           std::holds_alternative<events::Released>(event) ||
           std::holds_alternative<events::Cancelled>(event) ||
           std::holds_alternative<events::SessionEnded>(event) ||
           std::holds_alternative<events::HoldEnded>(event) ||
           std::holds_alternative<events::DelayStarted>(event) ||
           std::holds_alternative<events::DelayEnded>(event) ||
           std::holds_alternative<events::LeasesCheckpointed>(event) ||
           std::holds_alternative<events::CheckpointCleared>(event);
}

}  // namespace

RaftServer::RaftServer(sim::Process& process, world::Recorder& recorder, FirstApplier& applier,
                       server::Config config, audit::TableAudit* audited)
    : process_(process),
      recorder_(recorder),
      applier_(applier),
      config_(std::move(config)),
      log_(process, std::bind_front(&RaftServer::emit, this),
           std::bind_front(&RaftServer::on_durable, this)),
      table_audit_(audited) {}

RaftServer::~RaftServer() = default;

void RaftServer::emit(const events::Event& event) {
    if (recorder_.keeps_notes())
        if (const auto reason = refusal_behind(event, process_.disk()); !reason.empty())
            recorder_.note(process_.id(), "cannot read its log file: {}", reason);
    recorder_.emit(process_.id(), event);
}

void RaftServer::on_durable(PersistId id) {
    step(server::Persisted{id});
}

void RaftServer::start(sim::Process&) {
    log_.open([this](raft::Stored stored) { begin(std::move(stored)); });
}

void RaftServer::begin(raft::Stored stored) {
    server_.emplace(config_, std::move(stored), Prng(process_.prng().next()), process_.now(),
                    effects_);
    pump();
    if (table_audit_ != nullptr)
        audit_ =
            std::make_unique<audit::ServerAudit>(*server_, config_, *table_audit_, process_.now());
}

void RaftServer::on_message(sim::Process&, sim::Envelope& message) {
    if (message.payload.holds<raft::Message>()) {
        if (!server_ || log_.failed()) return;
        if (audit_)
            return step(
                server::PeerMessage{message.from, std::move(message.payload.get<raft::Message>())});
        server_->step(message.from, std::move(message.payload.get<raft::Message>()), process_.now(),
                      effects_);
        pump();
    } else if (message.payload.holds<wire::Request>()) {
        step(server::Input(std::in_place_type<server::ClientRequest>, message.from,
                           message.payload.get<wire::Request>()));
    }
}

void RaftServer::on_timer(sim::Process&, sim::TimerId) {
    step(server::Tick{});
}

void RaftServer::on_reset(sim::Process&, sim::ProcessId peer) {
    step(server::LinkReset{peer});
}

void RaftServer::step(server::Input&& input) {
    if (!server_ || log_.failed()) return;
    if (audit_) audit_->before(input, process_.now());
    server_->step(std::move(input), process_.now(), effects_);
    pump();
}

void RaftServer::pump() {
    report();
    if (audit_) audit_->after(effects_, process_.now());
    for (auto& send : effects_.to_peers) process_.send_value(send.to, std::move(send.message));
    for (auto& reply : effects_.replies) process_.send_value(reply.to, std::move(reply.reply));
    if (!effects_.persist.empty()) log_.write(effects_.persist);
    effects_.clear();
    process_.set_timer(wake_timer, server_->wake_at());
}

[[gnu::always_inline]] inline void RaftServer::report() {
    bool first = false;
    for (const auto& event : effects_.events) {
        if (const auto* applied = std::get_if<events::Applied>(&event))
            first = applier_.first(*applied);
        if (first || !made_by_applying(event)) recorder_.emit(process_.id(), event);
    }
}

}  // namespace lockstep::services
