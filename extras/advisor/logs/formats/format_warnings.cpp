// Logs of servers that warn about long pauses and slow disks, between their other messages.
#include "core/base/format.hpp"
#include "extras/advisor/logs/formats/jvm_pauses.hpp"
#include "extras/advisor/logs/formats/log_times.hpp"
#include "extras/advisor/logs/formats/warning_lines.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::logs {
namespace {

/// A source of warnings, with the thresholds of its default settings.
struct Monitor {
    Warning (*parse)(std::string_view line);
    Duration threshold;
    /// Shorter pauses have the level INFO. Zero: none of them is long enough to matter.
    Duration warn_threshold = {};
    /// True for an ordinary line of a server that would warn. May be null.
    bool (*is_of_server)(std::string_view line) = nullptr;
};

bool is_monitor_start(std::string_view line) {
    return mentions_any(line, {"Starting JVM pause monitor", "Starting JVM Pause Monitor"});
}

bool is_cassandra_line(std::string_view line) {
    return starts_with_any(line, {"INFO ", "WARN ", "DEBUG "}) &&
           mentions_any(line, {" CassandraDaemon.java:", " StorageService.java:", " Gossiper.java:",
                               " ColumnFamilyStore.java:", " CompactionTask.java:"});
}

bool is_elasticsearch_line(std::string_view line) {
    return line.starts_with('[') && mentions(line, " ][o.e.");
}

bool is_etcd_line(std::string_view line) {
    if (!line.starts_with('{')) return mentions_any(line, {" | etcdserver: ", " | mvcc: "});
    return mentions_any(line, {R"("caller":"etcdserver/)", R"("caller":"mvcc/)"});
}

bool is_zookeeper_line(std::string_view line) {
    return mentions_any(line, {"FileTxnSnapLog@", "FileTxnLog@", "ZooKeeperServer@"});
}

constexpr Monitor pause_monitor{pause_monitor_warning, seconds(1), seconds(10), is_monitor_start};
constexpr Monitor gc_inspector{cassandra_warning, milliseconds(200), {}, is_cassandra_line};
constexpr Monitor gc_monitor_service{
    elasticsearch_warning, milliseconds(250), {}, is_elasticsearch_line};
constexpr Monitor zookeeper_syncs{zookeeper_warning, seconds(1), {}, is_zookeeper_line};
constexpr Monitor etcd_syncs{etcd_warning, seconds(1), {}, is_etcd_line};

class Warnings final : public Format {
    using Kind = Warning::Kind;

public:
    Warnings(const Monitor& monitor, Measure measure) : monitor_(monitor), measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        const Warning warning = monitor_.parse(text);
        switch (warning.kind) {
            case Kind::Foreign:
                has_ordinary_line_ = has_ordinary_line_ || is_own_server(text);
                return Line::Foreign;
            case Kind::Detail:
                may_lack_warnings_ = true;
                if (warning.without_collection && !all_.empty())
                    all_.back().warning.without_collection = true;
                sink.skip("details of the pause before");
                break;
            case Kind::Damaged:
                may_lack_warnings_ = true;
                sink.unreadable("warnings without a readable length");
                break;
            case Kind::Concurrent:
                concurrent_check_ = warning.check;
                sink.skip(concurrent_phases);
                break;
            case Kind::SlowRequest:
                ++slow_requests_;
                slowest_request_ = std::max(slowest_request_, warning.length);
                sink.skip("slow requests, which are not disk syncs");
                break;
            default:
                keep(warning, sink);
        }
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        drop_repeats(sink);
        std::vector<Report> reports;
        reports.reserve(all_.size());
        for (const Logged& one : all_) reports.push_back({one.time, one.warning.length, one.line});
        add_reports(reports, log_times(), measure_, sink);
        if (slow_requests_ > 0)
            sink.explain_empty(fmt::format(
                "this is an etcd log without slow fdatasync; it has {} slow request{}, which may "
                "have waited for something other than the disk",
                text::grouped(slow_requests_), slow_requests_ == 1 ? "" : "s"));
        if (!sink.empty()) describe(sink);
        if (is_quiet(sink)) {
            sink.saw_all(measure_);
            sink.none_below(measure_, monitor_.threshold);
            sink.note(fmt::format("the server has logged no {} above {}",
                                  measure_ == Measure::Pause ? "pause" : "sync",
                                  text::span_text(monitor_.threshold)));
        }
        if (!sink.empty() && slowest_request_ > monitor_.threshold)
            sink.note(
                fmt::format("the slowest request took {}; if a renewal can wait as long, give "
                            "that to --outages",
                            text::span_text(slowest_request_)));
    }

private:
    struct Logged {
        Warning warning;
        Stamp time;  ///< of the end
        std::uint64_t line = 0;

