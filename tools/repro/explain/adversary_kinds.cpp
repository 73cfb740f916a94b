#include "tools/repro/explain/adversary_kinds.hpp"

#include <algorithm>
#include <iterator>

namespace lockstep::harness {
namespace adversary_words {
namespace {

using enum properties::PropertyId;

constexpr std::string_view as_evidence;
constexpr std::string_view two_leaders = "two servers can lead at once, and grant the same lock";
constexpr std::string_view disagree = "the servers can disagree on who holds a lock";
constexpr std::string_view lost_in_failover =
    "a failover can lose a grant, so that the lock gets a second holder";
constexpr std::string_view forgets =
    "a crash can make a server forget a grant, or vote for a second leader";
constexpr std::string_view stays_down =
    "a server cannot start again, so one more failure can stop all locks";
constexpr std::string_view stale =
    "a deposed leader can confirm a lock that somebody else holds by now";
constexpr std::string_view no_locks =
    "nobody gets or renews a lock, although the servers could work";
constexpr std::string_view unserved =
    "a caller cannot use its lock, although the cluster is healthy";
constexpr std::string_view misled = "a caller gets a wrong answer about its lock or session";
constexpr std::string_view refused = "a caller is refused a lock or session that it should get";
constexpr std::string_view wrong_table = "the lock table can grant, queue or free a lock wrongly";
constexpr std::string_view ends_early = "a lease can end while its holder still relies on it";
constexpr std::string_view confused = "a client can lose track of its locks";
constexpr std::string_view restore =
    "after a restore from this backup, a lock can have two holders";
constexpr std::string_view load =
    "needless messages take the servers' time from the calls for locks";
constexpr std::string_view no_end =
    "a lease or a lock delay never ends, so its lock can stay blocked";
constexpr std::string_view unwatched = "a watcher does not learn that its lock has another holder";
constexpr std::string_view unanswered =
    "a caller waits for an answer about its lock beyond every timeout";

constexpr AdversaryKind kinds[] = {
    {Raft1, "two-leaders", two_leaders, "an election that two candidates can win in one term"},
    {Raft2, "leader-truncated-log", disagree, "a leader that removes entries from its own log"},
    {Raft2, "leader-takes-entry", disagree,
     "a leader that takes an entry of another term into its log"},
    {Raft3, "entry-of-no-leader", disagree, "a server that gives an entry a wrong index or term"},
    {Raft3, "logs-differ", disagree,
     "a server whose log keeps or takes an entry that conflicts with its leader's log"},
    {Raft4, "leader-lacks-commit", lost_in_failover,
     "an election that a server can win without all committed entries"},
    {Raft4, "old-term-committed", lost_in_failover,
     "a leader that commits an entry of an earlier term by counting its copies"},
    {Raft4, "vote-for-older-log", lost_in_failover,
     "a voter that does not compare the candidate's log with all of its own"},
    {Raft4, "pre-vote-for-older-log", lost_in_failover,
     "a pre-vote that does not compare the candidate's log with all of the voter's"},
    {Raft5, "commits-differ", disagree,
     "a server that commits an entry of its own log which the leader has not confirmed"},
    {Raft5, "applied-out-of-order", disagree,
     "a replica that skips or repeats an entry, or applies one that is not committed"},
    {Raft5, "snapshot-garbled", disagree,
     "a snapshot whose bytes are changed or mixed while it is sent or stored"},
    {Raft5, "entry-unreadable", disagree, "a command that is not decoded as it was encoded"},
    {Raft5, "states-differ", disagree,
     "a server that builds another lock table from its snapshot and log than the log alone gives"},
    {Raft6, "two-votes", two_leaders, "a server that forgets or ignores its vote within a term"},
    {Raft7, "log-damaged", stays_down,
     "a log file that is written, synced or read so that a mere crash makes it look damaged"},
    {Raft7, "log-would-be-damaged", stays_down,
     "a log file that is written, synced or read so that a mere crash makes it look damaged"},
    {Raft7, "vote-not-durable", forgets,
     "a server that relies on a vote which is not safe on its disk"},
    {Raft7, "entries-not-durable", forgets,
     "a server that has acknowledged an entry which is not safe on its disk"},
    {Raft7, "vote-lost", forgets, "a restart that does not bring back a synced vote"},
    {Raft7, "entries-lost", forgets, "a restart that does not bring back all synced entries"},
    {Raft7, "damage-unnoticed", forgets,
     "a recovery that takes damage to synced data for a torn write, or overlooks it"},
    {Raft7, "foreign-log-used", forgets, "a recovery that does not check whose log file it reads"},
    {Raft8, "leader-without-votes", two_leaders,
     "a candidate that counts something other than this term's votes of a majority of the voters"},
    {Raft9, "members-not-from-log", two_leaders,
     "a server whose list of members does not follow its log and snapshot"},
    {Raft9, "changes-overlap", two_leaders,
     "a leader that changes several voters at once, or before it is sure that the last change is "
     "committed"},
    {Quorum1, "commit-not-durable", lost_in_failover,
     "a commit that counts a server which is no voter, or does not have the entry on its disk"},
    {Quorum1, "confirmed-without-majority", stale,
     "a leader that answers without hearing from a majority after the request"},
    {Quorum1, "read-misses-commit", stale,
     "a leader that serves a read before it knows all that is committed"},
    {Avail2, "needless-election", no_locks,
     "a server that deposes a healthy leader, or a leader that steps down without a reason"},
    {Live1, "no-recovery", no_locks,
     "an election or a replication that is stuck, and that no timer gets going again"},
    {Live1, "majority-stuck", no_locks,
     "an election or a replication that is stuck while a minority of the servers hangs"},
    {Cost4, "never-quiet", load, "servers that answer each other's messages without end"},
    {Cost5, "no-pause", load, "a client that repeats its calls without a pause"},
    {Lock2, "token-not-higher", as_evidence,
     "a lock table that does not give each grant a higher token"},
    {Lock2, "backup-misses-token", restore,
     "a backup that is taken from a state which lacks earlier grants"},
    {Lock3, "expired-early", as_evidence,
     "a leader that ends a lease without counting all the time that an answer has promised"},
    {Lock3, "lease-not-timed", ends_early,
     "an answer that promises more time than the leader's timer has left"},
    {Lock3, "minimum-time-cut", as_evidence,
     "a minimum time that an entry, a request or the leader's timer cuts short"},
    {Lock4, "overtaken", as_evidence, "a waiter that does not keep its place in the queue"},
    {Lock4, "place-lost", as_evidence,
     "a wait that is ended, or not kept alive, although its caller still wants the lock"},
    {Lock5, "nobody-asked", as_evidence,
     "a request that takes effect although its call was refused, or in another way than it asked "
     "for"},
    {Lock5, "refused-but-done", as_evidence,
     "a server that refuses an acquire without taking it back from the log"},
    {Lock5, "closed-but-kept", as_evidence,
     "a close that is confirmed while a grant or wait of the session is left"},
    {Lock5, "client-leaves-grant", as_evidence,
     "a client that does not give back a grant which its application does not want"},
    {Lock6, "granted-twice", as_evidence,
     "a repeated acquire that the service takes for a new one"},
    {Lock6, "ended-by-other-request", as_evidence,
     "a request or timer that ends a grant for which it was not meant"},
    {Grant1, "grant-never-applied", as_evidence,
     "an answer that names a grant which is not committed"},
    {Grant1, "session-not-committed", as_evidence,
     "an answer that names a session which is not committed"},
    {Grant1, "answer-for-other-caller", as_evidence,
     "a server that takes one caller or request for another"},
    {Grant1, "grant-of-other-request", as_evidence,
     "a client that gives its application a grant which was made for another request"},
    {Grant2, "free-lock-refused", as_evidence,
     "a refusal that does not come from the state of this lock during the call"},
    {Grant2, "limit-not-reached", refused, "a limit that counts too much"},
    {Grant2, "limit-of-empty-table", refused, "a limit that still counts what has ended"},
    {Keep1, "live-grant-denied", as_evidence,
     "an answer from a state or a lookup that misses a committed grant"},
    {Keep1, "live-session-denied", as_evidence,
     "an answer from a state or a lookup that misses a live session"},
    {Keep1, "owner-refused", refused, "a wrong check of who owns a grant or session"},
    {Keep1, "lost-without-reason", as_evidence,
     "a client that misreads an answer or its own deadline as the loss of its lock"},
    {Lin1, "names-ended-grant", misled,
     "an answer from a state that was out of date when the call began, or that never existed"},
    {Lin1, "hides-grant", misled,
     "a read from a state that was out of date when the call began, or that never existed"},
    {Lin1, "observes-wrong-holder", as_evidence,
     "a client that gives its observer an old or foreign answer"},
    {Act1, "acts-late", as_evidence,
     "a client that takes up a grant or renewal after its deadline"},
    {Act1, "loss-not-told", as_evidence,
     "a client that does not report the loss of a lock at its deadline"},
    {Belief1, "believes-too-long", as_evidence,
     "a grant that is ended while the client still lets its application work"},
    {Wake1, "free-with-waiters", as_evidence,
     "a lock table that frees a lock without passing it on to the first waiter"},
    {Wake2, "waiter-not-told", as_evidence,
     "a waiting call that its server does not wake, or does not try again, when the lock changes"},
    {Wake2, "observer-not-told", as_evidence,
     "a client that does not get its watch to a server that answers, or does not pass the answer "
     "on"},
    {Live2, "healthy-cluster-answers", unserved, "a call that a server has lost, or holds back"},
    {Live2, "healthy-cluster-serves", unserved,
     "a server that fails a call which the cluster could serve"},
    {Live2, "upgrade-forgotten", unserved,
     "a server that forgets that all members have been upgraded"},
    {Live2, "free-lock-not-taken", as_evidence,
     "a client that does not get its acquire to a server that answers"},
    {Live2, "gives-up-on-healthy-cluster", as_evidence,
     "a client that does not get an answer in time from servers that would give it"},
    {Live2, "request-rejected", as_evidence,
     "a client that takes an answer for a final error, although its request is valid"},
    {Live2, "cluster-given-up-early", confused, "a client that gives up its cluster too soon"},
    {Live3, "grant-overdue", as_evidence,
     "a leader that lets a grant last too long: its timer is set too late, is set again without a "
     "renewal, or has no effect"},
    {Live3, "session-overdue", no_end,
     "a leader whose timer for a lease or a lock delay is missing, or has no effect"},
    {Time2, "ended-early", as_evidence, "a lock delay that is skipped or cut short"},
    {Time2, "ended-late", as_evidence,
     "a leader whose timer for a lock delay is late or missing, or has no effect"},
    {Time3, "ended-early", as_evidence,
     "a limit on holds that is counted from too early, or for the wrong grant"},
    {Time4, "wait-too-short", as_evidence,
     "a wait that is ended before the time that its caller has asked for"},
    {Time4, "wait-too-long", as_evidence, "a client that does not end a wait at its limit"},
    {Time5, "renews-late", as_evidence,
     "a client that renews too late, or whose renewals do not extend its deadline"},
    {Time5, "lost-beside-healthy-cluster", as_evidence,
     "a client that gets no renewal through to servers that would answer it"},
    {Time6, "relies-too-long", as_evidence,
     "a client that computes a later deadline than the answers allow"},
    {Time6, "no-time-to-stop", as_evidence,
     "a client that keeps too small a margin before the end of its lease"},
    {Audit1, "table-follows-model", wrong_table,
     "a lock table that applies a command, or restores a snapshot, differently than the reference "
     "model"},
    {Audit1, "names-never-share-a-lock", wrong_table,
     "a lock table that mixes up the names of locks and their numbers"},
    {Audit1, "snapshot-restores-table", disagree,
     "a part of the lock table that its snapshot does not write or read back"},
    {Audit1, "bytes-stay-counted", refused,
     "a count of bytes that is not lowered when a name or value is removed"},
    {Audit1, "frame-unreadable", no_locks,
     "a message between servers that is not decoded as it was encoded"},
    {Audit1, "hangs-up-twice", confused, "a client that still counts a finished call as open"},
    {Audit1, "news-after-release", confused,
     "a client that keeps a request which its application has ended"},
    {Audit1, "unknown-address", confused, "a client that misreads the list of members"},
    {Http1, "one-answer", misled,
     "a server that answers a call twice, or mixes up the numbers of its calls"},
    {Http1, "validity", misled, "a server that misreads or misjudges the text of a request"},
    {Http1, "well-formed", misled,
     "an answer that is written wrongly, or a request whose lock is misread"},
    {Http1, "notes-of-answer", misled,
     "an answer whose warning or list of members does not follow from its request"},
    {Http1, "full-lease", misled,
     "a lease that is misread, changed or mostly used up on its way through the server"},
    {Http1, "grant-carries-its-value", misled,
     "a value, holder or lease that is lost or mixed up between an acquire and its grant"},
    {Http1, "times-of-grant", misled,
     "a server that counts the age or the minimum time of a grant wrongly"},
    {Http1, "page-of-list", misled,
     "a list that applies its prefix, its start or its limit wrongly"},
    {Http1, "release-not-committed", misled,
     "a release that is confirmed although the log has not ended this caller's grant"},
    {Http1, "revocation-untrue", misled,
     "a revocation that is confirmed for the wrong grant, or before it has taken effect"},
    {Http1, "wait-lasts", misled,
     "a watch that ends without a reason, or misjudges whether the holder has changed"},
    {Http1, "watch-wakes", unwatched,
     "a server that does not wake a watch when its own table changes"},
    {Http1, "answer-late", unanswered,
     "a call that its server has lost, or whose timeout does not fire"},
    {Http1, "backup-covers-leases", restore,
     "a backup whose quiet time leaves out a lease or the lock delay"},
};

}  // namespace
}  // namespace adversary_words

const AdversaryKind* find_adversary_kind(properties::PropertyId id, std::string_view kind) {
    const auto* found = std::ranges::find_if(adversary_words::kinds, [&](const AdversaryKind& one) {
        return one.id == id && one.kind == kind;
    });
    return found == std::end(adversary_words::kinds) ? nullptr : found;
}

}  // namespace lockstep::harness
