#include "extras/real/live/explore/library_run.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/common/private_files.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/live/adapter/history_file.hpp"
#include "extras/real/live/explore/actor.hpp"
#include "extras/real/live/explore/aimed_releases.hpp"
#include "extras/real/live/explore/availability.hpp"
#include "extras/real/live/explore/disturbances.hpp"
#include "extras/real/live/situations/aftermath.hpp"
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/durability.hpp"
#include "extras/real/live/situations/judge.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

namespace lockstep::real::live {
namespace {

constexpr Duration longest_wait_of_run = milliseconds(20);
constexpr Duration judge_every = milliseconds(100);
constexpr Duration longest_start = seconds(20);

class LibraryRun final : public Cast {
public:
    LibraryRun(const Subject& subject, const Episode& episode, const EpisodeFiles& files,
               SimulatedEngine& engine)
        : setup_(subject.setup),
          subject_(subject),
          episode_(episode),
          files_(files),
          engine_(engine),
          aimed_(subject.setup, episode.seed, actors_) {}

    EpisodeResult run() {
        start();
        FaultPlayer& player =
            player_.emplace(engine_, setup_, episode_.faults, episode_.clients, *this);
        while (!is_over_) {
            if (healed_ == never && now() >= began_ + episode_.length.ns) heal(player);
            player.act();
            for (; faults_seen_ < played().size(); ++faults_seen_) announce(played()[faults_seen_]);
            turn(player.next_time());
            if (now() >= judged_ + judge_every.ns) judge();
        }
        result_.faults = player.counts();
        if (stuck_ && actors_.size() < most_clients) examine(actors_[*stuck_].client());
        const PrivateFiles history_and_timeline;
        conclude();
        if (files_.has_timeline) draw_history(trace_, setup_, files_.stem, result_.verdict);
        return result_;
    }

    std::optional<std::size_t> holder() const override {
        const Client* latest = nullptr;
        for (const Actor& actor : actors_)
            if (const Client& one = actor.client();
                one.holds() && (latest == nullptr || one.hold().granted > latest->hold().granted))
                latest = &one;
        return latest == nullptr ? std::nullopt : std::optional(latest->number());
    }

    std::optional<std::size_t> next_waiter() const override {
        const Client* first = nullptr;
        for (const Actor& actor : actors_)
            if (const Client& one = actor.client();
                one.wants() && (first == nullptr || one.wanted_since() < first->wanted_since()))
                first = &one;
        return first == nullptr ? std::nullopt : std::optional(first->number());
    }

    std::string_view call_of(std::size_t client) const override {
        const Client& one = actors_[client].client();
        if (const auto& call = one.open_call(); call && call->verb == Verb::Release)
            return "release";
        const auto holders = std::ranges::count_if(actors_, [&](const Actor& actor) {
            const Client& other = actor.client();
            return other.holds() && !(other.role().is_reader && one.role().is_reader);
        });
        return one.wants() && static_cast<std::size_t>(holders) < setup_.permits ? "acquire" : "";
    }

    void set_paused(std::size_t client, bool is_paused) override {
        aimed_.leave_out(actors_[client]);
        actors_[client].set_paused(is_paused);
    }
    void kill(std::size_t client) override {
        aimed_.leave_out(actors_[client]);
        actors_[client].kill();
    }
    void restart(std::size_t client) override { actors_[client].restart(); }
    bool shuts_down() const override { return episode_.shuts_down; }
    void terminate(std::size_t client) override {
        aimed_.leave_out(actors_[client]);
        actors_[client].terminate();
    }
    void tell(StoryLine line) override {
        if (began_ != never) {
            line.at = {now() - began_};
            result_.story.push_back(std::move(line));
        }
        has_news_ = true;
    }

private:
    void tell(const std::string& text) { tell(StoryLine{{}, text}); }
    Time now() const { return engine_.now(); }
    const std::vector<PlayedFault>& played() const {
        static const std::vector<PlayedFault> none;
        return player_ ? player_->played() : none;
    }

