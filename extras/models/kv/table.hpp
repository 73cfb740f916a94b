#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// A small key-value store, on which models of known lock services are built: Redis, etcd,
/// ZooKeeper and others keep a lock in such records.
namespace lockstep::kv {

/// A reading of the clock by which a server expires records: its wall clock or its monotonic clock.
using ServerTime = Instant<struct ServerClock>;

struct Record {
    std::string value;
    std::uint64_t created = 0;   ///< the revision of the table that created the record
    std::uint64_t modified = 0;  ///< the revision of the last write
    std::uint64_t version = 0;   ///< number of writes, from 1
    Duration ttl;                ///< zero: the record does not expire
    ServerTime expires = ServerTime::never();
    /// The key of another record. This record is deleted together with that one. So the record of a
    /// session can own all that belongs to the session. Empty: no owner.
    std::string owner;
    /// If the record is deleted together with its owner, an empty record takes its place for so
    /// long. So nobody else can create the record yet.
    Duration delay;

    static void visit(auto&& self, auto&& field) {
        field("value", self.value);
        field("created", self.created);
        field("modified", self.modified);
        field("version", self.version);
        field("ttl", self.ttl);
        field("expires", self.expires.ns);
        field("owner", self.owner);
        field("delay", self.delay);
    }
};

struct Item {
    std::string key;
    Record record;

    static void visit(auto&& self, auto&& field) {
        field("key", self.key);
        field("record", self.record);
    }
};

/// A condition of a transaction.
struct Condition {
    enum class Is : std::uint8_t { Absent, Present, Value, Created, Modified };
    std::string key;
    Is is = Is::Absent;
    std::string value;
    std::uint64_t revision = 0;

    static void visit(auto&& self, auto&& field) {
        field("key", self.key);
        field("is", self.is);
        field("value", self.value);
        field("revision", self.revision);
    }
};
Condition absent(std::string key);
Condition present(std::string key);
Condition value_is(std::string key, std::string value);
Condition created_at(std::string key, std::uint64_t revision);
Condition modified_at(std::string key, std::uint64_t revision);

/// One step of a transaction.
struct Operation {
    enum class Do : std::uint8_t {
        Put,      ///< writes the record
        PutNext,  ///< writes a new record. The table's new revision is appended to the key
        Refresh,  ///< the record expires after its whole TTL again; nothing else changes
        Erase,
        Get,
        List,       ///< all records whose key begins with `key`, in the order of their keys
        ListOwned,  ///< all records that the record `key` owns, likewise
        /// As in a restore: erases the records that were created after the revision `key`, and
        /// sets the table's revision to `value`.
        Rewind,
        PutAlong,  ///< like Put, but in the revision of the write before it
        /// Does nothing. As the first step, it lets any server answer the reads from its own table.
        Local,
    };
    Do what = Do::Get;
    std::string key;
    std::string value;
    Duration ttl;
    std::string owner;
    Duration delay;  ///< see Record

    static void visit(auto&& self, auto&& field) {
        field("do", self.what);
        field("key", self.key);
        field("value", self.value);
        field("ttl", self.ttl);
        field("owner", self.owner);
        field("delay", self.delay);
    }
};
Operation put(std::string key, std::string value, Duration ttl = {}, std::string owner = {},
              Duration delay = {});
Operation put_next(std::string prefix, std::string value, std::string owner = {});
Operation refresh(std::string key);
Operation erase(std::string key);
Operation get(std::string key);
Operation list(std::string prefix);
Operation list_owned(std::string owner);
Operation rewind(std::uint64_t backup, std::uint64_t revision);

/// If all conditions are met, `then` happens, and otherwise `otherwise`. Nothing else happens in
/// between.
struct Transaction {
    std::vector<Condition> when;
    std::vector<Operation> then;
    std::vector<Operation> otherwise;

    /// True if it may create, change or delete a record. Refresh does not count.
    bool writes() const;
    bool refreshes() const;

    static void visit(auto&& self, auto&& field) {
        field("when", self.when);
        field("then", self.then);
        field("otherwise", self.otherwise);
    }
};

/// Returns a transaction as one line: "if absent(lock) then put(lock, a) else get(lock)".
std::string to_string(const Transaction& transaction);

struct Result {
    bool met = false;            ///< all conditions were met
    std::uint64_t revision = 0;  ///< of the table, after the transaction
    /// The records that were written, refreshed or found, in the order of the operations.
    std::vector<Item> items;

    static void visit(auto&& self, auto&& field) {
        field("met", self.met);
        field("revision", self.revision);
        field("items", self.items);
    }
};

/// What happened to one record. Another table that takes all changes in their order has the same
/// content.
struct Change {
    enum class How : std::uint8_t { Written, Refreshed, Erased, Expired };
    How how = How::Written;
    std::uint64_t revision = 0;
    Item item;  ///< for Erased and Expired: the record as it was before

    bool removes() const { return how == How::Erased || how == How::Expired; }
    static void visit(auto&& self, auto&& field) {
        field("how", self.how);
        field("revision", self.revision);
        field("item", self.item);
    }
};

/// A table with all its records, to send or to store it.
struct Image {
    std::uint64_t revision = 0;
    std::vector<Item> items;

    static void visit(auto&& self, auto&& field) {
        field("revision", self.revision);
        field("items", self.items);
    }
};

/// The content of a server, without IO. `now` is a reading of the server's clock.
class Table {
public:
    Table() = default;
    explicit Table(const Image& image);
    Image image() const;

    /// First removes the records that have expired. A Put whose owner does not exist counts as a
    /// condition that is not met.
    Result apply(const Transaction& transaction, ServerTime now, std::vector<Change>& changes);
    /// The same, but records that have expired stay. For servers that must all get the same result.
    Result execute(const Transaction& transaction, ServerTime now, std::vector<Change>& changes);
    /// Removes the records that have expired, with all records that they own.
    void expire(ServerTime now, std::vector<Change>& changes);
    /// Returns the records that `expire` would remove, without those that they own.
    std::vector<Item> expired(ServerTime now) const;
    /// Removes one record that has expired, if it was last written at that revision. A later write
    /// has given the record its whole TTL again.
    void expire(const std::string& key, std::uint64_t written, ServerTime now,
                std::vector<Change>& changes);
    /// When the next record expires.
    ServerTime next_expiry() const;

    /// Repeats a change of another table.
    void take(const Change& change);
    /// Gives all records their whole TTL again. For a server whose clock has started anew.
    void restart_clock(ServerTime now);

    std::uint64_t revision() const { return revision_; }
    const std::map<std::string, Record>& records() const { return records_; }

private:
    bool met(const Condition& condition) const;
    bool has_owner(const Operation& operation) const;
    void run(const Operation& operation, ServerTime now, Result& result,
             std::vector<Change>& changes);
    void write(const std::string& key, const Operation& operation, ServerTime now, Result& result,
               std::vector<Change>& changes);
    void remove(const std::string& key, Change::How how, ServerTime now,
                std::vector<Change>& changes);
    void delay(const std::string& key, Duration delay, ServerTime now,
               std::vector<Change>& changes);
    void rewind_to(std::uint64_t backup, ServerTime now, std::vector<Change>& changes);
    void store(const std::string& key, Record record);
    void drop(const std::string& key);

    std::map<std::string, Record> records_;
    std::set<std::pair<ServerTime, std::string>> expiries_;
    std::set<std::pair<std::string, std::string>> owned_;  ///< owner and key
    std::uint64_t revision_ = 0;
};

}  // namespace lockstep::kv
