// Runs a user's function on the fiber of one of Lockstep's workers.
#include "core/base/format.hpp"
#include "scenarios/world/payloads.hpp"
#include "sim/fiber.hpp"
#include "tools/testing/application.hpp"

#include <algorithm>
#include <cxxabi.h>
#include <exception>
#include <set>
#include <stdexcept>
#include <utility>

namespace lockstep::own {
namespace {

using workloads::Point;

/// Ends a loop that polls without waiting. Simulated time would never pass in it.
void count_poll(std::uint64_t& polls) {
    constexpr std::uint64_t most_polls = 100'000;
    if (++polls > most_polls)
        throw std::logic_error(
            "this loop never waits, so no simulated time passes; add me.sleep()");
}

/// True in a handler of the exception with which Catch2 or RapidCheck ends a test.
bool framework_throws() {
    const std::string_view type = abi::__cxa_current_exception_type()->name();
    return type.starts_with("N5Catch") || type.starts_with("N2rc");
}

/// A crash must not unwind a destructor, so this one cannot wait for the service. The worker sends
/// the release at its next call. No simulated time passes until then.
class SimulatedGrant final : public Lock::Grant {
public:
    SimulatedGrant(std::shared_ptr<Hold> hold, world::LockClient& client, std::uint64_t& polls)
        : hold_(std::move(hold)), client_(client), polls_(polls) {}
    ~SimulatedGrant() override {
        hold_->released = true;
        hold_->stop.request_stop();
    }
    std::stop_token stop_token() override { return hold_->stop.get_token(); }
    bool held() override {
        count_poll(hold_->lost ? polls_after_loss_ : polls_);
        return !hold_->lost && client_.may_act(hold_->id);
    }

private:
    std::shared_ptr<Hold> hold_;
    world::LockClient& client_;  ///< valid until the hold is lost
    std::uint64_t& polls_;       ///< likewise
    std::uint64_t polls_after_loss_ = 0;
};

wire::ResourceRequest message_for(const Request& request) {
    const LockId number(request.number);
    const FencingToken token(request.token);
    if (request.kind == Request::Kind::Read) return wire::Read{number, token, 0};
    if (request.kind == Request::Kind::Call) return wire::Call{number, token, 0, 0, 0};
    return wire::Write{number, token, 1, 0, 0, 0};
}

std::string token_text(Token token) {
    return token == no_token ? "without a token" : fmt::format("with token {}", token);
}

/// One life of one worker.
class SimulatedWorker final : Worker, Locks, Store {
public:
    SimulatedWorker(Application& application, workloads::Worker& base)
        : app_(application),
          base_(base),
          id_(base.process.id()),
          doing_(application.activities.emplace_back(Activity{id_})),
          life_(static_cast<std::uint32_t>(application.activities.size())) {
        base.locks.on_lost([&doing = doing_](LockId lock, FencingToken token, events::LossReason) {
            for (const auto& hold : doing.holds)
                if (hold->id == lock && hold->order == token) hold->lose();
        });
    }
    ~SimulatedWorker() override { end_life(); }
    void run();

private:
    Locks& locks() override { return *this; }
    Store& store() override { return *this; }
    const std::string& name() const override { return base_.process.name(); }
    std::chrono::steady_clock::time_point now() const override {
        count_poll(polls_);
        return std::chrono::steady_clock::time_point(
            std::chrono::nanoseconds(base_.process.now().ns));
    }
    std::chrono::system_clock::time_point wall_clock() const override {
        count_poll(polls_);
        // The finest unit that all standard libraries have.
        return std::chrono::system_clock::time_point(
            std::chrono::microseconds(base_.process.wall().ns / 1'000));
    }
    std::uint64_t random(std::uint64_t count) override {
        if (count == 0) throw std::invalid_argument("random(0): expected at least 1");
        return base_.prng.below(count);
    }
    std::string new_id() override { return std::to_string(++app_.ids); }
    bool stopping() const override {
        count_poll(polls_);
        return base_.stopping;
    }
    void check(std::string_view promise, bool holds) override {
        if (!doing_.over) app_.promises.on_check(id_, promise, holds);
    }
    void note(std::string_view text) override {
        if (!doing_.over) app_.promises.remember(app_.journal.note(id_, std::string(text)));
    }
    std::any& shared_slot(const std::type_info& type) override { return app_.promises.share(type); }
    void sleep(std::chrono::nanoseconds time) override {
        const Duration span = std::clamp(Duration{time.count()}, {}, scenario::limits::longest);
        blocking([&] { base_.process.sleep(span); });
    }

    std::optional<Lock> ask(std::string_view lock, std::string_view value,
                            std::chrono::nanoseconds wait, const std::stop_token& cancel) override;
    std::optional<Leader> watch(std::string_view lock, Token seen, std::chrono::nanoseconds wait,
                                const std::stop_token& cancel) override;
    Answer call(std::string_view effect, std::string_view idempotency_key) override;
    const std::any* get(std::string_view key, Token token) override;
    Answer put(std::string_view key, std::any value, Token token, Writing how) override;
    Answer flush() override;

    void blocking(const std::function<void()>& work);
    std::optional<Lock> ask_once(std::string_view lock, std::string_view value, Duration limit);
    bool next_turn();
    void send_releases();
    void end_life();
    Request& begin(Request::Kind kind, std::string_view key, Token token);
    Answer await(Request& request);
    void await_async_writes(std::optional<std::string_view> key = {});

    Application& app_;
    workloads::Worker& base_;
    const sim::ProcessId id_;
    Activity& doing_;
    const std::uint32_t life_;
    mutable std::uint64_t polls_ = 0;  ///< since time could last pass
    const Hold* given_up_in_turn_ = nullptr;
    std::set<std::string> unread_;  ///< the keys whose last read has failed
    std::map<Token, const Hold*> released_;
    std::map<std::string, const Request*> known_;  ///< where it last learned each key's value
    std::vector<Request*> async_writes_;           ///< not awaited yet
    Answer async_answer_;                          ///< of those awaited since the last flush
};

bool SimulatedWorker::next_turn() {
    bool more = false;
    blocking([&] { more = base_.next_turn(); });
    return more;
}

void SimulatedWorker::run() {
    const std::vector<Test::Turn>& turns = app_.plan->turns;
    const Test::Turn turn = turns[(id_.value - app_.settings.servers.size() - 1) % turns.size()];
    try {
        while (next_turn()) {
            turn(*this);
            flush();
            given_up_in_turn_ = nullptr;
        }
    } catch (const AssertionFailed&) {
        throw;
    } catch (const std::exception& thrown) {
        // The user's code may have turned a crash into an exception of its own.
        if (doing_.over) return;
        app_.promises.on_exception(id_, thrown.what());
    } catch (...) {
        if (doing_.over || framework_throws()) throw;
        app_.promises.on_exception(id_, "its type is not derived from std::exception");
    }
    for (const auto& hold : doing_.holds) hold->released = true;
    send_releases();
    base_.locks.close();
}

void SimulatedWorker::end_life() {
    doing_.over = true;
    for (const auto& hold : doing_.holds) hold->lost = true;
}

/// Does the work of a call in which time may pass.
void SimulatedWorker::blocking(const std::function<void()>& work) {
    if (std::uncaught_exceptions() > 0) return;  // a fiber cannot wait while it is unwound
    try {
        if (doing_.over) base_.process.yield();  // throws the crash that the user's code has caught
        polls_ = 0;
        app_.promises.on_pause();
        send_releases();
        work();
    } catch (const sim::FiberKilled&) {
        app_.promises.on_trouble(id_);
        end_life();
        throw;
    }
}

void SimulatedWorker::send_releases() {
    for (std::size_t i = doing_.holds.size(); i-- > 0;) {
        Hold* hold = doing_.holds[i].get();
        if (!hold->released) continue;
        hold->given_up = !hold->lost && base_.locks.may_act(hold->id);
        hold->lost = true;
        if (hold->given_up) given_up_in_turn_ = hold;
        doing_.waits_for = {};
        doing_.holds.erase(doing_.holds.begin() + static_cast<std::ptrdiff_t>(i));
        released_[hold->order.value] = hold;
        for (Request* write : async_writes_) {
            if (!hold->given_up || std::ranges::count(write->holds, hold) == 0) continue;
            write->released_early = true;
            write->unanswered = app_.journal.note(
                id_, fmt::format("releases {} without waiting for its write", hold->lock));
        }
        base_.release(hold->id);
    }
}

/// A simulated client cannot be interrupted, so a wait that can be cancelled is cut into pieces.
std::optional<Lock> SimulatedWorker::ask(std::string_view lock, std::string_view value,
                                         std::chrono::nanoseconds wait,
                                         const std::stop_token& cancel) {
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    if (value.size() > 1'024 || std::ranges::any_of(value, is_control))
        throw std::invalid_argument(
            "campaign: lockstepd takes a value of up to 1,024 bytes, without control characters");
    const Duration limit = std::max(Duration{wait.count()}, Duration());
    if (!cancel.stop_possible()) return ask_once(lock, value, limit);
    count_poll(polls_);
    const LocalTime began = base_.process.now();
    for (Duration left = limit; !cancel.stop_requested();) {
        std::optional<Lock> granted = ask_once(lock, value, std::min(left, app_.settings.ttl));
        if (granted && !cancel.stop_requested()) return granted;
        left = limit - (base_.process.now() - began);
        if (left.ns <= 0 || base_.stopping || std::uncaught_exceptions() > 0) break;
    }
    return std::nullopt;
}

/// Each answer is some time on its way: mostly a moment, and now and then up to a lease.
std::optional<Leader> SimulatedWorker::watch(std::string_view lock, Token seen,
                                             std::chrono::nanoseconds wait,
                                             const std::stop_token& cancel) {
    std::optional<Leader> result;
    blocking([&] {
        sim::Process& process = base_.process;
        const Duration lease = app_.settings.ttl;
        const LocalTime began = process.now();
        for (bool more = true; more;) {
            Leader leader = app_.leaders.of(app_.lock_named(lock), process.true_now());
            const bool is_slow = base_.prng.below(32) == 0;
            process.sleep(base_.prng.between(lease / 100, is_slow ? lease : lease / 20));
            const bool is_over = (process.now() - began).ns >= wait.count();
            if (cancel.stop_requested() || (is_slow && is_over)) return;
            if (leader.token != seen || is_over) result = std::move(leader);
            more = !result && !base_.stopping;
        }
    });
    return result;
}

std::optional<Lock> SimulatedWorker::ask_once(std::string_view lock, std::string_view value,
                                              Duration limit) {
    std::optional<Lock> granted;
    blocking([&] {
        const LockId id = app_.lock_named(lock);
        for (const auto& hold : doing_.holds) {
            if (hold->id != id) continue;
            if (!hold->lost && base_.locks.may_act(id))
                throw std::logic_error(fmt::format(
                    "acquire(\"{}\"): this worker still holds that lock; release it first", lock));
            hold->released = true;
        }
        send_releases();
        base_.have_session();
        if (limit > scenario::limits::longest) limit = Duration::max();
        if (!doing_.holds.empty() && doing_.waits_for != id) {
            doing_.waits_for = id;
            doing_.wait = app_.journal.note(id_, fmt::format("waits for {} while it holds {}", lock,
                                                             doing_.holds.back()->lock));
        }
        const world::Acquired answer = base_.ask(id, limit);
        if (!answer.granted()) return;
        doing_.waits_for = {};
        const auto hold = std::make_shared<Hold>(Hold{std::string(lock), id, answer.token});
        app_.holds.push_back(hold);
        doing_.holds.push_back(hold);
        app_.leaders.on_grant(*hold, name(), value);
        granted.emplace(app_.settings.has_tokens ? answer.token.value : no_token,
                        std::make_unique<SimulatedGrant>(hold, base_.locks, polls_));
    });
    return granted;
}

Request& SimulatedWorker::begin(Request::Kind kind, std::string_view key, Token token) {
    base_.at(kind == Request::Kind::Read ? Point::BeforeRead : Point::BeforeWrite);
    Request& request = app_.requests.emplace_back();
    request.kind = kind;
    request.number = static_cast<std::uint32_t>(app_.requests.size());
    request.sender = life_;
    request.key = key;
    request.token = token;
    if (kind != Request::Kind::Read) doing_.waits_for = {};
    for (const auto& hold : doing_.holds)
        if (hold->order.value == token) request.holds.push_back(hold.get());
    if (!request.holds.empty()) return request;
    if (const auto former = released_.find(token); former != released_.end()) {
        request.holds = {former->second};
        request.released_early = former->second->given_up;
    } else {
        for (const auto& hold : doing_.holds) request.holds.push_back(hold.get());
        if (request.holds.empty()) request.former_hold = given_up_in_turn_;
    }
    return request;
}

Answer SimulatedWorker::await(Request& request) {
    const Duration patience = app_.settings.workload.request_timeout.value_or(app_.settings.ttl);
    if (!base_.resources.deliver(base_.guarded.front(), message_for(request), patience)) {
        request.unanswered =
            app_.journal.note(id_, fmt::format("gets no answer about {} in time", request.key));
        app_.promises.remember(request.unanswered, request.key);
        app_.promises.on_trouble(id_);
        return {.timed_out = true};
    }
    if (request.accepted != true) return {.refused = true};
    if (request.kind == Request::Kind::Read || request.basis != nullptr || request.overwrites)
        known_[request.key] = &request;
    return {};
}

/// A worker sees its own writes, so a request first waits for those of its key.
void SimulatedWorker::await_async_writes(std::optional<std::string_view> key) {
    for (Request* write : std::exchange(async_writes_, {})) {
        if (key && write->key != *key) {
            async_writes_.push_back(write);
            continue;
        }
        const Answer answer = await(*write);
        async_answer_.refused |= answer.refused;
        async_answer_.timed_out |= answer.timed_out;
    }
}

Answer SimulatedWorker::flush() {
    blocking([&] { await_async_writes(); });
    return std::exchange(async_answer_, {});
}

const std::any* SimulatedWorker::get(std::string_view key, Token token) {
    const std::any* value = nullptr;
    blocking([&] {
        await_async_writes(key);
        Request& read = begin(Request::Kind::Read, key, token);
        read.at_worker =
            app_.journal.note(id_, fmt::format("asks for {} {}", key, token_text(token)));
        unread_.insert(read.key);
        if (!await(read)) return;
        unread_.erase(read.key);
        read.at_worker = app_.journal.note(
            id_,
            fmt::format("reads {} {}", key_and_value(read.key, read.value), token_text(token)));
        app_.promises.remember(read.at_worker, read.key);
        value = &read.value;
    });
    return value;
}

Answer SimulatedWorker::put(std::string_view key, std::any value, Token token, Writing how) {
    Answer answer{.refused = true};
    blocking([&] {
        if (how != Writing::Async) await_async_writes(key);
        Request& write = begin(Request::Kind::Write, key, token);
        write.value = std::move(value);
        write.overwrites = how == Writing::Overwrite;
        write.after_failed_read = unread_.contains(write.key);
        if (!write.overwrites) write.basis = known_[write.key];
        write.at_worker = app_.journal.note(
            id_,
            fmt::format("writes {} {}", key_and_value(write.key, write.value), token_text(token)));
        if (how == Writing::Async) {
            base_.process.send_value(base_.guarded.front(), message_for(write));
            async_writes_.push_back(&write);
        } else {
            answer = await(write);
        }
        base_.at(Point::AfterWrite);
    });
    return answer;
}

Answer SimulatedWorker::call(std::string_view effect, std::string_view idempotency_key) {
    Answer answer{.refused = true};
    blocking([&] {
        Request& request = begin(Request::Kind::Call, effect, no_token);
        request.idempotency_key = idempotency_key;
        request.at_worker = app_.journal.note(
            id_, idempotency_key.empty()
                     ? fmt::format("calls \"{}\" without an idempotency key", effect)
                     : fmt::format("calls \"{}\" with the key \"{}\"", effect, idempotency_key));
        answer = await(request);
        base_.at(Point::AfterWrite);
    });
    return answer;
}

class UsersWorkload final : public workloads::Workload {
public:
    explicit UsersWorkload(Application& application) : application_(application) {}
    void run(workloads::Worker& worker) override { SimulatedWorker(application_, worker).run(); }

private:
    Application& application_;
};

}  // namespace

std::unique_ptr<workloads::Workload> Application::make_worker() {
    return std::make_unique<UsersWorkload>(*this);
}

}  // namespace lockstep::own
