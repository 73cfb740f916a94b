// Logs of Kubernetes controllers that lost their lease.
#include "lease/logs/controller_time.hpp"
#include "lease/logs/format.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <vector>

namespace lockstep::data {
namespace {

/// Returns true if the text contains the words, in upper or lower case. Newer messages begin with a
/// capital letter. `words` must have a blank, or end in a punctuation mark.
bool has(std::string_view text, std::string_view words) {
    const auto small = [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    };
    // Every line comes here. A blank has no case, so it can be searched for quickly.
    std::size_t anchor = words.find(' ');
    if (anchor == std::string_view::npos) anchor = words.size() - 1;
    for (auto at = text.find(words[anchor], anchor); at < text.size();
         at = text.find(words[anchor], at + 1))
        if (std::ranges::equal(text.substr(at - anchor, words.size()), words, {}, small))
            return true;
    return false;
}

bool says_lost(std::string_view text) {
    return has(text, "leaderelection lost") || has(text, "leader election lost");
}

bool says_failed(std::string_view text) {
    return has(text, "failed to renew lease");
}

/// A line about a loss, or a line whose time matters.
struct ElectionLine {
    enum class Says : std::uint8_t { Other, Failed, Lost };
    Says says = Says::Other;
    std::optional<ControllerTime> time;
    std::uint64_t number = 0;

    std::int64_t ns() const { return time ? time->wall.ns : 0; }
};

/// A loss has two lines: client-go says that the renewal failed, and the controller says that the
/// lease is lost. Their clocks differ in precision, so either may seem to be the first.
bool is_same_loss(const ElectionLine& a, const ElectionLine& b) {
    if (a.says == b.says) return false;
    Duration apart{std::abs(a.ns() - b.ns())};
    // klog writes local time. Zones differ by multiples of a quarter of an hour.
    if (a.time && b.time && a.time->has_year != b.time->has_year &&
        apart < seconds(std::int64_t{15} * 3'600)) {
        apart.ns %= seconds(900).ns;
        apart = std::min(apart, seconds(900) - apart);
    }
    return apart < seconds(60);
}

class Election final : public Format {
    using Says = ElectionLine::Says;

public:
    explicit Election(Measure measure) : measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        ElectionLine line{Says::Other, time_of(text), sink.line()};
        if (says_lost(text)) {
            line.says = Says::Lost;
        } else if (says_failed(text)) {
            line.says = Says::Failed;
        } else if (has(text, "successfully acquired lease")) {
            sink.skip("messages about acquired leases");
        } else if (has(text, "error retrieving resource lock")) {
            sink.skip("failed renewals that were tried again");
        } else {
            sink.skip("messages about something else");
        }
        if (line.says == Says::Other && !line.time) return Line::Ours;
        if (line.time) latest_ = line.time;
        line.time = latest_;
        if (line.says == Says::Other)
            keep_time(line);
        else
            lines_.push_back(line);
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        sink.looked_for(measure_);
        const bool has_year = sort_by_time();
        std::vector<const ElectionLine*>
            halves;  // the latest losses that have only one line so far
        for (const ElectionLine& line : lines_) {
            sink.begin_line(line.number);
            if (line.time)
                sink.stamp(has_year ? Stamp{line.time->wall, {}} : Stamp{{}, Duration{line.ns()}});
            if (line.says == Says::Other) continue;
            const auto half = std::ranges::find_if(
                halves, [&](const ElectionLine* one) { return is_same_loss(*one, line); });
            if (half != halves.end()) {
                halves.erase(half);
                sink.skip("second lines about the same loss");
                continue;
            }
            sink.ended(measure_, Duration{});
            if (halves.size() == 64) halves.erase(halves.begin());
            if (line.time || line.says == Says::Failed) halves.push_back(&line);
        }
    }

private:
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
};

bool is_election_line(std::string_view line) {
    return says_lost(line) || says_failed(line) || has(line, "successfully acquired lease") ||
           (has(line, "leaderelection.go:") && has(line, "] "));
}

}  // namespace

const FormatEntry election_format{
    {"leader-election", "Kubernetes controllers: leader election lost", Measure::LeadershipLost},
    is_election_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Election>(measure);
    },
    "no line is about leader election"};

}  // namespace lockstep::data