    void start() {
        engine_.start_servers();
        while (!engine_.are_servers_ready()) turn(never);
        result_.version = engine_.version();
        if (setup_.server != nullptr && setup_.servers() > 1)
            trace_.old_leader_limit = old_leader_limit(*setup_.server, result_.version);
        while (actors_.size() < episode_.clients) add_actor();
        const Time limit = now() + std::max(longest_start, setup_.patience).ns;
        for (const Actor& actor : actors_)
            for (const Client& one = actor.client(); !one.is_ready(); turn(never))
                if (one.is_gone() || now() > limit)
                    throw FailedStart(fmt::format("{} has not printed `lockstep: ready`\n{}",
                                                  one.name(), one.last_lines()));
        began_ = now();
        engine_.transcript().add("run", "begins");
        for (Actor& actor : actors_) actor.begin();
    }

    Actor& add_actor(std::optional<Duration> time_limit = {}) {
        const std::size_t number = actors_.size();
        const auto reach = [this, number](std::string_view point) { arrive(number, point); };
        const auto must_stay = [this] {
            judge();
            return suspected_ != never || fallen_.has_value();
        };
        const auto is_aimed = [this, number](bool is_first) {
            if (is_first && episode_.aims_at_timers && healed_ == never)
                aimed_.consider(actors_[number], now());
            return aimed_.is_waiting(actors_[number]);
        };
        return actors_.emplace_back(
            number, episode_.seed, setup_, engine_, trace_,
            Actor::Hooks{reach, [this](const auto& text) { tell(text); }, must_stay, is_aimed,
                         [this] { return is_timing_hand_over(); }},
            time_limit);
    }

    /// True if the lock is free and a waiter should have taken it by now. No other client may take
    /// it then, because its release would wake the waiter and hide that it has overslept.
    bool is_timing_hand_over() const {
        if (!episode_.aims_at_timers || holder()) return false;
        const Duration unused{now() - last_use()};
        const auto is_in_the_way = [](const PlayedFault& one) {
            using enum sim::FaultKind;
            const sim::FaultKind kind = one.fault.kind;
            return one.to == never && kind != ClockDrift && kind != ClockStep &&
                   (kind != CrashKill || one.target.is_server);
        };
        const auto waits = [](const Actor& actor) {
            return actor.client().wants() && !actor.client().role().longest_wait;
        };
        return unused > setup_.ttl / 20 && unused < setup_.patience * 3 / 4 &&
               std::ranges::none_of(played(), is_in_the_way) && std::ranges::any_of(actors_, waits);
    }

    bool has_newcomer() const { return actors_.size() > episode_.clients; }

    /// Starts the one new client of a run. Returns false if it exists, or there is no room for it.
    bool add_newcomer(std::optional<Duration> time_limit = {}) {
        if (has_newcomer() || actors_.size() == most_clients) return false;
        Actor& newcomer = add_actor(time_limit);
        tell(newcomer.client().name() + " starts");
        newcomer.begin();
        newcomer.wind_up(false);
        return true;
    }

    void arrive(std::size_t client, std::string_view point) {
        if (player_ && client < episode_.clients) player_->reach(client, point);
    }

    /// Tells the clients if this fault silences one of them, so that a holder may stay longer.
    /// A stall in the middle of a call is left out, because it does most harm if the lock moves.
    void announce(const PlayedFault& one) {
        using enum sim::FaultKind;
        const sim::Fault& fault = one.fault;
        const bool stalls = (fault.kind == Pause || fault.kind == Cut) && !fault.trigger &&
                            fault.duration > setup_.lease;
        if (one.target.is_server || !(stalls || fault.kind == CrashKill)) return;
        for (Actor& actor : actors_)
            if (fault.kind == Cut || actor.client().number() != one.target.number)
                actor.notice_silence();
    }

    void heal(FaultPlayer& player) {
        healed_ = now();
        player.heal();
        if (!episode_.faults.empty()) tell("all faults are over");
        trace_.script_ended = healed_;
        update_trace();
        for (Actor& actor : actors_)
            actor.wind_up(
                Beliefs(trace_, setup_).fault_of(actor.client().number(), actor.started(), never) !=
                nullptr);
    }

