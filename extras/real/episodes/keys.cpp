#include "extras/real/episodes/keys.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "core/base/overloaded.hpp"
#include "extras/real/wire/secrets.hpp"
#include "support/text/text.hpp"

#include <span>

namespace lockstep::real {

std::string option_text(Duration span) {
    const std::int64_t ms = span.ns / milliseconds(1).ns;
    if (ms >= 7'200'000 && ms % 3'600'000 == 0) return fmt::format("{}h", ms / 3'600'000);
    if (ms >= 120'000 && ms % 60'000 == 0) return fmt::format("{}m", ms / 60'000);
    return ms % 1000 == 0 ? fmt::format("{}s", ms / 1000) : fmt::format("{}ms", ms);
}

/// Where `shown` has variables in place of their values, double quotes let the user's shell restore
/// what was typed.
static std::string shown_word(const std::string& typed, const std::string& shown) {
    const bool may_expand = shown.contains('$') && typed.find_first_of("$`'\"\\!") == typed.npos &&
                            text::printable(shown) == shown;
    return may_expand ? '"' + shown + '"' : text::shell_word(shown);
}

std::string options_text(const Keys& options,
                         const std::function<std::string(const std::string&)>& shown) {
    std::string line;
    for (const Key& option : options) {
        const auto add = [&](const std::string& value) {
            if (!value.empty())
                line += fmt::format(" --{} {}", option.name, shown_word(value, shown(value)));
        };
        std::visit(
            Overloaded{[&](const std::string* text) { add(*text); },
                       [&](const Duration* span) {
                           add(*span < milliseconds(1) ? "" : option_text(*span));
                       },
                       [&](const std::optional<Duration>* span) {
                           add(span->has_value() ? option_text(span->value_or(Duration())) : "");
                       },
                       [&](const std::uint64_t* number) {
                           add(*number > 1 ? std::to_string(*number) : "");
                       },
                       [&](const bool* flag) { line += *flag ? " --" + option.name : ""; },
                       [&](const std::vector<std::string>* words) { add(joined(*words, ",")); },
                       [&](const Commands* commands) {
                           for (const std::string& command : *commands) add(command);
                       }},
            option.value);
    }
    return line;
}

std::uint64_t checksum_of(const Keys& options) {
    const Secrets secrets;
    const std::string text = options_text(
        options, [&](const std::string& value) { return secrets.gist_of_command(value); });
    // So few bits cannot give a value away.
    return hash_bytes(std::as_bytes(std::span(text))) & 0xff'ffff;
}

}  // namespace lockstep::real
