#include "extras/advisor/logs/formats/warning_lines.hpp"

#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/stems.hpp"
#include "extras/advisor/logs/series/table_lengths.hpp"
#include "support/input/words.hpp"

#include <optional>
#include <string>

namespace lockstep::logs {
namespace {

using Warns = Warning::Kind;

/// Reads the length at the front of `text`. A bare "m" counts only before one of `ends`, because
/// it may be an "ms" that was cut off.
std::optional<Duration> warned_length(std::optional<std::string_view> text,
                                      std::string_view ends = "") {
    if (!text) return std::nullopt;
    std::string plain(input::trimmed(*text).substr(0, 48));
    // Milliseconds and nanoseconds are whole numbers, so their commas separate thousands.
    const std::size_t unit = std::min(plain.find_first_not_of("0123456789, "), plain.size());
    if (starts_with_any(std::string_view(plain).substr(unit), {"ms", "ns"})) std::erase(plain, ',');
    std::string_view rest = plain;
    const auto length = input::take_span(rest);
    if (!length || (!rest.empty() && input::is_digit(rest.front()))) return std::nullopt;
    const bool minutes = plain[plain.size() - rest.size() - 1] == 'm';
    return minutes && rest.find_first_of(ends) != 0 ? std::nullopt : length;
}

Warning warning_of(Warns kind, std::optional<Duration> length) {
    return length ? Warning{kind, *length} : Warning{Warns::Damaged};
}

std::uint64_t count_after(std::string_view text, std::string_view mark) {
    std::string_view rest = input::after(text, mark).value_or("");
    return input::whole(input::take_decimal(rest, false).value_or(input::Decimal{})).value_or(0);
}

/// Returns the unit of a failure detector's pause in nanoseconds, or zero if it is not certain.
/// `rest` follows the number.
std::int64_t unit_of_local_pause(std::string_view rest) {
    if (rest.starts_with("ns")) return 1;
    if (const auto unit = input::after(rest, " ("))
        return table::unit_of_word(unit->substr(0, unit->find(')')));
    // Cassandra sets its limit in milliseconds, and prints it in nanoseconds. A smaller number has
    // another unit, which may have been cut off.
    constexpr std::uint64_t millisecond = 1'000'000;
    return count_after(rest, "> ") >= millisecond ? 1 : 0;
}

/// `text` ends with the name of a collector. ZGC, Shenandoah and Azul's collector report whole
/// cycles under these names.
bool names_concurrent_cycle(std::string_view text) {
    return text.ends_with(" Cycles") || text.ends_with("ZGC") || text.ends_with("GPGC New") ||
           text.ends_with("GPGC Old");
}

/// Returns the text of a member of a flat JSON object, as etcd's logger writes it: "name":"text".
/// Does not handle escapes, because the members that are read have none.
std::optional<std::string_view> etcd_member(std::string_view text, std::string_view quoted_name) {
    std::string_view rest = input::trimmed(input::after(text, quoted_name).value_or(""));
    if (!input::take(rest, ":")) return std::nullopt;
    rest = input::trimmed(rest);
    if (!input::take(rest, "\"") || !mentions(rest, "\"")) return std::nullopt;
    return rest;
}

}  // namespace

bool may_be_warning(std::string_view line) {
    static constexpr Stems stems{"jvm ", "slep", "gc i", "gc f", "rhea",
                                 "] du", "gcmo", "sync", "too ", "l pa"};
    return stems.occur_in(line);
}

Warning pause_monitor_warning(std::string_view line) {
    Warning warning;
    if (const auto pause = input::after(line, "Detected pause in JVM or host machine")) {
        warning =
            warning_of(Warns::Overslept, warned_length(input::after(*pause, "approximately")));
    } else if (const auto sleep = input::after(line, "We slept ");
               sleep && mentions(*sleep, " instead of ")) {
        const auto slept = warned_length(sleep);
        const auto planned = warned_length(input::after(*sleep, " instead of "));
        if (!slept || !planned || *planned > *slept || planned->ns < 0) return {Warns::Damaged};
        return {Warns::Overslept, *slept - *planned};
    } else if (mentions_any(line, {"GC pool '", "No GCs detected"})) {
        warning.kind = Warns::Detail;
    } else {
        return warning;
    }
    warning.without_collection = mentions_any(line, {"No GCs detected", "without any GCs"});
    return warning;
}

Warning cassandra_warning(std::string_view line) {
    // The failure detector: "local pause of 9500000000 > 5000000000", later with "ns".
    // Scylla: "local pause of 21400 > 5000 (milliseconds)".
    if (auto rest = input::after(line, "due to local pause of ")) {
        const auto number = input::take_decimal(*rest, false);
        if (!number || !starts_with_any(*rest, {" >", "ns"})) return {Warns::Damaged};
        const std::int64_t unit = unit_of_local_pause(*rest);
        if (unit == 0) return {Warns::Damaged};
        return {Warns::Overslept, input::scaled(*number, unit)};
    }
    // Since 2.1: "G1 Young Generation GC in 264ms.  G1 Eden Space: 9 -> 0"
    if (const std::size_t at = line.find("GC in "); at < line.size()) {
        const std::string_view front = input::trimmed(line.substr(0, at));
        if (!mentions(front, "GCInspector") && !(mentions(line, "ms.  ") && mentions(line, " -> ")))
            return {};
        if (names_concurrent_cycle(front)) return {Warns::Concurrent};
        return warning_of(Warns::Collection, warned_length(input::after(line, "GC in ")));
    }
    // Before: "GC for ParNew: 9866 ms for 8 collections, 9 used; max is 99"
    const auto rest = input::after(line, "GC for ");
    if (!rest || !mentions_any(line, {"GCInspector", " used; max is "})) return {};
    Warning warning = warning_of(Warns::Collection, warned_length(input::after(*rest, ": ")));
    warning.is_sum = count_after(*rest, " ms for ") > 1;
    return warning;
}

Warning elasticsearch_warning(std::string_view line) {
    // "timer thread slept for [1.2m/77000ms] on absolute clock"
    if (const auto sleep = input::after(line, "timer thread slept for ["))
        return warning_of(Warns::Overslept, warned_length(input::after(*sleep, "/")));
    const auto rest = input::after(line, "[gc][");
    if (!rest) return {};
    // "[gc][3433] overhead, spent [593ms] collecting in the last [1.2s]"
    if (const auto spent = input::after(*rest, "] overhead, spent [")) {
        Warning warning = warning_of(Warns::Overhead, warned_length(spent, "]"));
        warning.check = count_after(*rest, "");
        warning.is_sum = true;
        return warning;
    }
    // "[gc][young][3433][98] duration [726ms], collections [1]/[1s], total [726ms]/[9.5s]"
    const auto duration = input::after(*rest, "] duration [");
    if (!duration) return {mentions(line, "JvmGcMonitorService") ? Warns::Damaged : Warns::Foreign};
    Warning warning = names_concurrent_cycle(rest->substr(0, rest->find(']')))
                          ? Warning{Warns::Concurrent}
                          : warning_of(Warns::Collection, warned_length(duration, "]"));
    warning.check = count_after(*rest, "][");
    warning.is_sum = count_after(*duration, "collections [") > 1;
    return warning;
}

Warning zookeeper_warning(std::string_view line) {
    const auto rest = input::after(line, "fsync-ing the write ahead log");
    return rest ? warning_of(Warns::Sync, warned_length(input::after(*rest, " took "))) : Warning{};
}

Warning etcd_warning(std::string_view line) {
    // "wal: sync duration of 1m11.16s, expected less than 1s". The journal has it without "wal:".
    if (const auto rest = input::after(line, "sync duration of ");
        rest && mentions_any(line, {"wal: ", "wal.go", ", expected"})) {
        Warning warning = warning_of(Warns::Sync, warned_length(rest, ","));
        warning.threshold = warned_length(input::after(*rest, "less than ")).value_or(Duration{});
        return warning;
    }
    if (mentions_any(line, {"slow fdatasync", "slow fsync"}) &&
        mentions_any(line, {"\"caller\"", "\"took\"", "\"msg\"", "wal.go"})) {
        Warning warning =
            warning_of(Warns::Sync, warned_length(etcd_member(line, "\"took\""), "\""));
        warning.threshold =
            warned_length(etcd_member(line, "\"expected-duration\"")).value_or(Duration{});
        return warning;
    }
    const auto slow = input::after(line, " took too long");
    if (slow && (mentions_any(line, {"etcdserver", "apply request took", "apply entries took"}) ||
                 mentions(*slow, ") to execute"))) {
        const auto took = etcd_member(line, "\"took\"");
        return {Warns::SlowRequest,
                warned_length(took ? took : input::after(*slow, "("), "\")").value_or(Duration{})};
    }
    return {};
}

}  // namespace lockstep::logs
