#include "extras/advisor/model/occurrences.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"
#include "support/text/lists.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <iterator>
#include <utility>

namespace lockstep::advisor {
namespace {

/// Returns -ln(luck / 2^64) x mean. Uses only integers, and computes the logarithm to base 2 by
/// repeated squaring.
Duration exponential(Duration mean, std::uint64_t luck) {
    luck |= 1;
    const int zeros = std::countl_zero(luck);
    std::uint64_t mantissa = (luck << zeros) >> 32;  // in [2^31, 2^32), where 2^31 means 1.0
    std::uint64_t fraction = 0;
    for (int bit = 0; bit < 24; ++bit) {
        mantissa = (mantissa * mantissa) >> 31;
        const std::uint64_t digit = mantissa >> 32;  // 0 or 1; a branch would be mispredicted
        mantissa >>= digit;
        fraction = (fraction << 1) | digit;
    }
    const auto minus_log2 = ((static_cast<std::uint64_t>(zeros) + 1) << 24) - fraction;
    constexpr std::uint64_t ln2 = 11'629'080;  // in units of 2^-24
    const auto product =
        static_cast<unsigned __int128>(minus_log2) * ln2 * static_cast<std::uint64_t>(mean.ns);
    return {static_cast<std::int64_t>(product >> 48)};
}

/// Returns a length that is uniformly distributed in [low, high].
Duration within(Duration low, Duration high, std::uint64_t luck) {
    const auto choices = static_cast<std::uint64_t>((high - low).ns) + 1;
    const auto chosen = (static_cast<unsigned __int128>(luck) * choices) >> 64;
    return low + Duration{static_cast<std::int64_t>(chosen)};
}

std::size_t choose(std::size_t n, std::uint64_t luck) {
    return static_cast<std::size_t>((static_cast<unsigned __int128>(luck) * n) >> 64);
}

std::vector<std::uint64_t> counts_below(const logs::Series& series) {
    std::vector<std::uint64_t> below;
    std::uint64_t sum = 0;
    for (const logs::Bucket& bucket : series.buckets) {
        below.push_back(sum);
        sum += bucket.count;
    }
    below.push_back(sum);
    return below;
}

/// Draws an event from a series without times, or from assumed lengths.
Occurrence draw(const Source& source, const std::vector<std::uint64_t>& below, std::uint64_t which,
                std::uint64_t where) {
    const logs::Series& series = source.series;
    if (!series.points.empty()) {
        const std::size_t i = choose(series.points.size(), which);
        return {{}, series.points[i].length, static_cast<std::uint32_t>(i)};
    }
    if (series.buckets.empty()) return {{}, within(source.shortest, source.longest, where), 0};
    const std::uint64_t nth = choose(below.back(), which);
    const auto after = std::upper_bound(below.begin(), below.end(), nth);
    const auto i = static_cast<std::size_t>(std::distance(below.begin(), after)) - 1;
    const logs::Bucket& bucket = series.buckets[i];
    // A bucket without an upper end: nobody knows how long its lengths are.
    const Duration length =
        bucket.up_to == Duration::max() ? bucket.above : within(bucket.above, bucket.up_to, where);
    return {{}, length, static_cast<std::uint32_t>(i)};
}

bool replayed(const Source& source) {
    return source.series.timed && !source.series.points.empty();
}

}  // namespace

std::uint32_t first_added_index(const Source& source) {
    return static_cast<std::uint32_t>(
        std::max({source.series.points.size(), source.series.buckets.size(), std::size_t{1}}));
}

Occurrences::Occurrences(const Source& source, std::uint64_t seed, Duration least)
    : source_(source), prng_(seed), seed_(seed), below_(counts_below(source.series)) {
    for (const Source& part : source.added)
        added_.emplace_back(part, hash_words(seed, hash_name("added") + added_.size()), least);
    const logs::Series& series = source.series;
    if (replayed(source)) {
        Duration sum{};
        for (std::size_t i = 0; i < series.points.size(); ++i) {
            left_out_sum_.push_back(sum);
            if (series.points[i].length >= least)
                kept_.push_back(static_cast<std::uint32_t>(i));
            else
                sum += series.points[i].length;
        }
        left_out_sum_.push_back(sum);
        begin_round();
        return;
    }
    const std::uint64_t count = series.points.empty() ? below_.back() : series.points.size();
    if (count > 0)
        mean_gap_ = series.observed / static_cast<std::int64_t>(count);
    else if (is_summed_up(source, least))
        left_out_share_ = source.per_day *
                          static_cast<double>((source.shortest + source.longest).ns) / 2 / 86'400e9;
    else if (source.per_day > 0)
        mean_gap_ = Duration{std::llround(86'400e9 / source.per_day)};
}

Duration Occurrences::phase_of(std::int64_t round) const {
    const std::uint64_t luck = hash_words(seed_, static_cast<std::uint64_t>(round));
    return within(Duration{}, source_.series.observed - Duration{1}, luck);
}

std::vector<Duration> Occurrences::phases(std::size_t rounds) const {
    std::vector<Duration> all;
    if (!replayed(source_)) return all;
    for (std::size_t i = 0; i < rounds; ++i) all.push_back(phase_of(static_cast<std::int64_t>(i)));
    return all;
}

void Occurrences::begin_round() {
    phase_ = phase_of(round_);
    const auto at = [this](std::uint32_t i) { return source_.series.points[i].at; };
    const auto from = std::ranges::lower_bound(kept_, phase_, std::less<>(), at);
    first_ = static_cast<std::size_t>(from - kept_.begin());
    given_ = 0;
}

Occurrence Occurrences::next() {
    if (added_.empty()) return next_own();
    const auto next_of = [this](std::size_t part) {
        if (part == 0) return next_own();
        Occurrence one = added_[part - 1].next();
        one.index = first_added_index(source_) + static_cast<std::uint32_t>(part - 1);
        return one;
    };
    while (coming_.size() <= added_.size()) coming_.push_back(next_of(coming_.size()));
    const auto first = std::ranges::min_element(coming_, {}, &Occurrence::at);
    return std::exchange(*first, next_of(static_cast<std::size_t>(first - coming_.begin())));
}

Occurrence Occurrences::next_own() {
    if (!replayed(source_)) return drawn();
    if (kept_.empty()) return {sim::SimTime::never(), Duration{}, 0};
    if (given_ == kept_.size()) {
        ++round_;
        begin_round();
    }
    const std::size_t place = first_ + given_++;
    const bool over_the_end = place >= kept_.size();
    const std::uint32_t i = kept_[over_the_end ? place - kept_.size() : place];
    const logs::Point& point = source_.series.points[i];
    const Duration observed = source_.series.observed;
    const Duration after = point.at - phase_ + (over_the_end ? observed : Duration{});
    return {sim::SimTime{} + observed * round_ + after, point.length, i};
}

Duration Occurrences::left_out_before(Duration place) const {
    const std::vector<logs::Point>& points = source_.series.points;
    const auto at = std::ranges::lower_bound(points, place, std::less<>(), &logs::Point::at);
    return left_out_sum_[static_cast<std::size_t>(at - points.begin())];
}

Duration Occurrences::left_out(sim::SimTime from, sim::SimTime to) const {
    Duration sum{std::llround(left_out_share_ * static_cast<double>((to - from).ns))};
    for (const Occurrences& part : added_) sum += part.left_out(from, to);
    if (!replayed(source_) || left_out_sum_.back().ns == 0) return sum;
    const std::int64_t observed = source_.series.observed.ns;
    while (from < to) {
        const std::int64_t round = from.ns / observed;
        const Duration phase = phase_of(round);
        const std::int64_t place = (from.ns % observed + phase.ns) % observed;
        // Up to the end of the round, the end of the observation, or `to`, whichever comes first.
        const std::int64_t piece =
            std::min({observed - from.ns % observed, observed - place, to.ns - from.ns});
        sum += left_out_before({place + piece}) - left_out_before({place});
        from = from + Duration{piece};
    }
    return sum;
}

Occurrence Occurrences::drawn() {
    if (mean_gap_.ns <= 0) return {sim::SimTime::never(), Duration{}, 0};
    const std::uint64_t when = prng_.next();
    const std::uint64_t which = prng_.next();
    const std::uint64_t where = prng_.next();
    at_ = at_ + exponential(mean_gap_, when);
    Occurrence made = draw(source_, below_, which, where);
    made.at = at_;
    return made;
}

Duration longest_of(const Source& source) {
    Duration longest = source.from_series() ? Duration{} : source.longest;
    for (const logs::Point& point : source.series.points) longest = std::max(longest, point.length);
    for (const logs::Bucket& bucket : source.series.buckets)
        if (bucket.count > 0)
            longest =
                std::max(longest, bucket.up_to == Duration::max() ? bucket.above : bucket.up_to);
    return longest;
}

Duration seldom_exceeded(const Source& source) {
    constexpr std::uint64_t one_in = 1'000;
    const logs::Series& series = source.series;
    if (!series.points.empty()) {
        std::vector<Duration> lengths = mapped(series.points, &logs::Point::length);
        const auto nth = lengths.end() - 1 - static_cast<std::ptrdiff_t>(lengths.size() / one_in);
        std::ranges::nth_element(lengths, nth);
        return *nth;
    }
    std::uint64_t all = 0;
    for (const logs::Bucket& bucket : series.buckets) all += bucket.count;
    std::uint64_t longer = all;
    for (const logs::Bucket& bucket : series.buckets) {
        longer -= bucket.count;
        if (longer <= all / one_in) return std::min(bucket.up_to, longest_of(source));
    }
    return source.longest;
}

Lengths::Lengths(const Source& source, std::uint64_t seed, const char* purpose)
    : source_(source),
      seed_(hash_words(seed, hash_name(purpose))),
      below_(counts_below(source.series)) {}

Duration Lengths::at(sim::SimTime t) const {
    const logs::Series& series = source_.series;
    if (replayed(source_) && series.observed.ns > 0) {
        const std::int64_t round = t.ns / series.observed.ns;
        const auto luck = hash_words(seed_, static_cast<std::uint64_t>(round));
        const Duration phase = within(Duration{}, series.observed - Duration{1}, luck);
        const Duration place{(t.ns % series.observed.ns + phase.ns) % series.observed.ns};
        const std::vector<logs::Point>& points = series.points;
        if (last_ + 1 == points.size() || place < points[last_].at ||
            place >= points[last_ + 1].at) {
            const auto after =
                std::ranges::upper_bound(points, place, std::less<>(), &logs::Point::at);
            last_ = static_cast<std::size_t>((after == points.begin() ? points.end() : after) -
                                             points.begin()) -
                    1;
        }
        return points[last_].length;
    }
    const auto which = hash_words(seed_, static_cast<std::uint64_t>(t.ns / slot.ns));
    return draw(source_, below_, which, spread(which)).length;
}

}  // namespace lockstep::advisor
