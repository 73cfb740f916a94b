#include "core/base/prng.hpp"
#include "core/lock/first_layout.hpp"
#include "core/lock/table.hpp"
#include "properties/audit/table_audit.hpp"
#include "tests/rapid/commands.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/rapid.hpp"

#include <map>
#include <ostream>

namespace lockstep::audit {

std::ostream& operator<<(std::ostream& out, const CommandSketch& s) {
    static const char* const kinds[] = {"open",     "close",     "acquire",    "acquire",
                                        "acquire",  "acquire",   "cancel",     "release",
                                        "release",  "expire",    "snapshot",   "no-op",
                                        "end-hold", "end-delay", "checkpoint", "clear"};
    return out << kinds[s.kind] << "{who " << s.who << " seq " << s.seq << " mark " << s.mark
               << " lock " << s.lock << " variant " << s.variant << "}";
}

}  // namespace lockstep::audit

namespace lockstep::test {
namespace {

using audit::LockModel;
using events::AnswerStatus;
using events::Operation;
using Step = audit::CommandSketch;

rc::Gen<Step> step_gen() {
    return rc::gen::build<Step>(
        rc::gen::set(&Step::kind, rc::gen::inRange(0, 16)),
        rc::gen::set(&Step::who, rc::gen::inRange(0, 8)),
        rc::gen::set(&Step::seq, rc::gen::inRange(1, 7)),
        rc::gen::set(&Step::mark, rc::gen::weightedElement<int>({{12, 1}, {2, 2}, {1, 3}, {1, 5}})),
        rc::gen::set(&Step::lock, rc::gen::inRange(1, 4)),
        rc::gen::set(&Step::variant, rc::gen::inRange(0, 4)));
}

rc::Gen<std::vector<Step>> steps_gen() {
    return rc::gen::scale(2.0, rc::gen::container<std::vector<Step>>(step_gen()));
}

constexpr Term term(4);

std::vector<std::byte> bytes_of(const lock::Table& table) {
    Writer out;
    table.encode(out);
    return {out.bytes().begin(), out.bytes().end()};
}

/// None that is met, or so low that most are.
lock::Limits limits_of(bool low) {
    lock::Limits limits;
    if (low) limits = {4, 2, 4, 1};
    return limits;
}

/// What the outcome says of grants and delays, for who times them, against what the table says.
void compare_timers(const lock::Table& before, const lock::Table& after, const lock::Outcome& out) {
    std::map<lock::Hold, Duration> timed;
    before.for_each_lock([&](const lock::Hold& h, Duration delay) { timed[h] = delay; });
    for (const lock::Hold& h : out.ended_holds) RC_ASSERT(timed.erase(h) == 1);
    for (const lock::Hold& h : out.ended_delays) RC_ASSERT(timed.erase(h) == 1);
    for (const lock::Delay& d : out.delayed) RC_ASSERT(timed.emplace(d.after, d.span).second);
    for (const lock::Hold& h : out.granted) RC_ASSERT(timed.emplace(h, Duration()).second);
    std::map<lock::Hold, Duration> expected;
    after.for_each_lock([&](const lock::Hold& h, Duration delay) { expected[h] = delay; });
    RC_ASSERT((timed == expected));
}

/// The entries of a case, applied; calls `each(command, outcome)` after every one.
template <class Each>
lock::Table play(const std::vector<Step>& steps, Each&& each) {
    lock::Table table;
    LockModel model;
    lock::Outcome out;
    for (const Step& step : steps) {
        const auto command = command_of(step, model, term);
        const LogIndex index = table.applied().next();
        if (!command) {
            table.skip(index);
            continue;
        }
        model.apply(*command, index, term);
        table.apply(*command, index, term, out);
        each(*command, out);
    }
    return table;
}

}  // namespace

TEST_CASE("lock: the table does what the model does") {
    check_property("lock table against its model", [] {
        const lock::Limits limits = limits_of(*rc::gen::arbitrary<bool>());
        lock::Table table(limits);
        LockModel model(limits);
        lock::Outcome out;
        for (const Step& step : *steps_gen()) {
            const auto command = command_of(step, model, term);
            const LogIndex index = table.applied().next();
            if (command) {
                const lock::Table before = table;
                const auto told = model.apply(*command, index, term);
                table.apply(*command, index, term, out);
                compare_answers(*command, out, told, model);
                compare_timers(before, table, out);
            } else if (step.kind == 10) {
                const auto bytes = bytes_of(table);
                auto copy = lock::Table::decode(bytes, limits);
                RC_ASSERT(copy.has_value());
                RC_ASSERT(copy->state_hash() == table.state_hash());
                RC_ASSERT((bytes_of(*copy) == bytes));
                table = *std::move(copy);
            } else {
                table.skip(index);
            }
            compare_states(table, model);
        }
    });
}

TEST_CASE("lock: a request applied twice in a row is as one applied once") {
    check_property("repeats change nothing", [] {
        const lock::Limits limits = limits_of(*rc::gen::arbitrary<bool>());
        lock::Table table(limits);
        LockModel model(limits);
        for (const Step& step : *steps_gen()) {
            const auto command = command_of(step, model, term);
            const LogIndex index = table.applied().next();
            if (!command) continue;
            lock::Outcome first, second;
            model.apply(*command, index, term);
            table.apply(*command, index, term, first);
            lock::Table undisturbed = table;
            undisturbed.skip(index.next());
            model.apply(*command, index.next(), term);
            table.apply(*command, index.next(), term, second);
            // A checkpoint written again is one more, of the same.
            RC_ASSERT(
                (second.events.empty() || std::holds_alternative<lock::Checkpoint>(*command)));
            RC_ASSERT(second.notices.empty());
            RC_ASSERT(table.state_hash() == undisturbed.state_hash());
            if (std::holds_alternative<lock::Close>(*command)) continue;
            // The answer to a cancel below the mark is not kept.
            const auto* cancel = std::get_if<lock::Cancel>(&*command);
            const auto* session = cancel != nullptr ? model.live(cancel->session) : nullptr;
            const bool forgotten = session != nullptr && cancel->seq < session->mark;
            RC_ASSERT(second.answer.status ==
                      (forgotten ? AnswerStatus::Stale : first.answer.status));
            RC_ASSERT(first.answer.token.value == second.answer.token.value);
            RC_ASSERT(first.answer.session.value == second.answer.session.value);
        }
    });
}

TEST_CASE("lock: waiters are served in the order in which they came") {
    check_property("queues are first in, first out", [] {
        std::map<LockId, std::vector<std::pair<SessionId, RequestSeq>>> queues;
        std::map<LockId, FencingToken> tokens;
        const auto left = [&](LockId lock, SessionId session, RequestSeq seq) {
            std::erase(queues[lock], std::pair(session, seq));
        };
        play(*steps_gen(), [&](const lock::Command&, const lock::Outcome& out) {
            for (const auto& event : out.events) {
                if (const auto* e = std::get_if<events::Queued>(&event)) {
                    RC_ASSERT(e->position == queues[e->lock].size());
                    queues[e->lock].emplace_back(e->session, e->seq);
                } else if (const auto* cancelled = std::get_if<events::Cancelled>(&event)) {
                    if (cancelled->effect == events::CancelEffect::LeftQueue)
                        left(cancelled->lock, cancelled->session, cancelled->seq);
                } else if (const auto* ended = std::get_if<events::SessionEnded>(&event)) {
                    for (auto& [lock, queue] : queues)
                        std::erase_if(queue, [&](auto& w) { return w.first == ended->session; });
                } else if (const auto* granted = std::get_if<events::Granted>(&event)) {
                    auto& queue = queues[granted->lock];
                    if (!queue.empty()) {
                        RC_ASSERT((queue.front() == std::pair(granted->session, granted->seq)));
                        queue.erase(queue.begin());
                    }
                    RC_ASSERT(granted->token > tokens[granted->lock]);
                    tokens[granted->lock] = granted->token;
                }
            }
        });
    });
}

TEST_CASE("lock: a damaged snapshot is refused, or is a table that works") {
    check_property("damaged snapshots", [] {
        auto bytes = bytes_of(play(*steps_gen(), [](const auto&, const auto&) {}));
        const auto seed = *rc::gen::arbitrary<std::uint64_t>();
        Prng prng(seed);
        const std::uint64_t changes = 1 + prng.below(3);
        for (std::uint64_t i = 0; i < changes; ++i) {
            const std::uint64_t at = prng.below(bytes.size());
            bytes[at] = static_cast<std::byte>(prng.chance(500'000) ? prng.below(12) : prng.next());
        }
        auto table = lock::Table::decode(bytes);
        RC_CLASSIFY(table.has_value());
        if (!table) return;
        RC_ASSERT((bytes_of(*table) == bytes || lock::first_layout::copy_table(bytes)));
        if (table->applied() == LogIndex(UINT64_MAX)) return;
        const LockModel nobody;
        lock::Outcome out;
        for (const Step& step : *steps_gen()) {
            auto command = command_of(step, nobody, term);
            if (!command) continue;
            const SessionId session(prng.below(12));
            std::visit(
                [&](auto& c) {
                    if constexpr (requires { c.session; }) c.session = session;
                },
                *command);
            table->apply(*command, table->applied().next(), term, out);
        }
        const auto again = lock::Table::decode(bytes_of(*table));
        RC_ASSERT(again.has_value());
        RC_ASSERT(again->state_hash() == table->state_hash());
    });
}

TEST_CASE("lock: arbitrary bytes are a command, a snapshot, or refused") {
    check_property("arbitrary bytes", [](const std::vector<std::uint8_t>& raw) {
        const auto bytes = std::as_bytes(std::span(raw));
        lock::Command command;
        if (lock::decode(bytes, command)) {
            // A command of the first layout is written in today's, and means the same.
            const Blob written = lock::encode(command);
            lock::Command again;
            RC_ASSERT(
                (written == Blob::copy_of(bytes) || lock::first_layout::decode(bytes, again)));
            RC_ASSERT(lock::decode(written.bytes(), again));
            RC_ASSERT(lock::encode(again) == written);
        }
        if (const auto table = lock::Table::decode(bytes))
            RC_ASSERT((std::ranges::equal(bytes_of(*table), bytes) ||
                       lock::first_layout::copy_table(bytes)));
    });
}

}  // namespace lockstep::test
