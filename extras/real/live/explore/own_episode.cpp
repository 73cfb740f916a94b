#include "extras/real/live/explore/own_episode.hpp"

#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "extras/real/engine/common/private_files.hpp"
#include "extras/real/engine/common/store.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/live/explore/disturbances.hpp"
#include "extras/real/live/explore/own_clients.hpp"
#include "extras/real/live/explore/own_verdict.hpp"
#include "extras/real/live/own/merged_history.hpp"
#include "extras/real/live/own/strength.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace lockstep::real::live {
namespace {

template <class Value>
Value or_refusal(Result<Value> result) {
    if (!result) throw Refusal(result.error().file + ": " + result.error().message);
    return std::move(result).value();
}

/// Short work moves the lock often. Long work keeps a holder through a whole fault.
Duration drawn_work(Duration lease, std::uint64_t seed) {
    const std::array choices{lease / 2, lease, lease * 4, lease * 4};
    return choices[Prng(seed).below(choices.size())];
}

std::unique_ptr<SimulatedEngine> own_engine(const Subject& subject, std::uint64_t seed,
                                            const EpisodeFiles& files) {
    return make_simulated_engine(subject.setup,
                                 {seed, files.folder, files.stem + ".log", files.trace, true});
}

/// Starts the servers.
GuestJob clients_job(const Subject& subject, SimulatedEngine& engine, std::uint64_t seed,
                     Duration longest_work) try {
    TestOptions options = subject.own.value_or(TestOptions());
    // Each question costs processor time, and a waiter that asks more often finds nothing more.
    options.lock.poll_every = std::min(subject.setup.lease / 10, seconds(1));
    options.lock.longest_wait = longest_work;
    Access access = start_service(engine, subject.setup, [] { return false; });
    return {subject.own_service,
            std::move(access),
            {.lock = options.lock,
             .workload = options.workload,
             .seed = seed,
             .longest_work = longest_work,
             .tells_steps = true},
            options.fencing};
} catch (const Refusal& refusal) {
    throw Refusal(refusal.what() + lacks_text(engine.world()));
}

class OwnEpisode {
public:
    OwnEpisode(const Subject& subject, const Episode& episode, const EpisodeFiles& files)
        : subject_(subject),
          episode_(episode),
          files_(files),
          longest_work_(drawn_work(subject.setup.lease, episode.seed)),
          engine_(own_engine(subject, episode.seed, files)),
          clients_(*engine_, clients_job(subject, *engine_, episode.seed, longest_work_),
                   episode.clients),
          began_(engine_->now()) {}

    EpisodeResult play() {
        std::optional<BrokenPromise> broken;
        try {
            broken = disturb();
        } catch (const FailedStart& ended) {
            // The first start is over, and a restart has no time limit. So a server has ended.
            const std::string text = ended.what();
            const std::size_t line_end = std::min(text.find('\n'), text.size());
            broken = {"crashed",
                      {Outcome::Crashed, text.substr(0, std::min(line_end, text.find(';'))),
                       text.substr(std::min(line_end + 1, text.size()))},
                      engine_->now()};
        }
        const history::HistoryReport report = judged_history();
        // A broken promise often is the reason why the lock is stuck, or why a server ends.
        if (auto worse = worst_promise(report); worse && !(broken && is_known(*worse)))
            broken = std::move(worse);
        const PrivateFiles timeline;
        if (files_.has_timeline) write_timeline(history_path(), report);
        return result_of(broken, report);
    }

private:
    /// Returns a failure of liveness. Ends early if the history shows two holders.
    std::optional<BrokenPromise> disturb() {
        const Duration patience = subject_.setup.patience + longest_work_ * 2;
        if (!run_until(engine_->now() + patience.ns, [&] { return clients_.grants() > 0; }))
            return stuck("no client got the lock within {}, without any fault", patience);
        began_ = engine_->now();
        FaultPlayer& player =
            player_.emplace(*engine_, subject_.setup, episode_.faults, episode_.clients, clients_);
        const auto has_failed = [&] { return has_broken() || is_stuck_beside_faults(player); };
        if (run_until(began_ + episode_.length.ns, has_failed) && !is_broken_)
            return stuck(
                "no client got the lock for {}, although one reached a majority of the servers",
                {engine_->now() - clients_.last_grant()});
        if (is_broken_) return {};
        player.heal();
        const Time healed = engine_->now();
        const Duration recovery = patience + back_off_left(player.played(), healed);
        const auto works = [&] { return clients_.has_written_since(healed) || has_broken(); };
        if (!run_until(healed + recovery.ns, works))
            return stuck("no client got the lock and wrote within {} after the faults", recovery);
        // The role of a Redis server may have changed, so it has no fixed sign of being ready.
        if (subject_.setup.teamwork() != Teamwork::Consensus || is_broken_) return {};
        if (!run_until(healed + recovery.ns, [&] { return engine_->are_servers_ready(); }))
            return stuck("a restarted server did not serve within {} after the faults", recovery);
        return {};
    }

