#include "scenarios/audit/command_audit.hpp"

#include "scenarios/audit/table_audit.hpp"

#include <algorithm>
#include <cstdint>

namespace lockstep::audit {
namespace {

CommandSketch draw_sketch(const LockModel& model, Prng& luck) {
    const auto below = [&](int end) { return static_cast<int>(luck.below(end)); };
    const bool nobody = std::ranges::none_of(model.sessions, &LockModel::Session::live);
    // Favour acquires, cancels and releases, so that sessions reach their limits.
    const int kind = below(2) == 0 ? 2 + below(7) : below(16);
    return {nobody ? 0 : kind, below(below(4) == 0 ? 8 : 2),
            1 + below(6),      below(6) == 0 ? 1 + below(5) : 1,
            1 + below(3),      below(4)};
}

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

void play_commands(Prng& luck) {
    const auto up_to = [&](std::uint64_t most) { return 1 + luck.below(most); };
    const lock::Limits limits{up_to(5), up_to(3), up_to(4), up_to(2), up_to(2), up_to(2)};
    lock::Table table(limits);
    LockModel model(limits);
    lock::Outcome out;
    constexpr Term term(4);
    for (LogIndex index(1); index.value <= 64; index = index.next()) {
        if (const auto command = command_of(draw_sketch(model, luck), model, term)) {
            table.apply(*command, index, term, out);
            compare_answers(*command, out, model.apply(*command, index, term), model);
            continue;
        }
        table.skip(index);
        restore_table(table, limits);
        compare_states(table, model);
    }
    compare_states(table, model);
}

}  // namespace lockstep::audit
