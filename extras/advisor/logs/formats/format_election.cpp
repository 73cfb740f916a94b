// Logs of Kubernetes controllers that lost their lease.
#include "extras/advisor/logs/formats/controller_time.hpp"
#include "extras/advisor/logs/formats/election_lines.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

namespace lockstep::logs {
namespace {

/// A line about the lease or a shutdown, or a line whose time matters.
struct ElectionLine {
    ElectionEvent says = ElectionEvent::None;
    std::optional<ControllerTime> time;
    std::uint64_t number = 0;
    /// The process had waited for the lease, and had not got it.
    bool standby = false;
    /// The lines of the same process with its latest Signal and Stopping, or zero.
    std::uint64_t signal = 0;
    std::uint64_t stopping = 0;
    /// A request of the same process for the lease has just run into its deadline.
    bool overdue = false;

    std::int64_t ns() const { return time ? time->wall.ns : 0; }
    bool from_client_go() const {
        return says == ElectionEvent::GaveUp || says == ElectionEvent::Expired;
    }
    bool ends_lease() const { return says >= ElectionEvent::Canceled; }
};

Duration time_between(const ElectionLine& a, const ElectionLine& b) {
    Duration apart{std::abs(a.ns() - b.ns())};
    // klog writes local time. Zones differ by multiples of a quarter of an hour.
    if (a.time && b.time && a.time->has_year != b.time->has_year &&
        apart < seconds(std::int64_t{15} * 3'600)) {
        apart.ns %= seconds(900).ns;
        apart = std::min(apart, seconds(900) - apart);
    }
    return apart;
}

/// Decides which lines show a loss. A loss has up to two kinds of lines: client-go says that the
/// renewal failed, and the controller says that the lease is lost. Their clocks differ in
/// precision, so either may seem to be the first.
class LossCounter {
public:
    explicit LossCounter(const std::vector<ElectionLine>& lines) {
        for (const ElectionLine& line : lines)
            if (line.says == ElectionEvent::Signal || line.says == ElectionEvent::Stopping)
                by_number_[line.number] = &line;
    }

    /// Returns why the line is not a further loss, or an empty text if it is one.
    std::string_view judge(const ElectionLine& line) {
        if (line.says == ElectionEvent::Canceled || is_orderly(line)) {
            if (line.time) canceled_ = &line;
            return "ends of the lease at an orderly shutdown";
        }
        // Nobody gets and loses a lease again within a few seconds.
        const bool repeated =
            last_ != nullptr && line.time && time_between(*last_, line) < seconds(5);
        last_ = &line;
        const auto half = std::ranges::find_if(halves_, [&](const ElectionLine* one) {
            return one->from_client_go() != line.from_client_go() &&
                   time_between(*one, line) < seconds(60);
        });
        const bool second = half != halves_.end();
        if (second) halves_.erase(half);
        if (second || repeated) return "second lines about the same loss";
        if (halves_.size() == 64) halves_.erase(halves_.begin());
        if (line.time || line.from_client_go()) halves_.push_back(&line);
        return "";
    }

private:
    bool follows(const ElectionLine& line, std::uint64_t number, Duration within) const {
        const auto earlier = by_number_.find(number);
        return earlier != by_number_.end() && time_between(*earlier->second, line) < within;
    }

    bool is_orderly(const ElectionLine& line) const {
        if (line.says == ElectionEvent::Expired || (line.overdue && !line.standby)) return false;
        if (line.says == ElectionEvent::GaveUp) return follows(line, line.signal, seconds(5));
        // Kubernetes gives a process 30 s to stop, by default.
        return line.standby || follows(line, line.signal, seconds(60)) ||
               (canceled_ != nullptr && time_between(*canceled_, line) < seconds(5)) ||
               (line.says == ElectionEvent::Lost && follows(line, line.stopping, seconds(35)));
    }

    std::map<std::uint64_t, const ElectionLine*> by_number_;
    std::vector<const ElectionLine*> halves_;  ///< the latest losses with only one kind of line
    const ElectionLine* last_ = nullptr;       ///< about a loss
    const ElectionLine* canceled_ = nullptr;
};

class Election final : public Format {
public:
    explicit Election(Measure measure) : measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        ElectionLine line{election_event(text), time_of(text), sink.line()};
        if (line.says != ElectionEvent::None) follow_process(line, text);
        if (line.says == ElectionEvent::Acquired)
            sink.skip("messages about acquired leases");
        else if (line.says == ElectionEvent::Retry)
            sink.skip("failed renewals that were tried again");
        else if (!line.ends_lease())
            sink.skip("messages about something else");
        const bool matters = line.says >= ElectionEvent::Signal;
        if (!matters && !line.time) return Line::Ours;
        if (line.time) latest_ = line.time;
        line.time = latest_;
        if (matters)
            lines_.push_back(line);
        else
            keep_time(line);
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        sink.looked_for(measure_);
        const bool has_year = sort_by_time();
        LossCounter counter(lines_);
        for (const ElectionLine& line : lines_) {
            sink.begin_line(line.number);
            if (line.time)
                sink.stamp(has_year ? Stamp{line.time->wall, {}} : Stamp{{}, Duration{line.ns()}});
            if (!line.ends_lease()) continue;
            if (const std::string_view why = counter.judge(line); why.empty())
                sink.ended(measure_, Duration{});
            else
                sink.skip(why);
        }
    }

private:
    struct Process {
        bool waiting = false;
        bool leading = false;
        std::uint64_t signal = 0;
        std::uint64_t stopping = 0;
        std::optional<ElectionLine> late_request = {};
    };

    /// One replica's shutdown says nothing about the loss of another one.
    void follow_process(ElectionLine& line, std::string_view text) {
        if (processes_.size() > 10'000) processes_.clear();
        Process& process = processes_[std::string(source())];
        if (line.says == ElectionEvent::Waiting) process = {true, process.leading};
        if (line.says == ElectionEvent::Acquired) process = {false, true};
        if (line.says == ElectionEvent::Signal) process.signal = line.number;
        if (line.says == ElectionEvent::Stopping) process.stopping = line.number;
        if (line.says == ElectionEvent::Retry && line.time && mentions(text, "deadline exceeded"))
            process.late_request = line;
        line.overdue = line.time && process.late_request &&
                       time_between(*process.late_request, line) < seconds(2);
        line.standby = process.waiting && !process.leading;
        line.signal = process.signal;
        line.stopping = process.stopping;
        if (line.ends_lease()) process.waiting = process.leading = false;
    }

    std::optional<ControllerTime> time_of(std::string_view text) const {
        const Stamp& wrapper = received();
        if (wrapper.wall) return ControllerTime{*wrapper.wall};
        if (const auto own = controller_time(text)) return own;
        if (wrapper.up) return ControllerTime{WallTime{wrapper.up->ns}, false};
        return std::nullopt;
    }

    /// Keeps only the earliest and the latest line of each day, so that memory stays small.
    void keep_time(const ElectionLine& line) {
        const auto [day, is_new] = days_.try_emplace(line.ns() / seconds(86'400).ns, lines_.size());
        // After many other days, the same date without a year may be a year later.
        if (is_new || lines_.size() - day->second > 16) {
            day->second = lines_.size();
            lines_.insert(lines_.end(), 2, line);
        }
        if (line.ns() < lines_[day->second].ns()) lines_[day->second] = line;
        if (line.ns() > lines_[day->second + 1].ns()) lines_[day->second + 1] = line;
    }

    /// Returns true if any line has a year.
    bool sort_by_time() {
        std::vector<ControllerTime*> times;
        for (ElectionLine& line : lines_)
            if (line.time) times.push_back(&*line.time);
        if (times.empty()) return false;
        add_years(times);
        const bool has_year = std::ranges::any_of(times, &ControllerTime::has_year);
        for (ElectionLine& line : lines_)
            if (!line.time) line.time = *times.front();
        std::ranges::stable_sort(lines_, {}, &ElectionLine::ns);
        return has_year;
    }

    Measure measure_;
    std::vector<ElectionLine> lines_;
    std::map<std::int64_t, std::size_t> days_;  ///< where the two lines of a day are in `lines_`
    std::optional<ControllerTime> latest_;
    std::map<std::string, Process> processes_;
};

bool is_election_line(std::string_view line) {
    const ElectionEvent event = election_event(line);
    return event >= ElectionEvent::Canceled || event == ElectionEvent::Acquired ||
           (mentions(line, "leaderelection.go:") && mentions(line, "] "));
}

}  // namespace

const FormatEntry election_format{
    {"leader-election", "a Kubernetes controller's log with 'leader election lost'",
     Measure::LeadershipLost},
    is_election_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Election>(measure);
    },
    "no line is about leader election"};

}  // namespace lockstep::logs
