// The binary formats are those of the server's functions such as numeric_send() and array_send().
#include "extras/real/wire/postgres_values.hpp"

#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "extras/real/wire/decoding.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cctype>
#include <chrono>
#include <optional>

namespace lockstep::real {
namespace {

/// The OIDs of built-in types never change.
enum class PostgresType : std::uint32_t {  // NOLINT(performance-enum-size): it holds any OID
    Bool = 16,
    Bytea = 17,
    Char = 18,
    Name = 19,
    Int8 = 20,
    Int2 = 21,
    Int4 = 23,
    Text = 25,
    Oid = 26,
    Xid = 28,
    Json = 114,
    Xml = 142,
    Float4 = 700,
    Float8 = 701,
    Bpchar = 1042,
    Varchar = 1043,
    Date = 1082,
    Time = 1083,
    Timestamp = 1114,
    TimestampTz = 1184,
    Interval = 1186,
    Numeric = 1700,
    Void = 2278,
    Uuid = 2950,
    Jsonb = 3802,
};
/// The arrays of these types. An array names the type of its elements itself.
constexpr auto postgres_arrays =
    std::to_array<std::uint32_t>({199,  1000, 1001, 1003, 1005, 1007, 1009, 1014, 1015, 1016, 1021,
                                  1022, 1028, 1115, 1182, 1183, 1185, 1187, 1231, 2951, 3807});

std::int64_t signed_number(Fields& fields, std::size_t size) {
    const std::size_t unused_bits = 64 - 8 * size;
    return static_cast<std::int64_t>(fields.big_endian(size) << unused_bits) >> unused_bits;
}

/// Its digits have the base 10,000, and the weight is the exponent of the first one.
std::string numeric_text(Fields& fields) {
    std::vector<std::uint64_t> digits(fields.big_endian(2));
    const std::int64_t weight = signed_number(fields, 2);
    const std::uint64_t sign = fields.big_endian(2);
    const std::uint64_t scale = fields.big_endian(2);
    for (std::uint64_t& digit : digits) {
        digit = fields.big_endian(2);
        if (digit > 9'999) throw Unreadable();
    }
    if (sign == 0xc000) return "NaN";
    if (sign == 0xd000) return "Infinity";
    if (sign == 0xf000) return "-Infinity";
    if (sign != 0 && sign != 0x4000) throw Unreadable();
    const auto digit_at = [&](std::int64_t at) {
        return fmt::format(
            "{:04}", at >= 0 && at < std::ssize(digits) ? digits[static_cast<std::size_t>(at)] : 0);
    };
    std::string whole = "0";
    for (std::int64_t at = 0; at <= weight; ++at) whole += digit_at(at);
    whole.erase(0, std::min(whole.find_first_not_of('0'), whole.size() - 1));
    std::string fraction;
    for (std::int64_t at = weight + 1; fraction.size() < scale; ++at) fraction += digit_at(at);
    return (sign == 0 ? "" : "-") + whole + (scale == 0 ? "" : "." + fraction.substr(0, scale));
}

std::string clock_text(std::int64_t microseconds) {
    const auto bits = static_cast<std::uint64_t>(microseconds);
    const std::uint64_t size = microseconds < 0 ? 0 - bits : bits;
    const std::uint64_t all_seconds = size / 1'000'000;
    return fmt::format("{}{:02}:{:02}:{:02}{}", microseconds < 0 ? "-" : "", all_seconds / 3'600,
                       all_seconds / 60 % 60, all_seconds % 60, fraction_text(size % 1'000'000));
}

/// Days count from 2000-01-01. Only the years 1 to 9999 are read.
std::string date_text(std::int64_t days) {
    namespace chrono = std::chrono;
    if (days == INT32_MAX) return "infinity";
    if (days == INT32_MIN) return "-infinity";
    if (days < -730'119 || days > 2'921'939) throw Unreadable();
    const chrono::year_month_day date(chrono::sys_days(chrono::year(2000) / 1 / 1) +
                                      chrono::days(days));
    return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()),
                       static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()));
}

std::string timestamp_text(std::int64_t microseconds, const char* zone) {
    constexpr std::int64_t day = 86'400'000'000;
    if (microseconds == INT64_MAX) return "infinity";
    if (microseconds == INT64_MIN) return "-infinity";
    const std::int64_t time = microseconds % day;
    return date_text(microseconds / day - (time < 0 ? 1 : 0)) + " " +
           clock_text(time < 0 ? time + day : time) + zone;
}

std::string interval_text(Fields& fields) {
    std::string text = clock_text(signed_number(fields, 8));
    for (const char* unit : {"day", "mon"})
        if (const std::int64_t count = signed_number(fields, 4); count != 0)
            text = fmt::format("{} {}{} {}", count, unit, count == 1 ? "" : "s", text);
    return text;
}

std::string uuid_text(Fields& fields) {
    std::string text;
    for (const std::size_t size : {4U, 2U, 2U, 2U, 6U})
        text += fmt::format("-{:0{}x}", fields.big_endian(size), 2 * size);
    return text.substr(1);
}

/// Returns std::nullopt for an unknown type.
std::optional<std::string> read_scalar(Fields& fields, PostgresType type) {
    using enum PostgresType;
    switch (type) {
        case Bool:
            return fields.big_endian(1) == 0 ? "false" : "true";
        case Int2:
            return std::to_string(signed_number(fields, 2));
        case Int4:
            return std::to_string(signed_number(fields, 4));
        case Int8:
            return std::to_string(signed_number(fields, 8));
        case Oid:
        case Xid:
            return std::to_string(fields.big_endian(4));
        case Float4:
            return fmt::format(
                "{}", std::bit_cast<float>(static_cast<std::uint32_t>(fields.big_endian(4))));
        case Float8:
            return fmt::format("{}", std::bit_cast<double>(fields.big_endian(8)));
        case Numeric:
            return numeric_text(fields);
        case Date:
            return date_text(signed_number(fields, 4));
        case Time:
            return clock_text(signed_number(fields, 8));
        case Timestamp:
        case TimestampTz:
            return timestamp_text(signed_number(fields, 8), type == Timestamp ? "" : "+00");
        case Interval:
            return interval_text(fields);
        case Uuid:
            return uuid_text(fields);
        case Bytea:
        case Char: {
            const std::string_view bytes = fields.bytes(fields.rest().size());
            return loses_blanks(bytes) ? bytes_text(bytes) : text_wording(bytes).shown;
        }
        case Jsonb:
            if (fields.big_endian(1) != 1) return std::nullopt;  // the version of its format
            [[fallthrough]];
        case Name:
        case Text:
        case Json:
        case Xml:
        case Bpchar:
        case Varchar:
        case Void:
            return text_wording(fields.bytes(fields.rest().size())).shown;
    }
    return std::nullopt;
}

std::optional<std::string> scalar_of(std::string_view bytes, std::uint64_t type) {
    Fields fields(bytes);
    const std::optional<std::string> text = read_scalar(fields, static_cast<PostgresType>(type));
    return fields.rest().empty() ? text : std::nullopt;
}

/// Puts quotes around what would read like no element, several ones, or NULL.
std::string element_text(const std::string& element) {
    if (!element.empty() && element.find_first_of(",\"{}") == element.npos &&
        in_lower_case(element) != "null")
        return element;
    std::string text = "\"";
    for (const char c : element) (text += c == '"' || c == '\\' ? "\\" : "") += c;
    return text + '"';
}

/// Reads only arrays of one dimension.
std::optional<std::string> array_of(Fields fields) {
    const std::uint64_t dimensions = fields.big_endian(4);
    fields.bytes(4);  // whether it has nulls
    const std::uint64_t type = fields.big_endian(4);
    if (dimensions == 0) return "{}";
    std::uint64_t left = fields.big_endian(4);
    const std::uint64_t first_index = fields.big_endian(4);
    if (dimensions != 1 || first_index > 1) return std::nullopt;
    std::string text = "{";
    for (; left > 0 && text.size() <= longest_shown; --left) {
        const std::uint64_t size = fields.big_endian(4);
        const auto element = size == UINT32_MAX ? "null" : scalar_of(fields.bytes(size), type);
        if (!element) return std::nullopt;
        text += (size == UINT32_MAX ? *element : element_text(*element)) + (left > 1 ? "," : "");
    }
    return text + "}";
}

std::optional<std::string> binary_text(std::string_view bytes, std::uint32_t type) try {
    return std::ranges::contains(postgres_arrays, type) ? array_of(Fields(bytes))
                                                        : scalar_of(bytes, type);
} catch (const Unreadable&) {
    return std::nullopt;
}

/// True for the string types, which PostgreSQL sends as plain text even in the binary format.
bool is_text(std::uint32_t code) {
    using enum PostgresType;
    const auto type = static_cast<PostgresType>(code);
    return type == Name || type == Text || type == Bpchar || type == Varchar;
}

}  // namespace

Wording postgres_value(std::string_view bytes, bool is_binary, std::uint32_t type,
                       const Secrets& secrets) {
    Wording value = value_wording(bytes, secrets);
    // For the search, it is enough that counters and time stamps look like numbers.
    const std::size_t size = bytes.size();
    if ((size == 2 || size == 4 || size == 8) && bytes.front() == '\0')
        value.gist = std::to_string(Fields(bytes).big_endian(size));
    if (!is_binary || is_text(type))
        value.shown = sql_text(value.shown, bytes);
    else if (const std::optional<std::string> text = binary_text(bytes, type))
        value.shown = secrets.hidden(*text);
    else if (value.shown == bytes && size > 0 &&
             std::isalpha(static_cast<unsigned char>(bytes[0])) != 0)
        value.shown = fmt::format("<bytes \"{}\">", bytes);  // such as the label of an enum
    else if (value.shown != "***")
        value.shown = bytes_text(bytes);
    return value;
}

}  // namespace lockstep::real
