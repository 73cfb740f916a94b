#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

namespace lockstep::kinds {
inline const ViolationKind false_session_end{Keep1, "false-session-end"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// KEEP-1 OverIsOver: a client may learn that its session is over only after a server has applied
/// the end of the session.
class Endings {
public:
    explicit Endings(Context& context) : context_(context) {}

    void on(const Stamp& stamp, const events::SessionOverTold& e) { heard(stamp, e.session); }
    void on(const Stamp& stamp, const events::LossTold& e) {
        if (e.reason == events::LossReason::SessionOver) heard(stamp, e.session);
    }
    void on(const Stamp& stamp, const events::ReleaseReturned& e) {
        if (e.status == events::AnswerStatus::SessionOver) heard(stamp, e.session);
    }

private:
    void heard(const Stamp&, SessionId session);

    Context& context_;
};

}  // namespace lockstep::properties
