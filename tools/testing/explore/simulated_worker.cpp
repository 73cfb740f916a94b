// Runs a user's function on the fiber of one of Lockstep's workers.
#include "core/base/format.hpp"
#include "properties/facts/testimony.hpp"
#include "scenarios/world/payloads.hpp"
#include "sim/network.hpp"
#include "tools/testing/common/life.hpp"
#include "tools/testing/explore/application.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace lockstep::tools::testing {
namespace {

using events::AcquireOutcome;
using workloads::Point;

/// Nothing wakes a wait when its stop token is used, so it looks this often.
constexpr Duration between_looks = milliseconds(100);

wire::ResourceRequest message_for(const Request& request) {
    const LockId number(request.number);
    const FencingToken token(request.token);
    if (request.kind == Request::Kind::Read) return wire::Read{number, token, 0};
    if (request.key == nullptr) return wire::Call{number, token, 0, 0, 0};
    return wire::Write{number, token, 1, 0, 0, 0};
}

struct SimulatedStrand final : Strand {
    explicit SimulatedStrand(workloads::Worker& base)
        : client(base.process, base.recorder, base.resources.operations()) {}
    world::ResourceClient client;
};

world::ResourceClient& client_of(Strand& strand) {
    return static_cast<SimulatedStrand&>(strand).client;  // NOLINT(*-static-cast-downcast)
}

class SimulatedWorker final : public Life {
public:
    SimulatedWorker(Application& application, workloads::Worker& base);
    void run();
    bool on_answer(sim::Envelope& message);
    void on_reset(sim::ProcessId peer);

private:
    std::unique_ptr<Strand> make_strand() override {
        return std::make_unique<SimulatedStrand>(base_);
    }
    void launch(Strand& /*strand*/, std::function<void()> body) override {
        process_.spawn("task", std::move(body));
    }
    void pass_time(Strand& /*strand*/, Duration time) override {
        mortal([&] { process_.sleep(std::min(time, scenario::limits::longest)); });
    }
    bool await(Strand& strand, const std::function<bool()>& is_done, Duration limit) override;
    void stir() override { changed_.notify_all(); }
    Token take(Strand& strand, const NamedLock& lock, Duration limit,
               const std::stop_token& cancel) override;
    void on_grant(Hold& hold) override;
    bool may_act(const Hold& hold) override {
        return base_.locks.may_act(LockId(hold.lock->number));
    }
    void give_back(Strand& /*strand*/, Hold& hold) override {
        with_client([&] { base_.release(LockId(hold.lock->number)); });
    }
    std::optional<Leader> follow(Strand& strand, const NamedLock& lock, Token seen, Duration limit,
                                 const std::stop_token& cancel) override;
    void before_request(Strand& /*strand*/, Request::Kind kind, std::string_view /*name*/,
                        std::uint64_t /*site*/) override {
        mortal([&] {
            base_.at(kind == Request::Kind::Read ? Point::BeforeRead : Point::BeforeWrite);
        });
    }
    void post(Strand& /*strand*/, Request& request) override {
        process_.send_value(base_.guarded.front(), message_for(request));
    }
    bool exchange(Strand& strand, Request& request) override;
    void after_write(Strand& /*strand*/) override {
        mortal([&] { base_.at(Point::AfterWrite); });
    }
    Duration local_time() override { return {process_.now().ns}; }
    Duration wall_time() override { return {process_.wall().ns}; }
    std::uint64_t draw(std::uint64_t count) override { return base_.prng.below(count); }
    bool is_told_to_stop() const override { return base_.stopping; }

    /// Does work in which the process can crash.
    void mortal(const std::function<void()>& work);
    /// The simulated lock client serves one fiber at a time.
    void with_client(const std::function<void()>& work);
    LocalTime after(Duration limit) const {
        return limit > scenario::limits::longest ? LocalTime::never() : process_.now() + limit;
    }
    bool reaches_a_server() const;

