// One run: the servers, the setup, the programs with their faults, and the check.
#include "extras/real/verify/run/application_run.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/base/prng.hpp"
#include "extras/real/engine/common/private_files.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/engine/servers/mysql.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/verify/run/commands.hpp"
#include "extras/real/verify/run/contenders.hpp"
#include "extras/real/verify/run/crew.hpp"
#include "extras/real/verify/run/pace.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

namespace lockstep::real::verify {
namespace {

using real::EpisodeFiles;
using real::FaultPlayer;
using real::never;
using real::Outcome;
using real::Refusal;
using enum Happening::Kind;
using State = Crew::Program::State;

constexpr std::size_t failures_of_a_mistake = 4;
/// After the workers' end, a service gets SIGTERM when it has been silent for so long.
constexpr Duration quiet_of_service = seconds(2);
/// A service that polls is never silent.
constexpr Duration longest_afterwork = seconds(30);

/// Notices that the server of --server-command has requests of its own.
class OwnServerTap final : public sandbox::Tap {
public:
    explicit OwnServerTap(Site& site) : site_(site) {}

    Fate see(const Bytes& bytes) override {
        if (peers_.insert(bytes.peer).second)
            site_.warn_of_unseen("--server-command", "to " + site_.engine.name_of(bytes.peer),
                                 "If it is your own program, start it with --service");
        return Fate::Pass;
    }

private:
    Site& site_;
    std::set<sandbox::NodeId> peers_;
};

class ApplicationRun final : public Cast {
public:
    ApplicationRun(const Subject& subject, const Episode& episode, SimulatedEngine& engine,
                   Patience patience)
        : site_{subject, subject.application, episode, engine},
          episode_(episode),
          engine_(engine),
          patience_(patience),
          jitter_(hash_words(episode.seed, hash_name("jitter"))) {}
    ApplicationRun(const ApplicationRun&) = delete;
    ApplicationRun& operator=(const ApplicationRun&) = delete;

    RunResult run(const EpisodeFiles& files) {
        const Setup& setup = site_.subject.setup;
        if (setup.parts.back().server == nullptr)
            engine_.world().set_tap(engine_.server_node(setup.servers() - 1), &own_server_);
        engine_.start_servers();
        commands_.await_servers();
        result_.version = engine_.version();
        if (episode_.clock_step != Duration())
            engine_.world().step_wall_clock(engine_.client_node(application().programs()),
                                            episode_.clock_step);
        commands_.set_up();
        site_.began = engine_.world().now();
        engine_.transcript().add("run", "the times of the story count from here");
        const bool are_faults_later = episode_.choices.has_faults_after_work;
        FaultPlayer player(engine_, setup, are_faults_later ? sim::FaultPlan() : episode_.faults,
                           episode_.clients, *this);
        crew_.listen();
        work(player);
        count_faults(player);
        const std::vector<Request> requests = crew_.finish();
        if (are_faults_later) play_faults_after_work();
        if (result_.verdict.outcome == Outcome::Passed) check();
        if (result_.verdict.outcome == Outcome::AssertionFailed) {
            // The run ends at the forbidden text, so the rest of its line is not in the digest.
            result_.digest = engine_.world().digest();
            crew_.finish_forbidden_lines();
        }
        conclude(requests, files);
        return std::move(result_);
    }

    std::optional<std::size_t> holder() const override { return std::nullopt; }
    std::optional<std::size_t> next_waiter() const override { return std::nullopt; }
    void set_paused(std::size_t client, bool is_paused) override {
        crew_.set_paused(client, is_paused);
    }
    void kill(std::size_t client) override { crew_.on_killed(client); }
    void restart(std::size_t client) override { crew_.start_again(client); }
    void tell(StoryLine line) override {
        site_.happenings.push_back(
            {line.ends_fault ? FaultEnds : FaultBegins, site_.now(), "", line.text});
        crew_.forget();
        crew_.touch_all();
    }

private:
    const Application& application() const { return site_.application; }
    Duration now() const { return site_.now(); }
    std::string unreached() const { return unreached_text(site_, 0, episode_.clients); }
    bool is_first_run() const { return application().calm.requests == 0 && !episode_.has_faults(); }

