#include "core/node/send_queue.hpp"

#include "core/node/ask.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <utility>
#include <vector>

namespace lockstep::test {
namespace {

constexpr std::uint32_t queued_groups = 20;

Blob queued_frame(std::uint32_t group, node::Content content) {
    Writer out;
    node::encode({NodeId(2), group, std::move(content)}, {7, NodeId(1), queued_groups}, out);
    return Blob::copy_of(out.bytes());
}

Blob queued_piece(std::uint32_t group, std::uint64_t offset, std::uint64_t index = 5) {
    raft::SnapshotRequest piece{};
    piece.term = piece.snapshot.term = Term(1);
    piece.snapshot.index = LogIndex(index);
    piece.snapshot.state = node::blob_of(std::string(1'000, 's'));
    piece.offset = offset;
    piece.total = 9'000;
    return queued_frame(group, raft::Message(piece));
}

/// Without bytes, it is a heartbeat.
Blob queued_append(std::uint32_t group, std::uint64_t prev, std::size_t bytes) {
    raft::AppendRequest append{};
    append.term = Term(1);
    append.prev_index = LogIndex(prev);
    if (bytes > 0)
        append.entries = {{LogIndex(prev + 1), Term(1), node::blob_of(std::string(bytes, 'e'))}};
    return queued_frame(group, raft::Message(append));
}

/// Its connection has more than a window of unsent bytes.
node::SendQueue busy_queue() {
    node::SendQueue queue({7, NodeId(2), 0, queued_groups}, {4'000, 800, 200});
    queue.on_unsent(1'000);
    return queue;
}

std::vector<Blob> drained(node::SendQueue& queue) {
    std::vector<Blob> frames;
    while (!queue.empty()) {
        queue.on_unsent(0);
        queue.take(frames);
    }
    return frames;
}

}  // namespace

TEST_CASE("send queue: each group gets its piece through, although together they do not fit") {
    node::SendQueue queue = busy_queue();
    std::vector<Blob> pieces;
    for (std::uint32_t group = 0; group < queued_groups; ++group)
        queue.push(pieces.emplace_back(queued_piece(group, 0)));
    CHECK(drained(queue) == pieces);
}

TEST_CASE("send queue: heartbeats and small calls pass waiting pieces, but do not starve them") {
    node::SendQueue queue = busy_queue();
    const std::vector<Blob> small{queued_append(0, 3, 0), queued_frame(0, node::Wake{1})};
    queue.push(queued_piece(0, 0));
    queue.push(queued_piece(1, 0));
    std::vector<Blob> sent;
    queue.take(sent);
    CHECK(sent == std::vector{queued_piece(0, 0)});
    for (int turn = 0; turn < 20; ++turn) {
        for (const Blob& frame : small) queue.push(frame);
        sent.clear();
        queue.take(sent);
        CHECK(sent == small);
    }
    queue.on_unsent(20 * (small[0].size() + small[1].size()));  // still more than a window
    sent.clear();
    queue.take(sent);
    CHECK(sent == std::vector{queued_piece(1, 0)});
}

TEST_CASE("send queue: a repeated first piece does not push out a later one") {
    node::SendQueue queue = busy_queue();
    for (const std::uint64_t offset : {0U, 3'000U, 0U}) queue.push(queued_piece(0, offset));
    queue.push(queued_piece(1, 3'000));
    queue.push(queued_piece(1, 0, 6));
    CHECK(drained(queue) == std::vector{queued_piece(0, 3'000), queued_piece(1, 0, 6)});
}

TEST_CASE("send queue: entries keep their order, and are not sent twice") {
    node::SendQueue queue = busy_queue();
    const std::vector<Blob> appends{queued_append(0, 1, 500), queued_append(0, 2, 1),
                                    queued_append(0, 3, 500)};
    for (const std::size_t place : {0U, 1U, 2U, 1U, 2U}) queue.push(appends[place]);
    CHECK(drained(queue) == appends);
}

TEST_CASE("send queue: the group with the most bytes pays for an overflow") {
    node::SendQueue queue = busy_queue();
    for (std::uint64_t prev = 1; prev < 100; ++prev) queue.push(queued_append(0, prev, 900));
    queue.push(queued_append(1, 1, 300));
    queue.push(queued_append(1, 2, 300));
    CHECK(drained(queue) == std::vector{queued_append(0, 1, 900), queued_append(1, 1, 300),
                                        queued_append(0, 2, 900), queued_append(1, 2, 300),
                                        queued_append(0, 3, 900)});
}

TEST_CASE("send queue: small frames are bounded, too") {
    node::SendQueue queue = busy_queue();
    const Blob heartbeat = queued_append(0, 1, 0);
    for (int turn = 0; turn < 1'000; ++turn) queue.push(heartbeat);
    const std::size_t bytes = drained(queue).size() * heartbeat.size();
    CHECK(bytes > 2'000);
    CHECK(bytes <= 4'000);
}

}  // namespace lockstep::test