    Application& app_;
    workloads::Worker& base_;
    sim::Process& process_;
    sim::Condition changed_;
    std::uint64_t tickets_ = 0;  ///< of the fibers that want the client
    std::uint64_t served_ = 0;
};

SimulatedWorker::SimulatedWorker(Application& application, workloads::Worker& base)
    : Life(application, base.process.id().value - application.process_of(0).value),
      app_(application),
      base_(base),
      process_(base.process) {
    add_strand(false);
    base.locks.on_lost([this](LockId lock, FencingToken token, events::LossReason) {
        for (Hold* hold : holds())
            if (hold->lock->number == lock.value && hold->order == token.value) lose(*hold);
        tell_losses();
    });
}

void SimulatedWorker::run() {
    sim::Fiber::running()->host_users_code();
    for (bool goes_on = true; goes_on;) {
        mortal([&] { base_.rest(app_.settings.workload.think); });
        if (base_.stopping) break;
        if (strands().size() == 1) with_client([&] { base_.have_session(); });
        goes_on = take_turn();
    }
    exit();
    const bool has_tasks = std::ranges::contains(strands(), true, &Strand::is_busy);
    if (!is_over() && !has_tasks) base_.locks.close();
}

void SimulatedWorker::mortal(const std::function<void()>& work) {
    try {
        work();
    } catch (const sim::FiberKilled&) {
        app_.is_silent = true;
        end(true);
        app_.is_silent = false;
        throw;
    }
}

void SimulatedWorker::with_client(const std::function<void()>& work) {
    mortal([&] {
        for (const std::uint64_t ticket = tickets_++; served_ != ticket;) process_.wait(changed_);
        work();
        ++served_;
        stir();
    });
}

bool SimulatedWorker::await(Strand& /*strand*/, const std::function<bool()>& is_done,
                            Duration limit) {
    mortal([&] {
        for (const LocalTime until = after(limit); !is_done() && process_.now() < until;)
            process_.wait_until(changed_, std::min(until, process_.now() + between_looks));
    });
    return is_done();
}

/// A simulated client cannot be interrupted. So a wait is cut into pieces if it can be cancelled,
/// or if a task may need the client.
Token SimulatedWorker::take(Strand& /*strand*/, const NamedLock& lock, Duration limit,
                            const std::stop_token& cancel) {
    const LocalTime until = after(limit);
    const Duration lease = app_.settings.ttl;
    using Phase = properties::Waiting::Phase;
    const auto report_wait = [&](Phase phase) {
        if (app_.settings.workload.served_within)
            base_.recorder.testify(
                process_.id(),
                {properties::Waiting{lock.number, phase, LockId(lock.number), limit}});
    };
    report_wait(Phase::Asks);
    while (true) {
        world::Acquired answer{};
        bool is_piece = false;
        with_client([&] {
            base_.have_session();
            const Duration left = until == LocalTime::never()
                                      ? Duration::max()
                                      : std::clamp(until - process_.now(), Duration(), limit);
            const bool has_tasks = std::ranges::count(strands(), true, &Strand::is_busy) > 1;
            const Duration piece = has_tasks ? lease / 4 : cancel.stop_possible() ? lease : left;
            is_piece = piece < left;
            answer = base_.ask(LockId(lock.number), std::min(left, piece));
        });
        if (answer.granted()) {
            report_wait(Phase::Ends);
            return answer.token.value;
        }
        // The real client mostly waits on, also in a new session.
        const bool goes_on = answer.outcome == AcquireOutcome::SessionOver
                                 ? base_.prng.below(4) != 0
                             : answer.outcome == AcquireOutcome::LimitReached ? !base_.stopping
                                                                              : is_piece;
        if (!goes_on || process_.now() >= until || cancel.stop_requested() ||
            (cancel.stop_possible() && base_.stopping)) {
            report_wait(Phase::Ends);
            return no_token;
        }
        if (answer.outcome != AcquireOutcome::TimedOut)
            mortal([&] { process_.sleep(lease / 100); });
    }
}

void SimulatedWorker::on_grant(Hold& hold) {
    app_.leaders.on_grant(hold);
    app_.is_silent = true;
    hold.grant = app_.note(worker(), Journal::Weight::Lock, [&hold] {
        return fmt::format("gets {}, token {}", hold.lock->name, hold.order);
    });
    app_.is_silent = false;
}

bool SimulatedWorker::reaches_a_server() const {
    const sim::Network& network = app_.world.network();
    for (std::uint32_t number = 1; number <= app_.settings.servers.size(); ++number) {
        const sim::ProcessId server(number);
        if (app_.world.up(server) &&
            network.health(process_.id(), server) != sim::Network::Health::Cut &&
            network.health(server, process_.id()) != sim::Network::Health::Cut)
            return true;
    }
    return app_.settings.servers.empty();
}

/// Each answer is some time on its way: mostly a moment, and now and then up to a lease.
std::optional<Leader> SimulatedWorker::follow(Strand& /*strand*/, const NamedLock& lock, Token seen,
                                              Duration limit, const std::stop_token& cancel) {
    std::optional<Leader> result;
    mortal([&] {
        const Duration lease = app_.settings.ttl;
        const LocalTime until = after(limit);
        do {
            Leader leader = app_.leaders.of(LockId(lock.number), process_.true_now());
            const bool is_slow = base_.prng.below(32) == 0;
            const bool has_answer = reaches_a_server();
            process_.sleep(base_.prng.between(lease / 100, is_slow ? lease : lease / 20));
            const bool is_over = process_.now() >= until;
            if (cancel.stop_requested() || (is_over && (is_slow || !has_answer))) return;
            if (has_answer && (leader.token != seen || is_over)) result = std::move(leader);
        } while (!result && !base_.stopping);
    });
    return result;
}

bool SimulatedWorker::exchange(Strand& strand, Request& request) {
    const Duration patience = app_.settings.workload.request_timeout.value_or(app_.settings.ttl);
    bool is_answered = false;
    mortal([&] {
        is_answered =
            client_of(strand).deliver(base_.guarded.front(), message_for(request), patience);
    });
    if (!is_answered && !request.accepted && request.kind != Request::Kind::Read &&
        base_.prng.below(2) == 0)
        app_.deliver_late(request, base_.prng.between(milliseconds(1), app_.settings.ttl));
    return is_answered;
}

bool SimulatedWorker::on_answer(sim::Envelope& message) {
    return std::ranges::any_of(strands(), [&](const auto& strand) {
        return strand->is_busy && client_of(*strand).on_message(message);
    });
}

void SimulatedWorker::on_reset(sim::ProcessId peer) {
    for (const auto& strand : strands()) client_of(*strand).on_reset(peer);
}

class UsersWorkload final : public workloads::Workload {
public:
    explicit UsersWorkload(Application& application) : application_(application) {}
    void run(workloads::Worker& worker) override { life_.emplace(application_, worker).run(); }
    bool on_answer(sim::Envelope& message) override { return life_ && life_->on_answer(message); }
    void on_reset(sim::ProcessId peer) override {
        if (life_) life_->on_reset(peer);
    }

private:
    Application& application_;
    std::optional<SimulatedWorker> life_;
};

}  // namespace

std::unique_ptr<workloads::Workload> Application::make_worker() {
    return std::make_unique<UsersWorkload>(*this);
}

}  // namespace lockstep::tools::testing