    void work(FaultPlayer& player) {
        for (;;) {
            if (!crew_.have_workers_ended()) workers_ran_at_ = now();
            player.act();
            crew_.act();
            if (fails_by_output()) break;
            const bool is_disturbed = crew_.is_disturbed() || player.next_time() != never;
            if (is_disturbed || was_disturbed_) fault_free_since_ = now();
            was_disturbed_ = is_disturbed;
            if (crew_.have_ended() && !has_active_fault(player)) break;
            const std::optional<Duration> stop = is_disturbed ? std::nullopt : time_to_stop();
            if (stop) site_.observed.overtime_from = *stop - overtime();
            if (stop && now() >= *stop) {
                refuse_broken_command(1);
                for (std::size_t i = 0; i < episode_.clients; ++i)
                    if (const std::string& how = crew_.programs()[i].last_failure; !how.empty())
                        never_worked_.try_emplace(i, how);
                if (fails_at_stop()) break;
                stopped_at_ = now();
                crew_.stop();
                continue;
            }
            if (!crew_.is_any_worker_busy()) refuse_broken_command(failures_of_a_mistake);
            refuse_deaf_service();
            if (!is_disturbed && !stop && pace_.has_given_up()) return fail_for_hang();
            if (const auto waited = pace_.end_of_unskipped()) return judge_loops(*waited);
            if (episode_.jitters) shake_links(player);
            const Duration next = std::min(crew_.next_time().value_or(Duration::max()),
                                           stop.value_or(Duration::max()));
            if (player.next_time() != never)
                pace_.wait_until(std::min(next, Duration{player.next_time() - site_.began}));
            else
                pace_.pass_time(next, stop && now() < *stop - overtime());
        }
        player.heal();
        site_.observed.work = stopped_at_.value_or(now());
    }

    void play_faults_after_work() {
        FaultPlayer player(engine_, site_.subject.setup, episode_.faults, 0, *this);
        for (player.act(); player.next_time() != never; player.act())
            pace_.wait_until({player.next_time() - site_.began});
    }

    static bool has_active_fault(const FaultPlayer& player) {
        return std::ranges::contains(player.played(), never, &PlayedFault::to);
    }

    /// What the workers get beyond --for.
    Duration overtime() const {
        const bool awaits_fault =
            std::ranges::any_of(site_.observed.struck_at, [](const auto& at) { return !at; });
        return awaits_fault && episode_.choices.overtime > Duration() ? episode_.choices.overtime
                                                                      : patience_.recovery;
    }

    std::optional<Duration> time_to_stop() const {
        if (stopped_at_) return std::nullopt;
        if (application().stop_after != Duration())
            return std::max(fault_free_since_, crew_.last_fault()) + application().stop_after +
                   overtime();
        if (!crew_.have_workers_ended() || application().service.empty()) return std::nullopt;
        const Duration since = std::max(fault_free_since_, workers_ran_at_);
        if (!crew_.is_service_ready()) return since + longest_start_of_service;
        const std::vector<Place>& places = site_.observed.places;
        const Duration last_request = places.empty() ? since : places.back().at;
        // After a fault, the service may still work on a request whose caller has gone.
        return std::clamp(last_request, since, since + longest_afterwork) + quiet_of_service +
               (crew_.was_struck() ? application().calm.quiet : Duration());
    }

    /// Other interleavings come from other latencies. A cut must stay as it is.
    void shake_links(const FaultPlayer& player) {
        if (has_active_fault(player)) return;
        for (const sandbox::NodeId node : site_.nodes) {
            const Duration delay =
                jitter_.between({}, milliseconds(jitter_.below(4) == 0 ? 20 : 2));
            for (std::size_t server = 0; server < site_.subject.setup.servers(); ++server)
                engine_.world().set_link(node, engine_.server_node(server), {.delay = delay});
        }
    }

