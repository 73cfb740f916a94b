#pragma once

#include "core/wire/messages.hpp"

namespace lockstep::audit {

/// Asserts that each field of the message survives its codec. Writer, reader and printer share one
/// list of fields, so none of them notices that a field is missing there.
void check_round_trip(const wire::Request& message);
void check_round_trip(const wire::Reply& message);
void check_round_trip(const wire::ResourceRequest& message);
void check_round_trip(const wire::ResourceReply& message);

}  // namespace lockstep::audit
