#pragma once

#include "properties/facts/violation_kind.hpp"

/// The kinds of the Raft kit's referee that have an explanation of their own. They are here because
/// tools/repro may not include extras/.
namespace lockstep::kinds {
inline const ViolationKind message_to_unknown_server{Raft9, "message-to-unknown-server"};
inline const ViolationKind server_shut_down{Avail1, "server-shut-down"};
inline const ViolationKind unknown_command{Raft5, "unknown-command"};
inline const ViolationKind applied_twice{Raft5, "applied-twice"};
inline const ViolationKind entry_skipped{Raft5, "entry-skipped"};
inline const ViolationKind snapshot_damaged{Raft5, "snapshot-damaged"};
inline const ViolationKind commits_differ{Raft5, "commits-differ"};
inline const ViolationKind commit_without_quorum{Quorum1, "commit-without-quorum"};
inline const ViolationKind commit_can_be_lost{Raft4, "commit-can-be-lost"};
inline const ViolationKind term_lowered{Raft7, "term-lowered"};
inline const ViolationKind vote_erased{Raft7, "vote-erased"};
inline const ViolationKind vote_for_older_log{Raft4, "vote-for-older-log"};
inline const ViolationKind second_vote_sent{Raft6, "second-vote-sent"};
inline const ViolationKind vote_sent_before_durable{Raft7, "vote-sent-before-durable"};
inline const ViolationKind other_entry_acknowledged{Raft3, "other-entry-acknowledged"};
inline const ViolationKind acknowledged_before_durable{Raft7, "acknowledged-before-durable"};
inline const ViolationKind acknowledged_entry_removed{Raft7, "acknowledged-entry-removed"};
inline const ViolationKind committed_entry_removed{Raft5, "committed-entry-removed"};
inline const ViolationKind snapshot_of_unknown_entry{Raft3, "snapshot-of-unknown-entry"};
inline const ViolationKind snapshot_of_other_state{Raft5, "snapshot-of-other-state"};
}  // namespace lockstep::kinds