    /// The lock must also move while a minority of the servers is away.
    bool is_stuck_beside_faults(const FaultPlayer& player) const {
        const Time now = engine_->now();
        if (now - clients_.last_grant() < subject_.setup.patience.ns) return false;
        const Duration patience =
            patience_after(player.played(), subject_.setup) + longest_work_ * 2;
        for (std::size_t client = 0; client < episode_.clients; ++client)
            if (now - patience.ns >
                std::max(clients_.last_grant(),
                         able_since(player.played(), subject_.setup, client, now)))
                return true;
        return false;
    }

    bool is_known(const BrokenPromise& broken) const { return subject_.knows(broken.kind); }

    /// Returns false if the time came first.
    bool run_until(Time end, const std::function<bool()>& is_done) {
        while (!is_done()) {
            if (engine_->now() >= end) return false;
            const Time next = std::min(end, engine_->now() + subject_.setup.lease.ns);
            engine_->wait_until(player_ ? std::min(next, player_->next_time()) : next);
            clients_.listen(player_ ? &*player_ : nullptr);
            if (player_) player_->act();
        }
        return true;
    }

    BrokenPromise stuck(const char* text, Duration patience) const {
        const std::string& error = clients_.server_error();
        return {"stuck",
                {Outcome::Stuck, fmt::format(fmt::runtime(text), text::span_text(patience)),
                 error.empty() ? "" : "The last error from a server: " + error},
                engine_->now()};
    }

    /// Looks only now and then. Lesser harm does not end the run, because what ends a lease early
    /// may also lead to two holders.
    bool has_broken() {
        if (is_broken_ || engine_->now() < next_look_) return is_broken_;
        next_look_ = engine_->now() + (subject_.setup.lease * 2).ns;
        const auto worst = worst_of(judged_history(), subject_.known);
        is_broken_ = worst && !is_known(*worst) && worst->verdict.outcome == Outcome::TwoHolders;
        return is_broken_;
    }

    std::vector<PlayedFault> played() const {
        return player_ ? player_->played() : std::vector<PlayedFault>();
    }
    std::int64_t drift() const {
        std::int64_t ppm = 0;
        for (const PlayedFault& one : played())
            if (one.fault.kind == sim::FaultKind::ClockDrift) ppm += std::abs(one.fault.ppm);
        return ppm;
    }
    std::string history_path() const { return files_.stem + ".jsonl"; }

    history::HistoryReport judged_history() const {
        std::vector<FaultSpan> spans;
        for (const PlayedFault& one : played()) {
            std::string name = real::name_of(one.target);
            for (const OwnClients::Life& life : clients_.lives())
                if (one.target == Party{false, life.client} && life.began <= one.from)
                    name = life.name;
            spans.push_back({name, std::string(to_string(one.fault.kind)), one.from, one.to});
        }
        const PrivateFiles history;
        clients_.write_history(files_.folder, std::move(spans), history_path(), drift());
        return or_refusal(judge_history(history_path()));
    }

    /// Its time is that of the engine.
    std::optional<BrokenPromise> worst_promise(const history::HistoryReport& report) const {
        auto worst = worst_of(report, subject_.known);
        const auto add = [&](std::optional<BrokenPromise> other) {
            if (other && (!worst || (is_known(*worst) && !is_known(*other))))
                worst = std::move(other);
        };
        const StoreLog store = read_store_log(files_.folder / guest_store_log);
        if (store.lost_at)
            add(BrokenPromise{"FENCE-2",
                              {Outcome::ToldLate, "the store's log shows a lost update"},
                              *store.lost_at});
        // Events are merged by time, so they need one clock.
        if (subject_.own_service == "lockstepd" && drift() == 0 && (!worst || is_known(*worst)))
            add(worst_event());
        if (worst) worst->at -= clients_.clock_offset();
        return worst;
    }