        std::optional<Duration> end() const {
            return time.wall ? std::optional(Duration{time.wall->ns}) : time.up;
        }
    };

    bool is_own_server(std::string_view line) const {
        return monitor_.is_of_server != nullptr && monitor_.is_of_server(line);
    }

    /// A log with nothing but long requests is an extract, which may lack the slow syncs.
    bool is_quiet(const Sink& sink) const {
        const bool has_short_requests =
            slowest_request_.ns > 0 && slowest_request_ <= monitor_.threshold;
        return sink.empty() && all_.empty() && !may_lack_warnings_ &&
               (has_ordinary_line_ || has_short_requests);
    }

    void keep(const Warning& warning, Sink& sink) {
        // The sink refuses such a length. Arithmetic with it could overflow.
        if (warning.length.ns < 0 || warning.length > Sink::longest_length)
            return sink.ended(measure_, warning.length);
        if (warning.kind == Kind::Overhead && is_explained(warning, sink))
            return sink.skip(repeated_pauses);
        all_.push_back({warning, log_times().current, sink.line()});
    }

    /// Elasticsearch reports the long collections of a check, and then the time of all of them. If
    /// that time is much longer, it takes their place.
    bool is_explained(const Warning& overhead, Sink& sink) {
        if (overhead.check == concurrent_check_) return true;
        auto first = all_.end();
        Duration sum;
        while (first != all_.begin() && first[-1].warning.kind == Kind::Collection &&
               first[-1].warning.check == overhead.check && all_.end() - first < 8)
            sum += (--first)->warning.length;
        if (first == all_.end()) return false;
        if (overhead.length <= sum + sum / 4 + milliseconds(200)) return true;
        sink.skip(repeated_pauses, static_cast<std::uint64_t>(all_.end() - first));
        all_.erase(first, all_.end());
        return false;
    }

    /// True if both report one event, or if one event contains the other.
    static bool is_repeat(const Logged& earlier, const Logged& later) {
        const auto from = earlier.end();
        const auto to = later.end();
        if (!from || !to) return false;
        const Duration apart = *to - *from;
        const Duration first = earlier.warning.length;
        const Duration second = later.warning.length;
        if (apart.ns < 0) return false;
        if (earlier.warning.kind != Kind::Overslept && later.warning.kind != Kind::Overslept)
            return apart.ns == 0 && first == second && earlier.warning.check == later.warning.check;
        return std::min(second - apart, first) > std::min(first, second) / 2;
    }

    void drop_repeats(Sink& sink) {
        if (std::ranges::all_of(all_, [](const Logged& one) { return one.time.wall.has_value(); }))
            std::ranges::stable_sort(all_, {}, [](const Logged& one) { return one.time.wall; });
        const auto drop = [&sink](const Logged& one) {
            sink.begin_line(one.line);
            sink.skip(one.warning.kind == Kind::Sync ? "repeated lines" : repeated_pauses);
        };
        std::vector<Logged> kept;
        for (const Logged& next : all_) {
            while (!kept.empty() && is_repeat(kept.back(), next) &&
                   kept.back().warning.length < next.warning.length) {
                drop(kept.back());
                kept.pop_back();
            }
            if (!kept.empty() && is_repeat(kept.back(), next)) {
                drop(next);
                continue;
            }
            if (!kept.empty()) put_before(kept.back(), next);
            kept.push_back(next);
        }
        all_ = std::move(kept);
    }