    /// Returns the first copy of a command of which each copy is down after so many failures.
    std::optional<std::size_t> broken_command(std::size_t failures) const {
        const std::size_t copies = application().copies;
        for (std::size_t first = 0; first < episode_.clients; first += copies) {
            const auto begin = crew_.programs().begin() + static_cast<std::ptrdiff_t>(first);
            const auto is_broken = [&](const Crew::Program& one) {
                return one.state == State::Down && one.failures >= failures;
            };
            if (std::all_of(begin, begin + static_cast<std::ptrdiff_t>(copies), is_broken))
                return first;
        }
        return std::nullopt;
    }

    [[noreturn]] void refuse(std::size_t program, const std::string& what) {
        throw Refusal(fmt::format(
            "--{} {} {}\n{}{}", application().is_service(program) ? "service" : "worker",
            text::shell_word(site_.secrets.hidden_in_command(application().command_of(program))),
            what, engine_.transcript().last_lines(site_.name_of(program)), unreached()));
    }

    /// In the first run, a command of which no copy works is a mistake, and no finding.
    void refuse_broken_command(std::size_t failures) {
        const std::optional<std::size_t> first = broken_command(failures);
        if (!first || !is_first_run()) return;
        refuse(*first, fmt::format("ends with {} each time, without any fault{}",
                                   crew_.programs()[*first].last_failure,
                                   application().is_service(*first)
                                       ? "; expected that it stays in the foreground"
                                       : ""));
    }

    void refuse_deaf_service() {
        has_service_listened_ = has_service_listened_ || crew_.is_service_ready();
        if (has_service_listened_ || !is_first_run() || now() < longest_start_of_service) return;
        refuse(application().workers(),
               fmt::format("does not listen after {}; expected that each copy listens at the port "
                           "in $PORT, which is {}",
                           length_text(longest_start_of_service), application().service_port));
    }

    bool fails_by_output() {
        for (std::size_t number = 0; number < episode_.clients; ++number)
            if (const auto& text = crew_.programs()[number].output.forbidden()) {
                result_.verdict = {Outcome::AssertionFailed,
                                   fmt::format("{} prints '{}'", site_.name_of(number),
                                               site_.secrets.hidden(*text))};
                site_.observed.complaint = site_.secrets.hidden(*text);
                return true;
            }
        return false;
    }

    void tell_last_words(std::size_t program) {
        for (const std::string& line : crew_.programs()[program].output.last_words())
            site_.happenings.push_back({Judged, now(), site_.name_of(program), "prints: " + line});
    }

    /// Programs that are meant to run for ever must still do so when their time is over.
    bool fails_at_stop() {
        const bool gets_second_try =
            application().stop_after != Duration() && patience_.recovery == Duration();
        const std::optional<std::size_t> first =
            broken_command(gets_second_try ? 1 : failures_of_a_mistake);
        if (!first) return false;
        const std::string what =
            "fails again and again, with " + crew_.programs()[*first].last_failure;
        result_.verdict = {Outcome::Crashed, site_.name_of(*first) + " " + what};
        tell_last_words(*first);
        site_.tell({Judged, {}, site_.name_of(*first), what});
        return true;
    }

