#include "support/input/document.hpp"

#include "core/base/format.hpp"
#include "support/input/file.hpp"
#include "support/input/line_source.hpp"
#include "support/text/utf8.hpp"

#include <algorithm>

namespace lockstep::input {

Result<std::string> read_document(const std::string& path, std::size_t most) {
    const auto file = InputFile::open(path);
    if (!file) return file.error();
    const std::string& name = file.value().name();
    const Error too_large{fmt::format("the file is too large; expected at most {} bytes", most),
                          name};
    LineSource source(file.value().fd(), name);
    std::string text;
    for (std::string_view part; source.next_part(part);) {
        if (source.after_zeros())
            return Error{"found zero bytes; expected text: is the file damaged?", name,
                         static_cast<int>(source.number())};
        text += part;
        if (!source.continues() && !source.unfinished()) text += '\n';
        if (text.size() > most) return too_large;
    }
    // Some failures concern the whole file, and then no line has been read.
    if (const auto& failure = source.failure())
        return Error{*failure, name, text.empty() ? 0 : static_cast<int>(source.number() + 1)};
    if (const std::size_t stray = text::first_stray_byte(text); stray != std::string::npos)
        return Error{source.not_utf8(), name,
                     1 + static_cast<int>(std::ranges::count(text.substr(0, stray), '\n'))};
    return text;
}

Result<void> check_json_nesting(std::string_view json) {
    std::size_t depth = 0;
    int line = 1;
    bool in_text = false;
    for (std::size_t i = 0; i < json.size(); ++i) {
        const char c = json[i];
        if (c == '\n') ++line;
        if (c == '"') in_text = !in_text;
        if (c == '\\') ++i;
        if (in_text) continue;
        if ((c == ']' || c == '}') && depth > 0) --depth;
        if ((c == '[' || c == '{') && ++depth > limits::nesting)
            return Error{
                fmt::format("the values are nested more than {} levels deep", limits::nesting), "",
                line};
    }
    return {};
}

}  // namespace lockstep::input