    std::vector<Engine::Heard> listen(Time latest) try {
        return engine_.wait_until(std::min(latest, now() + longest_wait_of_run.ns));
    } catch (const FailedStart& complaint) {
        if (std::ranges::none_of(played(), [](const PlayedFault& one) {
                return one.target.is_server && one.fault.kind == sim::FaultKind::CrashKill;
            }))
            throw;
        fail(server_stays_down(complaint), now());
        is_over_ = true;
        return {};
    }

    void turn(Time latest) {
        if (episode_.aims_at_timers)
            if (const std::string text = aimed_.act(now()); !text.empty()) tell(text);
        for (Actor& actor : actors_) actor.act();
        if (is_over_) return;
        for (const Engine::Heard& heard : listen(std::min(latest, aimed_.next_time()))) {
            if (std::exchange(has_news_, false)) update_trace();
            Actor& actor = actors_.at(heard.client);
            const bool was_gone = actor.client().is_gone();
            actor.hear(heard.message);
            if (!was_gone && !actor.client().crash().empty()) judge_crash(actor);
        }
    }

    void update_trace() {
        trace_.faults = disturbances(played(), setup_, !trace_.old_leader_limit.empty());
        trace_.end = now();
    }

    bool is_known(const Verdict& verdict) const {
        return subject_.knows(real::name_of(verdict.outcome));
    }

    /// Ends the run, unless the failure is known.
    void fail(const Verdict& verdict, Time time) {
        if (is_over_) return;
        is_over_ = !is_known(verdict);
        if (!is_over_ && is_failure(result_.verdict.outcome)) return;
        result_.verdict = verdict;
        result_.failed_at = {time - began_};
    }

    void judge_crash(const Actor& actor) {
        const Client& one = actor.client();
        update_trace();
        // A program may refuse to start without its server. It is started again.
        if (began_ == never ||
            (!one.is_ready() && std::ranges::any_of(trace_.faults, [&](const Fault& fault) {
                return fault.hits(one.number()) && fault.kind != Fault::Kind::Kill &&
                       fault.kind != Fault::Kind::ShutDown &&
                       fault.to >= actor.started() - setup_.patience.ns;
            })))
            return;
        fail({Outcome::Crashed, fmt::format("{} ended with {}", one.name(), one.crash()),
              one.last_lines()},
             now());
    }

    void judge() {
        if (is_over_) return;
        judged_ = now();
        update_trace();
        judge_grants();
        if (suspected_ != never) return;
        for (const Verdict& verdict :
             {judge_durability(trace_, setup_), needless_loss(), judge_releases(trace_, setup_),
              judge_late_losses(trace_, setup_)})
            if (is_failure(verdict.outcome)) fail(verdict, now());
        for (const TimedVerdict& one :
             {judge_recovery(trace_, setup_),
              setup_.must_survive ? judge_survival(trace_, setup_) : TimedVerdict{}})
            if (is_failure(one.verdict.outcome)) fail(one.verdict, one.at);
        judge_tokens();
        judge_progress();
    }

    void judge_grants() {
        bool watches = false;
        for (std::size_t i = 0; i < trace_.holds.size(); ++i) {
            const Verdict verdict = judge_grant(trace_, setup_, trace_.holds[i]);
            if (!is_failure(verdict.outcome) || settled_.contains(i)) continue;
            suspected_ = std::min(suspected_, now());
            if (is_worth_watching(trace_.holds[i])) {
                watches = true;
                continue;
            }
            settled_.insert(i);
            if (!is_over_ && (!is_known(verdict) || !is_failure(result_.verdict.outcome)))
                overlapping_ = clients_in_overlap(trace_.holds[i]);
            fail(verdict, suspected_);
        }
        if (!watches) suspected_ = never;
    }

    std::string clients_in_overlap(const Hold& next) const {
        std::string names = client_name(next.client);
        for (const Hold* const hold : Beliefs(trace_, setup_).rivals(next))
            names += " " + client_name(hold->client);
        return names;
    }

