#include "tests/rapid/spelling.hpp"

#include "core/base/format.hpp"
#include "core/node/config.hpp"
#include "core/node/http.hpp"

#include <algorithm>

namespace lockstep::test::node_readers {

bool Spelling::spoils(std::string words, int status) {
    if (!flaw_.empty() || luck.below(16) != 0) return false;
    flaw_ = std::move(words);
    status_ = status;
    return true;
}

void Spelling::in_body(std::string_view name, std::string_view json) {
    members_ += fmt::format(R"({}"{}":{})", members_.empty() ? "" : ",", name, json);
}

void Spelling::in_query(std::string_view name, std::string_view value) {
    const std::string spelled = escaped(value, true);
    query_ += fmt::format("{}{}={}", query_.empty() ? '?' : '&', name, spelled);
}

std::string Spelling::escaped(std::string_view text, bool in_query) {
    std::string out;
    for (const char c : text) {
        if ((c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c == '+' && !in_query))
            out += c;
        else if (c == ' ' && in_query && luck.below(2) == 0)
            out += '+';
        else
            out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
    return out;
}

bool Spelling::leaves_out(std::string_view name) {
    if (std::exchange(optional_, false) || !spoils(fmt::format("{} is missing", name)))
        return false;
    if (luck.below(2) == 0) in_body(name, "null");
    return true;
}

std::string Spelling::value(std::string_view name, std::size_t shortest, std::size_t longest) {
    if (spoils(fmt::format("{} is invalid", name)))
        return one_of<std::string>({std::string(longest + 1, 'x'), "a\x1f", "\x7f", "\x80", "a\xc3",
                                    shortest > 0 ? "" : "\n"});
    if (luck.below(8) == 0) return std::string(one_of<std::size_t>({shortest, longest}), 'x');
    return one_of<std::string>({"a b", "a+b", "50%", "a/b?c=d&e", "~", "\xc3\xa9", "\xc2\x80"});
}

void Spelling::put(std::string_view name, const std::string& value) {
    optional_ = false;
    // A body with such bytes would be no JSON.
    const bool raw = std::ranges::any_of(value, [](unsigned char c) { return c < ' '; }) ||
                     value == "\x80" || value.ends_with('\xc3');
    const std::uint64_t place = raw ? 0 : luck.below(4);
    if (place < 2) in_query(name, value);
    if (place > 0) in_body(name, '"' + value + '"');
}

std::string Spelling::text(std::string_view name, std::size_t shortest, std::size_t longest) {
    if (leaves_out(name)) return {};
    if (spoils(fmt::format("{} is invalid", name))) {
        in_body(name, "7");
        if (luck.below(2) == 0) in_query(name, "7");
        return {};
    }
    if (spoils(fmt::format("{} differs", name))) {
        in_body(name, R"("a")");
        in_query(name, "b");
        return {};
    }
    std::string drawn = value(name, shortest, longest);
    put(name, drawn);
    return drawn;
}

std::uint64_t Spelling::number(std::string_view name, std::uint64_t least, std::uint64_t most) {
    if (leaves_out(name)) return 0;
    const std::uint64_t drawn = one_of<std::uint64_t>({least, most, least + (most - least) / 3});
    std::string digits = std::to_string(drawn);
    if (spoils("without quotes")) {
        in_body(name, '"' + digits + '"');
        return 0;
    }
    if (spoils(fmt::format("{} differs", name))) {
        in_body(name, digits);
        in_query(name, std::to_string(drawn ^ 1));
        return 0;
    }
    const std::string limits = fmt::format("from {} to {}\"", least, most);
    if (spoils(fmt::format("{} is invalid; expected a whole number {}", name, limits))) {
        digits = one_of<std::string>({least > 0 ? std::to_string(least - 1) : "-1",
                                      most < UINT64_MAX ? std::to_string(most + 1) : "1e30", "-1.0",
                                      std::to_string(least) + ".5", "9007199254740992.0", "true"});
        if (luck.below(2) == 0)
            in_body(name, digits);
        else
            in_query(name, digits);
        return 0;
    }
    const std::uint64_t place = luck.below(4);
    if (place < 2) in_query(name, digits);
    if (drawn < node::token_limit && luck.below(4) == 0) digits += ".0";
    if (place > 0) in_body(name, digits);
    return drawn;
}

std::string Spelling::query() {
    const char* const next = query_.empty() ? "?" : "&";
    if (spoils("malformed")) return query_ + next + one_of<const char*>({"a%=1", "a=%1"});
    return luck.below(4) == 0 ? query_ + next + "clientId&other=1" : query_;
}

std::string Spelling::body() {
    std::string text = "{" + members_ + "}";
    if (spoils("not a JSON object"))
        return one_of<std::string>({"[]", text + '\0', text.substr(1), "7"});
    if (spoils("the body has over", 413))
        text.resize(node::max_body + 1, ' ');
    else if (luck.below(32) == 0)
        text.resize(node::max_body, ' ');
    return text == "{}" && luck.below(2) == 0 ? "" : text;
}

}  // namespace lockstep::test::node_readers
