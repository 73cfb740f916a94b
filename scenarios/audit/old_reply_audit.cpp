#include "scenarios/audit/old_reply_audit.hpp"

#include "core/wire/codec.hpp"
#include "scenarios/audit/objection.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

namespace lockstep::audit {
namespace {

/// Returns false for events that only say that the client sent a request. The audit ignores those
/// events, because a duplicate reply may cause a request, for example by naming another leader.
bool is_more_than_sending(const events::Event& event) {
    return !std::holds_alternative<events::OpenSent>(event) &&
           !std::holds_alternative<events::RenewalSent>(event) &&
           !std::holds_alternative<events::CancelSent>(event);
}

}  // namespace

void OldReplyAudit::after(const client::Client& client, const client::Effects& effects,
                          LocalTime now) {
    constexpr std::size_t kept_for_each_kind = 4;
    const std::optional<client::Receive> received = std::exchange(current_, std::nullopt);
    if (std::ranges::none_of(effects.events, is_more_than_sending)) return;
    // Forget the saved replies if a session id is reused, which can happen after the servers lose
    // their data. A client cannot tell replies for the old session from replies for the new
    // session.
    for (const events::Event& event : effects.events)
        if (const auto* told = std::get_if<events::SessionTold>(&event)) {
            Nonce& known = sessions_.try_emplace(told->session, told->nonce).first->second;
            if (std::exchange(known, told->nonce) != told->nonce) replies_.clear();
        }
    if (received)
        for (const events::Event& event : effects.events) {
            if (!is_more_than_sending(event)) continue;
            std::deque<client::Receive>& kept = replies_[event.index()];
            if (kept.size() == kept_for_each_kind) kept.pop_front();
            kept.push_back(*received);
        }
    client::Client copy = client;
    client::Effects again;
    // Fire the client's due timers first, so that their events are not blamed on a replayed reply.
    copy.step(client::Tick{}, now, again);
    for (const auto& [kind, kept] : replies_)
        for (const client::Receive& old : kept) {
            again.clear();
            copy.step(client::Receive(old), now, again);
            std::erase_if(again.events, std::not_fn(is_more_than_sending));
            LOCKSTEP_DEMAND(
                "old-reply-changes-nothing", again.events.empty() && again.notices.empty(),
                "if an earlier reply of n{} came again now ({}), it would report {}",
                old.from.value, wire::to_string(old.reply),
                again.events.empty() ? "a notice" : events::kind_name(again.events[0].index()));
        }
}

}  // namespace lockstep::audit
