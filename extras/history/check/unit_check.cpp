#include "extras/history/check/unit_check.hpp"

#include "core/base/format.hpp"
#include "support/input/words.hpp"

#include <algorithm>

namespace lockstep::history {
namespace {

/// A minute in microseconds, or a day in milliseconds, reads as less than this.
constexpr std::int64_t short_lease = 100 * input::ns_per_ms;
constexpr std::int64_t endless_lease = input::ns_per_s * 86'400 * 10;

/// True for the years 2001 to 2096, if a second has that many ticks.
bool counts_from_1970(std::int64_t time, std::int64_t ticks) {
    return time / ticks >= 1'000'000'000 && time / ticks < 4'000'000'000;
}

}  // namespace

void UnitCheck::ended(const OpenCall& call, const End& end) {
    if (first_.line == 0) first_ = {call.line, call.time};
    span_ = end.now - first_.time;
    const std::int64_t took = end.time - call.time;
    instant_calls_.count(took < input::ns_per_us);
    quick_calls_.count(took < 20 * input::ns_per_us);
    if (end.kind != Kind::Ok) return;
    if (last_lease_.size() <= call.process) last_lease_.resize(call.process + 1);
    Lease& lease = last_lease_[call.process];
    if (call.op == Op::Release && lease.ttl > 0 && lease.ttl < short_lease)
        late_releases_.count(call.time - lease.time > 10 * lease.ttl);
    if (call.op != Op::Acquire && call.op != Op::Renew) return;
    const std::int64_t from_header = terms_.ttl_has_unit ? 0 : terms_.ttl;
    lease = {call.ttl ? call.ttl.value : from_header, end.time, call.line};
    if (lease.ttl == 0) return;
    if (lease.ttl < short_lease) late_answers_.count(took >= lease.ttl);
    if (shortest_.ttl == 0 || lease.ttl < shortest_.ttl) shortest_ = lease;
    if (lease.ttl > longest_.ttl) longest_ = lease;
}

std::optional<UnitDoubt> UnitCheck::about_times() const {
    if (terms_.units.time != 0 || span_ <= 0 || !quick_calls_.most()) return std::nullopt;
    // A clock that counts ns since the start of the machine passes through the same numbers as the
    // clocks below. Only the pace of the calls tells them apart.
    const std::int64_t pace = span_ / static_cast<std::int64_t>(quick_calls_.all);
    const bool instant = instant_calls_.most() && pace < input::ns_per_ms / 2;
    const bool has_durations = std::max({terms_.ttl, longest_.ttl}) >= short_lease ||
                               terms_.served_within > 0 || terms_.clock_error > 0;
    const auto doubt = [&](const char* name, const char* unit, bool spoils) {
        const std::string text = fmt::format(
            "the times look like {}, but were read as nanoseconds, so the history lasts only {}. "
            "Add --time-unit {}, or --time-unit ns if that is right",
            name, span_text(span_), unit);
        return UnitDoubt{{"time-unit", {first_.time, text, {first_.line}}},
                         spoils ? UnitDoubt::Spoils::HeldAndViolated : UnitDoubt::Spoils::Nothing};
    };
    if (instant && counts_from_1970(first_.time, 1))
        return doubt("seconds since 1970", "s", has_durations);
    if (instant && counts_from_1970(first_.time, 1'000))
        return doubt("milliseconds since 1970", "ms", has_durations);
    if (pace < input::ns_per_s / 2 && counts_from_1970(first_.time, 1'000'000))
        return doubt("microseconds since 1970", "us", has_durations);
    if (instant && has_durations) return doubt("milliseconds", "ms", false);
    return std::nullopt;
}

std::optional<UnitDoubt> UnitCheck::about_ttls() const {
    if (terms_.units.ttl != 0 || shortest_.ttl == 0) return std::nullopt;
    const auto doubt = [&](const Lease& lease, const char* sign, UnitDoubt::Spoils spoils) {
        const bool maybe_seconds =
            terms_.units.of_ttl() == input::ns_per_ms || spoils == UnitDoubt::Spoils::Nothing;
        const std::string text = fmt::format(
            "the ttl {} was read as {}, {}. If it counts {}", lease.ttl / terms_.units.of_ttl(),
            span_text(lease.ttl), sign,
            maybe_seconds ? "seconds, add --ttl-unit s; the other units are ns, us and ms"
                          : "milliseconds, add --ttl-unit ms; the other units are ns, us and s");
        return UnitDoubt{{"ttl-unit", {lease.time, text, {lease.line}}}, spoils};
    };
    if (terms_.units.of_ttl() > 1 && longest_.ttl > endless_lease)
        return doubt(longest_, "in the unit of the times", UnitDoubt::Spoils::HeldAndViolated);
    if (terms_.units.of_ttl() == input::ns_per_ms && shortest_.ttl < input::ns_per_s &&
        span_ > shortest_.ttl)
        return doubt(shortest_, "in the unit of the times", UnitDoubt::Spoils::Held);
    if (shortest_.ttl >= short_lease) return std::nullopt;
    if (late_answers_.every())
        return doubt(shortest_, "so the lease had expired before its answer came",
                     UnitDoubt::Spoils::Held);
    // The remaining signs also fit a simulated run with a short lease.
    if (terms_.lost_is_exact) return std::nullopt;
    if (late_releases_.most() && !terms_.self_renewing)
        return doubt(shortest_, "but the holders kept the lock more than ten times as long",
                     UnitDoubt::Spoils::Held);
    if (shortest_.ttl < 1'000 && span_ > shortest_.ttl && counts_from_1970(first_.time, 1'000))
        return doubt(shortest_, "but may count seconds beside times in milliseconds",
                     UnitDoubt::Spoils::Held);
    // If calls take no time either, times and TTLs probably have the same unit.
    const bool same_unit = instant_calls_.most() && span_ < 1'000 * shortest_.ttl;
    if (span_ >= 20 * shortest_.ttl && shortest_.ttl >= input::ns_per_ms)
        return doubt(shortest_, "which is unusually short", UnitDoubt::Spoils::Held);
    if (span_ >= 20 * shortest_.ttl && !same_unit)
        return doubt(shortest_, "which is too short for a lease", UnitDoubt::Spoils::Held);
    if (shortest_.ttl < 1'000 && span_ > shortest_.ttl)
        return doubt(shortest_, "in the unit of the times", UnitDoubt::Spoils::Nothing);
    return std::nullopt;
}

std::vector<UnitDoubt> UnitCheck::doubts() const {
    std::vector<UnitDoubt> all;
    for (const auto& doubt : {about_times(), about_ttls()})
        if (doubt) all.push_back(*doubt);
    return all;
}

}  // namespace lockstep::history