    /// Collections that follow each other without a break are logged together, after the last one.
    static void put_before(Logged& earlier, const Logged& later) {
        if (earlier.warning.kind == Kind::Collection && earlier.time.wall && later.time.wall &&
            *earlier.time.wall <= *later.time.wall)
            earlier.time.wall =
                std::min(*earlier.time.wall, *later.time.wall - later.warning.length);
    }

    void describe(Sink& sink) const {
        Duration shortest = Duration::max();
        Duration threshold = monitor_.threshold;
        const Warning* longest = &all_.front().warning;
        for (const Logged& one : all_) {
            shortest = std::min(shortest, one.warning.length);
            if (one.warning.threshold.ns > 0) threshold = one.warning.threshold;
            if (one.warning.length > longest->length) longest = &one.warning;
            if (one.warning.without_collection)
                sink.all().front().without_collection.push_back(one.line);
        }
        sink.none_below(measure_, std::min(threshold, shortest));
        if (shortest > monitor_.warn_threshold && monitor_.warn_threshold.ns > 0)
            sink.note(fmt::format("if the log has only the level WARN, pauses up to {} are missing",
                                  text::span_text(monitor_.warn_threshold)));
        if (std::ranges::any_of(all_, [](const Logged& one) { return one.warning.is_sum; }))
            sink.note("collections that are logged as a sum count as one pause");
        if (longest->check > 0 && longest->length >= seconds(60))
            sink.note("Elasticsearch rounds minutes down: the longest pause may be 6 s longer");
    }

    const Monitor& monitor_;
    Measure measure_;
    std::vector<Logged> all_;
    std::uint64_t slow_requests_ = 0;
    Duration slowest_request_;
    bool has_ordinary_line_ = false;  ///< of the server, and no warning
    bool may_lack_warnings_ = false;  ///< a warning is damaged, or only its details are there
    std::optional<std::uint64_t> concurrent_check_;
};

template <const Monitor& Source>
constexpr FormatEntry warnings_entry(FormatNote note, std::string_view if_empty) noexcept {
    return {note,
            [](std::string_view line) {
                const Warning::Kind kind = Source.parse(line).kind;
                return kind != Warning::Kind::Foreign && kind != Warning::Kind::Detail;
            },
            nullptr,
            [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
                return std::make_unique<Warnings>(Source, measure);
            },
            if_empty};
}

}  // namespace

const FormatEntry* warning_format_of_server(std::string_view line) {
    if (is_cassandra_line(line)) return &cassandra_format;
    if (is_elasticsearch_line(line)) return &elasticsearch_format;
    if (is_etcd_line(line)) return &etcd_format;
    if (is_zookeeper_line(line)) return &zookeeper_format;
    return is_monitor_start(line) ? &pause_monitor_format : nullptr;
}

const FormatEntry pause_monitor_format = warnings_entry<pause_monitor>(
    {"pause-monitor", "a log of Hadoop, HBase or ZooKeeper with JvmPauseMonitor lines",
     Measure::Pause},
    "no line says 'Detected pause in JVM or host machine'");

const FormatEntry cassandra_format =
    warnings_entry<gc_inspector>({"cassandra", "Cassandra's GCInspector", Measure::Pause},
                                 "no line of GCInspector reports a pause");

const FormatEntry elasticsearch_format = warnings_entry<gc_monitor_service>(
    {"elasticsearch", "a server log with warnings about GC pauses, as text or JSON",
     Measure::Pause},
    "no line of JvmGcMonitorService reports a pause");

const FormatEntry zookeeper_format = warnings_entry<zookeeper_syncs>(
    {"zookeeper", "a server log with warnings about slow disk syncs", Measure::DiskSync},
    "no line says 'fsync-ing the write ahead log'");

const FormatEntry etcd_format = warnings_entry<etcd_syncs>(
    {"etcd", "a server log with warnings about slow disk syncs, as text or JSON",
     Measure::DiskSync},
    "no line says 'slow fdatasync' or 'sync duration of'");

}  // namespace lockstep::logs
