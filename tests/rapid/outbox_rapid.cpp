#include "core/base/format.hpp"
#include "core/raft/outbox.hpp"
#include "tests/rapid/luck.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::test::outbox {
namespace {

/// Receiver, kind, term, success and pre-vote. Replies that agree in all five may be merged into
/// one with the highest index and round.
using Subject = std::tuple<NodeId, std::size_t, Term, bool, bool>;
using Said = std::map<Subject, std::pair<LogIndex, std::uint64_t>>;

void add(const raft::Send& send, Said& said) {
    const auto raise = [&](Term term, bool yes, bool pre, LogIndex index, std::uint64_t round) {
        auto& highest = said[{send.to, send.message.index(), term, yes, pre}];
        highest = {std::max(highest.first, index), std::max(highest.second, round)};
    };
    if (const auto* vote = std::get_if<raft::VoteReply>(&send.message))
        raise(vote->term, vote->granted, vote->pre, {}, 0);
    if (const auto* append = std::get_if<raft::AppendReply>(&send.message))
        raise(append->term, append->success, false, append->index, append->round);
    if (const auto* snapshot = std::get_if<raft::SnapshotReply>(&send.message))
        raise(snapshot->term, !snapshot->incomplete, false, snapshot->index, snapshot->round);
}

std::string text_of(const raft::Send& send) {
    constexpr std::array kinds{"vote", "append", "snapshot"};
    const std::size_t kind = std::holds_alternative<raft::VoteReply>(send.message)     ? 0
                             : std::holds_alternative<raft::AppendReply>(send.message) ? 1
                                                                                       : 2;
    Said said;
    add(send, said);
    const auto& [subject, highest] = *said.begin();
    return fmt::format("{}{} reply to n{}, term {}, {}, index {}, round {}",
                       std::get<4>(subject) ? "pre-" : "", kinds.at(kind), send.to.value,
                       std::get<2>(subject).value, std::get<3>(subject) ? "yes" : "no",
                       highest.first.value, highest.second);
}

raft::Message draw_reply(std::uint64_t kind, std::uint64_t number, Luck& luck) {
    const Term term(1 + luck.below(2));
    const bool yes = luck.below(3) != 0;
    // Of two refusals, the later one counts.
    const LogIndex index(yes ? luck.below(8) : number);
    const std::uint64_t round = yes ? luck.below(8) : number;
    if (kind == 0) return raft::VoteReply{term, luck.below(2) == 0, yes};
    if (kind == 1) return raft::AppendReply{term, index, Term(), round, yes};
    return raft::SnapshotReply{term, index, round, LogIndex(yes ? 0 : 1)};
}

}  // namespace

void play_outbox(Luck& luck) {
    raft::Outbox outbox;
    std::map<PersistId, Said> held;
    const std::uint64_t usual = luck.below(3);
    std::vector<raft::Send> sends(12);
    for (std::uint64_t number = 0; number < sends.size(); ++number) {
        const PersistId needed(1 + number / 8);
        raft::Send& send = sends[number];
        send.to = NodeId(luck.below(4) == 0 ? 2 : 1);
        send.message = draw_reply(luck.below(4) == 0 ? luck.below(3) : usual, number, luck);
        add(send, held[needed]);
        RC_LOG() << "hold until write " << needed.value << ": " << text_of(send) << "\n";
        outbox.hold(needed, send);
    }
    for (const auto& [durable, expected] : held) {
        std::vector<raft::Send> released;
        outbox.release(durable, released);
        Said said;
        for (const raft::Send& send : released) {
            add(send, said);
            RC_LOG() << "write " << durable.value << " releases: " << text_of(send) << "\n";
        }
        if (said != expected)
            RC_FAIL(fmt::format("replies that wait for write {} would be lost or changed",
                                durable.value));
    }
}

TEST_CASE("outbox: no held reply is lost, leaves early or says more than was held") {
    check_with_luck(2000, play_outbox);
}

}  // namespace lockstep::test::outbox