    void fail_for_hang() {
        const auto& all = crew_.programs();
        const auto workers_end = all.begin() + static_cast<std::ptrdiff_t>(application().workers());
        auto one =
            std::ranges::find(all.begin(), workers_end, State::Running, &Crew::Program::state);
        if (one == workers_end) one = std::ranges::find(all, State::Down, &Crew::Program::state);
        LOCKSTEP_ASSERT(one != all.end(), "no worker is left at {}", now().ns);
        const std::string& name = site_.name_of(static_cast<std::size_t>(one - all.begin()));
        const bool fails = one->failures >= failures_of_a_mistake;
        const std::string what = fails         ? "fails again and again, with " + one->last_failure
                                 : stopped_at_ ? "does not end after SIGTERM"
                                               : "never ends";
        if (is_first_run() && !unreached().empty())
            throw Refusal(fmt::format("{} {}, without any fault\n{}{}", name, what,
                                      engine_.transcript().last_lines(name), unreached()));
        result_.verdict = {fails ? Outcome::Crashed : Outcome::Stuck, name + " " + what};
        if (fails) tell_last_words(static_cast<std::size_t>(one - all.begin()));
        site_.tell({Judged,
                    {},
                    name,
                    fmt::format("{}; nothing new has happened for {} h", what,
                                pace_.quiet().ns / seconds(3'600).ns)});
    }

    /// The workers have not ended, although they have had so long without skips.
    void judge_loops(Duration waited) {
        const std::vector<const Request*> loops = site_.loops.since(now() - waited / 2);
        result_.verdict = {Outcome::DidNotHit,
                           "the workers have not ended after " + length_text(waited)};
        if (loops.empty()) return;
        for (const Request* request : loops)
            site_.observed.last_loops.push_back(touch_of(*request));
        result_.verdict.outcome = Outcome::Stuck;
        const Request& first = *loops.front();
        site_.tell({Judged,
                    {},
                    first.who,
                    fmt::format("still repeats `{}`", first.changes.empty()
                                                          ? text_of(first, 60)
                                                          : shortened(first.changes, 60))});
    }

    void check() {
        constexpr Duration for_last_packets = milliseconds(100);
        commands_.await_servers();
        pace_.skip_to(now() + for_last_packets);
        pace_.skip_to(episode_.check_at.value_or(now() + patience_.idle));
        result_.verdict = commands_.check(is_first_run());
    }

    void count_faults(const FaultPlayer& player) {
        for (harness::FaultCount count : player.counts()) {
            if (count.kind == to_string(sim::FaultKind::CrashKill))
                count.kind = traits_of(FaultKind::Restart).name;
            result_.faults.push_back(std::move(count));
        }
        const std::vector<RequestFault>& faults = episode_.choices.faults;
        for (std::size_t i = 0, failovers = 0; i < faults.size(); ++i) {
            const bool has_struck = is_failover(faults[i].kind)
                                        ? failovers++ < crew_.server_faults().failovers()
                                        : site_.observed.struck_at[i].has_value();
            const unsigned hits = has_struck ? 1 : 0;
            result_.faults.push_back(
                {std::string(traits_of(faults[i].kind).name), 1, hits, 1 - hits});
        }
    }

    /// A copy that fails before it asks for a lock is no rival, so a pass would prove nothing.
    void doubt_idle_copies(const std::vector<Request>& requests) {
        for (const auto& [program, failure] : never_worked_) {
            const std::string& name = site_.name_of(program);
            if (result_.verdict.outcome != Outcome::Passed ||
                may_have_asked_for_lock(name, requests))
                continue;
            site_.observed.doubt = fmt::format(
                "{} ends with {} at each start, before it asks for a lock. Let each copy start",
                name, failure);
            result_.verdict = {Outcome::DidNotHit, site_.observed.doubt,
                               joined(crew_.programs()[program].output.last_words(), "\n")};
        }
    }

    void conclude(const std::vector<Request>& requests, const EpisodeFiles& files) {
        Verdict& verdict = result_.verdict;
        Observed& observed = site_.observed;
        if (requests.empty() && episode_.clients > 0 && is_first_run() && observed.doubt.empty() &&
            verdict.outcome != Outcome::AssertionFailed) {
            observed.doubt = "the workers never reached a server, nor a file in SHARED_DIR";
            verdict = {Outcome::DidNotHit, observed.doubt,
                       engine_.transcript().last_lines(site_.name_of(0)) + unreached()};
        }
        if (is_first_run()) doubt_idle_copies(requests);
        if (const std::string all = unreached(); !all.empty() && !episode_.has_faults())
            site_.caveats.insert("a worker went on after a failed connection. " +
                                 all.substr(1, all.find('\n', 1) - 1));
        if (!observed.has_followed_order) result_.faults.push_back({"interleaving", 1, 0, 1});
        result_.simulated = now();
        const Names named = commands_.finish();
        result_.story = story_of(requests, site_.happenings, site_.secrets, commands_.checked());
        rank_by_evidence(result_.story, episode_.evidence);
        if (is_failure(verdict.outcome)) {
            result_.kind = name_of(verdict.outcome);
            result_.failed_at = now();
            if (!episode_.has_faults()) verdict.details = unreached().erase(0, 1);
        }
        verdict.caveats.assign(site_.caveats.begin(), site_.caveats.end());
        if (files.has_timeline) draw(requests, files.stem);
        std::vector<const RequestLog*> logs;
        for (const Crew::Program& program : crew_.programs()) logs.push_back(&program.traffic.log);
        observed.hints = hints_of(logs, observed.places, named);
        observed.skip = site_.loops.skip();
        observed.skipped_earlier = pace_.skipped_earlier();
        observed.outputs = engine_.world().outputs();
        result_.observed = std::move(observed);
    }

    void draw(const std::vector<Request>& requests, const std::string& stem) {
        const std::string path = stem + ".html";
        TimelineOfRun run{{},
                          {},
                          is_failure(result_.verdict.outcome) ? result_.verdict.text : "",
                          now(),
                          result_.story};
        if (std::filesystem::exists(stem + ".toml"))
            run.command = "lockstep replay " + text::shell_word(stem + ".toml");
        for (std::size_t i = 0; i < episode_.clients; ++i) run.workers.push_back(site_.name_of(i));
        for (std::size_t i = 0; i < site_.subject.setup.servers(); ++i)
            run.servers.push_back(server_name(site_.subject.setup, i));
        if (!(private_file(path) << timeline_of(run, requests, site_.happenings, site_.secrets))
                 .flush())
            throw Refusal(path + ": cannot be written");
    }

    Site site_;
    const Episode& episode_;
    SimulatedEngine& engine_;
    const Patience patience_;
    Prng jitter_;
    Crew crew_{site_};
    Pace pace_{site_, crew_, patience_.pauses_only_if_allowed};
    Commands commands_{site_, pace_};
    OwnServerTap own_server_{site_};
    RunResult result_;

    bool was_disturbed_ = false;
    bool has_service_listened_ = false;
    Duration fault_free_since_;
    Duration workers_ran_at_;  ///< for the last time
    std::optional<Duration> stopped_at_;
    /// The programs that were still failing at the stop, each with its last failure.
    std::map<std::size_t, std::string> never_worked_;
};

/// Lockstep's own sentences name the programs' files and hosts, which may come from variables.
void hide_variables(RunResult& result, const Secrets& secrets) {
    for (std::string* text : {&result.error, &result.verdict.details})
        *text = secrets.without_variables(*text);
    for (auto* texts : {&result.verdict.caveats, &result.lacks, &result.observed.outputs})
        for (std::string& text : *texts) text = secrets.without_variables(text);
}

}  // namespace

RunResult play_once(const Subject& subject, const Episode& episode, const EpisodeFiles& files,
                    Patience patience) {
    for (const auto& entry : std::filesystem::directory_iterator(files.folder))
        std::filesystem::remove_all(entry);
    RunResult result;
    std::unique_ptr<SimulatedEngine> engine;
    try {
        engine = make_simulated_engine(
            subject.setup, {episode.seed, files.folder, files.stem + ".log", files.trace});
        result = ApplicationRun(subject, episode, *engine, patience).run(files);
    } catch (...) {
        result.error = caught_error();
        if (std::ranges::contains(subject.setup.parts, "mysql", &Setup::name))
            result.error += mysql_advice(result.error);
    }
    if (engine == nullptr) return result;
    const sandbox::World& world = engine->world();
    if (result.digest == 0) result.digest = world.digest();
    result.lacks = world.lacks();
    result.inputs = world.inputs();
    if (!result.error.empty() && !result.lacks.empty())
        result.error +=
            "\nThe cause may be what the sandbox lacks:\n    " + joined(result.lacks, "\n    ");
    hide_variables(result, engine->transcript().secrets());
    return result;
}

}  // namespace lockstep::real::verify