    /// What an overtaken holder does next decides between the verdicts, and whether it was the
    /// server's fault.
    bool is_worth_watching(const Hold& next) const {
        const Beliefs beliefs(trace_, setup_);
        const Time usual = suspected_ + std::max(setup_.ttl * 4, time_to_notice * 3).ns;
        const std::optional<Time> end = end_of_server_overlap(trace_, setup_, next.granted);
        return std::ranges::any_of(beliefs.rivals(next), [&](const Hold* hold) {
            if (end)
                return (hold->ended == never || next.ended == never) &&
                       now() < *end + time_to_notice.ns;
            return hold->ended == never && now() < usual &&
                   !beliefs.is_undisturbed(*hold, next.granted);
        });
    }

    /// Reads the history only after a token has not risen, because reading is slow. The holder of
    /// that token stays for over a lease, which tells a new grant from an old one that came late.
    void judge_tokens() {
        bool has_fallen = false;
        for (; tokens_seen_ < trace_.holds.size(); ++tokens_seen_)
            if (const Hold& hold = trace_.holds[tokens_seen_]; hold.token && !hold.is_shared) {
                if (hold.token <= last_token_ && setup_.permits == 1) {
                    has_fallen = true;
                    fallen_ = tokens_seen_;
                }
                last_token_ = hold.token;
            }
        if (fallen_ && !is_on_probation(trace_.holds[*fallen_]))
            fallen_.reset();
        else if (!has_fallen)
            return;
        if (const Verdict verdict = check_tokens(trace_, setup_, files_.stem);
            verdict.outcome == Outcome::BadToken)
            fail(verdict, now());
    }

    bool is_on_probation(const Hold& hold) const {
        return hold.ended == never &&
               now() < hold.granted + (setup_.past_lease() + time_to_notice).ns;
    }

    /// When a client last had the use of the lock.
    Time last_use() const {
        Time last = began_;
        for (const Hold& hold : trace_.holds) {
            last =
                std::max(last, hold.ending == Hold::Ending::Released ? hold.ended : hold.granted);
            if (!hold.confirmations.empty()) last = std::max(last, hold.confirmations.back().asked);
        }
        return last;
    }

    Duration longest_wait() const { return patience_after(played(), setup_, result_.version); }

    Verdict unless_stuck(const Actor& actor, Time able) const {
        const Client& one = actor.client();
        const Duration patience = longest_wait();
        const auto is_overdue = [&](Time since) {
            return now() - std::max(since, able) > patience.ns;
        };
        const auto stuck = [&](const std::string& what, Cause cause = Cause::Unknown) {
            return Verdict{
                .outcome = Outcome::Stuck,
                .text = fmt::format("{} {} within {}", one.name(), what, rough_text(patience)),
                .details = one.last_lines(),
                .cause = cause,
                .has_idle_details = true};
        };
        if (one.is_gone()) return {};
        if (!one.is_ready())
            return is_overdue(actor.started()) ? stuck("was not ready") : Verdict{};
        if (const std::optional<Call>& call = one.open_call();
            call && call->verb != Verb::Acquire && is_overdue(call->asked))
            return stuck(fmt::format("did not answer `{}`", real::name_of(call->verb)),
                         Cause::NoAnswer);
        if (one.wants() && is_overdue(std::max(one.wanted_since(), last_use())))
            return stuck("did not get the unused lock");
        return {};
    }

    /// Some locks take over an abandoned entry only after one call has watched it for a lease. A
    /// client whose calls run out of time cannot do that, so one with more time must go first.
    bool may_need_newcomer(const Client& one) const {
        const std::optional<Duration> limit = one.role().longest_wait;
        if (!limit || !one.wants() || played().empty() || one.number() >= episode_.clients ||
            (has_newcomer() && actors_.back().client().grants() > 0))
            return false;
        const auto calls = std::views::reverse(trace_.calls);
        const auto last = std::ranges::find(calls, one.number(), &Call::client);
        return last != calls.end() && last->verb == Verb::Acquire && last->answered != never &&
               Duration{last->answered - last->asked} >= *limit / 2 &&
               Duration{now() - last->answered} <= *limit * 2 + time_to_notice;
    }

