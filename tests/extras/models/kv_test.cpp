// The key-value store on which the models of known services are built.
#include "extras/models/kv/table.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test::kv_store {
namespace {

using namespace kv;
using kv::Result;

constexpr ServerTime at(std::int64_t s) {
    return ServerTime{} + seconds(s);
}

/// A table, and a replica that takes each of its changes.
struct Pair {
    Table table;
    Table replica;
    std::vector<Change> changes;

    Result apply(const Transaction& transaction, std::int64_t s = 0) {
        changes.clear();
        Result result = table.apply(transaction, at(s), changes);
        for (const Change& change : changes) replica.take(change);
        CHECK(replica.records().size() == table.records().size());
        CHECK(replica.revision() == table.revision());
        CHECK(replica.next_expiry() == table.next_expiry());
        return result;
    }
    bool has(const std::string& key) const {
        CHECK(replica.records().contains(key) == table.records().contains(key));
        return table.records().contains(key);
    }
};

}  // namespace

TEST_CASE("kv: a transaction happens as a whole, or its other half does") {
    Pair pair;
    const Transaction set{{absent("lock")}, {put("lock", "a")}, {get("lock")}};
    const Result first = pair.apply(set);
    CHECK(first.met);
    CHECK(first.items.at(0).record.created == 1);
    const Result second = pair.apply(set);
    CHECK_FALSE(second.met);
    CHECK(second.items.at(0).record.value == "a");
    CHECK(pair.changes.empty());
    CHECK_FALSE(pair.apply({{value_is("lock", "b")}, {erase("lock")}, {}}).met);
    CHECK(pair.has("lock"));
    CHECK_FALSE(pair.apply({{modified_at("lock", 1), present("other")}, {erase("lock")}, {}}).met);
    CHECK(pair.apply({{created_at("lock", 1)}, {put("lock", "b")}, {}}).items[0].record.version ==
          2);
    CHECK_FALSE(pair.apply({{modified_at("lock", 1)}, {erase("lock")}, {}}).met);
    CHECK(pair.apply({{value_is("lock", "b")}, {erase("lock")}, {}}).met);
    CHECK_FALSE(pair.has("lock"));
}

TEST_CASE("kv: a record expires exactly after its TTL, unless it is refreshed") {
    Pair pair;
    pair.apply({{}, {put("lock", "a", seconds(10))}, {}}, 0);
    CHECK(pair.table.next_expiry() == at(10));
    CHECK(pair.apply({{present("lock")}, {refresh("lock")}, {}}, 9).met);
    CHECK(pair.changes.at(0).how == Change::How::Refreshed);
    CHECK(pair.apply({{present("lock")}, {}, {}}, 18).met);
    CHECK_FALSE(pair.apply({{present("lock")}, {}, {}}, 19).met);
    CHECK(pair.changes.at(0).how == Change::How::Expired);
    CHECK(pair.apply({{}, {refresh("lock")}, {}}, 19).items.empty());
    pair.apply({{}, {put("lock", "a", seconds(10))}, {}}, 20);
    pair.table.restart_clock(at(1));
    CHECK(pair.table.next_expiry() == at(11));
}

TEST_CASE("kv: what a record owns goes with it, and its keys are numbered") {
    Pair pair;
    CHECK_FALSE(pair.apply({{}, {put_next("queue/", "a", "session/1")}, {}}).met);
    pair.apply({{}, {put("session/1", "", seconds(5)), put("session/2", "", seconds(9))}, {}});
    const std::string first =
        pair.apply({{}, {put_next("queue/", "a", "session/1")}, {}}).items.at(0).key;
    const std::string second =
        pair.apply({{}, {put_next("queue/", "b", "session/2")}, {}}).items.at(0).key;
    CHECK(first < second);
    CHECK(pair.apply({{}, {list("queue/")}, {}}).items.size() == 2);
    const Result later = pair.apply({{}, {list("queue/")}, {}}, 5);
    CHECK(later.items.size() == 1);
    CHECK(later.items.at(0).key == second);
    CHECK(pair.changes.size() == 2);
    pair.apply({{}, {erase("session/2")}, {}}, 6);
    CHECK(pair.table.records().empty());
}

TEST_CASE("kv: a record can block its key for a while after its owner has gone") {
    Pair pair;
    pair.apply({{}, {put("session/1", "", seconds(5))}, {}});
    pair.apply({{absent("lock")}, {put("lock", "a", {}, "session/1", seconds(15))}, {}});
    CHECK_FALSE(pair.apply({{absent("lock")}, {put("lock", "b")}, {}}, 5).met);
    CHECK(pair.table.records().at("lock").value.empty());
    CHECK(pair.table.records().at("lock").owner.empty());
    CHECK(pair.apply({{absent("lock")}, {put("lock", "b")}, {}}, 20).met);
    // A release does not block the key.
    pair.apply({{}, {erase("lock")}, {}}, 21);
    CHECK_FALSE(pair.has("lock"));
}

TEST_CASE("kv: servers that agree on every expiry have the same table") {
    Pair pair;
    pair.apply({{}, {put("session/1", "", seconds(5))}, {}});
    pair.apply({{}, {put("lock", "a", {}, "session/1")}, {}});
    std::vector<Change> changes;
    const Result late = pair.table.execute({{present("lock")}, {}, {}}, at(9), changes);
    CHECK(late.met);  // nobody has decided yet that the session is over
    REQUIRE(pair.table.expired(at(9)).size() == 1);
    const Item over = pair.table.expired(at(9)).front();
    pair.table.expire(over.key, over.record.created + 1, at(9), changes);
    CHECK(changes.empty());  // this is another session by now
    pair.table.expire(over.key, over.record.created, at(9), changes);
    CHECK(changes.size() == 2);
    CHECK(pair.table.records().empty());
}

TEST_CASE("kv: an expiry spares a record that was written again after the expiry was found") {
    Pair pair;
    const Transaction opening{{}, {put("session/1", "", seconds(5))}, {}};
    pair.apply(opening);
    const Item over = pair.table.expired(at(9)).at(0);
    std::vector<Change> changes;
    pair.table.execute(opening, at(9), changes);
    pair.table.expire(over.key, over.record.modified, at(9), changes);
    const Item again = pair.table.expired(at(14)).at(0);
    pair.table.expire(again.key, again.record.modified, at(14), changes);
    CHECK(pair.table.records().empty());
}

TEST_CASE("kv: a table can be rebuilt from its image") {
    Pair pair;
    pair.apply({{}, {put("session/1", "", seconds(5)), put("other", "b")}, {}});
    pair.apply({{}, {put("lock", "a", {}, "session/1"), erase("other")}, {}});
    Table copy(pair.table.image());
    CHECK(copy.revision() == pair.table.revision());
    CHECK(copy.next_expiry() == pair.table.next_expiry());
    std::vector<Change> changes;
    copy.expire(at(5), changes);
    CHECK(copy.records().empty());  // it still knows what belongs to the session
}

TEST_CASE("kv: stories print a transaction as it is meant") {
    CHECK(
        to_string(Transaction{{absent("lock")}, {put("lock", "a", seconds(10))}, {get("lock")}}) ==
        "if absent(lock) then put(lock = a, ttl 10s) else get(lock)");
    CHECK(to_string(Transaction{{}, {list("queue/")}, {}}) == "do list(queue/)");
}

}  // namespace lockstep::test::kv_store
