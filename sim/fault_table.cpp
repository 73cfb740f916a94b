// One row for each kind of fault: its name, its meaning, its fields and its traits.
#include "sim/fault.hpp"
#include "sim/fault_traits.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace lockstep::sim {
namespace table {
namespace {

using enum FaultKind;
using Effect = FaultEffect;
using Amount = FaultAmount;
using Breaks = SwarmShare::Breaks;

constexpr bool decisive = true;
constexpr bool mild = false;
constexpr std::optional<FaultKind> mildest;

constexpr std::uint32_t half = 500'000;
constexpr std::uint32_t quarter = 250'000;
constexpr std::uint32_t eighth = 125'000;
constexpr std::uint64_t unlimited = UINT64_MAX;
constexpr SwarmShare usual{half, unlimited, Breaks::Nothing};

struct Row {
    FaultKind kind;
    std::string_view name;
    std::string_view meaning;
    FaultFields fields;
    FaultTraits traits;
};

/// Unlike braces, a call cannot omit a trait.
constexpr Row row(FaultKind kind, std::string_view name, std::string_view meaning,
                  FaultFields fields, Effect effect, Hinders hinders, bool is_decisive,
                  Awaits awaits, Amount amount, std::optional<FaultKind> milder, SwarmShare swarm) {
    return {
        kind, name, meaning, fields, {effect, hinders, is_decisive, awaits, amount, milder, swarm}};
}

constexpr std::array rows{
    row(Pause, "pause", "the whole process stops, and continues at the end", {.clock = true},
        Effect::Pause, Hinders::Always, decisive, Awaits::Nothing, Amount::None, mildest, usual),
    row(StallFiber, "stall-fiber", "one part of the process stops, and the rest continues",
        {.strand = true}, Effect::Pause, Hinders::Always, decisive, Awaits::Nothing, Amount::None,
        mildest, usual),
    row(Cut, "cut", "the links to the peers are cut: messages do not get through", {.peers = true},
        Effect::Cut, Hinders::Always, decisive, Awaits::Nothing, Amount::None, mildest, usual),
    row(Loss, "loss", "more messages to and from the peers are lost",
        {.peers = true, .ppm = true, .message_optional = true}, Effect::Loss, Hinders::ByChance,
        mild, Awaits::Nothing, Amount::None, mildest, usual),
    row(Delay, "delay", "messages to and from the peers take longer",
        {.peers = true, .amount = true, .message_optional = true}, Effect::Delay, Hinders::ByAmount,
        mild, Awaits::Nothing, Amount::Extra, mildest, usual),
    row(Duplicate, "duplicate", "more messages arrive twice",
        {.peers = true, .ppm = true, .message_optional = true}, Effect::Disorder, Hinders::Never,
        mild, Awaits::Nothing, Amount::None, mildest, usual),
    row(Reorder, "reorder", "more messages are overtaken by later ones",
        {.peers = true, .ppm = true, .message_optional = true}, Effect::Disorder, Hinders::Never,
        mild, Awaits::Nothing, Amount::None, mildest, usual),
    row(ClockDrift, "clock-drift", "the monotonic clock and the wall clock run fast or slow",
        {.ppm = true}, Effect::ClockRate, Hinders::Never, decisive, Awaits::Nothing, Amount::None,
        mildest, usual),
    row(ClockStep, "clock-step", "the wall clock jumps, and jumps back at the end",
        {.amount = true}, Effect::WallClock, Hinders::Never, mild, Awaits::Nothing, Amount::Step,
        mildest, usual),
    row(ClockFreeze, "clock-freeze", "the monotonic clock stops, although the process runs", {},
        Effect::ClockRate, Hinders::Always, decisive, Awaits::Nothing, Amount::None, mildest,
        {eighth, unlimited, Breaks::Clocks}),
    row(CrashKill, "crash-kill",
        "the process is killed and restarts at the end; written data survives", {}, Effect::Crash,
        Hinders::Always, decisive, Awaits::Nothing, Amount::None, Pause, usual),
    row(CrashPower, "crash-power",
        "the process loses power and restarts at the end; unsynced data may be lost", {},
        Effect::Crash, Hinders::Always, decisive, Awaits::Nothing, Amount::None, CrashKill, usual),
    row(DiskStall, "disk-stall", "syncs do not complete", {}, Effect::SlowDisk, Hinders::Always,
        decisive, Awaits::Nothing, Amount::None, mildest, usual),
    row(DropMessage, "drop-message", "the next message of one kind is lost",
        {.peers = true, .message = true, .lasts = false}, Effect::Mishap, Hinders::Never, decisive,
        Awaits::Message, Amount::None, mildest, usual),
    row(BlackHole, "black-hole", "messages to and from the peers vanish; neither end learns of it",
        {.peers = true}, Effect::Cut, Hinders::Always, decisive, Awaits::Nothing, Amount::None, Cut,
        usual),
    row(Reset, "reset", "the connections with the peers are reset; both ends learn of it",
        {.peers = true, .lasts = false}, Effect::Mishap, Hinders::Always, mild, Awaits::Nothing,
        Amount::None, mildest, usual),
    row(Swizzle, "swizzle", "the members of a group are cut off one by one, and return one by one",
        {.group = true}, Effect::Cut, Hinders::Always, decisive, Awaits::Nothing, Amount::None, Cut,
        {quarter, 3, Breaks::Nothing}),
    row(ClockStrobe, "clock-strobe", "the wall clock jumps back and forth, once every period",
        {.amount = true, .period = true}, Effect::WallClock, Hinders::Never, mild, Awaits::Nothing,
        Amount::Step, mildest, usual),
    row(DiskSlow, "disk-slow", "each sync takes longer", {.amount = true}, Effect::SlowDisk,
        Hinders::ByAmount, mild, Awaits::Nothing, Amount::Extra, mildest, usual),
    row(DiskError, "disk-error", "syncs fail; unsynced data may be lost", {}, Effect::BadDisk,
        Hinders::Always, decisive, Awaits::Nothing, Amount::None, mildest,
        {quarter, 3, Breaks::Nothing}),
    row(DiskFull, "disk-full", "the disk is full: the process cannot append to files", {},
        Effect::BadDisk, Hinders::Always, decisive, Awaits::Nothing, Amount::None, mildest,
        {quarter, 3, Breaks::Nothing}),
    row(DiskRot, "disk-rot", "one byte of synced data changes", {.lasts = false}, Effect::BadDisk,
        Hinders::Always, decisive, Awaits::Nothing, Amount::None, mildest,
        {quarter, 2, Breaks::Disks}),
    row(DiskLies, "disk-lies", "syncs report success, but do nothing", {}, Effect::BadDisk,
        Hinders::ForGood, decisive, Awaits::Nothing, Amount::None, mildest,
        {quarter, 3, Breaks::Disks}),
    row(CrashAtSync, "crash-at-sync",
        "the process loses power during its count-th sync, and restarts at the end",
        {.count = true}, Effect::Crash, Hinders::Always, decisive, Awaits::Sync, Amount::None,
        CrashPower, usual),
    row(CrashLoop, "crash-loop",
        "the process is killed every period, and is down for a while each time",
        {.amount = true, .period = true}, Effect::Crash, Hinders::Always, decisive, Awaits::Nothing,
        Amount::Down, CrashKill, {half, 3, Breaks::Nothing}),
    row(RestartAll, "restart-all",
        "all members of a group lose power at once, and restart at the end", {.group = true},
        Effect::Crash, Hinders::Always, decisive, Awaits::Nothing, Amount::None, CrashPower,
        {quarter, 3, Breaks::Nothing}),
    row(ZoneLoss, "zone-loss", "all servers of a zone lose power at once, and restart at the end",
        {.group = true}, Effect::Crash, Hinders::Always, decisive, Awaits::Nothing, Amount::None,
        CrashPower, {half, 4, Breaks::Nothing}),
    row(DeadConnection, "dead-connection",
        "the open connections with the peers die silently and for good; new ones work",
        {.peers = true, .lasts = false}, Effect::Mishap, Hinders::Always, decisive, Awaits::Nothing,
        Amount::None, Reset, {half, 3, Breaks::Nothing}),
    row(DamageFrame, "damage-frame",
        "one bit changes in the next frame between servers of lockstepd",
        {.peers = true, .lasts = false}, Effect::Mishap, Hinders::Always, decisive, Awaits::Nothing,
        Amount::None, mildest, {half, 3, Breaks::Nothing}),
};
static_assert(rows.size() == fault_kinds, "each kind of fault needs a row");

constexpr bool rows_are_sound() {
    for (std::size_t i = 0; i < rows.size(); ++i) {
        const Row& one = rows[i];
        if (static_cast<std::size_t>(one.kind) != i) return false;
        if (one.fields.amount == (one.traits.amount == Amount::None)) return false;
        if (one.fields.group && !one.traits.milder) return false;
    }
    return true;
}
static_assert(rows_are_sound(),
              "rows have the order of FaultKind, an amount has a meaning, and a kind for groups "
              "has a milder one");

const Row& row_of(FaultKind kind) {
    return rows.at(static_cast<std::size_t>(kind));
}

}  // namespace
}  // namespace table

std::string_view to_string(FaultKind kind) {
    return table::row_of(kind).name;
}

std::string_view meaning(FaultKind kind) {
    return table::row_of(kind).meaning;
}

FaultFields fields_of(FaultKind kind) {
    return table::row_of(kind).fields;
}

const FaultTraits& traits_of(FaultKind kind) {
    return table::row_of(kind).traits;
}

std::optional<FaultKind> fault_kind(std::string_view name) {
    for (const table::Row& row : table::rows)
        if (row.name == name) return row.kind;
    return std::nullopt;
}

}  // namespace lockstep::sim
