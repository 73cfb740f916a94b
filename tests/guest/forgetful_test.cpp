// A user's server that takes locks away too early, and reports each such end truthfully.
#include "harness/result/effects.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "harness/verdict/promise_counts.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/world/guest_client.hpp"
#include "scenarios/world/guest_payload.hpp"
#include "scenarios/world/guest_service.hpp"
#include "tests/support/catch.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>

namespace lockstep::test::forgetful {

struct Note {
    static constexpr const char* name = "note";
    SessionId session;
    FencingToken token;  ///< zero in a request for the lock, and in a refusal
    static void visit(auto&& self, auto&& field) {
        field("session", self.session);
        field("token", self.token);
    }
};

}  // namespace lockstep::test::forgetful

template <>
struct lockstep::sim::PayloadTraits<lockstep::test::forgetful::Note>
    : world::PlainPayload<lockstep::test::forgetful::Note, world::GuestFamily + 40> {};

namespace lockstep::test::forgetful {
namespace {

constexpr LockId job(1);
constexpr world::Setting<bool> forgets{"forgets", false, "a restart forgets the holder"};
constexpr world::Setting<bool> calls_it_release{"calls_it_release", false, "of an expiry"};
constexpr world::Setting<bool> has_deadline{"has_deadline", true, "the client stops in time"};
constexpr world::Setting<bool> is_cautious{"is_cautious", false, "the client trusts half a lease"};
constexpr world::Setting<std::uint64_t> percent{"percent", 100, "of the TTL that a lease lasts", 1,
                                                100};

/// What outlives a restart. A server that forgets uses `holder` only for its report.
struct Memory {
    std::optional<Note> holder;
    std::uint64_t tokens = 0;
};

class Server final : public sim::Program {
public:
    Server(Memory& memory, world::Reporter& reporter, const scenario::Resolved& settings)
        : memory_(memory), reporter_(reporter), settings_(settings) {}

    void start(sim::Process& process) override {
        if (forgets.in(settings_)) return on_timer(process, 0);
        process.set_timer(0, process.now() + settings_.ttl);
    }
    void on_timer(sim::Process& process, sim::TimerId /*timer*/) override {
        const std::optional<Note> held = std::exchange(memory_.holder, {});
        if (!held) return;
        if (calls_it_release.in(settings_))
            reporter_.released(process.id(), job, held->session, held->token);
        else
            reporter_.expired(process.id(), held->session);
    }
    void on_message(sim::Process& process, sim::Envelope& message) override {
        Note note = message.payload.get<Note>();
        if (note.token) {
            if (!memory_.holder || memory_.holder->token != note.token) return;
            memory_.holder.reset();
            return reporter_.released(process.id(), job, note.session, note.token);
        }
        if (!memory_.holder) {
            note.token = FencingToken(++memory_.tokens);
            memory_.holder = note;
            reporter_.granted(process.id(), job, note.session, note.token);
            const auto share = static_cast<std::int64_t>(percent.in(settings_));
            process.set_timer(0, process.now() + settings_.ttl * share / 100);
        }
        process.send(message.from, sim::Payload::make(Note(note)));
    }

private:
    Memory& memory_;
    world::Reporter& reporter_;
    const scenario::Resolved& settings_;
};

/// It polls, and never renews.
class Client final : public world::GuestClient {
public:
    Client(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
           const scenario::Resolved& settings)
        : GuestClient(process, reporter, slot), settings_(settings) {}

    bool on_message(sim::Envelope& message) override {
        if (!message.payload.holds<Note>()) return false;
        reply_ = message.payload.get<Note>();
        replied_.notify_all();
        return true;
    }

private:
    Answer ask(const Ask& ask) override {
        return keep_trying(ask, milliseconds(200), [&]() -> std::optional<Answer> {
            reply_ = {};
            const LocalTime deadline =
                has_deadline.in(settings_)
                    ? after(settings_.usable_ttl() / (is_cautious.in(settings_) ? 2 : 1))
                    : LocalTime::never();
            process().send(sim::ProcessId(1), sim::Payload::make(Note{ask.session, {}}));
            (void)process().wait_until(replied_, after(seconds(1)));
            if (reply_.session != ask.session || !reply_.token) return std::nullopt;
            return granted(reply_.token, deadline);
        });
    }
    bool give_up(LockId /*lock*/, SessionId session, const Grant& grant,
                 Duration /*patience*/) override {
        process().send(sim::ProcessId(1), sim::Payload::make(Note{session, grant.token}));
        return false;
    }

