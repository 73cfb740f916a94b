#include "tools/verify/wire/secrets.hpp"

#include <algorithm>
#include <cctype>
#include <regex>
#include <string_view>
#include <unistd.h>

namespace lockstep::verify {
namespace {

constexpr std::string_view mask = "***";
/// A shorter one would hide parts of ordinary words and numbers.
constexpr std::size_t shortest_secret = 4;
/// std::regex needs stack for each character.
constexpr std::size_t longest_searched = 4'000;

const std::string& names_of_secrets() {
    static const std::string names =
        R"((?:password|passwd|pwd|secret|requirepass|masterauth|api[_-]?key|(?:access|auth)[_-]?token)\w*)";
    return names;
}

std::regex value_after(const std::string& separator) {
    return std::regex(
        "(" + names_of_secrets() + R"(["']?)" + separator + R"()('[^']*'?|"[^"]*"?|[^\s&;,]+))",
        std::regex::icase);
}

/// Spares most texts the slow patterns.
bool may_have_secret(std::string text) {
    std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::tolower(c); });
    return std::ranges::any_of(
        std::initializer_list<const char*>{"://", "-cli", "pass", "pwd", "secret", "auth", "api",
                                           "access"},
        [&](const char* part) { return text.find(part) != std::string::npos; });
}

}  // namespace

Secrets::Secrets() {
    const std::regex of_secret(
        "(PASSWORD|PASSWD|_PASS|MYSQL_PWD|_PW|SECRET|(SECRET|API|ACCESS|PRIVATE)_KEY|_TOKEN|_AUTH)_"
        "?[0-9]*$");
    for (char** entry = environ; *entry != nullptr; ++entry) {
        const std::string text = *entry;
        const std::size_t equals = text.find('=');
        if (equals != std::string::npos && std::regex_search(text.substr(0, equals), of_secret))
            add(text.substr(equals + 1));
    }
}

void Secrets::add(const std::string& secret) {
    if (secret.size() >= shortest_secret) known_.insert(secret);
}

std::string Secrets::hidden(std::string text) const {
    for (const std::string& secret : known_)
        for (std::size_t at = 0; (at = text.find(secret, at)) != std::string::npos;
             at += mask.size())
            text.replace(at, secret.size(), mask);
    text.resize(std::min(text.size(), longest_searched));
    if (!may_have_secret(text)) return text;
    static const std::regex in_url(R"((://[^/:@\s]*:)[^\s]+@)");
    // After a space, a word of letters alone is more likely the rest of a sentence.
    static const std::regex assigned = value_after(R"((?:\s*[=:]\s*|\s+(?='|[a-z]*[0-9_!@#$%])))");
    return std::regex_replace(std::regex_replace(text, in_url, "$1***@"), assigned, "$1***");
}

std::string Secrets::hidden_in_command(const std::string& text) const {
    std::string safe = hidden(text);
    if (!may_have_secret(safe)) return safe;
    static const std::regex following = value_after(R"(\s+(?![=:]))");
    static const std::regex of_client(R"((-cli\s(?:[^;|&]*\s)?(?:-a|--pass)\s+)\S+)");
    return std::regex_replace(std::regex_replace(safe, following, "$1***"), of_client, "$1***");
}

}  // namespace lockstep::verify
