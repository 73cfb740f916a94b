#pragma once

#include "core/base/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <tuple>
#include <vector>

namespace lockstep::real::verify {

enum class FaultKind : std::uint8_t {
    Pause,
    Kill,
    Late,
    LostReply,
    Cut,
    ClockStep,
    Restart,
    LostRequest,
    KillBefore,
    Deploy,
    Outage,
    Failover,
    ClockAhead,
    Forget,
    Replace,
    Vanish,
    SilentOutage,
    TotalOutage,  ///< this and the next one: of all nodes of that server
    SilentTotalOutage,
    ClockBehind,
    PlannedFailover,
    Overlap,
};

struct FaultTraits {
    std::string_view name;   ///< in --faults and reports
    std::string_view words;  ///< as in "This run needs the pause"
    /// Where it can strike. A kind with neither comes at a time.
    bool at_send = false;
    bool at_receive = false;
    bool needs_network = false;        ///< it cannot strike a call on a file
    std::string_view own_name = name;  ///< in repros, which tell two kinds of one name apart
};

/// In the order of FaultKind.
inline constexpr std::array<FaultTraits, 22> fault_table{{
    {"pause", "the pause", true, true},
    {"kill", "the kill", true, true},
    {"late", "the late request", true, false, true},
    {"lost-reply", "the lost reply", false, true, true},
    {"cut", "the cut"},
    {"clock-step", "the clock-step"},
    {"restart", "the restart", false, true, true},
    {"lost-request", "the lost request", true, false, true},
    {"kill-before", "the kill", true, false},
    {"deploy", "the deploy", true, true},
    {"outage", "the outage", true, false, true},
    {"failover", "the failover", true, false, true},
    {"clock-skew", "the wrong clock", false, false, false, "clock-ahead"},
    {"forget", "the restart without data", false, true, true},
    {"replace", "the replaced machine", true, true},
    {"vanish", "the vanished server", false, true, true},
    {"outage", "the outage", true, false, true, "silent-outage"},
    {"outage", "the outage", true, false, true, "total-outage"},
    {"outage", "the outage", true, false, true, "silent-total-outage"},
    {"clock-skew", "the wrong clock", false, false, false, "clock-behind"},
    {"failover", "the planned failover", true, false, true, "planned-failover"},
    // A server may always be slow with one request. So --faults does not know this kind.
    {"overlap", "two requests that overlap in the server", true, false, true},
}};
static_assert(fault_table.size() == static_cast<std::size_t>(FaultKind::Overlap) + 1);
/// The kinds that --faults knows are the first ones.
inline constexpr std::size_t optional_kinds = static_cast<std::size_t>(FaultKind::Vanish) + 1;

inline const FaultTraits& traits_of(FaultKind kind) {
    return fault_table.at(static_cast<std::size_t>(kind));
}
/// True for the kinds that let a lease expire, and that --longest-pause limits.
inline bool is_wait(FaultKind kind) {
    return kind == FaultKind::Pause || kind == FaultKind::Late;
}

inline bool is_silent(FaultKind kind) {
    return kind == FaultKind::SilentOutage || kind == FaultKind::SilentTotalOutage;
}
inline bool is_total(FaultKind kind) {
    return kind == FaultKind::TotalOutage || kind == FaultKind::SilentTotalOutage;
}
/// The first kind with the same name.
inline FaultKind family_of(FaultKind kind) {
    return is_silent(kind) || is_total(kind)    ? FaultKind::Outage
           : kind == FaultKind::ClockBehind     ? FaultKind::ClockAhead
           : kind == FaultKind::PlannedFailover ? FaultKind::Failover
                                                : kind;
}
inline bool is_outage(FaultKind kind) {
    return family_of(kind) == FaultKind::Outage;
}
inline bool is_skew(FaultKind kind) {
    return family_of(kind) == FaultKind::ClockAhead;
}
inline bool is_failover(FaultKind kind) {
    return family_of(kind) == FaultKind::Failover;
}
inline bool kills_program(FaultKind kind) {
    return kind == FaultKind::Kill || kind == FaultKind::KillBefore || kind == FaultKind::Replace;
}
inline bool kills_server(FaultKind kind) {
    return kind == FaultKind::Restart || kind == FaultKind::Failover || kind == FaultKind::Forget;
}
/// True if the fault hits a server itself, such as a restart, and so affects all its clients.
inline bool is_of_server(FaultKind kind) {
    return kills_server(kind) || is_failover(kind) || kind == FaultKind::Vanish;
}
/// True for faults of networks, servers, clocks and machines. They have a part of their own.
inline bool is_of_infrastructure(FaultKind kind) {
    return is_outage(kind) || is_skew(kind) || is_of_server(kind) || kind == FaultKind::Replace;
}
/// False for the kinds that a search has only if --faults names them.
inline bool is_usual(FaultKind kind) {
    return kind != FaultKind::Forget && kind != FaultKind::Replace && kind != FaultKind::Vanish;
}
/// True for the kinds that random seeds draw.
inline bool is_drawn(FaultKind kind) {
    return kind == FaultKind::Restart || !is_of_infrastructure(kind);
}
/// True for those that nothing but random seeds has.
inline bool is_only_drawn(FaultKind kind) {
    return kind == FaultKind::Cut || kind == FaultKind::ClockStep;
}

/// What the number of a fault counts, from 1 and through all starts of its program.
enum class Moment : std::uint8_t {
    Send,     ///< each time that the program sends bytes, or begins a call on a shared file
    Receive,  ///< each time that a server sends bytes to it, or that such a call has ended
    Request,  ///< this and the next one count decoded requests. Only repros of format 3 do so
    Reply,
    Start,    ///< the start of the run, for wrong clocks; RequestFault::number is unused
    Connect,  ///< the program opens a connection; only for outages
};

/// A fault that is triggered by one program's activity, for example by its third send.
struct RequestFault {
    FaultKind kind = FaultKind::Pause;
    std::size_t program = 0;
    Moment moment = Moment::Send;
    std::uint32_t number = 1;
    /// The length of the fault. For some kinds, it has a special meaning:
    /// - kill: the time until the restart
    /// - deploy: the time until SIGTERM
    /// - failover: the time from cutting the leader off to killing it
    /// - planned failover: the time until the old primary closes its connections
    /// - wrong clock: the clock's error
    Duration lasts{};
    bool strikes_all = false;  ///< if true, the outage hits every program
    /// The time from the trigger to the start of the fault; only for Outage and Vanish. With a
    /// delay, the fault can begin while the program is blocked in a read.
    Duration delay{};

