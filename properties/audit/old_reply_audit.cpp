#include "properties/audit/old_reply_audit.hpp"

#include "core/wire/codec.hpp"
#include "properties/audit/audit_violation.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

namespace lockstep::kinds {
const ViolationKind old_reply_changes_nothing{
    Audit1,
    "old-reply-changes-nothing",
    {.looks_like = "a client that takes an old reply for a new one",
     .harm = harms::confused,
     .is_early_warning = true}};
}  // namespace lockstep::kinds

namespace lockstep::audit {
namespace {

/// Returns false for events that only say that the client sent a request. The audit ignores those
/// events, because a duplicate reply may cause a request, for example by naming another leader.
bool is_more_than_sending(const events::Event& event) {
    return !std::holds_alternative<events::OpenSent>(event) &&
           !std::holds_alternative<events::RenewalSent>(event) &&
           !std::holds_alternative<events::CancelSent>(event);
}

/// Returns a copy whose due timers have fired, so that their events are not blamed on a reply.
client::Client without_due_timers(client::Client client, LocalTime now) {
    client::Effects ignored;
    client.step(client::Tick{}, now, ignored);
    return client;
}

}  // namespace

/// A reply that causes nothing has not been handled, and may rightly count later. For example, a
/// rude client asks about a session that it opens only afterwards.
void OldReplyAudit::before(const client::Client& client, const client::Receive& received,
                           LocalTime now) {
    client::Effects caused;
    without_due_timers(client, now).step(client::Receive(received), now, caused);
    for (const events::Event& event : caused.events)
        if (is_more_than_sending(event)) current_.emplace_back(event.index(), received);
}

void OldReplyAudit::after(const client::Client& client, const client::Effects& effects,
                          LocalTime now) {
    constexpr std::size_t kept_for_each_kind = 4;
    const auto handled = std::exchange(current_, {});
    if (std::ranges::none_of(effects.events, is_more_than_sending)) return;
    // Forget the saved replies if a session id is reused, which can happen after the servers lose
    // their data. A client cannot tell replies for the old session from replies for the new
    // session.
    for (const events::Event& event : effects.events)
        if (const auto* told = std::get_if<events::SessionTold>(&event)) {
            Nonce& known = sessions_.try_emplace(told->session, told->nonce).first->second;
            if (std::exchange(known, told->nonce) != told->nonce) replies_.clear();
        }
    for (const auto& [kind, reply] : handled) {
        std::deque<client::Receive>& kept = replies_[kind];
        if (kept.size() == kept_for_each_kind) kept.pop_front();
        kept.push_back(reply);
    }
    client::Client copy = without_due_timers(client, now);
    client::Effects again;
    for (const auto& [kind, kept] : replies_)
        for (const client::Receive& old : kept) {
            again.clear();
            copy.step(client::Receive(old), now, again);
            std::erase_if(again.events, std::not_fn(is_more_than_sending));
            LOCKSTEP_DEMAND(
                kinds::old_reply_changes_nothing, again.events.empty() && again.notices.empty(),
                "if an earlier reply of n{} came again now ({}), it would report {}",
                old.from.value, wire::to_string(old.reply),
                again.events.empty() ? "a notice" : events::kind_name(again.events[0].index()));
        }
}

}  // namespace lockstep::audit
