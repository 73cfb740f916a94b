#include "extras/history/read/map_splitter.hpp"

#include "core/base/format.hpp"
#include "support/input/limits.hpp"
#include "support/input/words.hpp"

#include <utility>

namespace lockstep::history {

void MapSplitter::add(std::string_view text, std::uint64_t line, bool ends_line) {
    const std::size_t done = in_map() ? begin_ : at_;
    text_.erase(0, done);
    at_ -= done;
    begin_ = 0;
    line_ = line;
    text_ += text;
    if (ends_line) text_ += '\n';
}

Got MapSplitter::next() {
    while (at_ < text_.size()) {
        const char c = text_[at_++];
        if (in_map() && at_ - begin_ > input::limits::record)
            return fail(fmt::format("this operation is longer than {} MiB; is a }} missing?",
                                    input::limits::record / input::limits::mebibyte));
        if (skips(c)) continue;
        const Got got = in_map() ? within_map(c) : between_maps(c);
        if (depth_ > input::limits::nesting + 2 || lists_ > input::limits::nesting)
            return fail(fmt::format("the values are nested more than {} levels deep",
                                    input::limits::nesting));
        if (got != Got::Nothing) return got;
    }
    return Got::Nothing;
}

/// True inside texts, comments and tags, where brackets mean nothing.
bool MapSplitter::skips(char c) {
    if (std::exchange(escaped_, false)) return true;
    switch (inside_) {
        case Inside::Text:
            escaped_ = c == '\\';
            if (c == '"') inside_ = Inside::Code;
            return true;
        case Inside::Comment:
            if (c == '\n') inside_ = Inside::Code;
            return true;
        case Inside::Tag:
            if (std::exchange(previous_, c) == '#' && c == '_') discard_ = true;
            if (!std::string_view(" \t\n{[(").contains(c)) return true;
            inside_ = Inside::Code;
            return false;
        case Inside::Code:
            if (edn_ && c == ';') inside_ = Inside::Comment;
            return inside_ == Inside::Comment;
    }
    return false;
}

Got MapSplitter::between_maps(char c) {
    if (c == ' ' || c == ',' || c == '\t' || c == '\r' || c == '\n') return Got::Nothing;
    first_line_ = line_;
    previous_ = c;
    if (c == '{') {
        begin_ = at_ - 1;
        depth_ = 1;
    } else if (edn_ && c == '#') {
        inside_ = Inside::Tag;
    } else if ((c == '[' || (edn_ && c == '(')) && !discard_) {
        ++lists_;
    } else if (c == ']' || (edn_ && c == ')')) {
        if (lists_ == 0)
            return fail(fmt::format("found '{}' without a matching opening bracket", c));
        --lists_;
    } else {
        const std::string_view rest = std::string_view(text_).substr(at_ - 1, 12);
        return fail(
            fmt::format("found '{}'; expected {}", rest.substr(0, rest.find('\n')),
                        edn_ ? "a map such as {:process 0, :type :invoke, :f :acquire, :time 12}"
                             : "a JSON object, {...}"));
    }
    return Got::Nothing;
}

Got MapSplitter::within_map(char c) {
    if (c == '"') inside_ = Inside::Text;
    escaped_ = edn_ && c == '\\';  // a character such as \}
    if (c == '{' || c == '[' || c == '(') ++depth_;
    if (c == '}' || c == ']' || c == ')') --depth_;
    if (in_map()) return Got::Nothing;
    if (c != '}') return fail(fmt::format("this operation ends with '{}'; is a }} missing?", c));
    return std::exchange(discard_, false) ? Got::Nothing : Got::Record;
}

bool MapSplitter::in_one_operation() const {
    if (!in_map()) return false;
    const std::string_view key = edn_ ? ":process" : "\"process\"";
    const auto rest = input::after(map(), key);
    return !rest || !input::after(*rest, key);
}

Got MapSplitter::fail(std::string message) {
    problem_ = std::move(message);
    return Got::Bad;
}

}  // namespace lockstep::history
