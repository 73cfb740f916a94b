#include "history/json_lines.hpp"

#include "input/encoding.hpp"
#include "input/limits.hpp"
#include "input/words.hpp"
#include "text/utf8.hpp"
#include <fmt/core.h>

#include <algorithm>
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

template <std::size_t N>
int position_of(std::string_view text, const std::array<std::string_view, N>& names) {
    for (std::size_t i = 0; i < N; ++i)
        if (names[i].size() == text.size() && names[i] == text) return static_cast<int>(i);
    return -1;
}

constexpr std::array<std::string_view, 7> op_names{"acquire", "renew", "release", "write",
                                                   "read",    "lost",  "fault"};
constexpr std::array<std::string_view, 4> kind_names{"call", "ok", "no", "unknown"};

bool is_space(char c) {
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}
bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

}  // namespace

std::string_view to_string(Op op) {
    return op_names[static_cast<std::size_t>(op)];
}
std::string_view to_string(Kind kind) {
    return kind_names[static_cast<std::size_t>(kind)];
}

Got JsonLines::read(std::string_view text, Record& record, Header& header) {
    start_ = at_ = text.data();
    end_ = start_ + text.size();
    seen_ = 0;
    unescaped_count_ = 0;
    skip_space();
    if (at_ == end_) return Got::Nothing;
    const std::uint64_t line = record.line;
    record = {};
    record.line = line;
    if (!object(record, header)) return Got::Bad;
    if ((seen_ >> static_cast<int>(Field::Format) & 1) != 0)
        return judge_header(record, header) ? Got::Header : Got::Bad;
    return complete(record) ? Got::Record : Got::Bad;
}

bool JsonLines::object(Record& record, Header& header) {
    if (!take('{', "a JSON object, {...}")) return false;
    skip_space();
    if (at_ != end_ && *at_ == '}') {
        ++at_;
    } else {
        for (;;) {
            if (!member(record, header)) return false;
            skip_space();
            if (at_ != end_ && *at_ == ',') {
                ++at_;
                skip_space();
                continue;
            }
            if (!take('}', "',' or '}'")) return false;
            break;
        }
    }
    skip_space();
    return at_ == end_ ||
           fail_here("after the object", "the end of the line; write one object per line");
}

