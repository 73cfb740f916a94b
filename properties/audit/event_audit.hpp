#pragma once

#include "core/server/server.hpp"
#include "properties/facts/violation_kind.hpp"

namespace lockstep::kinds {
inline const ViolationKind events_tell_all{
    Audit1, "events-tell-all", {.looks_like = "a change of state that is made without its event"}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

/// Checks that the events of a server tell what it did. Properties see only events, so a missing
/// event would leave them with nothing to object to.
class EventAudit {
public:
    explicit EventAudit(const server::Server& server);

    void after(const server::Effects& effects);

private:
    struct State {
        bool leads = false;
        LogIndex base, commit, applied, last;
        bool operator==(const State&) const = default;
    };
    State real_state() const;
    void take(const events::Event& event);
    void check_messages(const server::Effects& effects) const;

    const server::Server& server_;
    State reported_;
    LogIndex durable_;  ///< before this step
};

}  // namespace lockstep::audit
