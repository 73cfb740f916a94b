#include "core/base/assert.hpp"
#include "properties/audit/name_audit.hpp"
#include "properties/audit/table_audit.hpp"
#include "tests/rapid/commands.hpp"
#include "tests/rapid/damaged_snapshot.hpp"
#include "tests/rapid/luck.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace lockstep::test::small_table {
namespace {

using audit::CommandSketch;
using audit::LockModel;

CommandSketch draw_sketch(const LockModel& model, Luck& luck) {
    const auto below = [&](int end) { return static_cast<int>(luck.below(end)); };
    const bool nobody = std::ranges::none_of(model.sessions, &LockModel::Session::live);
    // Favour acquires, cancels and releases, so that sessions reach their limits.
    const int kind = below(2) == 0 ? 2 + below(7) : below(16);
    return {nobody ? 0 : kind, below(below(4) == 0 ? 8 : 2),
            1 + below(6),      below(6) == 0 ? 1 + below(5) : 1,
            1 + below(3),      below(4)};
}

/// A timer of another leader, or of an earlier grant, may reach the log. It must change nothing.
void check_stale_timers(lock::Table table) {
    const Term term(2);
    std::vector<lock::Command> stale{lock::EndDelay{LockId(), FencingToken(1), term}};
    table.for_each_session([&](SessionId id, Duration, const std::optional<Duration>&) {
        stale.emplace_back(lock::Expire{id, term.prev()});
    });
    table.for_each_lock([&](const lock::Hold& hold, Duration delay) {
        stale.emplace_back(lock::EndHold{hold.lock, hold.token.prev(), term});
        stale.emplace_back(lock::EndDelay{hold.lock, hold.token.prev(), term});
        if (delay.ns > 0)
            stale.emplace_back(lock::EndHold{hold.lock, hold.token, term});
        else
            stale.emplace_back(lock::EndDelay{hold.lock, hold.token, term});
    });
    lock::Table untouched = table;
    lock::Outcome out;
    for (const lock::Command& command : stale) {
        table.apply(command, table.applied().next(), term, out);
        untouched.skip(table.applied());
        LOCKSTEP_ASSERT(out.events.empty() && table.state_hash() == untouched.state_hash(),
                        "the table would act on a stale timer: {}", lock::to_string(command));
    }
}

/// Correct clients seldom reuse a request number, or reach these limits.
void play_commands(Luck& luck) {
    const auto up_to = [&](std::uint64_t most) { return 1 + luck.below(most); };
    const lock::Limits limits{up_to(5), up_to(3), up_to(4), up_to(2), up_to(2), up_to(2)};
    lock::Table table(limits);
    LockModel model(limits);
    audit::NameAudit names{LogIndex()};
    table.configure({limits}, LogIndex(1));
    names.configure({limits}, LogIndex(1));
    lock::Outcome out;
    constexpr Term term(4);
    for (LogIndex index(2); index.value <= 64; index = index.next()) {
        if (const auto command = command_of(draw_sketch(model, luck), model, term)) {
            table.apply(*command, index, term, out);
            compare_answers(*command, out, model.apply(*command, index, term), model);
            RC_ASSERT(!out.limit || out.answer.status == events::AnswerStatus::LimitReached);
            names.applied(*command, term, table, out.answer);
            continue;
        }
        table.skip(index);
        names.skip(index);
        names.restore();
        damage_snapshot(audit::restore_table(table, limits).bytes(), luck);
        compare_states(table, model);
        check_stale_timers(table);
    }
    compare_states(table, model);
}

}  // namespace

TEST_CASE("lock: a table with tiny limits follows its model, and refuses damaged snapshots") {
    check_with_luck(600, play_commands);
}

}  // namespace lockstep::test::small_table
