#include "extras/real/wire/bson_fields.hpp"

#include "core/base/format.hpp"
#include "extras/real/wire/decoding.hpp"

#include <algorithm>
#include <cstdint>

#ifdef LOCKSTEP_HAS_BSON
#include <array>
#include <bson/bson.h>
#include <cstdlib>
#include <string>
#endif

namespace lockstep::real {

const BsonField* BsonField::part(std::string_view wanted) const {
    const auto found = std::ranges::find(parts, wanted, &BsonField::name);
    return found == parts.end() ? nullptr : &*found;
}

#ifdef LOCKSTEP_HAS_BSON

namespace {

/// The first bytes of an ObjectId are a time, so its end tells more.
Wording object_id_text(const bson_oid_t* id) {
    constexpr std::size_t hex_digits = 24;
    constexpr std::size_t digits_of_gist = 8;
    std::array<char, hex_digits + 1> text{};
    bson_oid_to_string(id, text.data());
    return {"..." + std::string(&text[hex_digits - digits_of_gist]), text.data()};
}

/// True if a reader could mistake this string for another BSON type, as with "42", "true" or
/// "null". The log puts such strings in quotes.
bool looks_like_other_type(std::string_view text) {
    constexpr std::size_t digits_of_object_id = 24;
    // libc++ 19 has no std::from_chars for floating-point numbers.
    const std::string terminated(text);
    char* end_of_number = nullptr;
    (void)std::strtod(terminated.c_str(), &end_of_number);
    return end_of_number == terminated.c_str() + text.size() || text == "true" || text == "false" ||
           text == "null" || text == "{}" || text == "[]" || text.starts_with("Date(") ||
           (text.size() == digits_of_object_id &&
            text.find_first_not_of("0123456789abcdef") == text.npos);
}

Wording scalar_text(bson_iter_t& at, const Secrets& secrets) {
    switch (bson_iter_type(&at)) {
        case BSON_TYPE_UTF8: {
            std::uint32_t size = 0;
            const char* const text = bson_iter_utf8(&at, &size);
            if (size == 0) return "\"\"";
            Wording value = value_wording({text, size}, secrets);
            value.shown =
                quoted_if_needed(value.shown, {text, size}, looks_like_other_type({text, size}));
            return value;
        }
        case BSON_TYPE_INT32:
        case BSON_TYPE_INT64:
            return std::to_string(bson_iter_as_int64(&at));
        case BSON_TYPE_DOUBLE: {
            const std::string text = fmt::format("{}", bson_iter_double(&at));
            return text.ends_with(".0") ? text.substr(0, text.size() - 2) : text;
        }
        case BSON_TYPE_DECIMAL128: {
            bson_decimal128_t number{};
            std::array<char, BSON_DECIMAL128_STRING> text{};
            bson_iter_decimal128(&at, &number);
            bson_decimal128_to_string(&number, text.data());
            return text.data();
        }
        case BSON_TYPE_BOOL:
            return bson_iter_bool(&at) ? "true" : "false";
        case BSON_TYPE_NULL:
        case BSON_TYPE_UNDEFINED:
            return "null";
        case BSON_TYPE_OID:
            return object_id_text(bson_iter_oid(&at));
        case BSON_TYPE_DATE_TIME:
            return fmt::format("Date({})", bson_iter_date_time(&at));
        case BSON_TYPE_REGEX:
            return "/" + value_wording(bson_iter_regex(&at, nullptr), secrets) + "/";
        case BSON_TYPE_BINARY: {
            std::uint32_t size = 0;
            const std::uint8_t* bytes = nullptr;
            bson_iter_binary(&at, nullptr, &size, &bytes);
            return {"<bytes>", bytes_text({reinterpret_cast<const char*>(bytes), size})};
        }
        case BSON_TYPE_TIMESTAMP: {
            std::uint32_t time = 0;
            std::uint32_t count = 0;
            bson_iter_timestamp(&at, &time, &count);
            return {"...", fmt::format("Timestamp({}, {})", time, count)};
        }
        default:
            return "...";
    }
}

/// Fills a document or an array from the fields that follow `at`.
// NOLINTNEXTLINE(misc-no-recursion): the depth is limited
void read_parts(BsonField& whole, bson_iter_t& at, bool is_array, const Secrets& secrets,
                int depth) {
    constexpr std::size_t most_parts = 32;
    constexpr std::size_t longest_gist = 200;
    constexpr int deepest = 10;
    while (bson_iter_next(&at)) {
        BsonField field{shown_value(bson_iter_key(&at))};
        const bson_type_t type = bson_iter_type(&at);
        bson_iter_t inner;
        const Secrecy secrecy = secrecy_of(field.name);
        if (secrecy != Secrecy::InGistToo &&
            (type == BSON_TYPE_DOCUMENT || type == BSON_TYPE_ARRAY) && depth < deepest &&
            bson_iter_recurse(&at, &inner))
            read_parts(field, inner, type == BSON_TYPE_ARRAY, secrets, depth + 1);
        else
            field.text = scalar_text(at, secrets);
        if (field.parts.empty())
            field.text.add_to_hash(
                {reinterpret_cast<const char*>(at.raw) + at.off, at.next_off - at.off});
        field.text.hide(secrecy);
        const Wording text = (whole.size == 0 ? "" : ", ") +
                             (is_array ? field.text : field.name + ": " + field.text);
        if (++whole.size > most_parts) {
            whole.text.show(text);
            continue;
        }
        whole.text += text;
        whole.parts.push_back(std::move(field));
    }
    if (whole.size > most_parts) whole.text.gist += ", ...";
    whole.text.gist = shortened(whole.text.gist, longest_gist);
    whole.text = (is_array ? "[" : "{") + whole.text + (is_array ? "]" : "}");
}

}  // namespace

bool reads_whole_bson() {
    return true;
}

BsonField bson_document(std::string_view bytes, const Secrets& secrets) {
    bson_t document;
    bson_iter_t at;
    if (!bson_init_static(&document, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                          bytes.size()) ||
        !bson_iter_init(&at, &document))
        throw Unreadable();
    BsonField whole;
    read_parts(whole, at, false, secrets, 0);
    return whole;
}

#else

bool reads_whole_bson() {
    return false;
}

BsonField bson_document(std::string_view bytes, const Secrets& secrets) {
    constexpr std::uint64_t string_type = 2;
    Fields fields(bytes);
    fields.bytes(4);
    const std::uint64_t type = fields.little_endian(1);
    if (type == 0) return {"", "{}"};
    BsonField first{shown_value(fields.text()), "1"};
    if (type == string_type) {
        fields.bytes(4);
        first.text = value_wording(fields.text(), secrets);
    }
    return {"", "{...}", {first}, 1};
}

#endif

}  // namespace lockstep::real
