#pragma once

#include "core/raft/replica.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::test {

/// A cluster of replicas that is led through a conversation by commands in text. One clock for all;
/// nothing moves unless a command says so.
///
/// | command | meaning |
/// |---|---|
/// | cluster n=3 | starts n1, n2 and n3 with empty logs |
/// | ... entries=64 inflight=16 tail=0 piece=4 announce=commits prevote=off | its options |
/// | join n4 | starts a server that knows no members |
/// | given n1 term=7 [vote=n2] log=1,1,4 | restarts n1 with entries of these terms |
/// | time 2s | lets time pass, for everybody |
/// | n1 tick [2s] | lets time pass, and then ticks n1 |
/// | n1 run 2s | lets time pass, ticks n1 whenever that is due, and settles after each tick |
/// | elect n1 | lets two seconds pass, ticks n1 and settles; n1 must then lead |
/// | deliver n1->n2 [k] | the first k, or all, messages on the way; `*` stands for any server |
/// | drop, duplicate, reverse | likewise; a duplicate comes after all that is on the way |
/// | settle | delivers until nothing is on the way, and tells only what matters |
/// | briefly COMMAND | runs the command and settles, and tells only what matters |
/// | cut n1 | nothing that n1 sends, or is sent, arrives |
/// | split n1 n2 | these servers reach only each other |
/// | heal | ends all cuts and splits |
/// | reset n1->n2 | loses what is on the way, and tells n1 |
/// | disk n1 manual | writes wait for `persist n1 [k]`, until `disk n1 auto` |
/// | crash n1, restart n1 | loses the writes that wait; recovers from the log file |
/// | propose n1 TEXT, confirm n1 NUMBER, compact n1 INDEX | calls n1 |
/// | add n1 n4, promote n1 n4, remove n1 n4, transfer n1 n4 | asks n1 to do this with n4 |
/// | log n1, state n1, members n1 | prints what n1 has |
class Conversation {
public:
    /// What the command caused, a line each.
    std::string command(std::string_view line);

private:
    struct Write {
        PersistId id;
        bool rewrite;
        std::vector<std::byte> bytes;
    };
    struct Node {
        NodeId id;
        std::optional<raft::Replica> replica;
        std::vector<std::byte> file;
        std::deque<Write> writes;
        bool manual = false;
        bool cut = false;
        bool joined = false;  ///< it is none of the first members
        int side = 0;         ///< of the splits
        std::uint64_t lives = 0;
    };
    struct Letter {
        NodeId from;
        NodeId to;
        raft::Message message;
    };

    void obey(const std::vector<std::string>& words);
    void join(const std::string& name);
    void elect(Node& node);
    void split_off(const std::vector<std::string>& words);
    void heal();
    void change(Node& node, events::ChangeKind kind, NodeId server);
    void cluster(const std::vector<std::string>& words);
    void given(Node& node, const std::vector<std::string>& words);
    void start(Node& node);
    void step(Node& node, raft::Input input);
    void take_effects(Node& node);
    void persist(Node& node, std::size_t count);
    void on_letters(const std::string& verb, const std::string& link, std::size_t count);
    void deliver(Letter letter);
    void settle();
    void run(Node& node, Duration span);
    void reset(const std::string& link);
    void on_node(Node& node, const std::vector<std::string>& words);
    void tell_log(const Node& node);
    void tell_state(const Node& node);
    void tell(std::string line);
    Node& node_of(std::string_view name);

    raft::Config config_;
    std::deque<Node> nodes_;
    std::vector<Letter> letters_;
    raft::Effects effects_;
    LocalTime now_;
    int splits_ = 0;
    bool brief_ = false;  ///< only what matters
    std::string out_;
};

/// Runs the commands (lines that start with `> `) of a text and puts what each of them caused
/// beneath it, in place of what stood there. Comments (`#`) and empty lines stay.
std::string converse(std::string_view text);

}  // namespace lockstep::test
