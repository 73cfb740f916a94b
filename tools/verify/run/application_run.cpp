// One run: the servers, the setup, the workers with their faults, and the check.
#include "tools/verify/run/application_run.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/base/prng.hpp"
#include "support/text/text.hpp"
#include "tools/live/drivers/own_bug.hpp"
#include "tools/live/drivers/shell.hpp"
#include "tools/live/explore/fault_player.hpp"
#include "tools/verify/run/crew.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sys/wait.h>
#include <utility>

namespace lockstep::adapter {
namespace {

using enum Happening::Kind;
using State = Crew::Worker::State;

/// For the setup, the check, and a server that starts again.
constexpr Duration longest_command = seconds(600);
/// Idle servers and polling workers cost processor time. So if nothing new has happened for a
/// while, all machines stand still while time passes. That is a pause, so runs without pauses wait
/// much longer before it.
constexpr Duration quiet_before_jump = seconds(70);
constexpr Duration quiet_before_last_resort = seconds(3'600);
constexpr std::uint64_t requests_before_jump = 3'000;
constexpr std::uint64_t requests_before_last_resort = 40'000;
constexpr Duration awake_between_jumps = seconds(3);
/// Workers hang if they have done nothing new for longer than any lease.
constexpr Duration longest_quiet = usual_longest_pause + seconds(3'600);
constexpr std::size_t failures_of_a_mistake = 4;
constexpr std::size_t most_requests = 5'000;
constexpr std::size_t lines_of_check = 4;

sim::FaultPlan timed_faults(sim::FaultPlan faults) {
    std::erase_if(faults, [](const sim::Fault& fault) { return fault.trigger.has_value(); });
    return faults;
}

/// How a failed run is repeated, to see whether the failure is Lockstep's own haste.
struct Patience {
    Duration recovery{};  ///< is added to the time that workers get after the last fault
    Duration idle{};      ///< passes between the workers' end and the check
    bool pauses_only_if_allowed = false;

    bool operator==(const Patience&) const = default;
};

class ApplicationRun final : public Cast {
public:
    ApplicationRun(const Subject& subject, const Episode& episode, SimulatedEngine& engine,
                   Patience patience)
        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): only an application gets here
        : site_{subject, *subject.application, engine},
          episode_(episode),
          engine_(engine),
          world_(engine.world()),
          patience_(patience),
          jitter_(hash_words(episode.seed, hash_name("jitter"))) {
        engine.transcript().filter = [this](const std::string& line) {
            return site_.secrets.hidden(line);
        };
    }
    ~ApplicationRun() override { engine_.transcript().filter = nullptr; }
    ApplicationRun(const ApplicationRun&) = delete;
    ApplicationRun& operator=(const ApplicationRun&) = delete;

    EpisodeResult run(const EpisodeFiles& files) {
        engine_.start_servers();
        await_servers();
        result_.version = engine_.version();
        set_up();
        site_.began = world_.now();
        engine_.transcript().add("run", "the times of the story count from here");
        FaultPlayer player(engine_, site_.subject.setup, timed_faults(episode_.faults),
                           episode_.clients, *this);
        crew_.listen();
        work(player);
        count_faults(player);
        std::vector<Asked> requests = crew_.finish();
        if (!is_failure(result_.verdict.outcome)) check();
        conclude(std::move(requests), files);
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
    }

private:
    const Application& application() const { return site_.application; }
    Duration now() const { return site_.now(); }
    void wait_until(Duration time) {
        constexpr Duration while_servers_start = milliseconds(20);
        if (!engine_.are_servers_ready()) time = std::min(time, now() + while_servers_start);
        engine_.wait_until(site_.began + time.ns);
    }

    void await_servers() {
        for (const Duration limit = now() + longest_command; !engine_.are_servers_ready();) {
            if (now() > limit) throw Refusal("a server did not get ready again after its restart");
            wait_until(limit + seconds(1));
        }
    }

    /// Returns how the command has ended, or nothing if it did not.
    std::optional<int> run_command(const std::string& name, const std::string& command,
                                   std::deque<std::string>& last_lines) {
        const std::size_t machine = application().workers();
        const sandbox::Started process = site_.start(
            command, engine_.name_of(engine_.client_node(machine)), engine_.client_node(machine));
        LineBuffer output;
        std::optional<int> status;
        for (const Duration limit = now() + longest_command; !status && now() < limit;) {
            wait_until(limit);
            status = world_.status_of(process.id);
            for (const std::string& line :
                 output.add(process.output->receive() + (status ? "\n" : ""))) {
                if (line.empty() || line.starts_with("Picked up JAVA_TOOL_OPTIONS")) continue;
                engine_.transcript().add(name, line);
                last_lines.push_back(line);
                if (last_lines.size() > lines_of_check) last_lines.pop_front();
            }
        }
        return status;
    }

    /// Names what the programs of these machines have tried to reach in vain.
    std::string unreached_text(std::size_t first_machine, std::size_t end) {
        std::vector<std::string> lines;
        for (std::size_t machine = first_machine; machine < end; ++machine)
            for (const std::string& target : world_.unreached(engine_.client_node(machine))) {
                const std::string line =
                    target.starts_with("localhost:")
                        ? fmt::format(
                              "No server listens at {}. Name each server, as in `lockstep "
                              "verify redis postgres`, or add --server-command.",
                              target)
                        : fmt::format(
                              "{} is outside the simulation, which nothing leaves. Use "
                              "localhost, or a variable such as REDIS_URL or DATABASE_URL.",
                              target);
                if (lines.size() < 3 && std::ranges::count(lines, line) == 0) lines.push_back(line);
            }
        return lines.empty() ? "" : "\n" + joined(lines, "\n");
    }
    std::string unreached_by_workers() { return unreached_text(0, episode_.clients); }
    std::string unreached_by_others() {
        return unreached_text(application().workers(), application().workers() + 1);
    }

    void set_up() {
        if (application().setup.empty()) return;
        std::deque<std::string> lines;
        const std::optional<int> status = run_command("setup", application().setup, lines);
        if (status == 0) return;
        throw Refusal(
            fmt::format("--setup {}\n{}{}",
                        status ? "ended with " + ending_text(*status)
                               : "did not end within " + harness::long_span_text(longest_command),
                        engine_.transcript().last_lines("setup"), unreached_by_others()));
    }

    void work(FaultPlayer& player) {
        for (;;) {
            player.act();
            crew_.act();
            const bool is_disturbed = crew_.is_disturbed() || player.next_time() != never;
            if (is_disturbed || std::exchange(was_disturbed_, is_disturbed)) calm_since_ = now();
            was_disturbed_ = is_disturbed;
            if (crew_.have_ended() && !has_active_fault(player)) break;
            const std::optional<Duration> stop = is_disturbed ? std::nullopt : time_to_stop();
            if (stop && now() >= *stop) {
                refuse_mistake(1);
                if (fails_at_stop()) break;
                stopped_at_ = now();
                crew_.stop();
                continue;
            }
            if (!crew_.is_any_busy()) refuse_mistake(failures_of_a_mistake);
            if (!is_disturbed && !stop && quiet() > longest_quiet) return fail_for_hang();
            if (episode_.jitters) shake_links(player);
            const Duration next = std::min(crew_.next_time().value_or(Duration::max()),
                                           stop.value_or(Duration::max()));
            if (player.next_time() != never)
                wait_until(std::min(next, Duration{player.next_time() - site_.began}));
            else
                pass_time(next);
        }
        player.heal();
        observed().work = stopped_at_.value_or(now());
    }

    static bool has_active_fault(const FaultPlayer& player) {
        return std::ranges::count(player.played(), never, &PlayedFault::to) > 0;
    }

    std::optional<Duration> time_to_stop() const {
        if (application().stop_after == Duration() || stopped_at_) return std::nullopt;
        const Duration last_strike = crew_.last_fault();
        return std::max(calm_since_, last_strike) + application().stop_after + patience_.recovery;
    }

    Duration quiet() const { return now() - crew_.last_news(); }

    /// Waits for at most a moment, or lets time jump.
    void pass_time(Duration next) {
        const CalmPace& calm = application().calm;
        if (std::exchange(last_news_, crew_.last_news()) != last_news_) {
            requests_at_news_ = crew_.requests();
            has_jumped_ = false;
        }
        if (!has_jumped_) observed().longest_quiet = std::max(observed().longest_quiet, quiet());
        const bool may_pause =
            application().allows(Trouble::Pause) &&
            calm.longest_pause >= quiet_before_last_resort &&
            (!crew_.struck().empty() || !episode_.faults.empty() || crew_.is_disturbed());
        const bool is_tired =
            quiet() > calm.quiet * 2 + (may_pause ? quiet_before_jump : quiet_before_last_resort) ||
            crew_.requests() - requests_at_news_ >
                2 * calm.requests +
                    (may_pause ? requests_before_jump : requests_before_last_resort);
        // True while the workers have not yet had the time that --for gives them.
        const bool is_owed = !crew_.is_disturbed() && !stopped_at_ &&
                             now() < time_to_stop().value_or(Duration()) - patience_.recovery;
        const bool is_busy = crew_.is_any_busy();
        const bool may_jump =
            is_busy ? is_tired && !is_owed && (may_pause || !patience_.pauses_only_if_allowed)
                    : quiet() >= milliseconds(100);
        if (may_jump && now() >= awake_until_ && next - now() > awake_between_jumps * 2) {
            observed().has_unasked_pause = observed().has_unasked_pause || (is_busy && !may_pause);
            jump(std::min(next - awake_between_jumps,
                          is_busy || next == Duration::max()
                              ? now() + std::max(quiet(), seconds(60)) * 3
                              : next));
        }
        const Duration moment =
            episode_.jitters && quiet() < seconds(1) ? milliseconds(2) : seconds(1);
        wait_until(std::min(next, now() + moment));
    }

    void jump(Duration to) {
        if (crew_.is_any_busy() && !std::exchange(has_jumped_, true))
            site_.tell(
                {Life,
                 {},
                 "",
                 "nothing new happens, so all machines are paused now and then, to let time pass"});
        const std::size_t servers = site_.subject.setup.servers();
        for (std::size_t i = 0; i < servers; ++i) world_.set_paused(engine_.server_node(i), true);
        for (std::size_t i = 0; i < episode_.clients; ++i)
            world_.set_paused(engine_.client_node(i), true);
        while (now() < to) world_.run_until(site_.began + to.ns);
        for (std::size_t i = 0; i < servers; ++i) world_.set_paused(engine_.server_node(i), false);
        crew_.restore_pauses();
        awake_until_ = now() + awake_between_jumps;
    }

    /// Other orders come from other latencies. A cut must stay as it is.
    void shake_links(const FaultPlayer& player) {
        if (has_active_fault(player)) return;
        for (std::size_t worker = 0; worker < episode_.clients; ++worker) {
            const Duration delay =
                jitter_.between({}, milliseconds(jitter_.below(4) == 0 ? 20 : 2));
            for (std::size_t server = 0; server < site_.subject.setup.servers(); ++server)
                world_.set_link(engine_.client_node(worker), engine_.server_node(server),
                                {.delay = delay});
        }
    }

    bool is_first_run() const {
        return application().calm.requests == 0 && episode_.faults.empty();
    }

    /// Returns the first worker of a command of which each copy is down after so many failures.
    std::optional<std::size_t> broken_command(std::size_t failures) const {
        const std::size_t copies = application().copies;
        for (std::size_t first = 0; first < episode_.clients; first += copies) {
            const auto begin = crew_.workers().begin() + static_cast<std::ptrdiff_t>(first);
            const auto is_broken = [&](const Crew::Worker& one) {
                return one.state == State::Down && one.failures >= failures;
            };
            if (std::all_of(begin, begin + static_cast<std::ptrdiff_t>(copies), is_broken))
                return first;
        }
        return std::nullopt;
    }

    /// In the first run, a command of which no copy works is a mistake, and no finding.
    void refuse_mistake(std::size_t failures) {
        const std::optional<std::size_t> first = broken_command(failures);
        if (!first || !is_first_run()) return;
        throw Refusal(fmt::format(
            "--worker {} ends with {} each time, without any fault\n{}{}",
            harness::shell_word(site_.secrets.hidden_in_command(application().command_of(*first))),
            crew_.workers()[*first].last_failure,
            engine_.transcript().last_lines(worker_name(*first)), unreached_by_workers()));
    }

    /// Workers that are meant to run for ever must still do so when their time is over.
    bool fails_at_stop() {
        const std::optional<std::size_t> first =
            broken_command(patience_.recovery == Duration() ? 1 : failures_of_a_mistake);
        if (!first) return false;
        const std::string what =
            "fails again and again, with " + crew_.workers()[*first].last_failure;
        result_.verdict = {Outcome::Crashed, worker_name(*first) + " " + what};
        site_.tell({Judged, {}, worker_name(*first), what});
        return true;
    }

    /// Warns of errors in a run without faults, which a restart or a retry has hidden.
    void add_caveats() {
        std::vector<std::string>& caveats = result_.verdict.caveats;
        for (std::size_t worker = 0; worker < episode_.clients; ++worker)
            if (const std::string& failure = crew_.workers()[worker].first_failure;
                !failure.empty())
                caveats.push_back(fmt::format(
                    "without any fault, a worker failed with {}, and was started again", failure));
        if (const std::string unreached = unreached_by_workers(); !unreached.empty())
            caveats.push_back("a worker went on after a failed connection. " +
                              unreached.substr(1, unreached.find('\n', 1) - 1));
    }

    void fail_for_hang() {
        const auto& workers = crew_.workers();
        auto one = std::ranges::find(workers, State::Running, &Crew::Worker::state);
        if (one == workers.end())
            one = std::ranges::find(workers, State::Down, &Crew::Worker::state);
        const std::string name = worker_name(static_cast<std::size_t>(one - workers.begin()));
        const bool fails = one->failures >= failures_of_a_mistake;
        const std::string what = fails         ? "fails again and again, with " + one->last_failure
                                 : stopped_at_ ? "does not end after SIGTERM"
                                               : "never ends";
        if (const std::string unreached = unreached_by_workers();
            is_first_run() && !unreached.empty())
            throw Refusal(fmt::format("{} {}, without any fault\n{}{}", name, what,
                                      engine_.transcript().last_lines(name), unreached));
        result_.verdict = {fails ? Outcome::Crashed : Outcome::Stuck, name + " " + what};
        site_.tell({Judged,
                    {},
                    name,
                    fmt::format("{}; nothing new has happened for {} h", what,
                                quiet().ns / seconds(3'600).ns)});
    }

    void check() {
        constexpr Duration for_last_packets = milliseconds(100);
        await_servers();
        for (const Duration end = now() + for_last_packets; now() < end;) wait_until(end);
        const Duration start = episode_.starts.size() > episode_.clients ? episode_.starts.back()
                                                                         : now() + patience_.idle;
        if (start > now() + awake_between_jumps) jump(start - awake_between_jumps);
        while (now() < start) wait_until(start);
        std::deque<std::string> lines;
        const std::optional<int> status = run_command("check", application().check, lines);
        for (const std::string& line : lines)
            site_.happenings.push_back(
                {Judged, now(), "check", shortened("prints: " + site_.secrets.hidden(line), 87)});
        if (status == 0) return;
        const std::string details =
            engine_.transcript().last_lines("check") + unreached_by_others();
        // These are the codes of the shell for a command that it cannot start.
        const bool has_started =
            status &&
            !(WIFEXITED(*status) && (WEXITSTATUS(*status) == 126 || WEXITSTATUS(*status) == 127));
        if (is_first_run() && (!has_started || !unreached_by_others().empty())) {
            observed().doubt = !status       ? "the check does not end"
                               : has_started ? "the check cannot reach its server"
                                             : "the check cannot be started";
            result_.verdict = {Outcome::DidNotHit, observed().doubt, details};
            return;
        }
        result_.verdict = {Outcome::CheckFailed, status
                                                     ? "the check ends with " + ending_text(*status)
                                                     : "the check does not end"};
        if (lines.empty()) site_.tell({Judged, {}, "check", "fails, and prints nothing"});
    }

    void count_faults(const FaultPlayer& player) {
        for (harness::FaultCount count : player.counts()) {
            if (count.kind == to_string(sim::FaultKind::CrashKill))
                count.kind = name_of(Trouble::Restart);
            result_.faults.push_back(std::move(count));
        }
        for (const sim::Fault& fault : episode_.faults) {
            const std::optional<Strike> strike = strike_in(fault);
            if (!strike) continue;
            const bool has_hit = std::ranges::any_of(crew_.struck(), [&](const Strike& one) {
                return one.worker == strike->worker && one.request == strike->request &&
                       one.trouble == strike->trouble;
            });
            result_.faults.push_back(
                {name_of(strike->trouble), 1, has_hit ? 1U : 0U, has_hit ? 0U : 1U});
        }
    }

    void conclude(std::vector<Asked> requests, const EpisodeFiles& files) {
        Verdict& verdict = result_.verdict;
        result_.grants = crew_.requests();
        if (requests.empty() && episode_.clients > 0 && episode_.faults.empty() &&
            observed().doubt.empty()) {
            observed().doubt = "the workers never reached a server, nor a file in SHARED_DIR";
            verdict = {Outcome::DidNotHit, observed().doubt,
                       engine_.transcript().last_lines(worker_name(0)) + unreached_by_workers()};
        }
        if (verdict.outcome == Outcome::Passed && episode_.faults.empty()) add_caveats();
        result_.simulated = now();
        result_.story = story_of(requests, site_.happenings, site_.secrets);
        if (is_failure(verdict.outcome)) {
            result_.kind = name_of(verdict.outcome);
            result_.failed_at = now();
            if (episode_.faults.empty()) verdict.details = unreached_by_workers().erase(0, 1);
        }
        if (files.has_timeline) draw(requests, files.stem);
        std::erase_if(requests, [&](const Asked& one) {
            return one.at >= stopped_at_.value_or(Duration::max());
        });
        observed().has_more_requests = requests.size() > most_requests;
        requests.resize(std::min(requests.size(), most_requests));
        observed().requests = std::move(requests);
        observed().struck_at = crew_.first_strike();
        observed().outputs = world_.outputs();
    }

    void draw(const std::vector<Asked>& requests, const std::string& stem) {
        const std::string path = stem + ".html";
        TimelineOfRun run{{},
                          {},
                          is_failure(result_.verdict.outcome) ? result_.verdict.text : "",
                          now(),
                          result_.story};
        if (std::filesystem::exists(stem + ".toml"))
            run.command = "lockstep replay " + harness::shell_word(stem + ".toml");
        for (std::size_t i = 0; i < episode_.clients; ++i) run.workers.push_back(worker_name(i));
        for (std::size_t i = 0; i < site_.subject.setup.servers(); ++i)
            run.servers.push_back(server_name(site_.subject.setup, i));
        if (!(std::ofstream(path) << timeline_of(run, requests, site_.happenings, site_.secrets))
                 .flush())
            throw Refusal(path + ": cannot be written");
    }

    Observed& observed() { return result_.observed; }

    Site site_;
    const Episode& episode_;
    SimulatedEngine& engine_;
    sandbox::World& world_;
    const Patience patience_;
    Prng jitter_;
    Crew crew_{site_, episode_};
    EpisodeResult result_;

    bool was_disturbed_ = false;
    Duration calm_since_;
    std::optional<Duration> stopped_at_;
    Duration last_news_;
    std::uint64_t requests_at_news_ = 0;
    bool has_jumped_ = false;  ///< since then, beside a busy worker
    Duration awake_until_;
};

EpisodeResult play_once(const Subject& subject, const Episode& episode, const EpisodeFiles& files,
                        Patience patience) {
    if (patience != Patience())
        for (const auto& entry : std::filesystem::directory_iterator(files.folder))
            std::filesystem::remove_all(entry);
    EpisodeResult result;
    std::unique_ptr<SimulatedEngine> engine;
    try {
        engine = make_simulated_engine(
            subject.setup, {episode.seed, files.folder, files.stem + ".log", files.trace});
        result = ApplicationRun(subject, episode, *engine, patience).run(files);
    } catch (...) {
        result.error = caught_error();
    }
    if (engine == nullptr) return result;
    const sandbox::World& world = engine->world();
    result.digest = world.digest();
    result.lacks = world.lacks();
    result.inputs = world.inputs();
    if (!result.error.empty() && !result.lacks.empty())
        result.error +=
            "\nThe cause may be what the sandbox lacks:\n    " + joined(result.lacks, "\n    ");
    return result;
}

/// True if the workers only need more time than --for gives them, such as until a lease is over.
/// Time alone must not mend the check, because then the evidence has expired.
bool recovers_later(const Subject& subject, const Episode& episode, const EpisodeFiles& files,
                    const EpisodeResult& hasty, Duration longest) {
    const auto passes = [&](Patience patience) {
        const EpisodeResult result =
            play_once(subject, episode, {files.folder, files.folder / "patient"}, patience);
        return result.error.empty() && result.verdict.outcome == Outcome::Passed;
    };
    if (!passes({.recovery = longest})) return false;
    if (hasty.verdict.outcome == Outcome::Crashed || !passes({.idle = longest})) return true;
    for (const Duration shorter : shorter_pauses)
        if (shorter < longest && !passes({.idle = shorter})) return passes({.recovery = shorter});
    return false;
}

}  // namespace

EpisodeResult play_any_episode(const Subject& subject, const Episode& episode,
                               const EpisodeFiles& files) {
    if (!subject.application) return play_episode(subject, episode, files);
    const Application& application = *subject.application;
    EpisodeResult result;
    result.error = why_episode_cannot_play(subject, episode);
    if (!result.error.empty()) return result;
    result = play_once(subject, episode, files, {});
    if (result.verdict.outcome == Outcome::CheckFailed && result.observed.has_unasked_pause)
        result = play_once(subject, episode, files, {.pauses_only_if_allowed = true});
    const Outcome outcome = result.verdict.outcome;
    if ((outcome != Outcome::CheckFailed && outcome != Outcome::Crashed) ||
        episode.faults.empty() || application.stop_after == Duration() ||
        !recovers_later(subject, episode, files, result, application.calm.longest_pause))
        return result;
    result.verdict = {
        .caveats = {"after some faults, the workers needed longer than --for to recover"}};
    result.kind.clear();
    return result;
}

std::string why_episode_cannot_play(const Subject& subject, const Episode& episode) {
    if (!subject.application) return why_unplayable(subject, episode);
    const std::size_t workers = subject.application->workers();
    if (episode.clients != workers && episode.clients != 0)
        return fmt::format("found {} clients; expected {}, one for each worker", episode.clients,
                           workers);
    for (const sim::Fault& fault : episode.faults) {
        const std::string why = fault.trigger ? why_no_strike(fault, episode.clients) : "";
        if (!why.empty()) return fmt::format("{}: {}", fault.label(), why);
        if (fault.aim.by == sim::Aim::By::Role)
            return fmt::format(
                "{}: expected the name of a worker or server, such as worker-a or n1",
                fault.label());
    }
    return why_unplayable(timed_faults(episode.faults), subject.setup, episode.clients);
}

}  // namespace lockstep::adapter
