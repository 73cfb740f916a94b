#include "extras/real/live/explore/agenda.hpp"

#include <algorithm>

namespace lockstep::real::live {

Agenda::Agenda(const Setup& setup, std::uint64_t seed, std::size_t client)
    : lease_(setup.lease),
      longest_(std::max(setup.patience / 2, setup.lease * 3 / 2)),
      random_(hash_words(seed, std::uint64_t{0xa6e0da}, std::uint64_t{client})),
      // All clients of a seed share this: some runs have many hand-overs, and some long holds.
      long_share_(1 + 3 * Prng(seed).below(3)) {
    const bool reads = random_.below(3) > 0;
    role_.is_reader = setup.has_readers && client != 0 && reads;
    role_.first_command = seed % (setup.more_commands.size() + 1);
    const Duration longest_wait = part_of_lease(25, 150);
    if (random_.below(3) == 0) role_.longest_wait = longest_wait;
    if (client != 0) return;
    // The timeline counts from the first call. So it has the same times as the story.
    errand_after({});
    errand_.from = {};
}

Duration Agenda::part_of_lease(std::int64_t least_percent, std::int64_t most_percent) {
    return random_.between(lease_ * least_percent / 100, lease_ * most_percent / 100);
}

const Errand& Agenda::errand_after(Duration time) {
    while (errand_.to <= time) {
        // Some rests outlast a lease, so that what the client has left behind expires.
        const bool rests_long = random_.below(4) == 0;
        errand_.from = errand_.to + (rests_long ? part_of_lease(100, 250) : part_of_lease(0, 40));
        const bool is_long = random_.below(10) < long_share_;
        errand_.to = errand_.from +
                     std::min(longest_, is_long ? part_of_lease(100, 350) : part_of_lease(5, 70));
        errand_.gives_up = random_.below(3) == 0;
        errand_.overtime = part_of_lease(1, 40);
        errand_.releases_late = random_.below(2) == 0;
        errand_.releases_blindly = random_.below(2) == 0;
        errand_.outlasts_others = random_.below(3) > 0;
    }
    return errand_;
}

}  // namespace lockstep::real::live
