#include "serve/daemon/connections/unchecked_trespass.hpp"

#include "core/base/format.hpp"
#include "core/node/call.hpp"
#include "core/node/ownership.hpp"
#include "serve/daemon/base/logging.hpp"
#include "support/text/text.hpp"

#include <cstdint>
#include <string_view>
#include <variant>

namespace lockstep::serve {
namespace {

/// Returns the owner of what the call would end in this group. Empty if there is none.
std::string_view owner_of_ended(const node::Intent& intent, const lock::Table& table,
                                std::uint32_t group) {
    SessionId session = intent.sessions.empty() ? SessionId() : intent.sessions.at(group);
    if (const LockId lock = intent.token ? table.number_of(intent.name) : LockId();
        lock && table.token_of(lock) == intent.token)
        session = table.holder(lock);
    const lock::Callers::Caller* const holder = table.callers().find(session);
    if (holder == nullptr || node::client_id_in(holder->label.text()) != intent.caller.text())
        return {};
    return node::owner_in(holder->label.text());
}

}  // namespace

void log_unchecked_trespass(const node::Node& node, const node::Request& request,
                            const Stream& caller) {
    const auto parsed = node::parse(request, node.config());
    const auto* const intent = std::get_if<node::Intent>(&parsed);
    if (intent == nullptr) return;
    for (std::uint32_t group = 0; group < node.config().groups; ++group) {
        const std::string_view owner = owner_of_ended(*intent, node.server(group).table(), group);
        if (owner.empty() || owner == caller.owner()) continue;
        return log_warning(fmt::format(
            R"(another certificate's lock: "{}" ends {} of "{}", because this server runs )"
            "without --bind-holders; the call came from {}",
            caller.owner(),
            intent->token ? "the grant of " + text::printable(intent->name.text())
                          : fmt::format("session {}", intent->sessions.front().value),
            owner, caller.remote().text()));
    }
}

}  // namespace lockstep::serve
