#pragma once

#include "tools/repro/shrink/candidates.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace lockstep::repro {

/// Offers candidates of one kind.
using Stage = void (*)(Candidates&);

/// Looks for the simplest scenario that fails. A derived class says how candidates are run, and
/// chooses the stages.
class Search {
public:
    virtual ~Search() = default;

protected:
    struct Trial {
        const Scenario* scenario;
        std::uint64_t seed;
    };

    virtual bool over() const = 0;
    /// Finds the first trial that fails for the same reason, makes it `current_` and `seed_`, and
    /// returns its position.
    virtual std::optional<std::size_t> take_first(const std::vector<Trial>& trials) = 0;

    /// Makes the scenario simpler until no simpler one fails for the same reason.
    void descend(std::span<const Stage> stages);
    /// Tries each candidate with the seeds from 1 to `seeds`. Returns true if one was taken.
    bool try_other_seeds(std::span<const Stage> stages, std::uint64_t seeds);
    /// For a scenario of the adversary, in place of both: lists its moves, and makes them fewer.
    void shrink_moves();

    Scenario current_;
    std::uint64_t seed_ = 0;
    Candidates::IsValid is_valid_;

private:
    class MoveList;

    std::vector<Candidate> offers_of(Stage stage) const;
};

}  // namespace lockstep::repro