    /// True if a send or a receive triggers the fault.
    bool has_place() const { return moment != Moment::Start && moment != Moment::Connect; }
    bool is_at_send() const { return moment == Moment::Send || moment == Moment::Request; }
    bool operator==(const RequestFault&) const = default;
};

/// True if the fault holds back the data that the program sends. A failover holds the data only
/// until the old leader is cut off or begins to hand over.
inline bool holds_send(const RequestFault& fault) {
    return fault.is_at_send() && (is_wait(fault.kind) || is_failover(fault.kind));
}

/// One send of one program, as Moment::Send counts them.
struct Turn {
    std::size_t program = 0;
    std::uint32_t send = 1;

    bool operator==(const Turn&) const = default;
};

/// What the search has decided for one run, besides its seed, its starts and its timed faults.
struct Choices {
    std::vector<RequestFault> faults{};
    /// Requests reach the servers one at a time: those of `order`, and then the oldest first.
    bool is_serial = false;
    std::vector<Turn> order{};
    Duration patience{};  ///< for so long, requests are held back to get that order
    /// Connections to a port at which several programs listen take turns among them.
    bool spreads = false;
    std::vector<std::uint8_t> routes{};  ///< the listeners that get the first such connections
    /// Workers with a late start come just when the servers work again after a fault.
    bool others_follow = false;
    /// Workers get so much more than --for while a fault has yet to strike.
    Duration overtime{};
    /// For control runs, which are never stored: the timed faults count from the end of the work.
    bool has_faults_after_work = false;
};

/// See lockstep::packed().
inline auto members_of(RequestFault& one) {
    auto& [kind, program, moment, number, lasts, strikes_all, delay] = one;
    return std::tie(kind, program, moment, number, lasts, strikes_all, delay);
}
inline auto members_of(Turn& one) {
    auto& [program, send] = one;
    return std::tie(program, send);
}
inline auto members_of(Choices& one) {
    auto& [faults, is_serial, order, patience, spreads, routes, others_follow, overtime,
           has_faults_after_work] = one;
    return std::tie(faults, is_serial, order, patience, spreads, routes, others_follow, overtime,
                    has_faults_after_work);
}

}  // namespace lockstep::real::verify
