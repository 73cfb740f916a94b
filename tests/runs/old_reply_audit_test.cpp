#include "properties/audit/old_reply_audit.hpp"

#include "tests/runs/objection_to.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <variant>

namespace lockstep::audit::tests::old_replies {

using events::AnswerStatus;

wire::RequestReply session_over(SessionId session) {
    wire::RequestReply reply{};
    reply.operation = events::Operation::Cancel;
    reply.session = session;
    reply.status = AnswerStatus::SessionOver;
    return reply;
}

/// A real client and its audit. The functions return the audit's objection.
struct AuditedClient {
    std::string check() {
        std::string promise = objection_to([&] { audit.after(client, effects, now); });
        effects.clear();
        return promise;
    }
    std::string receive(const wire::Reply& reply) {
        audit.before(client, {NodeId(1), reply}, now);
        client.step(client::Receive{NodeId(1), reply}, now, effects);
        return check();
    }
    std::string open(SessionId session) {
        client.open(now, effects);
        const auto asked = std::get<wire::Open>(effects.send.at(0).request);
        check();
        return receive(wire::OpenReply{asked.nonce, asked.sending, AnswerStatus::Ok, session,
                                       seconds(12), Duration::max()});
    }

    LocalTime now = LocalTime() + seconds(100);
    client::Client client{{.self = NodeId(9), .servers = {NodeId(1)}}, Prng(1)};
    client::Effects effects;
    OldReplyAudit audit;
};

TEST_CASE("audit: a reply that was ignored while a wait timed out is no duplicate") {
    AuditedClient one;
    one.open(SessionId(5));
    one.client.acquire(LockId(1), seconds(1), one.now, one.effects);
    one.check();
    one.now = one.now + seconds(1);
    CHECK(one.receive(session_over(SessionId(6))).empty());
    one.receive(session_over(SessionId(5)));
    CHECK(one.open(SessionId(6)).empty());
}

TEST_CASE("audit: a reply that was handled must not count again") {
    AuditedClient one;
    one.open(SessionId(5));
    // The audit sees the reply take effect, but the client stays as it was.
    const client::Receive over{NodeId(1), session_over(SessionId(5))};
    one.audit.before(one.client, over, one.now);
    client::Client(one.client).step(client::Receive(over), one.now, one.effects);
    CHECK(one.check() == "old-reply-changes-nothing");
}

}  // namespace lockstep::audit::tests::old_replies
