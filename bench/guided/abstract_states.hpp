#pragma once

#include "core/base/hash.hpp"
#include "scenarios/world/recorder.hpp"

#include <algorithm>
#include <type_traits>
#include <unordered_set>
#include <vector>

namespace lockstep::guided {

/// The first time that a run was in an abstract state.
struct Visit {
    std::uint64_t state = 0;
    Duration at;
    sim::ProcessId process;
};

template <class T, class... Others>
concept OneOf = (std::is_same_v<T, Others> || ...);

/// Derives abstract states from events alone, so any service has them. A state consists of an event
/// without its numbers, and either the previous event of its process or the situation: roles, the
/// log and stopped processes. It contains no names, times or indexes.
class AbstractStates final : public world::Observer {
public:
    const std::vector<Visit>& visits() const { return visits_; }

    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        std::visit([&](const auto& e) { on(stamp, event.index(), e); }, event);
    }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        std::visit([&](const auto& e) { on(stamp, events::event_kinds + event.index(), e); },
                   event);
    }

private:
    struct Process {
        std::uint64_t previous = 0;
        LogIndex last;
        Term last_term;
        bool leads = false;
        bool down = false;
    };

    template <class E>
    void on(const world::Stamp& stamp, std::uint64_t label, const E& event) {
        using namespace events;
        if constexpr (OneOf<E, Applied, PointReached, MayActAsked, WouldRecover, WouldRemember,
                            sim::FaultStarted, sim::FaultEnded, sim::FaultMissed, sim::LinkTroubled,
                            sim::LinkHiccup, sim::LinkWasReset>)
            return;
        if constexpr (OneOf<E, sim::Stopping>) stopping_ = true;
        if (stopping_) return;
        if (processes_.size() <= stamp.process.value) processes_.resize(stamp.process.value + 1);
        Process& process = processes_[stamp.process.value];
        event.visit([&]<class Field>(const char*, const Field& field) {
            if constexpr (std::is_enum_v<Field> || std::is_same_v<Field, bool>)
                label = label * 131 + static_cast<std::uint64_t>(field);
        });
        reach(stamp, label << 32 | process.previous << 1);
        reach(stamp, label << 32 | situation(process) << 1 | 1);
        if constexpr (!OneOf<E, Appended, LogDurable, CommitAdvanced>) process.previous = label;
        follow(process, event);
    }

    template <class E>
    void follow(Process& process, const E& event) {
        using namespace events;
        if constexpr (OneOf<E, BecameLeader>) term_ = std::max(term_, event.term);
        if constexpr (OneOf<E, BecameLeader, SteppedDown, sim::ProcessStopped>)
            set(process.leads, OneOf<E, BecameLeader>, leaders_);
        if constexpr (OneOf<E, sim::ProcessStarted, sim::ProcessStopped>)
            set(process.down, OneOf<E, sim::ProcessStopped>, down_);
        if constexpr (OneOf<E, CommitAdvanced>) committed_ = std::max(committed_, event.index);
        if constexpr (OneOf<E, Recovered>) process.last = event.last_index;
        if constexpr (OneOf<E, Appended>) {
            process.last = event.index;
            process.last_term = event.term;
        }
    }

    static void set(bool& flag, bool value, int& count) {
        count += static_cast<int>(value) - static_cast<int>(flag);
        flag = value;
    }

    std::uint64_t situation(const Process& process) const {
        std::uint64_t bits = static_cast<std::uint64_t>(std::min(leaders_, 2));
        for (const bool bit :
             {process.leads, down_ > 0, process.last < committed_, committed_ < process.last,
              process.last_term < term_, process.last_term.value + 1 < term_.value})
            bits = bits << 1 | static_cast<std::uint64_t>(bit);
        return bits;
    }

    void reach(const world::Stamp& stamp, std::uint64_t state) {
        std::uint64_t& recent = recent_[state * 0x9e3779b97f4a7c15 >> 52];
        if (recent == state) return;
        recent = state;
        if (seen_.insert(state).second)
            visits_.push_back({state, stamp.at - sim::SimTime{}, stamp.process});
    }

    std::vector<Process> processes_;
    Term term_;
    LogIndex committed_;
    int leaders_ = 0;
    int down_ = 0;
    bool stopping_ = false;
    /// A cache before `seen_`, because nearly all events repeat a state.
    std::vector<std::uint64_t> recent_ = std::vector<std::uint64_t>(4'096);
    std::unordered_set<std::uint64_t> seen_;
    std::vector<Visit> visits_;
};

}  // namespace lockstep::guided