    std::optional<BrokenPromise> worst_event() const {
        std::vector<std::string> paths;
        paths.reserve(subject_.setup.servers());
        for (std::size_t i = 0; i < subject_.setup.servers(); ++i)
            paths.push_back(files_.folder / real::name_of(Party{true, i}) / "events");
        auto worst = worst_of(or_refusal(history::judge_events(paths)), subject_.known);
        if (!worst) return worst;
        for (std::size_t i = 0; i < paths.size(); ++i)
            std::ignore = copy_bytes(
                paths[i], fmt::format("{}.{}.events", files_.stem, real::name_of(Party{true, i})));
        return worst;
    }

    EpisodeResult result_of(const std::optional<BrokenPromise>& broken,
                            const history::HistoryReport& report) const {
        const sandbox::World& world = engine_->world();
        EpisodeResult result{.version = engine_->version(),
                             .grants = clients_.grants(),
                             .simulated = {engine_->now()},
                             .digest = world.digest(),
                             .lacks = world.lacks(),
                             .inputs = world.inputs()};
        if (result.version.empty()) result.version = subject_.setup.server->product;
        if (player_) result.faults = player_->counts();
        // The evidence, the timeline and `lockstep check` count from the history's first line.
        const Time origin =
            clients_.grants() == 0 ? began_ : report.first_time - clients_.clock_offset();
        for (StoryLine line : clients_.story()) {
            // A client tells of a grant just after it has recorded it.
            if (broken && line.at.ns > broken->at + milliseconds(1).ns) break;
            line.at = {std::min(line.at.ns, broken ? broken->at : never) - origin};
            result.story.push_back(std::move(line));
        }
        if (!broken) {
            const auto state = report.of(properties::PropertyId::Lock1).state;
            if (state != history::State::Held)
                result.verdict = {Outcome::DidNotHit,
                                  state == history::State::Undecidable
                                      ? "the history does not show whether two clients had the lock"
                                      : "the lock never went from one client to another"};
            return result;
        }
        result.story.push_back(
            {{broken->at - origin}, broken->kind + ": " + broken->verdict.text, true});
        result.kind = broken->kind;
        result.verdict = broken->verdict;
        result.failed_at = {broken->at - began_};
        if (result.verdict.details.empty())
            result.verdict.details = known_causes(subject_, result.version, *broken, played());
        return result;
    }

    const Subject& subject_;
    const Episode& episode_;
    const EpisodeFiles& files_;
    const Duration longest_work_;
    const std::unique_ptr<SimulatedEngine> engine_;
    OwnClients clients_;
    Time began_;
    std::optional<FaultPlayer> player_;  ///< from the first grant on
    Time next_look_ = 0;
    bool is_broken_ = false;
};

}  // namespace

Subject own_surveyed(const Subject& subject, const EpisodeFiles& files) {
    const auto engine = own_engine(subject, 1, files);
    OwnClients clients(*engine, clients_job(subject, *engine, 1, {}), 1);
    const Time give_up = engine->now() + subject.setup.patience.ns;
    for (; clients.lease() == Duration{}; clients.listen(nullptr)) {
        if (engine->now() >= give_up)
            throw Refusal(
                fmt::format("no client got the lock and wrote within {}, without any fault. {}",
                            text::span_text(subject.setup.patience), clients.server_error()) +
                lacks_text(engine->world()));
        engine->wait_until(give_up);
    }
    Subject known = subject;
    known.setup.lease = std::max(subject.setup.ttl, clients.lease());
    known.setup.patience +=
        longest_recovery(known.setup.lease) - longest_recovery(subject.setup.lease);
    return known;
}

EpisodeResult play_own_episode(const Subject& subject, const Episode& episode,
                               const EpisodeFiles& files) {
    return OwnEpisode(subject, episode, files).play();
}

}  // namespace lockstep::real::live
