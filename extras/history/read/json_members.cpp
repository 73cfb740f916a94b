#include "extras/history/read/json_members.hpp"

#include "core/base/format.hpp"
#include "support/input/limits.hpp"
#include "support/text/utf8.hpp"

#include <algorithm>
#include <simdjson.h>
#include <string>
#include <utility>

namespace lockstep::history {
namespace {

namespace ondemand = simdjson::ondemand;

/// Appended to each text. If a text does not end in '}', simdjson refuses it without saying where.
/// The '!' keeps this brace from closing an unfinished object.
constexpr std::string_view end_mark = " !}";

bool is_json_blank(char c) {
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/// Its buffers grow with the longest line, so all files of a history share them.
struct SharedParser {
    ondemand::parser parser;
    std::string padded;
};

/// Visits every value of one object, because simdjson does not check values that it skips.
class ObjectWalk {
public:
    using Visit = std::function<bool(const JsonMember&)>;

    ObjectWalk(std::string_view text, const Visit& visit, Problem& problem)
        : text_(text), has_escapes_(text.contains('\\')), visit_(visit), problem_(problem) {}

    bool run(SharedParser& shared) {
        if (!passes('{')) return expected("", "a JSON object, {...}");
        const std::size_t size = text_.size() + end_mark.size();
        std::string& padded = shared.padded;
        if (padded.size() < size + simdjson::SIMDJSON_PADDING)
            padded.resize(size + simdjson::SIMDJSON_PADDING);
        text_.copy(padded.data(), text_.size());
        end_mark.copy(padded.data() + text_.size(), end_mark.size());
        padded[size] = ' ';  // the parser may look at this byte
        base_ = padded.data();
        ondemand::document document;
        if (const auto error = shared.parser.iterate(base_, size, padded.size()).get(document))
            return explain_refusal(error);
        if (!members(document.get_object(), 0)) return false;
        pass_blanks();
        return at_ == text_.size() ||
               expected("after the object", "the end of the line; write one object per line");
    }

private:
    bool members(simdjson::simdjson_result<ondemand::object> object, std::size_t depth) {
        const std::size_t first = at_;
        for (auto field : object) {
            if (field.error() != simdjson::SUCCESS) return explain_field(at_ == first);
            JsonMember member;
            if (!key(field.value_unsafe(), member) ||
                !value(field.value_unsafe().value(), member, depth))
                return false;
        }
        return passes('}') || expected("", "',' or '}'");
    }

    bool items(simdjson::simdjson_result<ondemand::array> list, std::size_t depth) {
        for (auto item : list) {
            if (item.error() != simdjson::SUCCESS) return expected("", "',' or ']'");
            JsonMember unnamed;
            if (!value(item.value_unsafe(), unnamed, depth)) return false;
        }
        return passes(']') || expected("", "',' or ']'");
    }

    bool key(ondemand::field& field, JsonMember& member) {
        at_ = member.key_at = offset_of(field.key().raw()) - 1;
        if (has_escapes_) return unescaped(field.unescaped_key(), member.key);
        member.key = text_.substr(at_ + 1, text_.find('"', at_ + 1) - at_ - 1);
        return true;
    }

    bool value(ondemand::value& json, JsonMember& member, std::size_t depth) {
        std::string_view token = json.raw_json_token();
        at_ = member.value_at = std::min(offset_of(&token.front()), text_.size());
        if (at_ == text_.size()) return expected("", "a value");
        if (depth > input::limits::nesting)
            return fail(fmt::format("the values are nested more than {} levels deep",
                                    input::limits::nesting));
        while (is_json_blank(token.back())) token.remove_suffix(1);
        member.value = text_.substr(at_, token.size());
        member.quoted = token.front() == '"';
        if (member.quoted && !unquote(json, member)) return false;
        if (depth == 0 && !visit_(member)) return false;
        const bool opens = token.front() == '{' || token.front() == '[';
        if (!member.quoted && !opens && !is_bare_word(token)) return expected("", "a value");
        at_ += token.size();
        if (!opens) return true;
        return token.front() == '{' ? members(json.get_object(), depth + 1)
                                    : items(json.get_array(), depth + 1);
    }

    bool unquote(ondemand::value& json, JsonMember& member) {
        member.value = member.value.substr(1, member.value.size() - 2);
        member.escaped = has_escapes_ && member.value.contains('\\');
        if (member.escaped) return unescaped(json.get_string(), member.value);
        return json.get_raw_json_string().error() == simdjson::SUCCESS || expected("", "a text");
    }

    bool unescaped(simdjson::simdjson_result<std::string_view> result, std::string_view& out) {
        return (std::move(result).get(out) == simdjson::SUCCESS && text::is_utf8(out)) ||
               expected("a text with a bad escape",
                        "one of \" \\ / b f n r t after a backslash, or u and four hexadecimal "
                        "digits, with surrogates only in pairs");
    }

    /// Wider than JSON: release 0.1.0 accepted words such as nan and +1 in notes.
    static bool is_bare_word(std::string_view token) {
        return std::ranges::all_of(token, [](char c) {
            return (c >= '0' && c <= '9') || std::string_view("+-.abcdefABCDEFlnrstu").contains(c);
        });
    }

    /// simdjson has one error code for all mistakes between two values.
    bool explain_field(bool first) {
        if (!first && !passes(',')) return expected("", "',' or '}'");
        if (!passes('"')) return expected("a field's name", "a text in double quotes");
        at_ = std::min(end_of_text(at_) + 1, text_.size());
        return expected("", "':'");
    }

    /// simdjson checks quotes and UTF-8 before it parses, and names no position. Finds the text.
    bool explain_refusal(simdjson::error_code error) {
        for (auto open = text_.find('"'); open < text_.size(); open = text_.find('"', at_ + 1)) {
            at_ = end_of_text(open + 1);
            if (at_ == text_.size() || text_[at_] == '\n')
                return fail("a text in this line has no closing quote");
            if (!text::is_utf8(text_.substr(open, at_ - open)))
                return fail("the text is not UTF-8");
            if (text_[at_] == '"') continue;
            problem_ = unexpected_at(text_, at_, "", "no control character in a text");
            return false;
        }
        at_ = 0;
        return fail(error == simdjson::UTF8_ERROR ? "the object is not UTF-8"
                                                  : simdjson::error_message(error));
    }

    /// Returns the offset of the closing quote, or of a control character before it.
    std::size_t end_of_text(std::size_t at) const {
        while (at < text_.size() && text_[at] != '"' &&
               static_cast<unsigned char>(text_[at]) >= ' ')
            at += text_[at] == '\\' ? 2 : 1;
        return std::min(at, text_.size());
    }

    std::size_t offset_of(const char* place) const {
        return static_cast<std::size_t>(place - base_);
    }

    void pass_blanks() {
        while (at_ < text_.size() && is_json_blank(text_[at_])) ++at_;
    }

    bool passes(char mark) {
        pass_blanks();
        if (at_ == text_.size() || text_[at_] != mark) return false;
        ++at_;
        return true;
    }

    bool expected(std::string_view what, std::string_view allowed) {
        pass_blanks();
        problem_ = unexpected_at(text_, at_, what, allowed);
        return false;
    }

    bool fail(std::string message) {
        problem_ = {std::move(message), static_cast<int>(at_) + 1};
        return false;
    }

    std::string_view text_;
    bool has_escapes_;
    const Visit& visit_;
    Problem& problem_;
    const char* base_ = nullptr;  ///< the parser's copy of `text_`
    std::size_t at_ = 0;          ///< the text is valid up to here; at most its size
};

std::string excerpt_of(std::string_view rest) {
    if (rest.empty()) return "the end of the line";
    const std::string_view front = rest.substr(0, 12);
    const std::string_view shown(
        front.begin(), std::ranges::find_if(front, [](char c) { return c < ' ' || c > '~'; }));
    if (shown.empty()) return fmt::format("the byte 0x{:02x}", static_cast<unsigned char>(rest[0]));
    return fmt::format("'{}{}'", shown, rest.size() > front.size() ? "..." : "");
}

}  // namespace

bool visit_members(std::string_view text, const std::function<bool(const JsonMember&)>& visit,
                   Problem& problem) {
    thread_local SharedParser shared;
    return ObjectWalk(text, visit, problem).run(shared);
}

Problem unexpected_at(std::string_view text, std::size_t at, std::string_view what,
                      std::string_view allowed) {
    return {fmt::format("{}{}found {}; expected {}", what, what.empty() ? "" : ": ",
                        excerpt_of(text.substr(at)), allowed),
            static_cast<int>(at) + 1};
}

}  // namespace lockstep::history
