#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// PostgreSQL's advisory locks. A client polls with pg_try_advisory_lock, and calls
/// pg_advisory_unlock after its work. The lock belongs to the session, and has no lease and no
/// token. The resource is not in this database.
///
/// The connection is idle during the work. So the holder does not notice that it has ended, and the
/// server does not notice a holder that lost power until TCP's keepalive does. Unanswered data and
/// probes time out after network.connection_timeout. Linux needs about 15 minutes for that.
///
/// Sources: runs of PostgreSQL 15 with psql, and its postgresql.conf.sample (tcp_keepalives_idle).
namespace lockstep::models {

std::unique_ptr<world::Service> make_postgres(const scenario::Resolved& settings,
                                              world::Recorder& recorder);
world::ServiceFace postgres_face();

/// The same through a pooler on the server's machine, which gives each transaction any free
/// session. A session can take its own lock again, so two clients get the lock without any fault.
/// An unlock in another session fails. pg_try_advisory_xact_lock in an open transaction keeps its
/// session, and behaves like a direct connection.
///
/// Source: runs of PgBouncer 1.18.0 with pool_mode = transaction.
std::unique_ptr<world::Service> make_postgres_pooled(const scenario::Resolved& settings,
                                                     world::Recorder& recorder);
world::ServiceFace postgres_pooled_face();

}  // namespace lockstep::models