    void judge_progress() {
        bool needs_newcomer = false;
        // Sentinels may never find a primary again. No library can help that.
        const bool are_servers_lost =
            setup_.teamwork() == Teamwork::Failover && !engine_.are_servers_ready();
        for (const Actor& actor : actors_) {
            const Time able = able_since(played(), setup_, actor.client().number(), now());
            if (able == never) continue;
            if (const Verdict verdict = unless_stuck(actor, able); is_failure(verdict.outcome)) {
                if (are_servers_lost) break;
                if (may_need_newcomer(actor.client())) {
                    needs_newcomer = healed_ != never;
                    continue;
                }
                if (!is_over_ && !is_known(verdict) && verdict.cause == Cause::Unknown &&
                    actor.client().wants())
                    stuck_ = actor.client().number();
                fail(verdict, now());
                is_over_ = is_over_ || healed_ != never;
                return;
            }
        }
        if (!is_over_ && needs_newcomer) add_newcomer(setup_.lease * 3);
        if (!is_over_ && std::ranges::all_of(actors_, &Actor::is_done)) is_over_ = !add_newcomer();
        if (healed_ == never ||
            now() - std::max(healed_, last_use()) < (longest_wait() * 3 + longest_start).ns)
            return;
        const char* const text = engine_.are_servers_ready()
                                     ? "not all clients got the lock after the faults were over"
                                     : "the servers did not recover from the faults";
        if (are_servers_lost)
            result_.verdict.add({Outcome::DidNotHit, text});
        else
            fail({Outcome::Stuck, text, "",
                  engine_.are_servers_ready() ? Cause::Unknown : Cause::ServerDown},
                 now());
        is_over_ = true;
    }

    /// A new client tells a stuck lock from a broken waiter. The other clients are not asked.
    void examine(const Client& waiter) {
        Trace apart;
        Client fresh(actors_.size(), {}, setup_, engine_, apart);
        fresh.acquire();
        const Time end = now() + (setup_.past_lease() + time_to_notice * 2).ns;
        try {
            while (fresh.wants() && now() < end) {
                fresh.ask();
                for (const Engine::Heard& heard :
                     engine_.wait_until(now() + longest_wait_of_run.ns))
                    if (heard.client == fresh.number()) fresh.hear(heard.message);
            }
        } catch (const Refusal&) {
            return;
        }
        Verdict& verdict = result_.verdict;
        // One that is still in its call may only have missed a release. Several waiters may keep
        // each other out.
        const auto waiters = std::ranges::count_if(
            actors_, [](const Actor& actor) { return actor.client().wants(); });
        if (fresh.holds() && waiter.refusals() > 0 && (waiters == 1 || !waiter.error().empty()))
            verdict = used_client_fails(waiter);
        else
            verdict.text +=
                fresh.holds() ? "; a new client got it" : "; a new client did not get it either";
        if (fresh.wants() && fresh.is_ready() && fresh.error().empty())
            verdict.cause = Cause::LockTaken;
    }

    /// True if the lock has changed hands while there were faults.
    bool has_changed_hands() const {
        const Time from = played().empty() ? began_ : played().front().from;
        const std::vector<Hold>& holds = trace_.holds;
        for (std::size_t i = 1; i < holds.size(); ++i)
            if (holds[i].client != holds[i - 1].client && holds[i].granted > from &&
                holds[i].granted < healed_)
                return true;
        return false;
    }

    TimedVerdict slow_hand_over() const {
        Trace trace = trace_;
        // A server whose wall clock jumps back may end the lease of a dead holder late.
        for (const PlayedFault& one : played())
            if (one.target.is_server && one.fault.kind == sim::FaultKind::ClockStep)
                trace.faults.push_back({Fault::Kind::ServerClock, 0, one.from, one.to});
        return judge_drawn_hand_overs(trace, setup_, episode_.clients);
    }