bool JsonLines::member(Record& record, Header& header) {
    const char* const from = at_;
    std::string_view key;
    if (!string(key, "a field's name")) return false;
    const int position = position_of(key, field_names);
    const auto field = position < 0 ? Field::None : static_cast<Field>(position);
    if (field == Field::None && !key.starts_with('_')) {
        at_ = from;
        const bool in_header = (seen_ >> static_cast<int>(Field::Format) & 1) != 0;
        return fail(fmt::format("no field is called '{}'; expected {}", key,
                                in_header ? header_fields : allowed_fields));
    }
    skip_space();
    if (!take(':', "':'")) return false;
    skip_space();
    if (field == Field::None || field == Field::Note) return skip_value(0);
    const std::uint32_t bit = std::uint32_t{1} << position;
    if ((seen_ & bit) != 0) {
        at_ = from;
        return fail(fmt::format("'{}' is given twice in one line", key));
    }
    if (null()) return true;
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
            const char* const from = at_;
            if (!string(text, "lost")) return false;
            header.lost_is_exact = text == "exact";
            if (header.lost_is_exact || text == "told") return true;
            at_ = from;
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
    const char* const from = at_;
    if (number(header.permits, "permits") && header.permits.value > 0) return true;
    at_ = from;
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

void JsonLines::skip_space() {
    while (at_ != end_ && is_space(*at_)) ++at_;
}

bool JsonLines::fail(std::string message) {
    problem_.message = std::move(message);
    problem_.column = static_cast<int>(at_ - start_) + 1;
    return false;
}

/// Describes the text at the current position, for error messages.
std::string JsonLines::found() const {
    if (at_ == end_) return "the end of the line";
    const auto size = std::min<std::ptrdiff_t>(end_ - at_, 12);
    std::string text;
    for (const char c : std::string_view(at_, static_cast<std::size_t>(size))) {
        const auto byte = static_cast<unsigned char>(c);
        if (byte < 0x20 || byte > 0x7e) {
            if (text.empty()) return fmt::format("the byte 0x{:02x}", byte);
            break;
        }
        text += c;
    }
    return fmt::format("'{}{}'", text, end_ - at_ > size ? "..." : "");
}

bool JsonLines::fail_here(std::string_view what, std::string_view allowed) {
    return fail(
        fmt::format("{}{}found {}; expected {}", what, what.empty() ? "" : ": ", found(), allowed));
}

bool JsonLines::take(char c, std::string_view allowed) {
    if (at_ == end_ || *at_ != c) return fail_here("", allowed);
    ++at_;
    return true;
}

bool JsonLines::string(std::string_view& out, std::string_view what) {
    if (at_ == end_ || *at_ != '"') return fail_here(what, "a text in double quotes");
    const char* const from = ++at_;
    bool ascii = true;
    for (; at_ != end_; ++at_) {
        const auto c = static_cast<unsigned char>(*at_);
        if (c == '"') {
            out = std::string_view(from, static_cast<std::size_t>(at_ - from));
            ++at_;
            return ascii || is_utf8(out) || fail(fmt::format("{}: the text is not UTF-8", what));
        }
        if (c == '\\') return escaped(out, from, what);
        if (c < 0x20) return fail_here(what, "no control character in a text");
        ascii &= c < 0x80;
    }
    return fail(fmt::format("{}: the text has no closing quote", what));
}

bool JsonLines::name(std::string_view& out, std::string_view what) {
    const char* const from = at_;
    if (at_ != end_ && *at_ == '"') {
        if (!string(out, what)) return false;
        if (!out.empty()) return true;
        at_ = from;
        return fail(fmt::format("{}: found an empty text; leave the field out instead", what));
    }
    while (at_ != end_ && is_digit(*at_)) ++at_;
    out = std::string_view(from, static_cast<std::size_t>(at_ - from));
    const bool ends = at_ == end_ || *at_ == ',' || *at_ == '}' || is_space(*at_);
    if (!out.empty() && ends) return true;
    at_ = from;
    return fail_here(what, "a text in double quotes or a whole number");
}

template <class T>
bool JsonLines::number(Maybe<T>& out, std::string_view what) {
    constexpr auto most = static_cast<std::uint64_t>(std::numeric_limits<T>::max());
    const char* const from = at_;
    std::uint64_t value = 0;
    bool fits = true;
    for (; at_ != end_ && is_digit(*at_); ++at_) {
        const auto digit = static_cast<std::uint64_t>(*at_ - '0');
        fits = fits && value <= (most - digit) / 10;
        value = value * 10 + digit;
    }
    const bool ends = at_ == end_ || *at_ == ',' || *at_ == '}' || is_space(*at_);
    const bool padded = at_ - from > 1 && *from == '0';
    if (at_ == from || !ends || padded) {
        at_ = from;
        return fail_here(what, std::numeric_limits<T>::is_signed
                                   ? "a whole number of nanoseconds, such as 1500000000"
                                   : "a whole number");
    }
    if (!fits) {
        const std::string digits(from, at_);
        at_ = from;
        return fail(fmt::format("{}: found {}; expected at most {}", what, digits, most));
    }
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
    std::string_view rest(at_, static_cast<std::size_t>(end_ - at_));
    const auto decimal = data::take_decimal(rest, false);
    if (!decimal || !is_digit(*at_)) return fail_here(what, "a number, such as 1.5");
    const Duration length = data::scaled(*decimal, unit);
    if (length == Duration::max())
        return fail_here(what, fmt::format("less than 292 years; is {} right?", option));
    out = length.ns;
    at_ = rest.data();
    return true;
}

bool JsonLines::op(Record& record) {
    const char* const from = at_;
    std::string_view text;
    if (!string(text, "op")) return false;
    const int position = position_of(text, op_names);
    if (position < 0) {
        at_ = from;
        return fail(fmt::format(
            "op: found '{}'; expected acquire, renew, release, write, read, lost or fault", text));
    }
    record.op = static_cast<Op>(position);
    return true;
}

bool JsonLines::kind(Record& record) {
    const char* const from = at_;
    std::string_view text;
    if (!string(text, "type")) return false;
    const int position = position_of(text, kind_names);
    if (position < 0) {
        at_ = from;
        return fail(fmt::format("type: found '{}'; expected call, ok, no or unknown", text));
    }
    record.kind = static_cast<Kind>(position);
    return true;
}

bool JsonLines::mode(Record& record) {
    const char* const from = at_;
    std::string_view text;
    if (!string(text, "mode")) return false;
    record.mode = text == "shared" ? Mode::Shared : Mode::Exclusive;
    if (text == "shared" || text == "exclusive") return true;
    at_ = from;
    return fail(fmt::format("mode: found '{}'; expected shared or exclusive", text));
}

bool JsonLines::boolean(Maybe<bool>& out, std::string_view what) {
    const std::string_view rest(at_, static_cast<std::size_t>(end_ - at_));
    out = rest.starts_with("true");
    const std::string_view word = out.value ? "true" : "false";
    if (!rest.starts_with(word)) return fail_here(what, "true or false");
    at_ += word.size();
    return true;
}

bool JsonLines::null() {
    if (!std::string_view(at_, static_cast<std::size_t>(end_ - at_)).starts_with("null"))
        return false;
    at_ += 4;
    return true;
}

namespace {

int hex_of(char c) {
    if (c >= '0' && c <= '9') return c - '0';
    if (c >= 'a' && c <= 'f') return c - 'a' + 10;
    if (c >= 'A' && c <= 'F') return c - 'A' + 10;
    return -1;
}

}  // namespace

bool JsonLines::escaped(std::string_view& out, const char* from, std::string_view what) {
    if (unescaped_count_ == unescaped_.size())
        return fail("too many texts with escapes in one line");
    std::string& text = unescaped_[unescaped_count_++];
    text.assign(from, at_);
    while (at_ != end_ && *at_ != '"') {
        if (static_cast<unsigned char>(*at_) < 0x20)
            return fail_here(what, "no control character in a text");
        if (*at_ != '\\') {
            text += *at_++;
            continue;
        }
        ++at_;
        if (!escape(text)) return false;
    }
    if (at_ == end_) return fail(fmt::format("{}: the text has no closing quote", what));
    ++at_;
    out = text;
    return is_utf8(out) || fail(fmt::format("{}: the text is not UTF-8", what));
}

/// Reads the part of an escape that follows the backslash.
bool JsonLines::escape(std::string& out) {
    constexpr std::string_view from = "\"\\/bfnrt";
    constexpr std::string_view to = "\"\\/\b\f\n\r\t";
    const auto unit = [&](std::uint32_t& code) {
        code = 0;
        for (int i = 0; i < 4; ++i) {
            const int digit = at_ == end_ ? -1 : hex_of(*at_);
            if (digit < 0) return fail_here("\\u", "four hexadecimal digits");
            code = code << 4 | static_cast<std::uint32_t>(digit);
            ++at_;
        }
        return true;
    };
    if (at_ == end_) return fail("the text has no closing quote");
    if (*at_ != 'u') {
        const auto position = from.find(*at_);
        if (position == std::string_view::npos)
            return fail_here("after a backslash", "one of \" \\ / b f n r t u");
        out += to[position];
        ++at_;
        return true;
    }
    ++at_;
    std::uint32_t code = 0;
    if (!unit(code)) return false;
    if (code >= 0xd800 && code <= 0xdbff) {
        std::uint32_t low = 0;
        if (end_ - at_ < 6 || at_[0] != '\\' || at_[1] != 'u')
            return fail_here("\\u", "the second half of a surrogate pair");
        at_ += 2;
        if (!unit(low)) return false;
        if (low < 0xdc00 || low > 0xdfff)
            return fail("\\u: expected the second half of a surrogate pair");
        code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
    } else if (code >= 0xdc00 && code <= 0xdfff) {
        return fail("\\u: found the second half of a surrogate pair without the first half");
    }
    data::append_utf8(out, code);
    return true;
}

/// Skips any JSON value, for fields that are not used.
bool JsonLines::skip_value(int depth) {
    if (depth > int{data::limits::nesting})
        return fail(
            fmt::format("the values are nested more than {} levels deep", data::limits::nesting));
    if (at_ == end_) return fail_here("", "a value");
    if (*at_ == '"') {
        const std::size_t texts = unescaped_count_;
        std::string_view ignored;
        const bool good = string(ignored, "a text");
        unescaped_count_ = texts;
        return good;
    }
    if (*at_ != '{' && *at_ != '[') {
        const char* const from = at_;
        while (at_ != end_ && (hex_of(*at_) >= 0 ||
                               std::string_view("+-.lnrstuE").find(*at_) != std::string_view::npos))
            ++at_;
        return at_ != from || fail_here("", "a value");
    }
    const char close = *at_ == '{' ? '}' : ']';
    const bool named = *at_ == '{';
    ++at_;
    skip_space();
    if (at_ != end_ && *at_ == close) {
        ++at_;
        return true;
    }
    for (;;) {
        if (named) {
            const std::size_t texts = unescaped_count_;
            std::string_view key;
            if (!string(key, "a field's name")) return false;
            unescaped_count_ = texts;
            skip_space();
            if (!take(':', "':'")) return false;
            skip_space();
        }
        if (!skip_value(depth + 1)) return false;
        skip_space();
        if (at_ != end_ && *at_ == ',') {
            ++at_;
            skip_space();
            continue;
        }
        return take(close, named ? "',' or '}'" : "',' or ']'");
    }
}

}  // namespace lockstep::history
