#include "extras/advisor/logs/same_process.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/same_pauses.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <cstdlib>
#include <numeric>
#include <tuple>

namespace lockstep::logs {
namespace {

/// Evidence that two parts describe the same process. The first part has warnings.
struct PartLink {
    std::size_t first;
    std::size_t second;
    PauseList::Alignment alignment;
    bool same_file;
};

class TrackBuilder {
public:
    explicit TrackBuilder(const std::vector<Part>& parts) : parts_(parts), track_(parts.size()) {
        std::iota(track_.begin(), track_.end(), std::size_t{0});
        for (const Part& part : parts) pauses_.emplace_back(part);
    }

    std::vector<Track> build() {
        const std::vector<PartLink> all = links();
        for (const PartLink& link : all) join(link);
        for (const PartLink& link : all) {
            if (track_[link.first] != track_[link.second]) continue;
            pauses_[link.first].drop_repeats(pauses_[link.second], link.alignment);
            add_notes(link);
        }
        for (const PauseList& list : pauses_) list.apply();
        std::vector<Track> tracks(parts_.size());
        for (std::size_t i = 0; i < parts_.size(); ++i) tracks[track_[i]].push_back(parts_[i]);
        std::erase_if(tracks, [](const Track& track) { return track.empty(); });
        return tracks;
    }

private:
    const TimeAxis& axis(std::size_t i) const { return parts_[i].file->sink.time_axis(); }
    bool warns(std::size_t i) const { return !is_collector_log(parts_[i].file->format); }

    /// How long both parts were observed together. Negative: the time between them.
    Duration common_time(std::size_t a, std::size_t b, Duration shift_of_a) const {
        return std::min(axis(a).last() + shift_of_a, axis(b).last()) -
               std::max(axis(a).first() + shift_of_a, axis(b).first());
    }

    std::optional<PartLink> link_of(std::size_t a, std::size_t b) const {
        const FileFound& first = *parts_[a].file;
        const FileFound& second = *parts_[b].file;
        const bool same_file = first.name == second.name;
        if (first.process != second.process &&
            (same_file || (!first.process.empty() && !second.process.empty())))
            return std::nullopt;
        const bool wall = axis(a).is_wall() && axis(b).is_wall();
        constexpr Duration widest_zone = seconds(std::int64_t{15} * 3'600);
        if (!same_file && (wall ? common_time(a, b, {}) < -widest_zone : warns(b)))
            return std::nullopt;
        const PartLink link{a, b, pauses_[a].align_with(pauses_[b]), same_file};
        if (same_file) return link;
        // Two logs of warnings are those of two replicas, unless they share their pauses.
        const std::size_t matches = link.alignment.matches;
        const bool related =
            warns(b) ? matches > 0 && 2 * matches > std::min(pauses_[a].size(), pauses_[b].size())
                     : matches > 0 || !wall || common_time(a, b, {}).ns > 0;
        return related ? std::optional(link) : std::nullopt;
    }

    /// The best evidence comes first.
    std::vector<PartLink> links() const {
        std::vector<PartLink> all;
        for (std::size_t a = 0; a < parts_.size(); ++a)
            for (std::size_t b = 0; b < parts_.size() && warns(a); ++b)
                if (const auto link = !warns(b) || b < a ? link_of(a, b) : std::nullopt)
                    all.push_back(*link);
        std::ranges::stable_sort(all, std::greater<>{}, [this](const PartLink& link) {
            return std::tuple(link.same_file, warns(link.second), link.alignment.matches);
        });
        return all;
    }

    /// True if the joined track would have two logs of the same kind for the same time.
    bool would_double(const PartLink& link, Duration move) const {
        for (std::size_t a = 0; a < parts_.size(); ++a)
            for (std::size_t b = 0; b < parts_.size() && track_[a] == track_[link.first]; ++b)
                if (track_[b] == track_[link.second] && warns(a) == warns(b) &&
                    common_time(a, b, parts_[a].offset + move - parts_[b].offset) > seconds(60))
                    return true;
        return false;
    }

    /// Without a common pause, a file with uptimes continues the other files of its rotated set.
    Duration guessed_shift(const PartLink& link) const {
        for (std::size_t i = 0; i < parts_.size(); ++i)
            if (track_[i] == track_[link.first] && !warns(i) && !axis(i).is_wall())
                return parts_[link.first].offset - parts_[i].offset;
        return axis(link.second).first() - axis(link.first).first();
    }

    void join(const PartLink& link) {
        const std::size_t from = track_[link.first];
        if (from == track_[link.second]) return;
        const Duration move = link.alignment.shift.value_or(guessed_shift(link)) +
                              parts_[link.second].offset - parts_[link.first].offset;
        if (!link.same_file && !warns(link.second) && would_double(link, move)) return;
        for (std::size_t i = 0; i < parts_.size(); ++i) {
            if (track_[i] != from) continue;
            track_[i] = track_[link.second];
            parts_[i].offset += move;
        }
    }

    void add_notes(const PartLink& link) const {
        Sink& sink = parts_[link.first].file->sink;
        const Duration shift = link.alignment.shift.value_or(Duration{});
        const std::string& other = parts_[link.second].file->name;
        if (!link.same_file) sink.note(fmt::format("counts as the same process as {}", other));
        if (axis(link.first).is_wall() && axis(link.second).is_wall() && shift.ns != 0)
            sink.note(fmt::format("the same pauses have times {} apart, so the zones differ",
                                  text::long_span_text({std::abs(shift.ns)})));
        const Duration threshold = parts_[link.first].found->none_below;
        if (!warns(link.second) && threshold.ns > 0)
            sink.note(fmt::format("the warnings add only pauses above {} to the collector's log",
                                  text::span_text(threshold)));
    }

    std::vector<Part> parts_;
    std::vector<std::size_t> track_;  ///< by part
    std::vector<PauseList> pauses_;   ///< by part
};

}  // namespace

bool is_collector_log(std::string_view format) {
    return format == jdk_unified_format.note.name || format == jdk8_format.note.name ||
           format == openj9_format.note.name;
}

bool may_repeat_pauses(std::string_view format) {
    return format == pause_monitor_format.note.name || format == cassandra_format.note.name ||
           format == elasticsearch_format.note.name || format == pattern_format.note.name;
}

std::vector<Track> merge_reports(const std::vector<Part>& parts) {
    return TrackBuilder(parts).build();
}

}  // namespace lockstep::logs
