// The properties of lockstepd that the events of a run cannot show.
#include "core/lock/order.hpp"
#include "core/node/ask.hpp"
#include "harness/catalogue.hpp"
#include "harness/checks/node_properties.hpp"
#include "harness/missing_setting.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "properties/facts/decide.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/fiber.hpp"
#include "tests/support/catch.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace lockstep::test::node_evidence {
namespace {

namespace simulated = services::lockstepd;
using properties::PropertyId;
using simulated::Verb;

/// A cluster in which nothing happens but what a test reports.
class Stage {
public:
    Stage() {
        recorder_.attach(world_);
        process_ = world_.add_process("n1", sim::ProcessKind::Server,
                                      [](sim::Process&) { return nullptr; });
        scene_.evidence.give_to(judge_);
        call.ask = scene_.claims.new_ask(process_, call);
        scene_.claims.name_key(key, call.ask);
    }

    /// Applies the acquire `call` with this effect, a second before the next step.
    template <class Effect>
    void apply(LogIndex index, Effect effect) {
        Writer command;
        lock::encode(lock::Order{.caller = node::blob_of("a"),
                                 .key = key,
                                 .name = node::blob_of("job"),
                                 .ttl = seconds(9)},
                     command);
        raft::Entry entry;
        entry.index = index;
        entry.term = Term(1);
        entry.command = Blob::copy_of(command.bytes());
        node::Effects::Write write{};
        write.persist.entries.push_back(entry);
        scene_.claims.take(write);
        report(events::Applied{index, Term(1), index.value});
        report(effect);
        wait();
    }
    void grant() { apply(LogIndex(token.value), events::Granted{job, session, seq, token}); }
    void report(const events::Event& event) {
        scene_.claims.take(world_.process(process_), {0, event});
    }
    void tell(const events::Event& event) {
        scene_.evidence.on_event({world_.now(), process_}, event);
    }
    void wait() { (void)world_.run_until(world_.now() + seconds(1)); }
    void answer(int status) {
        scene_.evidence.on_answer(process_, call, {.status = status}, world_.now());
    }

    /// Returns "GRANT-2/false-held", or "". Leaves out the audits, which have not seen the call.
    std::string violations() const {
        std::string all;
        for (const properties::Report& each : decide(recorder_.ledger()))
            if (each.first && judged_by_events(each.id))
                all += std::string(code_of(each.id)) + "/" + each.first->kind;
        return all;
    }

    static constexpr LockId job{1};
    static constexpr SessionId session{5};
    static constexpr RequestSeq seq{5};
    static constexpr FencingToken token{5};
    simulated::Call call{Verb::Acquire, job, "a", token};

private:
    static constexpr std::uint64_t key = 77;
    const scenario::Resolved settings_ =
        harness::resolve(harness::load_scenario("calm-on-lockstepd", {}).value(), 1);
    sim::StackPool stacks_;
    world::Recorder recorder_;
    sim::World world_{1, stacks_, recorder_, {}};
    simulated::Scene scene_{settings_, recorder_};
    harness::NodeProperties judge_{{}, settings_, world_, recorder_};
    sim::ProcessId process_;
};

}  // namespace

TEST_CASE("lockstepd: it has evidence for each property, or a reason") {
    const scenario::Scenario chaos = harness::load_scenario("chaos-on-lockstepd", {}).value();
    std::set<PropertyId> held;
    for (std::uint64_t seed = 1; seed <= 12; ++seed)
        for (const properties::Report& report : harness::run(chaos, seed).reports)
            if (report.verdict == properties::Verdict::Held) held.insert(report.id);
    using enum PropertyId;
    for (const PropertyId id :
         {Lock6, Grant2, Keep1, Quorum1, Time1, Time4, Time7, Cost2, Cost3, Cost4}) {
        INFO(code_of(id));
        CHECK(held.contains(id));
    }
    std::vector<PropertyId> without;
    for (const PropertyId id : properties::all_properties())
        if (!harness::why_inapplicable(id, chaos).empty()) without.push_back(id);
    CHECK(without == std::vector{Time3, Time5, Time6, Cost5, Own1});
}

TEST_CASE("lockstepd: a 409 for an acquire needs a taken lock and a wait that is over") {
    Stage stage;
    stage.wait();
    SECTION("the lock is free") {
        stage.answer(409);
        CHECK(stage.violations() == "GRANT-2/false-held");
    }
    SECTION("the lock is held") {
        stage.grant();
        stage.answer(409);
        CHECK(stage.violations().empty());
        stage.call.wait = seconds(1);
        stage.answer(409);
        CHECK(stage.violations() == "TIME-4/wrong-wait");
    }
}

TEST_CASE("lockstepd: a repeated acquire has no second effect, and gets its grant") {
    Stage stage;
    stage.call.key = "k";
    stage.grant();
    if (GENERATE(true, false)) {
        stage.answer(409);
        CHECK(stage.violations() == "LOCK-6/answers-disagree");
    } else {
        stage.apply(LogIndex(6),
                    events::Queued{Stage::job, SessionId(6), RequestSeq(6), LogIndex(6), 0});
        CHECK(stage.violations() == "LOCK-6/request-applied-twice");
    }
}

TEST_CASE("lockstepd: a holder hears of the end of its grant only after that end") {
    Stage stage;
    stage.grant();
    stage.call.verb = GENERATE(Verb::Renew, Verb::Release);
    const bool ended = GENERATE(true, false);
    if (ended)
        stage.report(events::Released{Stage::job, Stage::session, Stage::seq, Stage::token, {}});
    stage.answer(409);
    CHECK(stage.violations() == (ended ? "" : "KEEP-1/false-grant-end"));
}

TEST_CASE("lockstepd: a renewal counts only after a leader has confirmed it") {
    Stage stage;
    stage.grant();
    const SessionId number(1);
    stage.tell(events::GrantTold{Stage::job, number, simulated::only_seq, Stage::token, {}});
    stage.tell(events::RenewalSent{number, SendingNo(1)});
    const bool confirmed = GENERATE(true, false);
    if (confirmed) stage.report(events::RenewalAnswered{Stage::session, {}, {}, Term(1)});
    stage.tell(events::DeadlineMoved{number, {}});
    CHECK(stage.violations() == (confirmed ? "" : "QUORUM-1/renewal-unconfirmed"));
}

}  // namespace lockstep::test::node_evidence
