#pragma once

#include "core/base/format.hpp"
#include "core/base/prng.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include <zlib.h>

/// Writes the same lines as different loggers, editors and shells do.
namespace lockstep::test::file_forms {

using TextLines = std::vector<std::string>;

inline std::string gzipped(std::string text) {
    z_stream stream{};
    ::deflateInit2_(&stream, 6, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
                    sizeof stream);
    std::string out(::deflateBound(&stream, text.size()) + 32, '\0');
    stream.next_in = reinterpret_cast<Bytef*>(text.data());
    stream.avail_in = static_cast<uInt>(text.size());
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = static_cast<uInt>(out.size());
    ::deflate(&stream, Z_FINISH);
    out.resize(stream.total_out);
    ::deflateEnd(&stream);
    return out;
}

inline std::string widened(std::u16string_view text, std::size_t unit, bool big_endian) {
    std::string out;
    for (const std::uint32_t code : text)
        for (std::size_t i = 0; i < unit; ++i)
            out += static_cast<char>(code >> 8 * (big_endian ? unit - 1 - i : i));
    return out;
}

/// Draws line ends, a byte order mark and compression.
inline std::string stored(const TextLines& lines, Prng& random) {
    const std::string end = TextLines{"\n", "\r\n", "\r", "\r\r\n"}[random.below(4)];
    std::string text;
    for (const std::string& line : lines) text += line + end;
    if (random.below(2) == 0) text.insert(0, "\xEF\xBB\xBF");
    if (random.below(2) == 0) return text;
    const std::size_t half = random.below(text.size());
    return gzipped(text.substr(0, half)) + gzipped(text.substr(half));
}

inline std::string json_escaped(std::string_view text) {
    std::string out;
    for (const char c : text)
        out += c == '"' || c == '\\' || c == '>' || c < ' ' ? fmt::format("\\u{:04x}", int{c})
                                                            : std::string(1, c);
    return out;
}

/// Draws one wrapper for all lines. Runtimes split each line in two.
inline TextLines in_wrapper(const TextLines& lines, Prng& random) {
    const std::string time = "2026-03-01T10:00:00.000000000Z";
    const TextLines prefixes{time + " ",
                             "[pod/web-0/app] ",
                             "app-1  | ",
                             "\x1b[36mapp_1  |\x1b[0m ",
                             "Mar  1 10:00:00 host app[7]: ",
                             "2026-03-01T11:00:00+0100 host app[7]: ",
                             "<14>1 2026-03-01T10:00:00Z host app 7 - - "};
    const std::size_t kind = random.below(prefixes.size() + 3);
    TextLines out;
    for (const std::string& line : lines) {
        const std::string head = line.substr(0, random.below(line.size() + 1));
        const std::string tail = line.substr(head.size());
        if (kind == 0) {
            out.push_back(fmt::format("{} stdout P {}", time, head));
            out.push_back(fmt::format("{} stdout F {}", time, tail));
        } else if (kind == 1) {
            for (const std::string& part : {json_escaped(head), json_escaped(tail) + "\\n"})
                out.push_back(
                    fmt::format(R"({{"log":"{}","stream":"stdout","time":"{}"}})", part, time));
        } else if (kind == 2) {
            out.push_back(fmt::format(R"({{"_PID":"7","MESSAGE":"{}"}})", json_escaped(line)));
        } else {
            out.push_back(prefixes[kind - 3] + line);
        }
    }
    return out;
}

}  // namespace lockstep::test::file_forms
