#include "extras/history/read/json_lines.hpp"

#include "core/base/format.hpp"
#include "extras/history/read/json_members.hpp"
#include "support/input/words.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <limits>

namespace lockstep::history {

enum class JsonLines::Field : std::uint8_t {
    Time,
    Process,
    Id,
    Op,
    Type,
    Lock,
    Resource,
    Session,
    Token,
    N,
    ReadVersion,
    Version,
    Fault,
    Mode,
    Ttl,
    Format,
    ClockError,
    DriftPpm,
    Lost,
    Reentrant,
    Permits,
    SelfRenewing,
    ServedWithin,
    Note,  ///< skipped, like every field whose name begins with an underscore
    None
};

namespace {

/// In the order of `Field`.
constexpr std::array<std::string_view, 24> field_names{"time",
                                                       "process",
                                                       "id",
                                                       "op",
                                                       "type",
                                                       "lock",
                                                       "resource",
                                                       "session",
                                                       "token",
                                                       "n",
                                                       "read_version",
                                                       "version",
                                                       "fault",
                                                       "mode",
                                                       "ttl",
                                                       "lockstep_history",
                                                       "clock_error",
                                                       "drift_ppm",
                                                       "lost",
                                                       "reentrant",
                                                       "permits",
                                                       "self_renewing",
                                                       "served_within",
                                                       "note"};

constexpr std::string_view allowed_fields =
    "time, process, id, op, type, lock, resource, session, token, n, read_version, version, ttl, "
    "fault, mode, note, or a name that begins with _";

constexpr std::string_view header_fields =
    "clock_error, ttl, drift_ppm, lost, reentrant, permits, self_renewing, served_within and note";

/// Unrolled, so that each comparison is with a constant and needs no call of memcmp.
template <const auto& Names, std::size_t At = 0>
int position_of(std::string_view text) {
    if constexpr (At == Names.size()) {
        return -1;
    } else {
        constexpr std::string_view name = Names[At];
        if (text.size() == name.size() && std::memcmp(text.data(), name.data(), name.size()) == 0)
            return At;
        return position_of<Names, At + 1>(text);
    }
}

}  // namespace

Got JsonLines::read(std::string_view text, Record& record, Header& header) {
    if (!text.starts_with('{') && text.find_first_not_of(" \t\r\n") == std::string_view::npos)
        return Got::Nothing;
    text_ = text;
    seen_ = 0;
    unescaped_count_ = 0;
    const std::uint64_t line = record.line;
    record = {};
    record.line = line;
    const auto visit = [&](const JsonMember& one) { return member(one, record, header); };
    if (!visit_members(text, std::cref(visit), problem_)) return Got::Bad;
    at_ = text.size();
    if ((seen_ >> static_cast<int>(Field::Format) & 1) != 0)
        return judge_header(record, header) ? Got::Header : Got::Bad;
    return complete(record) ? Got::Record : Got::Bad;
}

bool JsonLines::member(const JsonMember& one, Record& record, Header& header) {
    const std::string_view key = one.key;
    at_ = one.key_at;
    const int position = position_of<field_names>(key);
    const auto field = position < 0 ? Field::None : static_cast<Field>(position);
    if (field == Field::None && !key.starts_with('_')) {
        const bool in_header = (seen_ >> static_cast<int>(Field::Format) & 1) != 0;
        return fail(fmt::format("no field is called '{}'; expected {}", key,
                                in_header ? header_fields : allowed_fields));
    }
    if (field == Field::None || field == Field::Note) return true;
    const std::uint32_t bit = std::uint32_t{1} << position;
    if ((seen_ & bit) != 0) return fail(fmt::format("'{}' is given twice in one line", key));
    if (!one.quoted && one.value == "null") return true;
    member_ = &one;
    at_ = one.value_at;
    seen_ |= bit;
    return value_of(field, record, header);
}

bool JsonLines::value_of(Field field, Record& record, Header& header) {
    Maybe<std::int64_t> time;
    Maybe<std::uint64_t> version;
    std::string_view text;
    switch (field) {
        case Field::Time:
            if (!duration(time, "time", units_.of_time())) return false;
            record.time = time.value;
            return true;
        case Field::Process:
            return name(record.process, "process");
        case Field::Id:
            return name(record.id, "id");
        case Field::Op:
            return op(record);
        case Field::Type:
            return kind(record);
        case Field::Lock:
            return name(record.lock, "lock");
        case Field::Resource:
            return name(record.resource, "resource");
        case Field::Session:
            return name(record.session, "session");
        case Field::Fault:
            return name(record.fault, "fault");
        case Field::Mode:
            return mode(record);
        case Field::Token:
            return number(record.token, "token");
        case Field::N:
            return number(record.n, "n");
        case Field::ReadVersion:
            return number(record.read_version, "read_version");
        case Field::Version:
            return number(record.version, "version");
        case Field::Ttl:
            return duration(record.ttl, "ttl", units_.of_ttl());
        case Field::Format:
            if (!number(version, "lockstep_history")) return false;
            version_ = version.value;
            return true;
        case Field::ClockError:
            return duration(header.clock_error, "clock_error", units_.of_time());
        case Field::DriftPpm:
            return number(header.drift_ppm, "drift_ppm");
        case Field::Lost: {
            if (!string(text, "lost")) return false;
            header.lost_is_exact = text == "exact";
            if (header.lost_is_exact || text == "told") return true;
            return fail(fmt::format("lost: found '{}'; expected exact or told", text));
        }
        default:
            return kind_of_lock(field, header);
    }
}

bool JsonLines::kind_of_lock(Field field, Header& header) {
    if (field == Field::Reentrant) return boolean(header.reentrant, "reentrant");
    if (field == Field::SelfRenewing) return boolean(header.self_renewing, "self_renewing");
    if (field == Field::ServedWithin)
        return duration(header.served_within, "served_within", units_.of_time()) &&
               (header.served_within.value > 0 ||
                fail("served_within: found 0; expected a longer time, in nanoseconds"));
    if (number(header.permits, "permits") && header.permits.value > 0) return true;
    return fail_here("permits", "a whole number, 1 or more");
}

bool JsonLines::judge_header(const Record& record, Header& header) {
    if (version_ != 1)
        return fail(fmt::format("a history of format {}; this program reads format 1", version_));
    constexpr std::uint32_t of_lines = (1U << static_cast<int>(Field::Ttl)) - 1;
    if ((seen_ & of_lines) != 0)
        return fail(
            fmt::format("the line with lockstep_history has settings for the whole history; "
                        "expected only {} beside it",
                        header_fields));
    if (record.ttl) header.ttl = record.ttl.value;
    if (header.drift_ppm && header.drift_ppm.value >= 1'000'000)
        return fail(
            fmt::format("drift_ppm: found {}; expected less than 1000000", header.drift_ppm.value));
    return true;
}

bool JsonLines::complete(const Record& record) {
    constexpr std::uint32_t of_header =
        ((1U << static_cast<int>(Field::Note)) - 1) ^ ((1U << static_cast<int>(Field::Format)) - 1);
    if ((seen_ & of_header) != 0)
        return fail(
            "reentrant, permits, self_renewing, served_within, "
            "clock_error, drift_ppm and lost belong in the first line, together with "
            "\"lockstep_history\": 1");
    constexpr std::array needed{Field::Time, Field::Process, Field::Op, Field::Type};
    for (const Field field : needed) {
        if ((seen_ >> static_cast<int>(field) & 1) != 0) continue;
        if (field == Field::Type && record.op == Op::Lost) continue;
        return fail(fmt::format("'{}' is missing; every line needs time, process, op and type",
                                field_names[static_cast<std::size_t>(field)]));
    }
    return record.op == Op::Fault
               ? complete_fault(record)
               : record.fault.empty() || fail("fault: expected this field only with op fault");
}

bool JsonLines::complete_fault(const Record& record) {
    if (record.kind == Kind::No || record.kind == Kind::Unknown)
        return fail(
            fmt::format("type: found '{}'; expected call when the fault begins, and ok when "
                        "it is over",
                        to_string(record.kind)));
    return record.kind == Kind::Ok || !record.fault.empty() ||
           fail("'fault' is missing; expected the kind of the fault, such as \"pause\"");
}

bool JsonLines::fail(std::string message) {
    problem_ = {std::move(message), static_cast<int>(at_) + 1};
    return false;
}

bool JsonLines::fail_here(std::string_view what, std::string_view allowed) {
    problem_ = unexpected_at(text_, at_, what, allowed);
    return false;
}

bool JsonLines::string(std::string_view& out, std::string_view what) {
    out = member_->value;
    return member_->quoted || fail_here(what, "a text in double quotes");
}

bool JsonLines::name(std::string_view& out, std::string_view what) {
    out = member_->value;
    if (member_->escaped) out = unescaped_.at(unescaped_count_++).assign(out);
    if (out.empty())
        return fail(fmt::format("{}: found an empty text; leave the field out instead", what));
    return member_->quoted || std::ranges::all_of(out, input::is_digit) ||
           fail_here(what, "a text in double quotes or a whole number");
}

template <class T>
bool JsonLines::number(Maybe<T>& out, std::string_view what) {
    constexpr auto most = static_cast<std::uint64_t>(std::numeric_limits<T>::max());
    const std::string_view digits = member_->value;
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    const bool padded = digits.size() > 1 && digits.front() == '0';
    if (member_->quoted || end != digits.data() + digits.size() || padded)
        return fail_here(what, std::numeric_limits<T>::is_signed
                                   ? "a whole number of nanoseconds, such as 1500000000"
                                   : "a whole number");
    if (error != std::errc() || value > most)
        return fail(fmt::format("{}: found {}; expected at most {}", what, digits, most));
    out = static_cast<T>(value);
    return true;
}

bool JsonLines::duration(Maybe<std::int64_t>& out, std::string_view what, std::int64_t unit) {
    const bool named = units_.time != 0 || (units_.ttl != 0 && what == "ttl");
    if (!named && number(out, what)) return true;
    const std::string_view option = what == "ttl" ? "--ttl-unit" : "--time-unit";
    if (!named) {
        problem_.message +=
            fmt::format("; for decimals or another unit, add {} s, ms, us or ns", option);
        return false;
    }
    if (unit == 1 && number(out, what)) return true;  // a Decimal has only 18 digits
    std::string_view rest = member_->value;
    const auto decimal = input::take_decimal(rest, false);
    if (!decimal || !rest.empty() || !input::is_digit(text_[at_]))
        return fail_here(what, "a number, such as 1.5");
    const Duration length = input::scaled(*decimal, unit);
    if (length == Duration::max())
        return fail_here(what, fmt::format("less than 292 years; is {} right?", option));
    out = length.ns;
    return true;
}

bool JsonLines::op(Record& record) {
    std::string_view text;
    if (!string(text, "op")) return false;
    const int position = position_of<op_names>(text);
    if (position < 0) {
        return fail(fmt::format(
            "op: found '{}'; expected acquire, renew, release, write, read, lost or fault", text));
    }
    record.op = static_cast<Op>(position);
    return true;
}

bool JsonLines::kind(Record& record) {
    std::string_view text;
    if (!string(text, "type")) return false;
    const int position = position_of<kind_names>(text);
    if (position < 0) {
        return fail(fmt::format("type: found '{}'; expected call, ok, no or unknown", text));
    }
    record.kind = static_cast<Kind>(position);
    return true;
}

bool JsonLines::mode(Record& record) {
    std::string_view text;
    if (!string(text, "mode")) return false;
    record.mode = text == "shared" ? Mode::Shared : Mode::Exclusive;
    if (text == "shared" || text == "exclusive") return true;
    return fail(fmt::format("mode: found '{}'; expected shared or exclusive", text));
}

bool JsonLines::boolean(Maybe<bool>& out, std::string_view what) {
    out = member_->value == "true";
    return (!member_->quoted && (out.value || member_->value == "false")) ||
           fail_here(what, "true or false");
}

}  // namespace lockstep::history
