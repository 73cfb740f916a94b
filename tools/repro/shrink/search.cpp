#include "tools/repro/shrink/search.hpp"

namespace lockstep::repro {

std::vector<Candidate> Search::offers_of(Stage stage) const {
    Candidates candidates(current_, is_valid_);
    stage(candidates);
    return candidates.take();
}

void Search::descend(std::span<const Stage> stages) {
    for (bool any = true; any && !over();) {
        any = false;
        for (const Stage stage : stages) {
            // Continue after the candidate that was taken. Those before it were refused, and would
            // most likely be refused again. The next pass tries them once more.
            for (std::size_t next = 0; !over();) {
                const auto list = offers_of(stage);
                std::vector<Trial> trials;
                for (std::size_t i = next; i < list.size(); ++i)
                    trials.push_back({&list[i].scenario, seed_});
                const auto taken = take_first(trials);
                if (!taken) break;
                next += *taken;
                any = true;
            }
        }
    }
}

bool Search::try_other_seeds(std::span<const Stage> stages, std::uint64_t seeds) {
    for (const Stage stage : stages) {
        const auto list = offers_of(stage);
        std::vector<Trial> trials;
        for (const Candidate& candidate : list)
            for (std::uint64_t seed = 1; seed <= seeds; ++seed)
                if (seed != seed_) trials.push_back({&candidate.scenario, seed});
        if (take_first(trials)) return true;
    }
    return false;
}

}  // namespace lockstep::repro
