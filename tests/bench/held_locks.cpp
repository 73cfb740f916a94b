// bench_held_locks HELD PAIRS: one server holds HELD locks, each with a timer for hold_max. Then a
// client acquires and releases another lock, PAIRS times. The disk answers at once. Snapshots are
// taken and encoded for the disk as usual.
#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/raft/wal.hpp"
#include "core/server/server.hpp"

#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>
#include <utility>
#include <variant>

namespace lockstep {
namespace {

constexpr NodeId client(2);
constexpr std::uint32_t locks_per_session = 100;

server::Config lone_config() {
    server::Config config;
    config.raft.self = NodeId(1);
    config.raft.members = {NodeId(1)};
    config.hold_max = seconds(3600);
    return config;
}

class LoneServer {
public:
    LoneServer() : server_(lone_config(), {}, Prng(1), now_, effects_) {
        now_ = server_.wake_at();
        step(server::Tick{});
    }

    /// Later requests belong to the new session.
    void open() {
        nonce_ = nonce_.next();
        session_ = ask<wire::OpenReply>(wire::Open{nonce_, SendingNo(1), seconds(3600)},
                                        events::AnswerStatus::Ok)
                       .session;
        seq_ = RequestSeq();
    }
    FencingToken acquire(LockId lock) {
        seq_ = seq_.next();
        return ask<wire::RequestReply>(wire::Acquire{session_, seq_, seq_, lock, false},
                                       events::AnswerStatus::Granted)
            .token;
    }
    void release(LockId lock, FencingToken token) {
        seq_ = seq_.next();
        ask<wire::RequestReply>(wire::Release{session_, seq_, seq_, lock, token},
                                events::AnswerStatus::Ok);
    }

private:
    void step(server::Input&& input) {
        now_ = now_ + microseconds(1);
        effects_.persist.clear();
        server_.step(std::move(input), now_, effects_);
        for (const raft::Persist& persist : effects_.persist) {
            file_.clear();
            if (persist.rewrite)
                raft::wal::encode_file(persist.hard, persist.snapshot, persist.entries, file_);
        }
        if (!effects_.persist.empty()) step(server::Persisted{effects_.persist.back().id});
    }
    template <class Reply>
    Reply ask(const wire::Request& request, events::AnswerStatus expected) {
        effects_.clear();
        step(server::ClientRequest{client, request});
        const auto reply = std::get<Reply>(effects_.replies.at(0).reply);
        LOCKSTEP_ASSERT(reply.status == expected, "status={}", events::to_string(reply.status));
        return reply;
    }

    LocalTime now_;
    server::Effects effects_;
    server::Server server_;
    Writer file_;
    Nonce nonce_;
    SessionId session_;
    RequestSeq seq_;
};

void run(std::uint64_t held, std::uint64_t pairs) {
    LoneServer server;
    for (std::uint32_t i = 0; i < held; ++i) {
        if (i % locks_per_session == 0) server.open();
        server.acquire(LockId(2 * i + 2));
    }
    server.open();
    Prng prng(1);
    for (std::uint64_t i = 0; i < pairs; ++i) {
        // Odd numbers lie between the held locks.
        const LockId lock(static_cast<std::uint32_t>(2 * prng.below(held + 1) + 1));
        server.release(lock, server.acquire(lock));
    }
    fmt::print("held={} pairs={}\n", held, pairs);
}

}  // namespace
}  // namespace lockstep

int main(int argc, char** argv) {
    try {
        if (argc == 3) {
            lockstep::run(std::stoull(argv[1]), std::stoull(argv[2]));
            return 0;
        }
    } catch (const std::exception& failure) {
        std::fprintf(stderr, "%s\n", failure.what());
    }
    std::fputs("usage: bench_held_locks HELD PAIRS\n", stderr);
    return 2;
}
