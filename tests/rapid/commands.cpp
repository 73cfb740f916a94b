#include "tests/rapid/commands.hpp"

#include <algorithm>
#include <cstdint>

namespace lockstep::audit {
namespace {

lock::Command timer_of(const CommandSketch& s, const LockModel& model, Term term) {
    const LockId lock(s.lock);
    const auto* of = s.kind == 12 ? model.hold_of(lock) : model.delay_of(lock);
    FencingToken token = of == nullptr ? FencingToken(s.seq) : of->token;
    if (s.variant == 0) token = FencingToken(token.value - 1);
    const Term in = s.variant == 1 ? term.prev() : term;
    if (s.kind == 12) return lock::EndHold{lock, token, in};
    return lock::EndDelay{lock, token, in};
}

}  // namespace

std::optional<lock::Command> command_of(const CommandSketch& s, const LockModel& model, Term term) {
    const auto count = static_cast<int>(model.sessions.size());
    // Mostly the newest sessions, of which some live.
    const int place = std::max(0, count - 1 - s.who);
    const SessionId session = count == 0 ? SessionId(1) : model.sessions[place].id;
    const RequestSeq seq(s.seq), mark(s.mark);
    const LockId lock(s.lock);
    switch (s.kind) {
        case 0: {
            const NodeId client(1 + s.who % 3);
            // A nonce of the past one time in four.
            const Nonce nonce(s.variant == 0 ? 1 + s.seq : 1 + count);
            return lock::Open{nonce, seconds(s.seq), client};
        }
        case 1:
            return lock::Close{session, seq};
        case 2:
        case 3:
        case 4:
        case 5:
            return lock::Acquire{session, seq, mark, lock, s.variant == 0};
        case 6:
            return lock::Cancel{session, seq, mark, lock};
        case 7:
        case 8: {
            const LockModel::Hold* hold = model.hold_of(lock);
            FencingToken token = hold == nullptr ? FencingToken(1) : hold->token;
            if (s.variant == 0) token = FencingToken(token.value - 1);
            // One time in two by who holds it.
            const bool by_holder = s.variant % 2 == 1 && hold != nullptr;
            return lock::Release{by_holder ? hold->by.session : session, seq, mark, lock, token};
        }
        case 9:
            return lock::Expire{session, s.variant == 0 ? term.prev() : term,
                                seconds(s.variant == 1 ? s.seq : 0)};
        case 12:
        case 13:
            return timer_of(s, model, term);
        case 14: {
            lock::Checkpoint checkpoint{s.variant == 0 ? term.prev() : term, {}};
            for (const auto& known : model.sessions)
                if (known.id.value % 4 != static_cast<std::uint64_t>(s.variant))
                    checkpoint.leases.push_back({known.id, seconds(s.seq - 1)});
            return checkpoint;
        }
        case 15:
            return lock::ClearCheckpoint{session};
        default:
            return std::nullopt;
    }
}

}  // namespace lockstep::audit
