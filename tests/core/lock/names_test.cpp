#include "core/base/blob.hpp"
#include "core/base/codec.hpp"
#include "core/lock/table.hpp"
#include "tests/core/lock/table_driver.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Locks that requests name as text.
namespace lockstep::test::named_locks {
namespace {

Blob blob_of(std::string_view text) {
    return Blob::copy_of(std::as_bytes(std::span(text)));
}

/// A table with two sessions.
struct Named : TableDriver {
    wire::RequestReply take(SessionId s, std::uint64_t seq, std::string_view name,
                            std::uint32_t wish) {
        return apply(lock::Acquire{s, RequestSeq(seq), RequestSeq(1), LockId(wish), false,
                                   blob_of(name)})
            .answer;
    }
    AnswerStatus give(SessionId s, std::uint64_t seq, std::string_view name, std::uint32_t wish,
                      FencingToken token) {
        return apply(lock::Release{s, RequestSeq(seq), RequestSeq(1), LockId(wish), token,
                                   blob_of(name)})
            .answer.status;
    }
    AnswerStatus withdraw(SessionId s, std::uint64_t seq, std::string_view name, std::uint32_t wish,
                          std::uint64_t mark) {
        return apply(
                   lock::Cancel{s, RequestSeq(seq), RequestSeq(mark), LockId(wish), blob_of(name)})
            .answer.status;
    }
    std::vector<std::byte> snapshot() const {
        Writer state;
        table.encode(state);
        return {state.bytes().begin(), state.bytes().end()};
    }

