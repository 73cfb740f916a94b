#pragma once

#include "extras/real/verify/model/coverage.hpp"
#include "extras/real/verify/model/episode.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

namespace lockstep::real::verify {

/// A run that has passed. Most cases repeat one, and change one thing in it.
struct Origin {
    Episode episode;
    std::uint64_t key = 0;    ///< a hash of all that it has chosen, apart from its order
    std::size_t faults = 0;   ///< as --max-faults counts them
    std::uint32_t swaps = 0;  ///< how often its order departs from "the oldest first"
    std::vector<Turn> steps{};
    std::vector<Route> routes{};
    Duration overtime{};  ///< after --for, in which it has recovered. Further faults fall into it
};
using From = std::shared_ptr<const Origin>;

/// A run without a fault that comes from no other one.
struct Calm {
    enum class Kind : std::uint8_t {
        InTurn,    ///< the workers start one after the other
        Shuffled,  ///< latencies keep changing
        OneCopy,   ///< one copy of the service gets all connections
        Ahead,     ///< as InTurn, for the faults of the infrastructure that later workers meet
        Serial,    ///< the root of all chosen interleavings
    };
    Kind kind = Kind::Serial;
    std::size_t number = 0;  ///< the first worker, or the seed
};

/// Its origin, with one more fault.
struct FaultAt {
    From from;
    RequestFault fault;
    std::uint32_t turn = 0;      ///< in a serial run: so many steps stay as they were
    const Hint* hint = nullptr;  ///< of its place, if that is one of the first run
    bool is_representative = false;
};

/// Its origin, whose long pause, delay or outage ends just as another request is sent.
struct EarlyEnd {
    From from;
    Duration lasts;
    std::optional<RequestFault> head_start;  ///< holds that request back for a moment
};

/// Its origin up to some step, and then another send.
struct Swap {
    From from;
    std::uint32_t turn = 0;
    Turn next;
    Duration wait;  ///< from the oldest send that it overtakes to that one
    /// The other workers have done nothing yet. They start later, so that no request has to wait.
    bool starts_others_late = false;
};

/// Its origin up to some connection, which another listener gets.
struct OtherRoute {
    From from;
    std::size_t connection = 0;
    std::uint8_t listener = 0;
};

struct RandomSeed {
    std::uint64_t seed = 0;
    /// Cut or ClockStep if the seed's first fault has that kind, and otherwise empty. Only random
    /// runs inject these two kinds, so the search uses this field to find a run for each.
    std::optional<FaultKind> kind{};
};

/// The queues of the search. The first six are those of Part.
enum class Lane : std::uint8_t {
    Likeliest,
    Infrastructure,
    Groups,
    LookAlikes,
    FurtherFaults,
    Interleavings,
    FaultsInInterleavings,
};
inline Part part_of(Lane lane) {
    return lane == Lane::FaultsInInterleavings ? Part::Interleavings : static_cast<Part>(lane);
}

/// Where a case stands in the search. The lowest rank of a lane comes first.
struct Priority {
    Lane lane = Lane::LookAlikes;
    std::uint32_t rank = 0;
};

/// One run that the search may try.
struct Case {
    std::variant<Calm, FaultAt, EarlyEnd, Swap, OtherRoute, RandomSeed> what;
    Priority priority;
    std::uint64_t key = 0;                    ///< the same for cases that give the same run
    Duration longest_wait = Duration::max();  ///< lowered if a control run fails after its waits
    std::uint64_t ticket = 0;                 ///< orders the cases of one rank
};

}  // namespace lockstep::real::verify
