#include "tests/core/raft/conversation.hpp"
#include "tests/support/catch.hpp"

#include <string>

namespace lockstep::test {

TEST_CASE("raft: a leader stays while its majority waits for a snapshot that advances") {
    Conversation talk;
    for (const char* line : {"cluster n=5 piece=1", "elect n1", "cut n3", "briefly propose n1 a",
                             "n1 run 2s", "compact n1 2", "heal", "cut n4", "cut n5",
                             "briefly propose n1 b", "briefly n1 tick 100ms"})
        talk.command(line);
    // Two servers are gone, so `b` needs n3. Its 13 pieces take five election timeouts.
    std::string told;
    for (int turn = 0; turn < 14; ++turn)
        for (const char* line : {"n1 tick 800ms", "deliver n1->*", "deliver *->n1"})
            told += talk.command(line);
    told += talk.command("settle");
    INFO(told);
    CHECK(!told.contains("stepped-down"));
    CHECK(told.contains("n3: snapshot-piece-taken index=2 bytes=12"));
    CHECK(told.contains("n1: commit-advanced index=3"));
}

}  // namespace lockstep::test
