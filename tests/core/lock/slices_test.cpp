#include "core/base/prng.hpp"
#include "core/lock/decoder.hpp"
#include "core/lock/table.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace lockstep::test::slices {
namespace {

using lock::Order;

Blob blob_with(const std::string& text) {
    return Blob::copy_of(std::as_bytes(std::span(text)));
}

std::vector<std::byte> whole(const lock::Table& table) {
    Writer out;
    table.encode(out);
    return {out.bytes().begin(), out.bytes().end()};
}

/// Changes a table in all the ways in which lockstepd does.
class Churn {
public:
    Churn(std::uint64_t seed, std::uint64_t names) : prng(seed), names_(names) {}

    void step() {
        const LogIndex index = table.applied().next();
        const Blob name = blob_with("lock-" + std::to_string(prng.below(names_)));
        const LockId lock = table.number_of(name);
        const SessionId holder = table.holder(lock);
        Order order{.caller = blob_with("caller"), .key = index.value, .name = name};
        order.ttl = seconds(5);
        order.waits = true;
        order.via = NodeId(static_cast<std::uint32_t>(1 + prng.below(3)));
        switch (prng.below(10)) {
            case 0:
                order.kind = Order::Kind::Open;
                table.apply(order, index, out_);
                shared_ = out_.opened;
                return;
            case 1:
                order.session = shared_;
                break;
            case 2:
            case 3:
                order.kind = Order::Kind::Release;
                order.token = table.token_of(lock);
                break;
            case 4:
                order.kind = Order::Kind::Abandon;
                order.key = prng.below(index.value);
                break;
            case 5:
                return table.apply(lock::Expire{holder, Term(1), seconds(index.value % 2 == 0)},
                                   index, Term(1), out_);
            case 6:
                return table.apply(lock::Checkpoint{Term(1), {{holder, seconds(1)}}}, index,
                                   Term(1), out_);
            default:
                break;
        }
        table.apply(order, index, out_);
    }
    void steps(std::uint64_t count) {
        for (; count > 0; --count) step();
    }

    Prng prng;
    lock::Table table;

private:
    std::uint64_t names_;
    SessionId shared_;
    lock::Outcome out_;
};

}  // namespace

TEST_CASE("lock: a frozen table writes its past, whatever happens meanwhile") {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        CAPTURE(seed);
        Churn churn(seed, seed * seed);
        for (int round = 0; round < 3; ++round) {
            churn.steps(churn.prng.below(25 * seed));
            const auto then = whole(churn.table);
            Writer out;
            churn.table.freeze();
            do churn.steps(churn.prng.below(6));
            while (!churn.table.write_frozen(out, churn.prng.below(5)));
            REQUIRE(std::ranges::equal(out.bytes(), then));
        }
    }
}

TEST_CASE("lock: a slice writes and frees only a part of a large table") {
    Churn churn(1, 100'000);
    churn.steps(6'000);
    const std::size_t size = churn.table.size();
    REQUIRE(size > 3'000);
    Writer out;
    std::size_t slices = 1;
    for (churn.table.freeze(); !churn.table.write_frozen(out, 100);) ++slices;
    CHECK(slices > size / 100);
    for (slices = 1; !churn.table.discard(300);) ++slices;
    CHECK(slices > size / 300);
    CHECK(churn.table.size() == 0);
}

TEST_CASE("lock: a table is read alike wherever its bytes are cut") {
    Churn churn(7, 12);
    churn.steps(80);
    const auto bytes = whole(churn.table);
    for (std::size_t size = 1; size <= bytes.size(); size += 1 + size / 8) {
        lock::TableDecoder decoder;
        for (auto rest = std::span(bytes); !rest.empty();) {
            decoder.take(rest.first(std::min(size, rest.size())));
            rest = rest.subspan(std::min(size, rest.size()));
        }
        REQUIRE(decoder.complete());
        CHECK(decoder.table().state_hash() == churn.table.state_hash());
        CHECK(decoder.table().text_bytes() == churn.table.text_bytes());
        CHECK(whole(decoder.table()) == bytes);
        decoder.take(std::span(bytes).first(1));
        CHECK_FALSE(decoder.complete());
    }
}

TEST_CASE("lock: a table counts the bytes of its names and labels") {
    lock::Table table;
    lock::Outcome out;
    Order order{.caller = blob_with("abc"), .key = 1, .name = blob_with("12345")};
    table.apply(order, LogIndex(1), out);
    CHECK(table.text_bytes() == 8);
    order.kind = Order::Kind::Release;
    order.token = out.answer.token;
    table.apply(order, LogIndex(2), out);
    CHECK(table.text_bytes() == 0);
}

}  // namespace lockstep::test::slices
