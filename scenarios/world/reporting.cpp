#include "scenarios/world/reporting.hpp"

#include "properties/facts/testimony.hpp"

namespace lockstep::world {

FencingToken Reporter::name_of(SessionId session, FencingToken token) {
    if (has_tokens_) return token;
    Name& name = names_[session];
    if (!name.number) name.number = FencingToken(++grants_);
    return name.number;
}

FencingToken Reporter::tell(SessionId session, FencingToken token) {
    const FencingToken name = name_of(session, token);
    if (!has_tokens_) names_[session].told = true;
    return name;
}

void Reporter::evicts(sim::ProcessId server, std::string_view reason) {
    recorder_.note_as(NoteKind::Eviction, server, "{}", reason);
    testify(server, {properties::Evicts{reason}});
}

void Reporter::leads(sim::ProcessId server, Term term) {
    emit(server, events::BecameLeader{term, LogIndex(), 0});
}

void Reporter::granted(sim::ProcessId server, LockId lock, SessionId session, FencingToken token) {
    ++changes_;
    // A server that lost a grant in a crash may grant the lock to the same session again, after
    // other sessions. The grant then needs a new number.
    if (!has_tokens_ && !names_[session].told) names_[session].number = {};
    emit(server, events::Granted{lock, session, seq, name_of(session, token)});
}

void Reporter::queued(sim::ProcessId server, LockId lock, SessionId session,
                      std::uint64_t position) {
    emit(server, events::Queued{lock, session, seq, next_index(), position});
}

void Reporter::released(sim::ProcessId server, LockId lock, SessionId session, FencingToken token) {
    emit(server, events::Released{lock, session, seq, name_of(session, token), next_index()});
}

void Reporter::expired(sim::ProcessId server, SessionId session) {
    emit(server, events::SessionEnded{session, next_index(), Term(), events::EndReason::Expired});
}

void Reporter::left_queue(sim::ProcessId server, LockId lock, SessionId session) {
    emit(server,
         events::Cancelled{lock, session, seq, next_index(), events::CancelEffect::LeftQueue});
}

}  // namespace lockstep::world
