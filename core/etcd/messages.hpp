#pragma once

#include "core/base/strong.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The part of etcd's API that locks need, apart from any wire format.
namespace lockstep::etcd {

/// Counts the changes of a cluster's keys. Zero stands for none.
using Revision = std::uint64_t;
/// Zero stands for none.
using LeaseId = std::int64_t;
using RequestId = Strong<struct EtcdRequestTag, std::uint64_t>;

/// The keys that begin with `prefix`, in the order of their creation.
struct Range {
    std::string prefix{};
    bool newest_first = false;
    std::uint64_t limit = 1;
    Revision created_by = 0;  ///< unless zero, newer keys are left out
    /// Unless empty, the keys come in the order of their names, from this name on.
    std::string page_from{};
    /// Unless zero, the range returns no key. It only fails if etcd has forgotten this revision.
    Revision remembered = 0;
};

struct Put {
    std::string key{};
    std::string value{};
    LeaseId lease = 0;
    /// The key's last write must have this revision, or zero if the key must be absent. Without a
    /// revision, the key must have `value` already.
    std::optional<Revision> if_modified = 0;
};

struct Request {
    enum class Kind : std::uint8_t {
        Login,      ///< with `user` and `password`
        Grant,      ///< a lease of `seconds`
        KeepAlive,  ///< of `lease`. Only the leader acts, and it asks no majority
        ListKeys,   ///< of `lease`; likewise
        Revoke,     ///< deletes `lease` with its keys
        /// One transaction. If the conditions of all `puts` hold, it writes them, and reads
        /// `ranges`. Otherwise it reads `gets`.
        Create,
        Attach,       ///< likewise, for keys that exist and get another lease
        Read,         ///< `ranges` and `gets`, at one instant
        Get,          ///< `key`
        Delete,       ///< `keys`, in one transaction
        WatchDelete,  ///< of `key`, at the revision `from` or later
        WatchPrefix,  ///< any change of a key that begins with `key`; likewise
    };

    Kind kind = Kind::Get;
    LeaseId lease = 0;
    std::int64_t seconds = 0;
    std::string key{};
    std::vector<Put> puts{};
    std::vector<std::string> keys{};
    std::vector<Range> ranges{};
    std::vector<std::string> gets{};
    /// A transaction reads this key last. Without it, a Read or Delete has a single step.
    std::string marker{};
    Revision from = 0;
    std::string user{};
    std::string password{};

    /// A watch stays open, and can get any number of responses.
    bool is_watch() const { return kind >= Kind::WatchDelete; }
    /// True if the response reflects all changes that were complete before the request.
    bool is_linearizable() const { return kind >= Kind::Create && kind <= Kind::Delete; }
};

struct Entry {
    std::string key{};
    std::string value{};
    Revision created = 0;
    LeaseId lease = 0;
    Revision modified = 0;
};

enum class Problem : std::uint8_t {
    None,
    NotSent,         ///< no connection
    BadCertificate,  ///< of either side
    Silence,         ///< no answer of etcd: the request may still take effect
    Unavailable,     ///< likewise
    Full,            ///< likewise. Even a full etcd may write the key that it refuses
    Compacted,       ///< see Range::remembered
    NoLease,
    NeedsLogin,
    HasNoLogins,  ///< the answer to a Login, if users are not enabled
    Denied,       ///< a wrong password, or a missing permission
    NoGateway,    ///< something else answers at this address
    Invalid,      ///< a repeat would be refused, too
};

struct Response {
    Problem problem = Problem::None;
    std::string reason{};        ///< of a problem, for people
    bool is_overloaded = false;  ///< see holder::Answer, like the next
    bool has_changed_files = false;

    // Only without a problem:
    std::string cluster{};
    Revision revision = 0;
    std::uint64_t term = 0;           ///< of the last log entry that the server has applied
    std::string login{};              ///< Login: later requests carry it
    LeaseId lease = 0;                ///< Grant
    bool has_lease = false;           ///< KeepAlive
    bool has_created = false;         ///< Create and Attach: the conditions have held
    bool has_changes = false;         ///< a watch
    std::vector<Entry> entries{};     ///< all that the request has read, in its order
    std::vector<std::string> keys{};  ///< ListKeys
};

}  // namespace lockstep::etcd
