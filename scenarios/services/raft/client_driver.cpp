#include "scenarios/services/raft/client_driver.hpp"

#include "properties/audit/call_audit.hpp"
#include "properties/audit/deadline_audit.hpp"
#include "properties/audit/old_reply_audit.hpp"
#include "scenarios/world/audited.hpp"
#include "scenarios/world/payloads.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::services {

struct ClientDriver::Audits {
    explicit Audits(const client::Config& config) : deadlines(config.drift_bound, config.margin) {}

    audit::DeadlineAudit deadlines;
    std::optional<audit::CallAudit> calls{};  ///< only with run.audits
    audit::OldReplyAudit old_replies{};       ///< used only if `run.audits` is set
    std::optional<wire::Reply> reply{};       ///< of this step
};

ClientDriver::ClientDriver(sim::Process& process, world::Recorder& recorder, sim::TimerId timer,
                           const client::Config& config, bool audited)
    : client(config, Prng(process.prng().next())),
      process_(process),
      recorder_(recorder),
      timer_(timer),
      audits_(std::make_unique<Audits>(config)) {
    if (audited) audits_->calls.emplace(client);
}

/// The audits refer to the old client, so an audited driver must stay where it is.
ClientDriver::ClientDriver(ClientDriver&&) = default;
ClientDriver::ClientDriver(const ClientDriver& other)
    : client(other.client),
      effects(other.effects),
      process_(other.process_),
      recorder_(other.recorder_),
      timer_(other.timer_),
      holds_(other.holds_),
      route_(other.route_),
      directory_(other.directory_),
      newest_roster_(other.newest_roster_) {}
ClientDriver::~ClientDriver() = default;

void ClientDriver::join(Route route, const wire::Roster& directory) {
    route_ = route;
    directory_ = &directory;
}

void ClientDriver::look_up_servers() {
    if (effects.send.empty()) return;
    unanswered_since_ = std::min(unanswered_since_, now());
    if (now() - unanswered_since_ >= seconds(1) && directory_->since > newest_roster_)
        client.learn(*directory_, effects);
}

void ClientDriver::step(client::Input&& input) {
    if (const auto* received = std::get_if<client::Receive>(&input)) {
        if (!std::holds_alternative<wire::NotLeader>(received->reply))
            unanswered_since_ = LocalTime::never();
        if (audits_) audits_->deadlines.before(client, received->reply);
        if (audits_ && audits_->calls) audits_->old_replies.before(client, *received, now());
        if (audits_ && audits_->calls &&
            std::holds_alternative<wire::RequestReply>(received->reply))
            audits_->reply = received->reply;
    }
    client.step(std::move(input), now(), effects);
}

void ClientDriver::carry_out() {
    if (directory_ != nullptr) look_up_servers();
    for (const auto& event : effects.events) {
        recorder_.emit(process_.id(), event, route_.group);
        watch(event);
    }
    if (audits_ && audits_->calls) {
        world::audited(recorder_, properties::PropertyId::Audit1, process_.id(), [this] {
            audits_->calls->after(effects, audits_->reply ? &*audits_->reply : nullptr, now());
        });
        audits_->reply.reset();
    }
    if (audits_)
        world::always_audited(recorder_, properties::PropertyId::Audit1, process_.id(), [this] {
            audits_->deadlines.after(client, effects, now());
            if (audits_->calls) audits_->old_replies.after(client, effects, now());
        });
    for (auto& send : effects.send) route_.send(process_, send.to, std::move(send.request));
    process_.set_timer(timer_, client.wake_at());
}

// Clients do not know simulated time. So the world watches their deadlines and reports when one has
// passed, even if the process is paused.
void ClientDriver::watch(const events::Event& event) {
    if (const auto* told = std::get_if<events::SessionTold>(&event)) {
        process_.watch_deadline(told->session.value, told->deadline);
    } else if (const auto* moved = std::get_if<events::DeadlineMoved>(&event)) {
        process_.watch_deadline(moved->session.value, moved->deadline);
    } else if (const auto* grant = std::get_if<events::GrantTold>(&event)) {
        const LocalTime until = client.hold_deadline(grant->lock, grant->token);
        if (until == LocalTime::never()) return;
        holds_.push_back(events::grant_deadline_key(grant->lock, grant->token));
        process_.watch_deadline(holds_.back(), until);
    } else if (const auto* released = std::get_if<events::ReleaseCalled>(&event)) {
        forget_hold(events::grant_deadline_key(released->lock, released->token));
    } else if (const auto* lost = std::get_if<events::LossTold>(&event)) {
        forget_hold(events::grant_deadline_key(lost->lock, lost->token));
    } else if (const auto* learned = std::get_if<events::ServersLearned>(&event)) {
        newest_roster_ = std::max(newest_roster_, learned->index);
    } else if (std::holds_alternative<events::CloseCalled>(event)) {
        while (!holds_.empty()) forget_hold(holds_.back());
    }
}

void ClientDriver::forget_hold(std::uint64_t key) {
    const auto hold = std::ranges::find(holds_, key);
    if (hold == holds_.end()) return;
    holds_.erase(hold);
    process_.watch_deadline(key, LocalTime::never());
}

}  // namespace lockstep::services
