#include "core/node/target.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace lockstep::node {
namespace {

bool decode(std::string_view text, bool plus_is_space, std::string& decoded) {
    if (!plus_is_space && !text.contains('%')) {
        decoded = text;
        return true;
    }
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            decoded += plus_is_space && text[i] == '+' ? ' ' : text[i];
            continue;
        }
        if (text.size() - i < 3) return false;
        std::uint8_t byte = 0;
        const char* const digits = text.data() + i + 1;
        if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return false;
        decoded += static_cast<char>(byte);
        i += 2;
    }
    return true;
}

}  // namespace

std::vector<std::string_view> split(std::string_view text, char separator) {
    std::vector<std::string_view> parts;
    parts.reserve(4);
    for (std::size_t end = 0; (end = text.find(separator)) != std::string_view::npos;) {
        parts.push_back(text.substr(0, end));
        text.remove_prefix(end + 1);
    }
    parts.push_back(text);
    return parts;
}

std::optional<Target> parse_target(std::string_view text) {
    if (!text.starts_with('/')) return std::nullopt;
    const std::size_t mark = std::min(text.find('?'), text.size());
    Target target;
    target.segments.reserve(4);
    for (const std::string_view segment : split(text.substr(1, mark - 1), '/'))
        if (!decode(segment, false, target.segments.emplace_back())) return std::nullopt;
    if (mark == text.size()) return target;
    for (const std::string_view pair : split(text.substr(mark + 1), '&')) {
        const std::size_t equals = pair.find('=');
        if (equals == std::string_view::npos) continue;
        auto& [name, value] = target.query.emplace_back();
        if (!decode(pair.substr(0, equals), true, name) ||
            !decode(pair.substr(equals + 1), true, value))
            return std::nullopt;
    }
    return target;
}

}  // namespace lockstep::node
