#include "properties/locks/endings.hpp"

namespace lockstep::properties {

void Endings::heard(const Stamp& stamp, SessionId session) {
    // If the service reports no opened sessions, the end of a session cannot be checked.
    if (!session || !context_.sessions.latest()) return;
    context_.ledger.checked(PropertyId::Keep1);
    if (context_.sessions.over(session)) return;
    context_.ledger.violated(kinds::false_session_end, stamp, [&] {
        return fmt::format("client {} believes that its session {} is over; {}",
                           context_.name(stamp.process), cite(session),
                           context_.sessions.open(session)
                               ? "no server had applied the end of this session"
                               : "no server had opened such a session");
    });
}

}  // namespace lockstep::properties
