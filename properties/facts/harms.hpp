#pragma once

#include <string_view>

/// Words for KindTraits::harm.
namespace lockstep::kinds::harms {

inline constexpr std::string_view as_evidence;
inline constexpr std::string_view two_holders = "two workers could hold one lock";
inline constexpr std::string_view lost_update = "a resource can lose or repeat an update";
inline constexpr std::string_view no_upgrade = "an upgrade can break calls or stop servers";
inline constexpr std::string_view two_leaders =
    "two servers can lead at once, and grant the same lock";
inline constexpr std::string_view disagree = "the servers can disagree on who holds a lock";
inline constexpr std::string_view lost_in_failover =
    "a failover can lose a grant, so that the lock gets a second holder";
inline constexpr std::string_view forgets =
    "a crash can make a server forget a grant, or vote for a second leader";
inline constexpr std::string_view stays_down =
    "a server cannot start again, so one more failure can stop all locks";
inline constexpr std::string_view stale =
    "a deposed leader can confirm a lock that somebody else holds by now";
inline constexpr std::string_view no_locks =
    "nobody gets or renews a lock, although the servers could work";
inline constexpr std::string_view unserved =
    "a caller cannot use its lock, although the cluster is healthy";
inline constexpr std::string_view misled = "a caller gets a wrong answer about its lock or session";
inline constexpr std::string_view refused =
    "a caller is refused a lock or session that it should get";
inline constexpr std::string_view wrong_table =
    "the lock table can grant, queue or free a lock wrongly";
inline constexpr std::string_view ends_early =
    "a lease can end while its holder still relies on it";
inline constexpr std::string_view confused = "a client can lose track of its locks";
inline constexpr std::string_view restore =
    "after a restore from this backup, a lock can have two holders";
inline constexpr std::string_view load =
    "needless messages take the servers' time from the calls for locks";
inline constexpr std::string_view no_end =
    "a lease or a lock delay never ends, so its lock can stay blocked";
inline constexpr std::string_view unwatched =
    "a watcher does not learn that its lock has another holder";
inline constexpr std::string_view unanswered =
    "a caller waits for an answer about its lock beyond every timeout";

}  // namespace lockstep::kinds::harms
