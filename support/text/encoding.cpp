#include "support/text/encoding.hpp"

#include "core/base/format.hpp"
#include "support/text/paths.hpp"

#include <algorithm>
#include <sys/stat.h>

namespace lockstep::text {
namespace {

/// True if the text begins with two characters of ASCII, each padded with zeros to `unit` bytes.
bool begins_padded(std::string_view text, std::size_t unit) {
    if (text.size() < 2 * unit) return false;
    for (std::size_t i = 0; i < 2 * unit; ++i) {
        const char c = text[i];
        const bool is_ascii = (c >= ' ' && c <= '~') || c == '\t' || c == '\n' || c == '\r';
        if (i % unit == 0 ? !is_ascii : c != '\0') return false;
    }
    return true;
}

/// Returns iconv's name for the encoding, or nothing if it is neither UTF-16 nor UTF-32.
std::string_view wide_encoding(std::string_view beginning) {
    using std::string_view_literals::operator""sv;
    if (beginning.starts_with("\xff\xfe\0\0"sv) || beginning.starts_with("\0\0\xfe\xff"sv))
        return "UTF-32";
    if (beginning.starts_with("\xff\xfe") || beginning.starts_with("\xfe\xff")) return "UTF-16";
    const std::size_t first_line = std::min(beginning.find('\n'), beginning.size());
    for (std::size_t at = 0; at <= first_line; ++at) {
        if (begins_padded(beginning.substr(at), 2)) return at % 2 == 0 ? "UTF-16LE" : "UTF-16BE";
        if (begins_padded(beginning.substr(at), 4)) return at % 4 == 0 ? "UTF-32LE" : "UTF-32BE";
    }
    return {};
}

/// Returns a free name in the current folder, because that of a log may be read-only.
std::string name_of_copy(const TextOrigin& origin) {
    std::string name = origin.path.substr(origin.path.rfind('/') + 1);
    if (origin.gzipped && name.ends_with(".gz")) name.resize(name.size() - 3);
    struct stat status{};
    do {
        name.insert(std::min(name.rfind('.'), name.size()), ".utf8");
    } while (::lstat(name.c_str(), &status) == 0);
    return name;
}

/// Says how to send the text through `filter`.
std::string conversion(std::string_view filter, const TextOrigin& origin) {
    const std::string& path = origin.path;
    struct stat status{};
    if (path == "stdin" || path == "/dev/stdin" || path.starts_with("/dev/fd/") ||
        ::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode))
        return fmt::format("pipe it through: {}{}", origin.gzipped ? "zcat | " : "", filter);
    const std::string file = shell_path(path);
    return fmt::format("convert it, and use the copy: {} > {}",
                       origin.gzipped ? fmt::format("zcat {} | {}", file, filter)
                                      : fmt::format("{} < {}", filter, file),
                       shell_path(name_of_copy(origin)));
}

}  // namespace

std::optional<std::string> refuse_wide_file(std::string_view beginning, const TextOrigin& origin) {
    const std::string_view encoding = wide_encoding(beginning);
    if (encoding.empty()) return std::nullopt;
    return fmt::format("the text is in {}; expected UTF-8; {}", encoding,
                       conversion(fmt::format("iconv -f {} -t UTF-8", encoding), origin));
}

std::optional<std::string> refuse_wide_line(std::string_view line, const TextOrigin& origin) {
    // The first two bytes may be a byte order mark.
    if (line.size() < 6 || line[3] != '\0' || !begins_padded(line.substr(2), 2))
        return std::nullopt;
    // iconv would garble the other lines. UTF-8 never has the bytes of the byte order mark.
    return "this line is in UTF-16, unlike those before; expected UTF-8; " +
           conversion(R"(tr -d '\0\376\377')", origin);
}

std::string line_is_not_utf8(const TextOrigin& origin) {
    return "this line is not UTF-8; correct it, or, if all the text is in Windows-1252, " +
           conversion("iconv -f WINDOWS-1252 -t UTF-8", origin);
}

}  // namespace lockstep::text
