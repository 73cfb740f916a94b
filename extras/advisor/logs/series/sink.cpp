#include "extras/advisor/logs/series/sink.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/named_stops.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <functional>

namespace lockstep::logs {
namespace {

std::uint32_t narrowed(std::uint64_t line) {
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(line, UINT32_MAX));
}

}  // namespace

void Sink::begin_line(std::uint64_t number) {
    line_ = number;
}

void Sink::jumped(const TimeAxis::Moment& moment) {
    Jumps& jumps = moment.jump == TimeAxis::Jump::Back      ? back_
                   : moment.jump == TimeAxis::Jump::WallOff ? wall_off_
                                                            : restarts_;
    if (jumps.times++ > 0) return;
    jumps.first_line = line_;
    jumps.first_distance = moment.distance;
}

bool Sink::believes(const Stamp& stamp) {
    if (stamp.wall && (stamp.wall->ns < 0 || *stamp.wall > last_wall_time))
        refuse(
            "expected a time in the years 1970 to 2099; does it have another unit, or is the line "
            "damaged?");
    else if (stamp.up && (stamp.up->ns < 0 || *stamp.up > TimeAxis::longest))
        refuse("expected an uptime of at most 30 years; is the line damaged?");
    return !refused_;
}

/// If the stamp is refused, returns the last valid time of the log.
TimeAxis::Moment Sink::moment_of(const Stamp& stamp) {
    if (!believes(stamp)) return {now_};
    const auto moment = time_axis_.at(stamp);
    if (moment.jump != TimeAxis::Jump::TooFar) return moment;
    refuse(
        "with this time, the log would be longer than 30 years; if the clock was wrong before, "
        "remove the lines above");
    return {now_};
}

void Sink::stamp(const Stamp& stamp) {
    const auto moment = moment_of(stamp);
    if (moment.jump != TimeAxis::Jump::None) jumped(moment);
    now_ = moment.at;
}

void Sink::stamp_in_order(const Stamp& stamp) {
    const auto moment = moment_of(stamp);
    if (moment.jump != TimeAxis::Jump::None)
        refuse(
            fmt::format("the time goes back by {}; expected the lines in the order of their times, "
                        "so sort them, or split the file here",
                        text::span_text(moment.distance)));
    now_ = moment.at;
}

void Sink::stamp_in_any_order(WallTime wall) {
    if (time_axis_.empty()) return stamp({wall, std::nullopt});
    if (!believes({wall, std::nullopt})) return;
    now_ = Duration{wall.ns};
    time_axis_.begins(now_);
    time_axis_.lasts(now_);
    if (time_axis_.last() - time_axis_.first() > TimeAxis::longest)
        refuse("with this time, the file would be longer than 30 years; correct the wrong year");
}

Found& Sink::found(Measure measure) {
    for (Found& found : found_)
        if (found.measure == measure) return found;
    found_.emplace_back();
    found_.back().measure = measure;
    return found_.back();
}

void Sink::ended(Measure measure, Duration length) {
    at(measure, now_ - length, length);
}

void Sink::began(Measure measure, Duration length) {
    at(measure, now_, length);
}

void Sink::at(Measure measure, Duration at, Duration length) {
    if (length.ns < 0)
        return refuse(fmt::format(
            "found a negative length, {} ns; expected at least 0, so correct or remove this line",
            length.ns));
    if (length > longest_length)
        return refuse(
            fmt::format("a length of {} is too long; expected at most 30 days, so check its unit "
                        "(--unit) and its column (--column)",
                        length == Duration::max() ? std::string("more than 292 years")
                                                  : text::long_span_text(length)));
    const bool timed = !time_axis_.empty();
    if (timed) {
        time_axis_.begins(at);
        time_axis_.lasts(at + length);
    }
    Found& found = this->found(measure);
    found.timed = found.timed && timed;
    // A sync or a round trip may be too quick for its unit, but a stop without a length is no stop.
    if (length.ns == 0 && (measure == Measure::Pause || measure == Measure::Outage)) {
        found.may_be_empty = true;
        return skip("lengths of 0");
    }
    ++found.count;
    const Point point{timed ? at : Duration{}, length, 0, narrowed(line_)};
    const std::size_t most_kept = length >= milliseconds(100) ? 500'000 : 20'000;
    if (keep_points_ || (keep_comparable_ && found.points.size() < most_kept))
        found.points.push_back(point);
    else
        found.histogram.add(point);
}

void Sink::looked(Duration length) {
    if (length > TimeAxis::longest)
        refuse("expected a log that covers at most 30 years; is the file damaged?");
    else
        looked_ = length;
}

void Sink::bucket(Measure measure, Duration above, Duration up_to, std::uint64_t count) {
    Found& found = this->found(measure);
    found.timed = false;
    found.count += count;
    found.buckets.push_back({above, up_to, count});
}

void Sink::skip(std::string_view why, std::uint64_t lines) {
    for (Skipped& skipped : skipped_) {
        if (skipped.why != why || skipped.unreadable) continue;
        skipped.lines += lines;
        return;
    }
    skipped_.push_back({std::string(why), lines, 0, narrowed(line_)});
}

void Sink::unreadable_at(std::string_view what, std::uint64_t line) {
    for (Skipped& skipped : skipped_) {
        if (skipped.why != what || !skipped.unreadable) continue;
        ++skipped.lines;
        skipped.first_line = std::min(skipped.first_line, narrowed(line));
        return;
    }
    skipped_.push_back({std::string(what), 1, 0, narrowed(line), true});
}

void Sink::pass_over(std::string_view text) {
    constexpr std::size_t most_of_topic = 1'000;
    const auto stop = named_stop(text);
    if (!stop) return;
    named_stops_.push_back({stop->topic, stop->length, line_});
    if (named_stops_.size() < 8 * most_of_topic) return;
    std::ranges::stable_sort(named_stops_, std::greater<>{}, &NamedStop::length);
    std::array<std::size_t, 4> seen{};
    std::vector<NamedStop> longest;
    for (const NamedStop& one : named_stops_)
        if (++seen.at(static_cast<std::size_t>(one.topic)) <= most_of_topic) longest.push_back(one);
    named_stops_ = std::move(longest);
}

void Sink::refuse(std::string why) {
    refuse_at(std::move(why), line_);
}

void Sink::refuse_at(std::string why, std::uint64_t line) {
    if (refused_) return;
    Error error;
    error.message = std::move(why);
    error.line = static_cast<int>(std::min<std::uint64_t>(line, INT32_MAX));
    refused_ = std::move(error);
}

std::vector<std::string> Sink::notes() const {
    std::vector<std::string> all = notes_;
    const auto times = [](const Jumps& jumps) {
        return jumps.times == 1 ? std::string("once")
                                : fmt::format("{} times", text::grouped(jumps.times));
    };
    if (back_.times > 0)
        all.push_back(
            fmt::format("the clock was set back {}, first in line {} by {}; how much time passed "
                        "at that moment is unknown and does not count",
                        times(back_), back_.first_line, text::span_text(back_.first_distance)));
    if (wall_off_.times > 0)
        all.push_back(fmt::format(
            "the wall clock was set back {}, first in line {} by {}; Lockstep used the uptime "
            "instead",
            times(wall_off_), wall_off_.first_line, text::span_text(wall_off_.first_distance)));
    if (restarts_.times > 0)
        all.push_back(fmt::format(
            "the process was restarted {}, first in line {}; its runs count one after the other",
            times(restarts_), restarts_.first_line));
    return all;
}

}  // namespace lockstep::logs