    SessionId a = session(8);
    SessionId b = session(9);
};

}  // namespace

TEST_CASE("lock: two names that wish for one number are two locks") {
    Named d;
    const auto red = d.take(d.a, 1, "red", 5);
    const auto blue = d.take(d.b, 1, "blue", 5);
    REQUIRE(red.status == AnswerStatus::Granted);
    REQUIRE(blue.status == AnswerStatus::Granted);
    CHECK(red.lock == LockId(5));
    CHECK(blue.lock != LockId(5));
    CHECK(d.table.number_of("red") == red.lock);
    CHECK(d.table.number_of("blue") == blue.lock);

    CHECK(d.give(d.a, 2, "blue", 5, red.token) == AnswerStatus::NotHeld);
    CHECK(d.give(d.a, 3, "green", 5, red.token) == AnswerStatus::NotHeld);
    CHECK(d.give(d.b, 2, "blue", 5, blue.token) == AnswerStatus::Ok);
    CHECK(d.table.holder(red.lock) == d.a);
    CHECK_FALSE(d.table.number_of("blue"));
}

TEST_CASE("lock: one name is one lock, whatever numbers the requests carry") {
    Named d;
    const auto first = d.take(d.a, 1, "red", 5);
    const auto second = d.take(d.b, 1, "red", 6);
    CHECK(second.status == AnswerStatus::Queued);
    CHECK(second.lock == LockId(5));
    CHECK(d.take(d.a, 2, "red", 7).status == AnswerStatus::AlreadyHeld);

    SECTION("the name stays while the lock passes to a waiter") {
        CHECK(d.give(d.a, 3, "red", 0, first.token) == AnswerStatus::Ok);
        CHECK(d.table.holder(LockId(5)) == d.b);
        CHECK(d.take(d.a, 4, "red", 7).status == AnswerStatus::Queued);
    }
    SECTION("a cancel finds the wait by its name, also after the mark has passed it") {
        CHECK(d.withdraw(d.b, 1, "red", 6, 2) == AnswerStatus::Cancelled);
        CHECK(d.table.waiters(LockId(5)) == 0);
    }
    SECTION("a request without a name means the lock that has its number") {
        CHECK(d.acquire(d.session(10), 1, 5, true).answer.status == AnswerStatus::Held);
    }
}

TEST_CASE("lock: a name gives up its number with its lock, and its tokens still grow") {
    Named d;
    const auto red = d.take(d.a, 1, "red", 5);
    REQUIRE(d.give(d.a, 2, "red", 5, red.token) == AnswerStatus::Ok);
    CHECK_FALSE(d.table.number_of("red"));
    CHECK(d.take(d.b, 1, "blue", 5).lock == LockId(5));

    // Late requests for the former name leave the number's new lock alone.
    CHECK(d.take(d.a, 1, "red", 5).token == red.token);
    CHECK(d.withdraw(d.a, 1, "red", 5, 1) == AnswerStatus::Cancelled);
    CHECK_FALSE(d.table.number_of("red"));
    CHECK(d.table.holder(LockId(5)) == d.b);

    const auto again = d.take(d.a, 3, "red", 5);
    CHECK(again.status == AnswerStatus::Granted);
    CHECK(again.lock != LockId(5));
    CHECK(again.token > red.token);
}

TEST_CASE("lock: a name keeps its lock through a delay, and not beyond") {
    Named d;
    const auto red = d.take(d.a, 1, "red", 5);
    d.expire(d.a, seconds(1));
    CHECK(d.take(d.b, 1, "red", 6).status == AnswerStatus::Queued);
    d.close(d.b, 2);
    CHECK(d.table.number_of("red") == LockId(5));
    d.end_delay(5, red.token);
    CHECK_FALSE(d.table.number_of("red"));
}

TEST_CASE("lock: names with colliding hashes or odd bytes are all different locks") {
    using namespace std::string_literals;
    // The search for a free number begins at the low 32 bits of the hash.
    REQUIRE(static_cast<std::uint32_t>(blob_of("lock-4646").hash()) ==
            static_cast<std::uint32_t>(blob_of("lock-26204").hash()));
    const std::vector<std::string> names{"lock-4646", "lock-26204", "a",   "A",
                                         "a ",        "a\0"s,       "\0"s, "a\0b"s,
                                         "a\0c"s,     "\xff\xfe",   "\n",  std::string(1'024, 'a')};
    Named d;
    std::set<LockId> numbers{LockId()};
    std::uint64_t seq = 0;
    for (const std::string& name : names) {
        const auto answer = d.take(d.a, ++seq, name, 0);
        CHECK(answer.status == AnswerStatus::Granted);
        CHECK(numbers.insert(answer.lock).second);
    }
    d.table = lock::Table::decode(d.snapshot()).value_or(lock::Table());
    for (const std::string& name : names)
        CHECK(d.take(d.b, ++seq, name, 0).status == AnswerStatus::Queued);
}

TEST_CASE("lock: names survive a snapshot, and a copy of the table outlives the original") {
    std::optional<Named> original(std::in_place);
    const auto red = original->take(original->a, 1, "red", 5);
    const auto blue = original->take(original->a, 2, "blue", 5);
    original->acquire(original->a, 3, 6);
    const std::vector<std::byte> bytes = original->snapshot();
    const std::uint64_t hash = original->table.state_hash();

    Named d;
    d.table = GENERATE(false, true) ? original->table
                                    : lock::Table::decode(bytes).value_or(lock::Table());
    original.reset();
    CHECK(d.table.state_hash() == hash);
    CHECK(d.snapshot() == bytes);
    CHECK(d.table.number_of("blue") == blue.lock);
    CHECK_FALSE(d.table.number_of(""));
    CHECK(d.give(d.a, 4, "red", 9, red.token) == AnswerStatus::Ok);
    CHECK_FALSE(d.table.number_of("red"));
    CHECK(lock::Table::decode(d.snapshot()).value_or(lock::Table()).state_hash() ==
          d.table.state_hash());
}

TEST_CASE("lock: the state hash tells which lock has which name") {
    const auto hash_with = [](std::string_view fifth, std::string_view sixth) {
        Named d;
        d.take(d.a, 1, fifth, 5);
        d.take(d.a, 2, sixth, 6);
        return d.table.state_hash();
    };
    const std::set<std::uint64_t> hashes{hash_with("red", "blue"), hash_with("blue", "red"),
                                         hash_with("red", "glue"), hash_with("red", ""),
                                         hash_with("", "")};
    CHECK(hashes.size() == 5);
    CHECK(hashes.contains(hash_with("red", "blue")));
}

TEST_CASE("lock: a snapshot in which two locks have one name is refused") {
    Named d;
    d.take(d.a, 1, "name-1", 5);
    d.take(d.b, 1, "name-2", 6);
    std::vector<std::byte> bytes = d.snapshot();
    const Blob second = blob_of("name-2");
    const auto found = std::ranges::search(bytes, second.bytes());
    REQUIRE_FALSE(found.empty());
    found.back() = std::byte{'3'};
    CHECK(lock::Table::decode(bytes).value_or(lock::Table()).number_of("name-3") == LockId(6));
    found.back() = std::byte{'1'};
    CHECK_FALSE(lock::Table::decode(bytes).has_value());
}

}  // namespace lockstep::test::named_locks