    const scenario::Resolved& settings_;
    Note reply_;
    sim::Condition replied_;
};

class Service final : public world::GuestService {
public:
    using GuestService::GuestService;
    std::unique_ptr<sim::Program> make_server(sim::Process& /*process*/,
                                              std::size_t /*index*/) override {
        return std::make_unique<Server>(memory_, reporter(), settings());
    }
    std::unique_ptr<world::LockClient> make_client(sim::Process& process,
                                                   world::ClientSlot slot) override {
        return std::make_unique<Client>(process, reporter(), slot, settings());
    }

private:
    Memory memory_;
};

harness::Outcome run(const std::string& text, std::uint64_t seed) {
    if (harness::find_service("forgetful") == nullptr) {
        world::ServiceFace face;
        face.about = "a server that keeps its holder in memory";
        face.messages = {world::request<Note>()};
        face.settings = {forgets, calls_it_release, has_deadline, is_cautious, percent};
        face.reports_grants = true;
        add_service(
            "forgetful",
            [](const scenario::Resolved& settings,
               world::Recorder& recorder) -> std::unique_ptr<world::Service> {
                return std::make_unique<Service>(settings, recorder);
            },
            face);
    }
    const auto loaded = scenario::parse_scenario(
        "service = 'forgetful'\ncluster = { servers = 1, clients = 3 }\nlease.ttl = '10s'\n" + text,
        "s.toml", {"raft", harness::check_service});
    if (!loaded) FAIL(scenario::to_string(loaded.error()));
    return harness::run(loaded.value(), seed);
}

bool loses_grant(const harness::Outcome& outcome) {
    const harness::PromiseResult result = result_of(properties::PromiseId::NoLostGrant, outcome);
    REQUIRE((result == harness::PromiseResult::Broken || result == harness::PromiseResult::Held));
    return result == harness::PromiseResult::Broken;
}

TEST_CASE("guest: a server that forgets its holder loses a grant, whatever it calls the end") {
    const std::string end = GENERATE("false", "true");
    const std::string restart = R"(workload.hold = "3s..4s"
        fault = [{ kind = "crash-kill", aim = "n1", for = "100ms", when = { event = "grant-told", nth = 4 } }]
        service_settings.calls_it_release = )" +
                                end + "\n";
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        const harness::Outcome forgotten = run(restart + "service_settings.forgets = true", seed);
        CHECK(loses_grant(forgotten));
        CHECK(forgotten.effects[harness::Effect::RunsWithGrantAtRisk] == 0);
        const harness::Outcome kept = run(restart, seed);
        CHECK_FALSE(loses_grant(kept));
        CHECK(kept.effects[harness::Effect::RunsWithGrantAtRisk] == 1);
    }
}

TEST_CASE("guest: a first lease is judged although its holder has polled for longer than a lease") {
    const std::string deadline = GENERATE("false", "true");
    // The first holders release in time. A later one is paused, and so its lease expires.
    const std::string text = R"(workload = { hold = "8s", think = "1s" }
        fault = [{ kind = "pause", aim = "trigger", for = "15s", when = { event = "grant-told", nth = 3 } }]
        service_settings.has_deadline = )" +
                             deadline + "\n";
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        CHECK(loses_grant(run(text + "service_settings.percent = 98", seed)));
        CHECK_FALSE(loses_grant(run(text + "service_settings.percent = 99", seed)));
    }
}

TEST_CASE("guest: a lease must last, even if its client trusts only half of it") {
    const std::string text = R"(workload.hold = "3s"
        fault = [{ kind = "pause", aim = "trigger", for = "15s", when.event = "grant-told" }]
        service_settings.is_cautious = true
)";
    CHECK(loses_grant(run(text + "service_settings.percent = 60", 1)));
    CHECK_FALSE(loses_grant(run(text, 1)));
}

}  // namespace
}  // namespace lockstep::test::forgetful
