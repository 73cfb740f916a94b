#include "extras/advisor/logs/same_pauses.hpp"

#include "extras/advisor/logs/series/format.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>

namespace lockstep::logs {
namespace {

/// Elasticsearch checks once a second, and syslog has only whole seconds.
constexpr Duration report_delay = milliseconds(1'500);
/// JvmPauseMonitor sleeps for 500 ms, and does not see the part of a pause that falls into them.
constexpr Duration unseen_part = milliseconds(600);
constexpr Duration zone_step = seconds(900);

Duration distance_between(Duration a, Duration b) {
    return {std::abs(a.ns - b.ns)};
}

}  // namespace

PauseList::PauseList(const Part& part) : part_(part) {
    Series clock;
    clock.pieces = part.file->sink.time_axis().pieces();
    std::vector<std::uint64_t> lines = part.found->without_collection;
    std::ranges::stable_sort(lines);
    for (const Point& point : part.found->points) {
        const Duration end = point.at + point.length;
        const auto wall = is_wall() ? wall_time_at(clock, end) : std::nullopt;
        pauses_.push_back({wall ? Duration{wall->ns} : end, point.length, pauses_.size(),
                           std::ranges::binary_search(lines, std::uint64_t{point.line})});
    }
    std::ranges::stable_sort(pauses_, {}, &Pause::end);
}

/// True if both lengths may be those of one pause. Unless the logs show the same time, the lengths
/// are the only evidence, and must agree better.
bool PauseList::fits(const Pause& own, const PauseList& other, const Pause& theirs,
                     bool same_time) const {
    const Duration shorter = std::min(own.length, theirs.length);
    const Duration longer = std::max(own.length, theirs.length);
    if (own.dropped || theirs.dropped || shorter < longer / 2) return false;
    if (!is_collector_log(other.part_.file->format))
        return longer - shorter <= (same_time ? unseen_part : Duration{});
    if (!same_time && (own.without_collection ||
                       own.length > theirs.length + theirs.length / 50 + unseen_part / 6))
        return false;
    return longer - shorter <= unseen_part + longer / 10;
}

std::size_t PauseList::first_ending_after(Duration time) const {
    return static_cast<std::size_t>(std::ranges::lower_bound(pauses_, time, {}, &Pause::end) -
                                    pauses_.begin());
}

std::vector<PauseList::Match> PauseList::matches_at(const PauseList& other, Duration shift) const {
    constexpr std::size_t most_candidates = 1'000;  // a damaged log may give all lines one time
    std::vector<Match> matches;
    std::vector<bool> taken(other.size());
    for (std::size_t i = 0; i < size(); ++i) {
        const Pause& own = pauses_[i];
        const auto error = [&](std::size_t k) {
            return distance_between(own.length, other.pauses_[k].length) +
                   distance_between(own.end + shift, other.pauses_[k].end) / 100;
        };
        std::optional<std::size_t> best;
        const std::size_t first = other.first_ending_after(own.end + shift - report_delay);
        for (std::size_t k = first; k < std::min(other.size(), first + most_candidates) &&
                                    other.pauses_[k].end <= own.end + shift + report_delay;
             ++k)
            if (!taken[k] && fits(own, other, other.pauses_[k], shift.ns == 0) &&
                (!best || error(k) < error(*best)))
                best = k;
        if (!best) continue;
        taken[*best] = true;
        matches.push_back({i, *best});
    }
    return matches;
}

/// The match of the longest pause comes first.
std::vector<PauseList::Match> PauseList::matches_by_length(const PauseList& other) const {
    std::multimap<Duration, std::size_t> free;
    for (std::size_t k = 0; k < other.size(); ++k)
        if (!other.pauses_[k].dropped) free.emplace(other.pauses_[k].length, k);
    std::multimap<Duration, std::size_t, std::greater<>> longest_first;
    for (std::size_t i = 0; i < size(); ++i) longest_first.emplace(pauses_[i].length, i);
    std::vector<Match> matches;
    for (const auto& [length, i] : longest_first) {
        auto match = free.lower_bound(length);
        const auto fit = [&] {
            return match != free.end() &&
                   fits(pauses_[i], other, other.pauses_[match->second], false);
        };
        if (!fit() && match != free.begin()) --match;
        if (!fit()) continue;
        matches.push_back({i, match->second});
        free.erase(match);
    }
    return matches;
}

/// Tries each way in which one of the longest pauses could be one of the other part.
PauseList::Alignment PauseList::align_by_length(const PauseList& other) const {
    constexpr std::size_t most_tries = 64;
    const auto matches = matches_by_length(other);
    Alignment best{std::nullopt, matches.size()};
    if (!part_.found->timed || !other.part_.found->timed) return best;
    std::size_t tries = 0;
    std::size_t most = 0;
    for (const Match& match : matches) {
        const Pause& own = pauses_[match.own];
        for (const Pause& theirs : other.pauses_) {
            if (!fits(own, other, theirs, false)) continue;
            if (++tries > most_tries) return best;
            const std::size_t count = matches_at(other, theirs.end - own.end).size();
            if (count > most) best.shift = theirs.end - own.end;
            most = std::max(most, count);
        }
    }
    return best;
}

PauseList::Alignment PauseList::align_with(const PauseList& other) const {
    if (!is_wall() || !other.is_wall()) return align_by_length(other);
    Alignment best{Duration{}, matches_at(other, Duration{}).size()};
    const TimeAxis& theirs = other.part_.file->sink.time_axis();
    for (int step = 1; step <= 2 * 56; ++step) {  // zones differ from UTC by up to 14 hours
        const Duration shift = zone_step * (step % 2 == 0 ? step / 2 : -(step + 1) / 2);
        std::size_t expected = 0;
        for (std::size_t i = first_ending_after(theirs.first() - shift - report_delay);
             i < size() && pauses_[i].end + shift <= theirs.last() + report_delay; ++i)
            expected += pauses_[i].without_collection ? 0 : 1;
        if (expected <= best.matches) continue;
        const std::size_t matches = matches_at(other, shift).size();
        if (matches > best.matches && 2 * matches >= expected) best = {shift, matches};
    }
    return best;
}

/// A monitor reports collections that follow each other as one pause, and a safepoint may be much
/// longer than its collection.
void PauseList::drop_contained(Pause& own, PauseList& other, Duration shift,
                               const std::vector<bool>& matched) {
    const Duration end = own.end + shift;
    // A short report may be the sum of the collections of the last second.
    const Duration begin = end - std::max(own.length, milliseconds(1'100));
    Duration room = own.length + unseen_part;
    for (std::size_t k = other.first_ending_after(begin - report_delay); k < other.size(); ++k) {
        Pause& theirs = other.pauses_[k];
        if (theirs.end - theirs.length > end) return;
        if (theirs.dropped) continue;
        const Duration middle = theirs.end - theirs.length / 2;
        if (theirs.length >= own.length) {
            own.dropped = theirs.end + own.length / 2 >= end &&
                          theirs.end - theirs.length <= end - own.length / 2;
            if (own.dropped) return;
        } else if (!matched[k] && middle >= begin && middle <= end && theirs.length <= room) {
            theirs.dropped = true;
            room = room - theirs.length;
        }
    }
}

void PauseList::drop_repeats(PauseList& other, const Alignment& alignment) {
    std::vector<bool> own_matched(size());
    std::vector<bool> other_matched(other.size());
    const auto drop_shorter = [&](const std::vector<Match>& matches) {
        for (const auto [i, k] : matches) {
            if (own_matched[i] || other_matched[k]) continue;
            own_matched[i] = other_matched[k] = true;
            (pauses_[i].length > other.pauses_[k].length ? other.pauses_[k] : pauses_[i]).dropped =
                true;
        }
    };
    if (alignment.shift) drop_shorter(matches_at(other, *alignment.shift));
    if (!is_wall() || !other.is_wall()) {
        // After a restart, the uptimes have another relation to the wall times.
        drop_shorter(matches_by_length(other));
    } else if (alignment.shift) {
        // Summer time may begin or end within the logs.
        for (const int hours : {1, -1})
            if (alignment.matches > 0)
                drop_shorter(matches_at(other, *alignment.shift + seconds(3'600) * hours));
    }
    for (std::size_t i = 0; i < size() && alignment.shift; ++i)
        if (!own_matched[i] && !pauses_[i].dropped)
            drop_contained(pauses_[i], other, *alignment.shift, other_matched);
}

void PauseList::apply() const {
    std::vector<Point>& points = part_.found->points;
    std::vector<bool> dropped(points.size());
    for (const Pause& pause : pauses_) dropped[pause.point] = pause.dropped;
    std::vector<Point> kept;
    for (std::size_t i = 0; i < points.size(); ++i) {
        part_.file->sink.begin_line(points[i].line);
        if (dropped[i])
            part_.file->sink.skip(repeated_pauses);
        else
            kept.push_back(points[i]);
    }
    part_.found->count -= points.size() - kept.size();
    if (part_.found->count == 0) part_.found->timed = true;
    points = std::move(kept);
}

}  // namespace lockstep::logs
