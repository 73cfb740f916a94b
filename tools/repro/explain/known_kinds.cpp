// The kinds of violations that the function of each family was written for. Before you add a kind,
// check that all sentences of that function are true for it. If not, see tell_kinds.cpp.
#include "tools/repro/explain/telling.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace lockstep::harness {
namespace {

using enum properties::PropertyId;
constexpr std::pair<properties::PropertyId, std::string_view> known_kinds[] = {
    {Raft1, "two-leaders"},
    {Raft2, "leader-overwrote-log"},
    {Raft2, "leader-truncated-log"},
    {Raft2, "leader-installed-snapshot"},
    {Raft3, "logs-differ"},
    {Raft3, "leader-reuses-index"},
    {Raft4, "leader-lacks-commit"},
    {Raft4, "leader-has-other-entry"},
    {Raft4, "commit-missing-at-later-leader"},
    {Raft5, "states-differ"},
    {Raft6, "two-votes"},
    {Raft7, "log-damaged"},
    {Raft7, "log-would-be-damaged"},
    {Raft7, "vote-lost"},
    {Raft7, "vote-not-durable"},
    {Raft7, "term-lost"},
    {Raft7, "term-not-durable"},
    {Raft7, "entries-lost"},
    {Raft7, "entries-not-durable"},
    {Raft8, "leader-without-votes"},
    {Lock1, "granted-while-held"},
    {Lock2, "token-not-higher"},
    {Lock3, "expired-early"},
    {Lock3, "ended-early"},
    {Lock3, "expiry-not-proposed"},
    {Lock5, "release-not-applied"},
    {Grant1, "grant-lost"},
    {Grant1, "grant-never-applied"},
    {Act1, "acts-after-deadline"},
    {Fence1, "stale-write"},
    {Fence2, "lost-update"},
    {Fence2, "call-applied-twice"},
    {Belief1, "two-clients-believe"},
    {Belief1, "two-sessions-believe"},
    {Quorum1, "answer-without-quorum"},
    {Quorum1, "renewed-by-deposed-leader"},
    {Avail1, "open-unanswered"},
    {Avail1, "renewal-unanswered"},
    {Avail1, "release-unanswered"},
    {Avail1, "acquire-unanswered"},
    {Avail1, "cancel-unanswered"},
    {Avail2, "healthy-leader-replaced"},
    {Avail3, "elections-too-long"},
    {Avail4, "follower-lags"},
    {Avail4, "follower-not-repaired"},
    {Live1, "no-leader"},
    {Live1, "leader-silent"},
    {Live2, "grant-not-told"},
    {Live2, "wait-never-ends"},
    {Live3, "dead-holder-keeps-lock"},
    {Live4, "lock-never-granted"},
    {Live5, "healthy-holder-lost"},
    {Live5, "holder-stays-idle"},
    {Live5, "wait-too-long"},
    {Time1, "ended-late"},
    {Time2, "ended-early"},
    {Time2, "ended-late"},
    {Time3, "ended-early"},
    {Time3, "ended-late"},
    {Time4, "wrong-wait"},
    {Time5, "renewal-late"},
    {Time6, "wrong-deadline"},
    {Time7, "checkpoint-early"},
    {Time7, "checkpoint-late"},
    {Time8, "leads-without-majority"},
    {Time8, "leads-without-disk"},
    {Cost1, "snapshot-resent"},
    {Cost2, "snapshot-early"},
    {Cost2, "snapshot-late"},
    {Cost3, "idle-entries"},
    {Cost4, "idle-messages"},
    {Cost5, "retries-without-pause"},
};

}  // namespace

bool has_known_kind(const properties::Violation& violation) {
    // Checkers of version 0.1.0 name no kinds.
    return violation.kind.empty() ||
           std::ranges::count(known_kinds,
                              std::pair(violation.id, std::string_view(violation.kind))) > 0;
}

}  // namespace lockstep::harness
