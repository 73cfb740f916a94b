// One scrape of Prometheus histograms in the text format of /metrics.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace lockstep::logs {
namespace {

struct Metric {
    std::string_view name;
    Measure measure;
};
/// The known metrics. If a file has several of the same measure, the first of them in this list is
/// used.
constexpr std::array<Metric, 9> metrics{{
    {"etcd_disk_wal_fsync_duration_seconds", Measure::DiskSync},
    {"etcd_disk_backend_commit_duration_seconds", Measure::DiskSync},
    {"etcd_request_duration_seconds", Measure::RoundTrip},
    {"apiserver_request_duration_seconds", Measure::RoundTrip},
    {"rest_client_request_duration_seconds", Measure::RoundTrip},
    {"grpc_server_handling_seconds", Measure::RoundTrip},
    {"go_sched_pauses_total_gc_seconds", Measure::Pause},
    {"go_gc_pauses_seconds", Measure::Pause},
    {"jvm_gc_pause_seconds", Measure::Pause},
}};

/// For each upper bound, how many values do not exceed it, summed over all label sets.
struct Cumulated {
    std::map<std::int64_t, std::uint64_t> up_to;
    std::uint64_t first_line = 0;
};

/// The last bucket that was read of one label set.
struct Child {
    std::int64_t last_bound = -1;
    std::uint64_t last_count = 0;
};

class Prometheus final : public Format {
public:
    explicit Prometheus(const ReadOptions& options) : options_(options) {}

    Line line(std::string_view text, Sink& sink) override {
        text = input::trimmed(text);
        if (text.starts_with("# TYPE ") && text.ends_with(" summary"))
            see_summary(input::trimmed(text.substr(7, text.rfind(' ') - 6)));
        if (text.empty() || text.starts_with('#')) return Line::Ours;
        const std::size_t open = text.find('{');
        std::string_view name = text.substr(0, std::min(open, text.find(' ')));
        if (name.empty() || (!text.contains(' ') && !name.ends_with("_bucket")))
            return Line::Foreign;
        see_metric(name);
        if (!name.ends_with("_bucket") || open == std::string_view::npos) {
            sink.skip("values that are not buckets of a histogram");
            return Line::Ours;
        }
        name.remove_suffix(std::string_view("_bucket").size());
        const std::size_t close = text.rfind('}');
        if (close == std::string_view::npos || close < open) {
            sink.refuse("the labels do not end; expected '}'");
            return Line::Ours;
        }
        const auto labels = text.substr(open + 1, close - open - 1);
        if (histograms_.size() < most_named) histograms_.insert(text::printable(name));
        if (!wanted(name)) {
            sink.skip(other_histograms);
        } else if (labels.contains("verb=\"WATCH\"") || labels.contains("verb=\"CONNECT\"")) {
            sink.skip("buckets of WATCH and CONNECT requests, which are long by design");
        } else {
            bucket(name, labels, input::trimmed(text.substr(close + 1)), sink);
        }
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        for (const auto& [name, cumulated] : found_) {
            const Measure measure = measure_of(name);
            if (!is_meant(name)) {
                sink.skip(other_histograms, cumulated.up_to.size());
                continue;
            }
            // One runtime's pauses say nothing about those of another.
            if (!is_preferred(name, measure) && name.starts_with("jvm_"))
                return sink.refuse_at(
                    "the file has pauses of Go and of a JVM; keep only the metric of the process "
                    "that holds the lease",
                    cumulated.first_line);
            if (!is_preferred(name, measure)) {
                sink.skip(
                    fmt::format("buckets of {}, because a more suitable histogram is in the file",
                                text::printable(name)),
                    cumulated.up_to.size());
                continue;
            }
            sink.note(fmt::format("the metric {} is read as '{}'", text::printable(name),
                                  to_string(measure)));
            Duration above;
            std::uint64_t before = 0;
            for (const auto& [bound, count] : cumulated.up_to) {
                if (count < before)
                    return sink.refuse_at(
                        "the buckets cannot be added up, because the label sets have different "
                        "bounds; keep the lines of one label set, with grep",
                        cumulated.first_line);
                sink.bucket(measure, above, Duration{bound}, count - before);
                above = Duration{bound};
                before = count;
            }
        }
        if (sink.empty() && !summary_.empty())
            sink.explain_empty(summary_text());
        else if (sink.empty() && histograms_.empty())
            sink.explain_empty(
                "the file has no histogram; expected lines such as NAME_bucket{le=\"0.5\"} 12");
        else if (sink.empty())
            sink.explain_empty(fmt::format(
                "{}; choose one with --column: {}",
                !options_.column.empty()
                    ? "there is no histogram " + text::printable(options_.column)
                : asked()
                    ? fmt::format("no histogram is known to measure '{}'", to_string(*asked()))
                    : "there is no histogram that Lockstep knows",
                joined(histograms_)));
        if (!sink.empty())
            sink.note(
                "a bucket shows only between which bounds a length lies, and the last bucket has "
                "no upper bound. The counts began when the process started, and the file does not "
                "say when that was");
    }

private:
    static constexpr std::size_t most_named = 8;
    static constexpr std::string_view other_histograms =
        "buckets of other histograms (--column selects one)";

