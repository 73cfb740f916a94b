#pragma once

#include "extras/real/verify/search/case.hpp"
#include "extras/real/verify/search/frontier.hpp"
#include "harness/explore/explore_shard.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

namespace lockstep::real::verify {

/// The number of early runs reserved for infrastructure faults, such as outages and failovers.
/// These runs are taken from the budget of the top-priority queue, Lane::Likeliest.
inline constexpr std::size_t runs_of_infrastructure = 30;

/// Says which cases there are, and which come first.
///
/// The cases follow from the places of runs alone: each kind of fault at each place where
/// can_inject() allows it, each end of a wait, each order of the steps, and each listener. Hints
/// only give some of them a better priority before all are added. So a decoder that is wrong
/// changes the order of the search, and not the set of its cases.
class CaseList {
public:
    /// `first` is the first run. `most_faults` limits the faults of a case that is no random seed.
    CaseList(const Application& application, const Observed& first, std::size_t most_faults,
             Frontier& frontier);

    /// Adds the cases that the first run shows. The first part gets at most `room` of them,
    /// including runs_of_infrastructure.
    void add_first(std::size_t room, harness::SeedRange seeds);
    /// Adds the cases that this one has shown. It has passed as `episode`.
    void add_after(const Case& one, const Episode& episode, const Observed& run);
    /// `servers` is the number of their machines.
    Episode episode_of(const Case& one, std::size_t servers) const;
    /// The kinds of which a case was listed, as family_of() gives them.
    const std::set<FaultKind>& kinds() const { return kinds_; }

private:
    /// A run, as the origin of further cases.
    struct Source {
        From from;
        const Observed& run;
        std::vector<const Hint*> hints{};  ///< of each place; null if it has none
        std::vector<Duration> gaps{};      ///< from each place to the next one of its program
        /// `waits[i]` is how long the program waits for incoming data on the same connection after
        /// the send or receive `run.places[i]`.
        std::vector<Duration> waits{};
        std::vector<std::uint64_t> order_keys{};  ///< of its first 0, 1, 2 and so on steps

        Relevance relevance_at(std::size_t place) const {
            return hints[place] == nullptr ? Relevance::Other : hints[place]->relevance;
        }
    };
    using Kinds = std::initializer_list<FaultKind>;

    static Source source_of(Origin origin, const Observed& run);
    bool fits_peer(FaultKind kind, const Place& place) const;
    bool can_inject(FaultKind kind, const Place& place, bool is_serial) const;
    Duration length_of(FaultKind kind, const Source& source, std::size_t place) const;
    std::size_t add_faults(const Source& source, std::optional<std::size_t> place, Kinds kinds,
                           Priority priority, bool is_representative = false);
    bool add_fault(FaultAt what, std::uint64_t order_key, Priority priority);
    std::size_t add_with_variants(FaultAt what, const Place& place, std::uint64_t order_key,
                                  Priority priority);
    bool add_short_pause(const Source& source, std::optional<std::size_t> place, Priority priority);
    void add_all_faults(const Source& source, std::size_t place, Priority priority);

    std::vector<std::uint32_t> occurrences_in(const Observed& run) const;
    std::vector<bool> representatives_in(const Observed& run) const;
    void add_likeliest(const Source& source, std::size_t room);
    void add_representative(const Source& source, const Hint& hint, std::uint32_t rank);
    void add_fault_free();
    void add_after_turns(const Source& source, std::size_t leader);
    void add_early_ends(const Source& source, const Case& probe);
    void add_pause_before(const Source& source, const Case& late);
    void add_further_faults(const Source& source);

    // In infrastructure.cpp.
    void add_infrastructure(const Source& source);
    void add_in_turns(const Source& source, Kinds kinds, Duration until);
    void add_outages_at_connects(const Source& source);
    void add_blocking_reads(const Source& source);
    void add_during_wait(const Source& source, std::size_t place, Priority priority);
    void add_wrong_clocks(const From& from, std::uint32_t rank);
    void add_after_lead(const Source& source, std::size_t leader);
    void add_ends_at_attempts(const Source& source, const Case& outage);
    void add_other_losses(const Source& source, const Case& loss);

    // In interleavings.cpp.
    bool has_interleavings() const;
    void add_after_serial(const Source& source);
    void add_swaps(const Source& source);

    const Application& application_;
    const Observed& first_;
    const std::size_t most_faults_;
    Frontier& frontier_;
    std::set<std::uint64_t> calm_histories_;  ///< these three are those of the first run
    std::set<std::uint64_t> calm_shapes_;
    std::set<std::uint64_t> calm_signatures_;
    std::map<std::uint64_t, std::uint32_t> further_faults_;  ///< listed so far, by shape and kind
    std::set<FaultKind> kinds_;
};

/// A worker that does not wait for its lock meets an expired one only if it starts late. Returns
/// when it starts, so that it can finish before another one's wait of that length ends.
Duration late_start(Duration wait, const Observed& first);

/// Where a kill or a pause comes after the server has acted on the request.
inline std::optional<std::size_t> end_of(const Hint& hint) {
    return hint.last_receive ? hint.last_receive : hint.last_send;
}

/// No fault of a random seed lasts longer.
inline constexpr Duration longest_drawn_span = seconds(45);
/// In random_seeds.cpp. The faults come at the places of that run, or during its work.
Episode drawn_episode(const Application& application, std::size_t servers, const Observed& first,
                      std::uint64_t seed);
/// Returns Cut or ClockStep if the seed's first fault has that kind. Otherwise returns
/// std::nullopt.
std::optional<FaultKind> kind_of_seed(const Application& application, std::uint64_t seed);

}  // namespace lockstep::real::verify
