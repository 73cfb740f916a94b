#include "extras/advisor/model/holder.hpp"

#include "extras/advisor/model/service.hpp"
#include "scenarios/world/payloads.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <utility>
#include <variant>

namespace lockstep::advisor {
/// The client computes its deadline as the end of the lease minus a margin. This function chooses
/// the margin so that the client's deadline is that of the setting.
client::Config client_config(const lease::Setting& setting, NodeId self,
                             std::vector<NodeId> servers, std::uint64_t life) {
    client::Config config;
    config.self = self;
    config.servers = std::move(servers);
    config.ttl = told_ttl(setting);
    config.renew_every = setting.renew_every;
    config.jitter_percent = setting.jitter_percent;
    config.drift_bound = setting.drift_bound;
    config.margin = shrink(config.ttl, setting.drift_bound) - setting.believes_for();
    config.retry_every = setting.retry_every;
    config.first_nonce = (life << 32) + 1;
    return config;
}

Holder::Holder(const lease::Setting& setting, sim::ProcessId service, Links& links,
               HolderListener& listener, sim::Process& process)
    : process_(process),
      service_(service),
      links_(links),
      listener_(listener),
      request_timeout_(lease::request_timeout(setting)),
      client_(client_config(setting, process.id(), {service}, process.life()),
              Prng(process.prng().next())) {}

void Holder::start(sim::Process& process) {
    client_.open(process.now(), effects_);
    pump();
}

void Holder::on_message(sim::Process&, sim::Envelope& message) {
    wire::Reply& reply = message.payload.get<wire::Reply>();
    const auto* renewal = std::get_if<wire::KeepAliveReply>(&reply);
    const SendingNo answered = renewal != nullptr ? renewal->sending : SendingNo();
    step(client::Receive{message.from, std::move(reply)});
    if (holds_ && answered && answered == newest_renewal_)
        listener_.on_idle(client_.wake_at() - client_now());
}

void Holder::postpone(Duration by) {
    postponed_ += by;
    process_.watch_deadline(deadline_key, client_.deadline() + postponed_);
    process_.set_timer(Wake, client_.wake_at() + postponed_);
}

void Holder::on_timer(sim::Process&, sim::TimerId timer) {
    if (timer == AskAgain) ask();
    step(client::Tick{});
}

void Holder::on_reset(sim::Process&, sim::ProcessId peer) {
    step(client::LinkReset{peer});
}

bool Holder::release(Duration ask_again_after) {
    step(client::Tick{});  // the deadline may have passed
    if (!holds_) return false;
    holds_ = false;
    client_.release(the_lock, token_, client_now(), effects_);
    listener_.on_released();
    process_.set_timer(AskAgain, process_.now() + ask_again_after);
    pump();
    return true;
}

void Holder::ask() {
    if (holds_ || !client_.session()) return;
    client_.acquire(the_lock, Duration::max(), client_now(), effects_);
}

void Holder::step(client::Input&& input) {
    client_.step(std::move(input), client_now(), effects_);
    pump();
}

void Holder::pump() {
    while (true) {
        for (const events::Event& event : effects_.events) watch(event);
        if (links_.one_way() * 2 >= request_timeout_) effects_.send.clear();
        for (client::SendRequest& sent : effects_.send)
            links_.send(process_, service_, sim::Payload::make(std::move(sent.request)), false);
        for (const client::Notice& notice : effects_.notices) hear(notice);
        effects_.clear();
        if (std::exchange(reopen_, false))
            client_.open(client_now(), effects_);
        else if (std::exchange(ask_, false))
            ask();
        else
            break;
    }
    const LocalTime wake = client_.wake_at();
    process_.set_timer(Wake, wake == LocalTime::never() ? wake : wake + postponed_);
}

void Holder::watch(const events::Event& event) {
    if (const auto* sent = std::get_if<events::RenewalSent>(&event)) {
        newest_renewal_ = sent->sending;
        listener_.on_renewal_sent();
    } else if (const auto* moved = std::get_if<events::DeadlineMoved>(&event)) {
        process_.watch_deadline(deadline_key, moved->deadline + postponed_);
        listener_.on_renewal_answered(moved->deadline + postponed_);
    } else if (const auto* told = std::get_if<events::SessionTold>(&event)) {
        process_.watch_deadline(deadline_key, told->deadline + postponed_);
        listener_.on_renewal_answered(told->deadline + postponed_);
    }
}

void Holder::hear(const client::Notice& notice) {
    if (std::holds_alternative<client::SessionReady>(notice)) {
        ask_ = true;
    } else if (const auto* done = std::get_if<client::AcquireDone>(&notice)) {
        if (done->outcome != events::AcquireOutcome::Granted) return;
        holds_ = true;
        token_ = done->token;
        listener_.on_holds();
    } else if (const auto* lost = std::get_if<client::Lost>(&notice)) {
        holds_ = false;
        listener_.on_lost(lost->reason);
    } else if (std::holds_alternative<client::SessionLost>(notice)) {
        process_.watch_deadline(deadline_key, LocalTime::never());
        process_.cancel_timer(AskAgain);
        reopen_ = true;
    }
}

}  // namespace lockstep::advisor