    static std::optional<Measure> known_measure(std::string_view name) {
        const auto it = std::ranges::find(metrics, name, &Metric::name);
        return it == metrics.end() ? std::nullopt : std::optional(it->measure);
    }
    std::optional<Measure> asked() const { return options_.as ? options_.as : options_.expected; }

    /// Keeps the summary that the user would have wanted to be a histogram.
    void see_summary(std::string_view name) {
        const auto measure =
            name == "go_gc_duration_seconds" ? Measure::Pause : known_measure(name);
        if (options_.column.empty() ? measure && asked().value_or(*measure) == *measure
                                    : name == options_.column)
            summary_ = text::printable(name);
    }

    std::string summary_text() const {
        const std::string_view instead =
            summary_.starts_with("jvm_") ? "a GC log (-Xlog:gc,safepoint), or turn on Micrometer's "
                                           "percentiles-histogram for jvm.gc.pause"
            : summary_.starts_with("go_") ? "the output of GODEBUG=gctrace=1, or export the "
                                            "histogram go_sched_pauses_total_gc_seconds"
                                          : "a histogram";
        return fmt::format(
            "{} is a summary, which does not say how often long values come. Give {}. Or assume a "
            "rate, such as '1/day x 6s'",
            summary_, instead);
    }

    void see_metric(std::string_view name) {
        for (const std::string_view part : {"_bucket", "_sum", "_count", "_created"})
            if (name.ends_with(part)) {
                name.remove_suffix(part.size());
                break;
            }
        if (first_metric_.empty()) first_metric_ = name;
        has_one_metric_ = has_one_metric_ && name == first_metric_;
    }

    bool wanted(std::string_view name) const {
        if (!options_.column.empty()) return name == options_.column;
        return is_meant(name) && (asked() || known_measure(name));
    }
    /// A scrape has hundreds of histograms. One stands for something that it is not known to
    /// measure only if the user has named it, or has cut out nothing else.
    bool is_meant(std::string_view name) const {
        return !options_.column.empty() || has_one_metric_ ||
               (known_measure(name) && (!asked() || known_measure(name) == asked()));
    }
    Measure measure_of(std::string_view name) const {
        return asked().value_or(known_measure(name).value_or(Measure::RoundTrip));
    }
    bool is_preferred(std::string_view name, Measure measure) const {
        if (!options_.column.empty()) return true;
        for (const Metric& metric : metrics) {
            if (metric.name == name) return true;
            if (metric.measure == measure && found_.contains(std::string(metric.name)))
                return false;
        }
        return true;
    }

    void bucket(std::string_view name, std::string_view labels, std::string_view value,
                Sink& sink) {
        auto rest = input::after(labels, "le=\"");
        if (!rest) return sink.refuse("this bucket has no bound; expected the label 'le'");
        std::int64_t bound = INT64_MAX;
        const std::string_view le = rest->substr(0, rest->find('"'));
        // Go's histograms may begin with an empty bucket for negative lengths.
        if (le.starts_with('-') && value == "0") return;
        if (le != "+Inf") {
            std::string_view digits = le;
            const auto number = input::take_decimal(digits, false);
            const Duration length = number ? input::scaled(*number, input::ns_per_s) : Duration{-1};
            if (!digits.empty() || length.ns < 0 || length > Sink::longest_length)
                return sink.refuse(
                    fmt::format("found le=\"{}\"; expected seconds, or +Inf", text::printable(le)));
            bound = length.ns;
        }
        const auto number = input::take_decimal(value, false);
        const auto count = number ? input::whole(*number) : std::nullopt;
        if (!count) return sink.refuse("expected a count after the labels");
        std::string key(name);
        key += '\n';
        key += labels.substr(0, static_cast<std::size_t>(rest->data() - labels.data()));
        key += labels.substr(static_cast<std::size_t>(rest->data() - labels.data()) + le.size());
        Child& child = children_[key];
        if (bound <= child.last_bound)
            return sink.refuse(
                "this bucket appears twice or out of order; expected a file with one scrape");
        if (*count < child.last_count)
            return sink.refuse(
                "this count is lower than that of the bucket above; expected counts that do not "
                "decrease");
        child = {bound, *count};
        Cumulated& cumulated = found_[std::string(name)];
        if (cumulated.first_line == 0) cumulated.first_line = sink.line();
        std::uint64_t& sum = cumulated.up_to[bound];
        sum = sum > UINT64_MAX - *count ? UINT64_MAX : sum + *count;
    }

    const ReadOptions& options_;
    std::map<std::string, Child> children_;
    std::map<std::string, Cumulated> found_;
    std::set<std::string> histograms_;  ///< the first few, for a message
    std::string summary_;
    std::string first_metric_;
    bool has_one_metric_ = true;
};

bool is_prometheus_line(std::string_view line) {
    if (line.starts_with("# TYPE ") || line.starts_with("# HELP ")) return true;
    return line.contains("_bucket{") && line.contains("le=\"");
}

}  // namespace

const FormatEntry prometheus_format{
    {"prometheus", "one scrape of /metrics, with latency or GC histograms", Measure::RoundTrip},
    is_prometheus_line,
    nullptr,
    [](const ReadOptions& options, Measure) -> std::unique_ptr<Format> {
        return std::make_unique<Prometheus>(options);
    },
    "there is no histogram that Lockstep knows; choose one with --column"};

}  // namespace lockstep::logs
