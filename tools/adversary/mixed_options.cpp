#include "tools/adversary/mixed_options.hpp"

#include <cstdint>

namespace lockstep::adversary {
namespace {

constexpr std::int64_t most_times = 3;

}  // namespace

// `pre_vote` must be the same on all servers. A server that asks for pre-votes starts its timer
// anew with each higher term, so a hopeless candidate that does not ask can keep it from leading.
void mix_options(server::Config& config, const Stage& stage, Prng random) {
    if (!mixed_options.in(stage.settings)) return;
    // Zero switches the option off.
    const auto times = [&random] { return random.between(std::int64_t{0}, most_times); };
    config.hold_max = config.hold_max * times();
    config.lock_delay = config.lock_delay * times();
    config.checkpoint_every = config.checkpoint_every.value_or(Duration()) * times();
    if (config.checkpoint_every == Duration()) config.checkpoint_every.reset();
    config.snapshot_every *= 1 + random.below(2);
    config.large_table += random.below(3);
    config.expiries_at_once += random.below(2);
    config.raft.max_snapshot_piece *= 1 + random.below(2);
    if (config.text_bytes != UINT64_MAX) config.text_bytes += random.below(16);

    // A design that relies on clocks takes its own timeout for that of the others. In any design,
    // the slowest heartbeat must fit into the shortest timeout.
    const std::int64_t eighths = random.between(std::int64_t{4}, std::int64_t{8});
    raft::Config& raft = config.raft;
    if (stage.relies_on_clocks() || raft.election_min * eighths / 8 < raft.heartbeat * 2) return;
    for (Duration* time : {&raft.election_min, &raft.election_max, &raft.heartbeat})
        *time = *time * eighths / 8;
}

Duration shortest_lock_delay(const scenario::Resolved& settings) {
    return mixed_options.in(settings) ? Duration() : settings.lock_delay;
}

Duration longest_lock_delay(const scenario::Resolved& settings) {
    return settings.lock_delay * (mixed_options.in(settings) ? most_times : 1);
}

}  // namespace lockstep::adversary
