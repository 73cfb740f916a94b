#pragma once

#include "core/base/prng.hpp"
#include "properties/audit/audit_violation.hpp"
#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/worlds.hpp"

#include <deque>
#include <exception>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::test::small_worlds {

enum class Mode : std::uint8_t { Search, Walk };

/// Searches or walks a world, and tells the story of a violation. A world has the types Bounds,
/// State and Step, and these functions:
///
///   starts()              the first states; a search takes them in order, and a walk the last
///   expand(state, steps)  lists the steps to search, or returns false if the state is known
///   draw(state, prng)     chooses the next step of a walk, or std::nullopt to end it
///   take(state, step)     changes the state, and throws if a promise is broken
///   describe([step])      the bounds or the step, in words
template <class World>
class Explorer {
public:
    static Result search(const typename World::Bounds& bounds, std::size_t max_states) {
        Result result;
        Explorer explorer(bounds, Mode::Search, result);
        explorer.report_violation_of([&] {
            for (const State& start : explorer.world_.starts()) explorer.visit(start, max_states);
            if constexpr (requires { explorer.world_.check_second_histories(); })
                explorer.world_.check_second_histories();
        });
        return result;
    }

    static Result walk(std::uint64_t first_seed, int walks, std::size_t max_steps,
                       auto draw_bounds) {
        Result result;
        for (int i = 0; i < walks && result.violated.empty(); ++i) {
            result.seed = first_seed + i;
            Prng prng(first_seed + i);
            Explorer explorer(draw_bounds(prng), Mode::Walk, result);
            explorer.report_violation_of([&] { explorer.walk_once(prng, max_steps); });
        }
        return result;
    }

private:
    using State = typename World::State;
    using Step = typename World::Step;
    /// A bug can make a path endless, for example if two processes answer each other's answers.
    static constexpr std::size_t max_depth = 2'000;

    Explorer(const typename World::Bounds& bounds, Mode mode, Result& result)
        : world_(bounds, mode, result.reached), result_(result) {}

    void visit(const State& state, std::size_t max_states) {
        if (frames_.size() == path_.size()) frames_.emplace_back();
        Frame& frame = frames_[path_.size()];
        frame.steps.clear();
        if (!world_.expand(state, frame.steps)) return;
        ++result_.states;
        SMALL_WORLD_DEMAND(
            "search-finishes", result_.states <= max_states && path_.size() < max_depth,
            "the search is unfinished at its limit of {} states or {} steps in a row. "
            "Look for something that grows without end, or lower the bounds",
            max_states, max_depth);
        for (const Step& step : frame.steps) {
            path_.push_back(step);
            frame.next = state;
            world_.take(frame.next, step);
            visit(frame.next, max_states);
            path_.pop_back();
        }
    }

    void walk_once(Prng& prng, std::size_t max_steps) {
        State state = world_.starts().back();
        while (path_.size() < max_steps) {
            const std::optional<Step> step = world_.draw(state, prng);
            if (!step) return;
            path_.push_back(*step);
            world_.take(state, *step);
            ++result_.states;
        }
    }

    void report_violation_of(const auto& exploration) {
        try {
            exploration();
        } catch (const std::exception& error) {
            const auto* objection = dynamic_cast<const audit::AuditViolation*>(&error);
            result_.violated = objection != nullptr ? objection->kind().name : "assertion";
            result_.story = world_.describe() + "\n";
            for (std::size_t i = 0; i < path_.size(); ++i)
                result_.story += fmt::format("{:4}. {}\n", i + 1, world_.describe(path_[i]));
            result_.story += fmt::format("violated {}: {}", result_.violated, error.what());
        }
    }

    /// All visits at one depth share a frame, so that they rarely allocate memory.
    struct Frame {
        std::vector<Step> steps;
        State next;
    };
    World world_;
    Result& result_;
    std::vector<Step> path_;
    std::deque<Frame> frames_;
};

inline int one_of(Prng& prng, std::initializer_list<int> values) {
    return values.begin()[prng.below(values.size())];
}

/// Draws a step, with a chance in proportion to its weight.
template <class Step>
std::optional<Step> draw_weighted(const std::vector<Step>& steps, Prng& prng, auto weight_of) {
    std::optional<Step> drawn;
    std::uint64_t total = 0;
    for (const Step& step : steps) {
        const std::uint64_t weight = weight_of(step);
        total += weight;
        if (weight > 0 && prng.below(total) < weight) drawn = step;
    }
    return drawn;
}

}  // namespace lockstep::test::small_worlds
