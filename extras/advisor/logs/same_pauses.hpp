#pragma once

#include "extras/advisor/logs/same_process.hpp"

#include <cstddef>
#include <optional>
#include <vector>

namespace lockstep::logs {

/// The pauses of one part, to compare them with those of another part.
class PauseList {
public:
    explicit PauseList(const Part& part);

    /// How the clocks of two parts relate.
    struct Alignment {
        /// From the axis of this part to the other's. std::nullopt: nothing shows it.
        std::optional<Duration> shift;
        std::size_t matches = 0;  ///< pauses that both parts report
    };
    /// A log of warnings usually has local times without a zone, and a collector's log may have
    /// only uptimes. So the pauses that both report must show how their clocks differ.
    Alignment align_with(const PauseList& other) const;
    /// Keeps only the longest report of each pause that both parts have.
    void drop_repeats(PauseList& other, const Alignment& alignment);
    /// Removes the dropped pauses from the part.
    void apply() const;

    std::size_t size() const { return pauses_.size(); }

private:
    struct Pause {
        Duration end;  ///< wall time, if the part has it
        Duration length;
        std::size_t point = 0;
        bool without_collection = false;
        bool dropped = false;
    };
    struct Match {
        std::size_t own;
        std::size_t other;
    };

    bool is_wall() const { return part_.file->sink.time_axis().is_wall(); }
    bool fits(const Pause& own, const PauseList& other, const Pause& theirs, bool same_time) const;
    std::size_t first_ending_after(Duration time) const;
    std::vector<Match> matches_at(const PauseList& other, Duration shift) const;
    std::vector<Match> matches_by_length(const PauseList& other) const;
    Alignment align_by_length(const PauseList& other) const;
    void drop_contained(Pause& own, PauseList& other, Duration shift,
                        const std::vector<bool>& matched);

    Part part_;
    std::vector<Pause> pauses_;  ///< ordered by their ends
};

}  // namespace lockstep::logs
