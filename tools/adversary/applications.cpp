#include "tools/adversary/applications.hpp"

#include "core/base/in_seconds.hpp"
#include "core/holder/holder.hpp"
#include "core/holder/session.hpp"
#include "core/holder/watcher.hpp"
#include "scenarios/plan/age.hpp"
#include "tools/adversary/cluster.hpp"
#include "tools/adversary/http_callers.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::adversary::kinds {
const Promise news_after_release{Audit1, "news-after-release", harms::confused,
                                 "a client that keeps a request which its application has ended"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

using holder::Setback;
using MoveKind = scenario::Move::Kind;

namespace {

/// An old machine has its uptime when the process starts.
LocalTime clock_origin(const Stage& stage, const Process& process) {
    const Duration uptime =
        scenario::Age(stage.settings).uptime(stage.caller_id(process.caller), process.number);
    return uptime.ns > 0 ? LocalTime() + uptime - (stage.now.time - sim::SimTime()) : LocalTime();
}

}  // namespace

Application::Application(Stage& run, ClientChecker& its_checker, std::size_t caller)
    : process(its_checker.add_process(caller, run.settings.ttl)),
      stage(run),
      checker(its_checker),
      clock{{}, clock_origin(run, process), {process.number % 2 == 0 ? 9'900 : 0}} {}

Claim Application::draw_claim(Choices& choices) {
    Claim claim{&process, choices.below(stage.settings.locks.size())};
    claim.lock = stage.subject.value_or(claim.lock);
    claim.wish.lock = stage.settings.locks[claim.lock];
    if (choices.below(3) != 0)
        claim.wish.wait =
            milliseconds(process.lease.ns / million / 2 * std::int64_t(choices.below(4)));
    if (choices.rarely(2)) claim.wish.value = fmt::format("v {}&", stage.now.step);
    return claim;
}

Claim& Application::request(Claim drawn) {
    const holder::Wish& wish = drawn.wish;
    if (stage.tells())
        stage.tell(id(), "asks for {}, {}{}", wish.lock,
                   wish.wait ? fmt::format("and waits {}", span_in_seconds(*wish.wait))
                             : "without a limit",
                   wish.at_least.ns > 0
                       ? fmt::format(", with a minimum time of {}", span_in_seconds(wish.at_least))
                       : "");
    return checker.on_request(process, drawn.lock, std::move(drawn.wish));
}

std::vector<NodeId> given_servers(const Stage& stage, const Process& process) {
    const std::size_t founders = founders_of(stage.settings);
    std::vector<NodeId> servers;
    servers.reserve(founders);
    for (std::size_t place = 0; place < founders; ++place)
        servers.emplace_back(static_cast<std::uint32_t>(1 + (place + process.number) % founders));
    if (one_address.in(stage.settings)) servers.resize(1);
    return servers;
}

namespace {

/// The default of lockstep::ClientOptions.
constexpr Duration overtime = seconds(2);

holder::Terms with_options(holder::Terms terms, const Stage& stage, const Process& process) {
    terms.renew_every = process.renew_every;
    terms.counters_from =
        scenario::Age(stage.settings).counters(stage.caller_id(process.caller), process.number);
    for (const NodeId server : given_servers(stage, process))
        terms.addresses.push_back(HttpCallers::address_of(server));
    return terms;
}

holder::Terms library_terms(const Stage& stage, const Process& process) {
    return with_options(holder::library_terms(given_servers(stage, process).size(), process.lease,
                                              overtime, fmt::format("p{}", process.number)),
                        stage, process);
}

class LibraryUser final : public Application {
public:
    LibraryUser(Stage& run, ClientChecker& its_checker, std::size_t caller)
        : Application(run, its_checker, caller), session_(library_terms(run, process)) {}

    holder::Machine& machine() override { return session_; }
    bool has_left() const override { return session_.is_closed(); }

    void act(MoveKind kind, Choices& choices) override {
        if (closing_) return;
        if (kind == MoveKind::Acquire && (requests_.size() < most_threads || stage.subject)) {
            Claim& claim = request(draw_claim(choices));
            const auto& wait = claim.wish.wait;
            requests_[session_.acquire(claim.wish, now())] = {
                &claim, wait ? now() + *wait + overtime : LocalTime::never()};
            return;
        }
        std::vector<holder::Ticket> fitting;
        for (const auto& [ticket, own] : requests_)
            if (own.claim->waits() == (kind == MoveKind::Cancel)) fitting.push_back(ticket);
        if (fitting.empty()) return;
        const holder::Ticket ticket = choices.recent(fitting);
        stage.tell(id(), "{} {}", kind == MoveKind::Cancel ? "stops waiting for" : "releases",
                   requests_.at(ticket).claim->wish.lock);
        end(ticket);
    }

    void follow() override {
        for (const holder::News& news : session_.take_news()) on(news);
        for (auto next = requests_.begin(); next != requests_.end();) {
            const auto [ticket, own] = *next++;
            if (!own.claim->waits() || now() < own.give_up_at) continue;
            stage.tell(id(), "gives up on {}", own.claim->wish.lock);
            checker.on_refusal(*own.claim, Setback::None);
            end(ticket);
        }
        if (has_left() && session_.may_leave_lock() && checker.reaches_since(process) > closing_)
            process.answers_for_grants = false;
    }

    LocalTime due() override {
        LocalTime first = session_.wake_at();
        for (const auto& [ticket, own] : requests_)
            if (own.claim->waits()) first = std::min(first, own.give_up_at);
        return first;
    }

    void leave() override {
        if (closing_) return;
        stage.tell(id(), "closes its client");
        die();
        closing_ = stage.now.time;
        session_.close(overtime, false, now(), effects);
    }

    void die() override {
        for (const auto& [ticket, own] : std::exchange(requests_, {})) checker.on_end(*own.claim);
    }

    /// The threads that wait behind another one for the same lock give up.
    std::optional<User> copy(const Connections& connections) const override {
        if (closing_) return std::nullopt;
        User user{id(), connections.client, nullptr, clock};
        holder::Session session = session_;
        holder::Effects none;
        std::map<std::size_t, SessionRequest> firsts;
        for (const auto& [ticket, own] : requests_) {
            if (firsts.try_emplace(own.claim->lock, ticket, own.end).second)
                user.requests[own.claim->lock].token = own.claim->token;
            else
                session.release(own.claim->wish.lock, ticket, none);
        }
        user.client = copy_of(session, std::move(firsts), connections, stage.settings);
        return user;
    }

private:
    static constexpr std::size_t most_threads = 6;
    struct Request {
        Claim* claim = nullptr;
        LocalTime give_up_at;
        LocalTime end{};  ///< of the work under its grant
    };

    void on(const holder::News& news) {
        using Kind = holder::News::Kind;
        const auto found = requests_.find(news.ticket);
        LOCKSTEP_PROMISE(stage, kinds::news_after_release, found != requests_.end(),
                         "{} hears of a request that it has ended", stage.name(id()));
        Claim& claim = *found->second.claim;
        const sim::SimTime stops = simulated(news.schedule.terminate);
        if (news.kind == Kind::Granted || news.kind == Kind::Extended)
            found->second.end = news.schedule.end;
        if (news.kind == Kind::Extended)
            return checker.on_extension(claim, stops, simulated(news.schedule.end));
        stage.tell(id(), "{} {}",
                   news.kind == Kind::Granted ? "holds"
                   : news.kind == Kind::Lost  ? "learns that it no longer holds"
                                              : "does not get",
                   claim.wish.lock);
        if (news.kind == Kind::Granted)
            return checker.on_grant(claim, news.token, stops, simulated(news.schedule.end));
        if (news.kind == Kind::Lost) return checker.on_loss(claim, news.setback);
        checker.on_refusal(claim, news.setback);
        end(news.ticket);
    }

    void end(holder::Ticket ticket) {
        Claim& claim = *requests_.extract(ticket).mapped().claim;
        checker.on_end(claim);
        session_.release(claim.wish.lock, ticket, effects);
    }

    holder::Session session_;
    std::map<holder::Ticket, Request> requests_;
    std::optional<sim::SimTime> closing_;  ///< since when
};

class Job final : public Application {
public:
    Job(Stage& run, ClientChecker& its_checker, std::size_t caller, Choices& choices)
        : Application(run, its_checker, caller),
          claim_(request(with_minimum_time(draw_claim(choices), choices))),
          holder_(with_options({.servers = given_servers(run, process).size(),
                                .lease = process.lease,
                                .grace = holder::margin_of(process.lease),
                                .key = fmt::format("p{}", process.number)},
                               run, process),
                  claim_.wish, now()) {}

    holder::Machine& machine() override { return holder_; }
    bool has_left() const override { return holder_.phase() == Phase::Done; }

    void act(MoveKind kind, Choices& /*choices*/) override {
        if (kind == (claim_.token ? MoveKind::Release : MoveKind::Cancel)) leave();
    }

    void follow() override {
        const holder::Schedule& schedule = holder_.schedule();
        bool kills = false;
        for (const holder::Notice notice : std::exchange(effects.notices, {})) {
            // The job is killed at `kill`, and is gone at `end`.
            if (notice == holder::Notice::StartJob) {
                stage.tell(id(), "starts its job under {}", claim_.wish.lock);
                checker.on_grant(claim_, holder_.token(), simulated(schedule.terminate),
                                 simulated(std::max(schedule.kill, schedule.end)));
            } else if (notice == holder::Notice::Extended) {
                checker.on_extension(claim_, simulated(schedule.terminate),
                                     simulated(std::max(schedule.kill, schedule.end)));
            }
            kills = kills || notice == holder::Notice::KillJob;
        }
        if (holder_.phase() == Phase::Stopping && !claim_.lost) {
            stage.tell(id(), "learns that it no longer holds {}", claim_.wish.lock);
            checker.on_loss(claim_, holder_.setback());
        }
        if (kills) leave();
        if (holder_.phase() > Phase::Stopping && !claim_.over) {
            stage.tell(id(), "does not get {}", claim_.wish.lock);
            checker.on_refusal(claim_, holder_.setback());
        }
        if (holder_.may_leave_lock() && checker.reaches_since(process) > claim_.over)
            process.answers_for_grants = false;
    }

    void leave() override {
        if (claim_.over) return;
        stage.tell(id(), "{}", claim_.token ? "its job ends" : "is interrupted");
        claim_.keeps_minimum_time = claim_.token && claim_.wish.at_least.ns > 0 &&
                                    holder_.setback() != Setback::RenewalRefused;
        checker.on_end(claim_);
        if (claim_.token)
            holder_.on_job_end(now(), effects);
        else
            holder_.on_interrupt(now(), effects);
    }

    void die() override { checker.on_end(claim_); }

    std::optional<User> copy(const Connections& connections) const override {
        if (claim_.over) return std::nullopt;
        return User{id(),
                    connections.client,
                    copy_of(holder_, claim_.lock, connections, stage.settings),
                    clock,
                    {{claim_.lock, {claim_.token}}}};
    }

private:
    using Phase = holder::Holder::Phase;

    static Claim with_minimum_time(Claim claim, Choices& choices) {
        if (choices.rarely(2))
            claim.wish.at_least =
                milliseconds(claim.process->lease.ns / million / 2 * (choices.rarely(2) ? 4 : 1));
        return claim;
    }

    Claim& claim_;
    holder::Holder holder_;
};

class Observer final : public Application {
public:
    Observer(Stage& run, ClientChecker& its_checker, std::size_t caller)
        : Application(run, its_checker, caller),
          watcher_(library_terms(run, process)),
          seen_(run.settings.locks.size()) {}

    holder::Machine& machine() override { return watcher_; }
    bool has_left() const override { return left_; }

    void act(MoveKind /*kind*/, Choices& choices) override {
        if (watch_)
            watcher_.cancel(choices.rarely(2), now(), effects);
        else
            process.busy_since = stage.now.time;
        watch_ = draw_claim(choices);
        watch_->token = seen_[watch_->lock];
        const auto& wait = watch_->wish.wait;
        stage.tell(id(), "observes {}, after token {}", watch_->wish.lock, cite(watch_->token));
        watch_->requested = stage.step();
        watcher_.watch(watch_->wish.lock, watch_->token, wait ? now() + *wait : LocalTime::never());
    }

    void follow() override {
        if (!watch_) return;
        if (watcher_.is_watching()) return checker.check_watch(*watch_);
        if (watcher_.setback() == Setback::ClusterChanged) {
            checker.on_cluster_changed(process);  // the clients throw then, and name no holder
        } else {
            checker.on_observed(*watch_, watcher_.result());
            seen_[watch_->lock] = watcher_.result().token;
        }
        watch_.reset();
    }

    void leave() override {
        watcher_.cancel(false, now(), effects);
        die();
        left_ = true;
    }
    void die() override { watch_.reset(); }

private:
    holder::Watcher watcher_;
    std::vector<FencingToken> seen_;  ///< by lock
    std::optional<Claim> watch_;
    bool left_ = false;
};

}  // namespace

std::unique_ptr<ClientLibrary> make_further_client(const Stage& stage, Connections connections,
                                                   Duration lease) {
    const holder::Session session(holder::library_terms(
        connections.given.size(), lease, overtime, fmt::format("f{}", connections.self.value)));
    return copy_of(session, {}, std::move(connections), stage.settings);
}

std::unique_ptr<Application> make_library_user(Stage& stage, ClientChecker& checker,
                                               std::size_t caller) {
    return std::make_unique<LibraryUser>(stage, checker, caller);
}

std::unique_ptr<Application> make_job(Stage& stage, ClientChecker& checker, std::size_t caller,
                                      Choices& choices) {
    return std::make_unique<Job>(stage, checker, caller, choices);
}

std::unique_ptr<Application> make_observer(Stage& stage, ClientChecker& checker,
                                           std::size_t caller) {
    return std::make_unique<Observer>(stage, checker, caller);
}

}  // namespace lockstep::adversary
