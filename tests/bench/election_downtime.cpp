// Repeats the election benchmark of Ongaro, "Consensus: Bridging Theory and Practice" (2014),
// chapter 9, with raft::Replica in place of LogCabin.
//
//     bench_election_downtime [PLOT.svg]
//
// The leader of five servers sends its heartbeats together, and crashes at a uniform time before
// the next ones. Two of the four others have shorter logs. There is no pre-vote. The downtime ends
// when all others have heard from the new leader.
#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "core/base/time.hpp"
#include "core/raft/replica.hpp"
#include "support/text/plot/plot_canvas.hpp"
#include "support/text/plot/plot_scale.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep {
namespace {

/// A range of election timeouts, and the median downtime that the thesis measured with it.
struct Range {
    std::int64_t shortest_ms;
    std::int64_t longest_ms;
    double thesis_ms;
};

/// The medians of the curves in leaderelection/benchmarks-{randomness,scale}.svg of the thesis's
/// source, https://github.com/ongardie/dissertation.
constexpr std::array<Range, 10> ranges{{{12, 24, 30.0},
                                        {25, 50, 43.0},
                                        {50, 100, 66.7},
                                        {100, 200, 120.2},
                                        {150, 300, 171.3},
                                        {150, 200, 146.5},
                                        {150, 175, 141.1},
                                        {150, 155, 287.3},
                                        {150, 151, 1198.7},
                                        {150, 150, 41111.2}}};
constexpr std::size_t trials = 1'000;

// The times of messages and of syncs are uniform between their bounds.
constexpr Duration fastest_message = microseconds(100);
constexpr Duration slowest_message = microseconds(400);
struct Disk {
    Duration fastest_sync;
    Duration slowest_sync;
};
/// The thesis states a broadcast time of about 15 ms, and no distribution. With this disk, a vote
/// takes 15 ms on average: the candidate's sync, a round trip and the voter's sync.
constexpr Disk stated_disk{microseconds(100), microseconds(14'400)};
/// With this disk, a vote takes at most 15 ms. It was chosen because it fits the thesis's medians,
/// and shows that the length of a vote explains the differences.
constexpr Disk fitted_disk{milliseconds(1), milliseconds(7)};

struct Medians {
    Range range;
    double stated_ms;
    double fitted_ms;
};

class Trial {
public:
    Trial(const Range& range, const Disk& disk, std::uint64_t seed) : disk_(disk), prng_(seed) {
        raft::Config config;
        for (std::uint32_t id = 1; id <= old_leader.value; ++id) config.members.emplace_back(id);
        config.election_min = milliseconds(range.shortest_ms);
        config.election_max = milliseconds(range.longest_ms);
        config.heartbeat = Duration{config.election_min.ns / 2};
        config.pre_vote = false;
        crash_ = now_ + prng_.between(Duration(), config.heartbeat);
        for (std::uint32_t id = 1; id <= servers_.size(); ++id) {
            config.self = NodeId(id);
            raft::Stored stored{{Term(1), old_leader}, {}, {{LogIndex(1), Term(1), Blob()}}};
            if (id <= 2) stored.entries.push_back({LogIndex(2), Term(1), Blob()});
            server(config.self).replica = std::make_unique<raft::Replica>(
                config, std::move(stored), Prng(prng_.next()), now_, effects_);
            send(old_leader,
                 {config.self, raft::AppendRequest{Term(1), LogIndex(1), Term(1), {}, 1, {}}});
        }
    }

    Duration downtime() {
        while (!has_new_leader()) {
            const auto wake_at = [](const Server& one) { return one.replica->wake_at(); };
            Server& first = *std::ranges::min_element(servers_, {}, wake_at);
            if (due_.empty() || wake_at(first) < due_.begin()->first) {
                now_ = wake_at(first);
                step(NodeId(static_cast<std::uint32_t>(&first - servers_.data()) + 1),
                     raft::Tick());
            } else {
                auto next = due_.extract(due_.begin());
                now_ = next.key();
                step(next.mapped().to, std::move(next.mapped().input));
            }
        }
        return now_ - crash_;
    }

private:
    static constexpr NodeId old_leader{5};

    struct Server {
        std::unique_ptr<raft::Replica> replica;
        PersistId written;
        bool syncs = false;
    };
    struct Due {
        NodeId to;
        raft::Input input;
    };

    Server& server(NodeId id) { return servers_.at(id.value - 1); }

    bool has_new_leader() const {
        const NodeId leader = servers_[0].replica->leader();
        return leader && leader != old_leader &&
               std::ranges::all_of(
                   servers_, [&](const Server& one) { return one.replica->leader() == leader; });
    }

    void send(NodeId from, raft::Send sent) {
        if (sent.to == old_leader) return;
        due_.emplace(now_ + prng_.between(fastest_message, slowest_message),
                     Due{sent.to, raft::Receive{from, std::move(sent.message)}});
    }

    /// A disk does one sync at a time, which covers all earlier writes.
    void step(NodeId id, raft::Input input) {
        Server& at = server(id);
        if (const auto* done = std::get_if<raft::Persisted>(&input)) {
            at.syncs = false;
            if (done->id == at.written) at.written = PersistId();
        }
        effects_.clear();
        at.replica->step(std::move(input), now_, effects_);
        for (raft::Send& sent : effects_.send) send(id, std::move(sent));
        if (!effects_.persist.empty()) at.written = effects_.persist.back().id;
        if (at.syncs || !at.written) return;
        at.syncs = true;
        due_.emplace(now_ + prng_.between(disk_.fastest_sync, disk_.slowest_sync),
                     Due{id, raft::Persisted{at.written}});
    }

    Disk disk_;
    Prng prng_;
    std::array<Server, 4> servers_;
    std::multimap<LocalTime, Due> due_;
    raft::Effects effects_;
    LocalTime now_;
    LocalTime crash_;
};

double median_ms(const Range& range, const Disk& disk) {
    std::vector<Duration> downtimes;
    for (std::uint64_t seed = 1; seed <= trials; ++seed)
        downtimes.push_back(Trial(range, disk, seed).downtime());
    std::ranges::sort(downtimes);
    const std::size_t middle = trials / 2;
    return static_cast<double>(downtimes[middle - 1].ns + downtimes[middle].ns) / 2e6;
}

std::string name_of(const Range& range) {
    return fmt::format("{}-{}", range.shortest_ms, range.longest_ms);
}

std::string difference(double ours_ms, const Range& range) {
    return fmt::format("{:+.0f}%", (ours_ms / range.thesis_ms - 1) * 100);
}

std::string plot(std::span<const Medians> all) {
    constexpr double left = 110;
    constexpr double right = 620;
    constexpr double top = 92;
    constexpr double row = 28;
    constexpr double bottom = top + row * ranges.size();
    constexpr std::string_view title = "Median downtime after a leader's crash";
    const auto scale = plot::Scale::of(10, 100'000, left, right);
    plot::Canvas canvas;
    const auto thesis = [&](plot::Place at) { canvas.circle(at, 7, "known"); };
    const auto stated = [&](plot::Place at) { canvas.circle(at, 4.5, "dot"); };
    const auto fitted = [&](plot::Place at) {
        canvas.line({at.x, at.y - 11}, {at.x, at.y + 11}, "limit");
    };
    canvas.text({16, 24}, title, "title strong");
    thesis({24, 47});
    canvas.text({38, 52}, "Raft thesis", "tick");
    stated({150, 47});
    canvas.text({162, 52}, "Lockstep, a vote takes 15 ms on average", "tick");
    fitted({490, 47});
    canvas.text({502, 52}, "at most 15 ms (fitted)", "tick");
    canvas.text({left - 12, top - 8}, "timeouts, ms", "tick end");
    stated({right + 50, top - 14});
    fitted({right + 110, top - 14});
    for (const double tick : scale.ticks(5)) {
        canvas.line({scale.at(tick), top}, {scale.at(tick), bottom}, "grid");
        canvas.text({scale.at(tick), bottom + 18}, plot::tick_text(tick), "tick mid");
    }
    canvas.text({(left + right) / 2, bottom + 40}, "downtime, ms", "tick mid");
    canvas.text({right + 128, bottom + 18}, "difference", "tick end");
    double y = top + row / 2;
    for (const auto& [range, stated_ms, fitted_ms] : all) {
        canvas.text({left - 12, y + 5}, name_of(range), "end");
        canvas.line({left, y}, {right, y}, "grid");
        thesis({scale.at(range.thesis_ms), y});
        fitted({scale.at(fitted_ms), y});
        stated({scale.at(stated_ms), y});
        canvas.text({right + 68, y + 5}, difference(stated_ms, range), "end");
        canvas.text({right + 128, y + 5}, difference(fitted_ms, range), "end");
        y += row;
    }
    return plot::svg_of(canvas, right + 144, bottom + 54, title, true);
}

int measure(int argc, char** argv) {
    if (argc > 2 || (argc == 2 && argv[1][0] == '-')) {
        std::fputs("usage: bench_election_downtime [PLOT.svg]\n", stderr);
        return 2;
    }
    fmt::print("median downtime in ms, of {} trials\n{:>8} {:>8} {:>15} {:>15}\n", trials,
               "timeouts", "thesis", "stated disk", "fitted disk");
    std::vector<Medians> all;
    for (const Range& range : ranges) {
        const Medians ours{range, median_ms(range, stated_disk), median_ms(range, fitted_disk)};
        fmt::print("{:>8} {:>8.1f} {:>9.1f} {:>5} {:>9.1f} {:>5}\n", name_of(range),
                   range.thesis_ms, ours.stated_ms, difference(ours.stated_ms, range),
                   ours.fitted_ms, difference(ours.fitted_ms, range));
        all.push_back(ours);
    }
    if (argc == 2 && !(std::ofstream(argv[1]) << plot(all) << std::flush)) {
        fmt::print(stderr, "cannot write {}\n", argv[1]);
        return 1;
    }
    return 0;
}

}  // namespace
}  // namespace lockstep

int main(int argc, char** argv) {
    return lockstep::measure(argc, argv);
}