    Trace with_open_calls() const {
        Trace trace = trace_;
        for (const Actor& actor : actors_)
            if (const auto& call = actor.client().open_call(); call && call->verb != Verb::Check)
                trace.calls.push_back(*call);
        return trace;
    }

    /// The cause of a loss may be another client's release that has no answer yet.
    Verdict needless_loss() const {
        if (!is_failure(judge_losses(trace_, setup_).outcome)) return {};
        return judge_losses(with_open_calls(), setup_);
    }

    void conclude() {
        trace_ = with_open_calls();
        update_trace();
        assert_sound(trace_);
        Verdict& verdict = result_.verdict;
        Verdict last =
            with_history(judge_holds(trace_, setup_), check_history(trace_, setup_, files_.stem));
        // Two holders that are known, or the server's doing, must not hide a bad token.
        if (last.outcome == Outcome::ServerLimit || is_known(last))
            if (const Verdict tokens = check_tokens(trace_, setup_, files_.stem);
                is_failure(tokens.outcome))
                last = tokens;
        const bool is_first = !is_failure(verdict.outcome);
        if (last.outcome != Outcome::Passed &&
            (is_first ? last.outcome > verdict.outcome
                      : is_failure(last.outcome) && is_known(verdict) && !is_known(last))) {
            verdict = last;
            result_.failed_at = {now() - began_};
        }
        if (const TimedVerdict idle = slow_hand_over();
            is_failure(idle.verdict.outcome) &&
            (!is_failure(verdict.outcome) || is_known(verdict)) &&
            !(is_failure(verdict.outcome) && is_known(idle.verdict))) {
            verdict = idle.verdict;
            result_.failed_at = {idle.at - began_};
        }
        verdict.add(judge_messages(trace_));
        if (verdict.outcome == Outcome::Passed && !has_changed_hands())
            verdict = {.outcome = Outcome::DidNotHit,
                       .text = "the lock never moved during the faults",
                       .lacks_hand_over = true};
        result_.grants = trace_.holds.size();
        result_.simulated = {now() - began_};
        if (!is_failure(verdict.outcome)) {
            result_.failed_at = {};
            return;
        }
        result_.kind = real::name_of(verdict.outcome);
        const auto after =
            std::ranges::upper_bound(result_.story, result_.failed_at, {}, &StoryLine::at);
        StoryLine violation{result_.failed_at,
                            fmt::format("{}: {}", words_of(verdict.outcome), verdict.text), true};
        if (is_unsafe(verdict.outcome)) violation.also_about = overlapping_;
        result_.story.insert(after, std::move(violation));
    }

    const Setup& setup_;
    const Subject& subject_;
    const Episode& episode_;
    const EpisodeFiles& files_;
    SimulatedEngine& engine_;
    Trace trace_;
    std::deque<Actor> actors_;
    AimedReleases aimed_;
    std::optional<FaultPlayer> player_;
    EpisodeResult result_;

    Time began_ = never;
    Time healed_ = never;
    Time judged_ = 0;
    Time suspected_ = never;  ///< since when the trace shows a failure
    bool has_news_ = false;   ///< the faults in the trace may be out of date
    bool is_over_ = false;
    std::optional<std::size_t> stuck_;  ///< the waiter whose wait has ended the run
    std::string overlapping_;           ///< the names of the clients that held the lock together
    std::set<std::size_t> settled_;     ///< the grants whose failure has its last verdict
    std::size_t faults_seen_ = 0;
    std::size_t tokens_seen_ = 0;
    std::optional<std::uint64_t> last_token_;
    std::optional<std::size_t> fallen_;  ///< the grant that is watched, as its token has not risen
};

}  // namespace

EpisodeResult run_library(const Subject& subject, const Episode& episode, const EpisodeFiles& files,
                          SimulatedEngine& engine) {
    return LibraryRun(subject, episode, files, engine).run();
}

}  // namespace lockstep::real::live
