#include "extras/real/wire/wording.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "extras/real/wire/wire.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <span>

namespace lockstep::real {
namespace {

std::string checksum_text(std::string_view bytes, std::uint64_t seed = 0) {
    return fmt::format("#{:06x}", hash_bytes(std::as_bytes(std::span(bytes)), seed) & 0xff'ffff);
}

}  // namespace

Wording& Wording::operator+=(const Wording& more) {
    gist += more.gist;
    show(more);
    return *this;
}

void Wording::show(const Wording& more) {
    if (more.hash != 0) hash = hash_words(hash, more.hash);
    if (is_full())
        add_to_hash(more.shown);
    else
        shown += more.shown;
}

void Wording::add_to_hash(std::string_view bytes) {
    hash = hash_bytes(std::as_bytes(std::span(bytes)), hash);
}

void Wording::hide(Secrecy secrecy) {
    if (secrecy == Secrecy::None) return;
    add_to_hash(std::exchange(shown, "***"));
    if (secrecy == Secrecy::InGistToo) gist = shown;
}

Wording operator+(Wording first, const Wording& second) {
    first += second;
    return first;
}

Wording list_of(const std::vector<Wording>& parts, const char* separator) {
    Wording all;
    for (const Wording& part : parts) {
        if (&part != parts.data()) all += separator;
        all += part;
    }
    return all;
}

Wording text_wording(std::string_view bytes) {
    // A secret may begin before the limit, and is recognised only with its end.
    constexpr std::size_t beyond_limit = 4'000;
    Wording text(shown_value(bytes), on_one_line(bytes, longest_shown + beyond_limit));
    if (text::printable(text.shown) != text.shown || (text.shown.empty() && !bytes.empty()))
        text.shown = bytes_text(bytes);
    text.add_to_hash(bytes);
    return text;
}

Wording value_wording(std::string_view bytes, const Secrets& secrets) {
    constexpr std::size_t longest_gist = 40;
    Wording value = text_wording(bytes);
    const bool is_same = value.gist == value.shown;
    value.shown = secrets.hidden_in_part(value.shown);
    const bool has_no_secret = is_same && value.gist == value.shown;
    value.gist =
        shortened(has_no_secret ? value.gist : secrets.gist_of_value(value.gist), longest_gist);
    return value;
}

std::string quoted_if_needed(const std::string& shown, std::string_view bytes, bool is_ambiguous) {
    constexpr std::string_view blanks = " \t\n\v\f\r";
    constexpr std::size_t most_blanks = 20;
    const std::size_t first = std::min(bytes.find_first_not_of(blanks), bytes.size());
    const std::string_view head = bytes.substr(0, first);
    const std::string_view tail = bytes.substr(std::max(first, bytes.find_last_not_of(blanks) + 1));
    // If the value itself is in quotes, add another pair. Otherwise a reader would think that the
    // log had added the quotes.
    const bool has_quotes = bytes.size() > 1 && bytes.starts_with('"') && bytes.ends_with('"');
    const bool is_replaced = shown == "***" || (shown == bytes_text(bytes) && first < bytes.size());
    if (is_replaced ||
        !(is_ambiguous || has_quotes || bytes.empty() || !head.empty() || !tail.empty()))
        return shown;
    const auto escaped = [&](std::string_view part) {
        std::string text;
        for (const char blank : part.substr(0, most_blanks))
            text +=
                blank == ' ' ? std::string(" ") : std::string{'\\', " tnvfr"[blanks.find(blank)]};
        return text;
    };
    return '"' + escaped(head) + (first < bytes.size() ? shown : "") + escaped(tail) + '"';
}

std::string sql_text(const std::string& shown, std::string_view bytes) {
    return quoted_if_needed(shown, bytes, bytes == "null" || bytes == "NULL");
}

bool loses_blanks(std::string_view bytes) {
    return bytes.starts_with(' ') || bytes.ends_with(' ') || bytes.contains("  ") ||
           bytes.find_first_of("\t\n\v\f\r") != bytes.npos;
}

std::string bytes_text(std::string_view bytes) {
    constexpr std::size_t most_in_hex = 8;
    if (bytes.empty()) return "<0 bytes>";
    if (bytes.size() > most_in_hex)
        return fmt::format("<{} bytes {}>", bytes.size(), checksum_text(bytes));
    std::string text = fmt::format("<{} byte{}:", bytes.size(), bytes.size() == 1 ? "" : "s");
    for (const char byte : bytes) text += fmt::format(" {:02x}", static_cast<unsigned char>(byte));
    return text + ">";
}

std::string public_text(const Wording& wording, const Secrets& secrets) {
    std::string text = secrets.hidden_in_command(wording.shown);
    if (!wording.is_full()) return text;
    return fmt::format("{} <over {} bytes {}>", shortened(text, longest_shown),
                       text::grouped(longest_shown), checksum_text(wording.shown, wording.hash));
}

}  // namespace lockstep::real
