#pragma once

#include "extras/real/wire/decoding.hpp"

#include <cstdint>
#include <string_view>

/// The encodings of values in the protocol of MySQL and MariaDB.
namespace lockstep::real {

/// Reads a length-encoded integer.
std::uint64_t mysql_number(Fields& fields);
/// Reads a length-encoded string.
std::string_view mysql_string(Fields& fields);

/// Looks into a bitmap, such as that of the values that are null.
bool has_bit(std::string_view bitmap, std::size_t place);

/// The type of a column or a parameter.
struct MysqlType {
    std::uint8_t code = 0;
    bool is_unsigned = false;
    std::uint16_t charset = 0;  ///< a parameter has none
};

/// Reads a value that is sent as a string, as all are in the result of a plain query.
Wording mysql_text_value(Fields& fields, MysqlType type, const Secrets& secrets);
/// Reads a value in the binary encoding of prepared statements, and returns it for a story.
Wording mysql_binary_value(Fields& fields, MysqlType type, const Secrets& secrets);

}  // namespace lockstep::real
