#include "extras/real/wire/mysql_values.hpp"

#include "core/base/format.hpp"

#include <bit>

namespace lockstep::real {
namespace {

/// The types whose values are not text.
enum MysqlTypeCode : std::uint8_t {
    Tiny = 1,
    Short,
    Long,
    Float,
    Double,
    Null,
    Timestamp,
    LongLong,
    Int24,
    Date,
    TimeOfDay,
    DateTime,
    Year,
    Bit = 16,
    TinyBlob = 249,
    Blob = 252,
};

/// Columns of TEXT and BLOB have the same code, and so have those of VARCHAR and VARBINARY.
bool is_binary_string(MysqlType type) {
    constexpr std::uint16_t binary_charset = 63;
    return type.code >= TinyBlob &&
           (type.charset == 0 ? type.code <= Blob : type.charset == binary_charset);
}

std::string integer_text(Fields& fields, std::size_t size, bool is_unsigned) {
    const std::uint64_t value = fields.little_endian(size);
    if (is_unsigned) return std::to_string(value);
    const std::size_t unused_bits = 64 - 8 * size;
    return std::to_string(static_cast<std::int64_t>(value << unused_bits) >> unused_bits);
}

/// The last fields of a date or time are left out if they are zero.
Wording time_text(Fields fields, bool has_date) {
    const auto next = [&](std::size_t size) {
        return fields.rest().empty() ? 0 : fields.little_endian(size);
    };
    std::string text;
    std::uint64_t hours = 0;
    if (has_date) {
        text = fmt::format("{:04}", next(2));
        for (int i = 0; i < 2; ++i) text += fmt::format("-{:02}", next(1));
        if (fields.rest().empty()) return text;
        text += ' ';
    } else {
        text = next(1) == 0 ? "" : "-";
        hours = 24 * next(4);
    }
    text += fmt::format("{:02}", hours + next(1));
    for (int i = 0; i < 2; ++i) text += fmt::format(":{:02}", next(1));
    return {text, text + fraction_text(next(4))};
}

}  // namespace

std::uint64_t mysql_number(Fields& fields) {
    const std::uint64_t first = fields.little_endian(1);
    if (first == 0xfb || first == 0xff) throw Unreadable();
    return first < 0xfb ? first : fields.little_endian(first == 0xfe ? 8 : first - 0xfa);
}

std::string_view mysql_string(Fields& fields) {
    return fields.bytes(mysql_number(fields));
}

bool has_bit(std::string_view bitmap, std::size_t place) {
    return (static_cast<unsigned char>(bitmap[place / 8]) >> place % 8 & 1) != 0;
}

Wording mysql_text_value(Fields& fields, MysqlType type, const Secrets& secrets) {
    const std::string_view bytes = mysql_string(fields);
    Wording value = value_wording(bytes, secrets);
    // The bits of 49 would read "1". But some expressions of this type do come as digits.
    if (type.code == Bit || (is_binary_string(type) && loses_blanks(bytes)))
        value.shown = bytes_text(bytes);
    else
        value.shown = sql_text(value.shown, bytes);
    return value;
}

Wording mysql_binary_value(Fields& fields, MysqlType type, const Secrets& secrets) {
    switch (type.code) {
        case Null:
            return "null";
        case Tiny:
            return integer_text(fields, 1, type.is_unsigned);
        case Short:
        case Year:
            return integer_text(fields, 2, type.is_unsigned);
        case Long:
        case Int24:
            return integer_text(fields, 4, type.is_unsigned);
        case LongLong:
            return integer_text(fields, 8, type.is_unsigned);
        case Float:
            return fmt::format(
                "{}", std::bit_cast<float>(static_cast<std::uint32_t>(fields.little_endian(4))));
        case Double:
            return fmt::format("{}", std::bit_cast<double>(fields.little_endian(8)));
        case Timestamp:
        case Date:
        case DateTime:
            return time_text(Fields(mysql_string(fields)), true);
        case TimeOfDay:
            return time_text(Fields(mysql_string(fields)), false);
        default:
            return mysql_text_value(fields, type, secrets);
    }
}

}  // namespace lockstep::real
