// Each line of a program's output comes through here, so each rule takes time linear in the text.
#include "extras/real/wire/secrets.hpp"

#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "extras/real/wire/decoding.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <tuple>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::real {
namespace {

constexpr std::size_t nowhere = std::string_view::npos;
constexpr std::string_view blanks = " \t\r\n";
constexpr std::string_view stars = "***";

/// These are hidden in gists, too. So a new name belongs in the next list.
constexpr auto secret_names = std::to_array<std::string_view>(
    {"password",     "passwd",        "pwd",        "secret",      "requirepass",
     "masterauth",   "apikey",        "api_key",    "api-key",     "accesstoken",
     "access_token", "access-token",  "authtoken",  "auth_token",  "auth-token",
     "refreshtoken", "refresh_token", "privatekey", "private_key", "identified by"});
constexpr auto further_secret_names =
    std::to_array<std::string_view>({"accesskey", "access_key", "access-key", "idtoken", "id_token",
                                     "id-token", "sessiontoken", "session_token", "session-token"});

/// The usual passwords of test servers. They protect nothing, and logs are full of these words.
constexpr std::string_view common_passwords =
    " 1234 12345 123456 admin changeme consul default demo docker dummy etcd example false guest"
    " local localhost lockstep mariadb mongo mongodb mysql none null pass passwd password postgres"
    " postgresql redis root secret server test testing token true user worker zookeeper ";

/// These variables describe the machine, and reports need the paths in them.
constexpr std::string_view plain_variables =
    " _ CLASSPATH GOPATH GOROOT HOME HOSTNAME JAVA_HOME LANG LANGUAGE LC_ALL LC_CTYPE"
    " LD_LIBRARY_PATH LOGNAME MANPATH NODE_PATH OLDPWD PATH PWD PYTHONPATH SHELL"
    " TEMP TERM TMP TMPDIR TZ USER VIRTUAL_ENV XDG_CACHE_HOME XDG_CONFIG_DIRS XDG_CONFIG_HOME"
    " XDG_CURRENT_DESKTOP XDG_DATA_DIRS XDG_DATA_HOME XDG_RUNTIME_DIR XDG_SESSION_CLASS"
    " XDG_SESSION_DESKTOP XDG_SESSION_ID XDG_SESSION_TYPE XDG_STATE_HOME ";

/// Bash exports a function as BASH_FUNC_name%%. Its lines are code, which would mangle commands.
bool is_plain_variable(std::string_view name, std::string_view value) {
    return is_among(name, plain_variables) ||
           (name.starts_with("BASH_FUNC_") && value.starts_with("() {"));
}

bool is_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool is_letter_or_digit(char c) {
    return is_letter(c) || (c >= '0' && c <= '9');
}

/// Does not take `invalid_token` for `id_token`.
std::size_t find_secret_name(std::string_view text, std::string_view name, std::size_t from) {
    std::size_t at = text.find(name, from);
    while (at != nowhere && name.ends_with("token") && text.substr(0, at + 2).ends_with("valid"))
        at = text.find(name, at + 1);
    return at;
}

enum class Audience : std::uint8_t { Search, People };

/// A text, and the parts of it that must be hidden.
class Censor {
public:
    Censor(std::string_view text, Audience audience)
        : text_(text), lower_(in_lower_case(text)), is_for_people_(audience == Audience::People) {}

    void hide_known(const std::string& secret) {
        // A short secret may also be a part of an ordinary word or number.
        const bool is_short = secret.size() < (std::ranges::all_of(secret, is_letter) ? 12 : 8);
        for (std::size_t at = 0; (at = text_.find(secret, at)) != nowhere; ++at) {
            const std::size_t end = at + secret.size();
            const bool is_in_word =
                (at > 0 && is_letter_or_digit(char_at(at - 1))) || is_letter_or_digit(char_at(end));
            if (!is_short || !is_in_word) hide(at, end);
        }
    }

    void hide_values(const SecretValues& values, bool is_cut) {
        for (const SecretValues::Match& match : values.find_in(text_, is_cut))
            hidden_.push_back(match);
        // A text may come here twice. The word after $SECRET_URL is no secret.
        for (const std::string& label : values.labels())
            for (std::size_t at = 0; label != stars && (at = text_.find(label, at)) != nowhere;
                 ++at)
                lower_.replace(at, label.size(), label.size(), '$');
    }

    /// scheme://user:PASSWORD@host, where the password may have an @ of its own.
    void hide_in_urls() {
        for (std::size_t at = 0; (at = text_.find("://", at)) != nowhere;) {
            const std::size_t colon = next_of("/:@ \t\r\n", at + 3);
            const std::size_t after_port = next_not_of("0123456789", colon + 1);
            at = colon;
            if (char_at(colon) != ':' || (after_port > colon + 1 && char_at(after_port) == '/'))
                continue;
            at = next_of(blanks, colon);
            const std::size_t size = text_.substr(colon + 1, at - colon - 1).rfind('@');
            if (size != nowhere) hide(colon + 1, colon + 1 + size);
        }
    }

    /// password=VALUE, "password": "VALUE", and the like.
    void hide_named_values(std::string_view name, bool is_command) {
        for (std::size_t at = 0; (at = find_secret_name(lower_, name, at)) != nowhere;) {
            at += name.size();
            while (is_letter_or_digit(char_at(at)) || char_at(at) == '_') ++at;
            at = next_not_of("\\", at);  // JSON inside of a string has escaped quotes
            if (char_at(at) == '"' || char_at(at) == '\'') ++at;
            // PHP serializes a session as s:8:"password";s:6:"VALUE" or password|s:6:"VALUE".
            if (is_among(text_.substr(at, 3), " ;s: |s: ")) at = next_not_of("0123456789", at + 3);
            const std::size_t next = next_not_of(blanks, at);
            if (char_at(next) == '=' || char_at(next) == ':')
                at = hide_value(next_not_of(blanks, next + (char_at(next + 1) == '>' ? 2 : 1)));
            else if (next > at && (is_command ? !is_sql(next) : is_no_prose(next)))
                at = hide_value(next);
            // If the backslash in 'a\' is no escape, the value seems to end where the next one
            // begins.
            if (is_for_people_ && at > next && text_.substr(next, at - next).find('\\') != nowhere)
                if (const std::size_t last = lower_.rfind(name, at - 1); last > next) at = last;
        }
    }

    /// A JSON Web Token has three or more parts in Base64, and begins with that of `{"`.
    void hide_web_tokens() {
        for (std::size_t at = 0; (at = text_.find("eyJ", at)) != nowhere;) {
            const std::size_t begin = at;
            while (is_letter_or_digit(char_at(at)) || is_among(text_.substr(at, 1), " - _ . "))
                ++at;
            if (std::ranges::count(text_.substr(begin, at - begin), '.') >= 2) hide(begin, at);
        }
    }

    /// From -----BEGIN RSA PRIVATE KEY----- to the end of the like line with END.
    void hide_private_keys() {
        const auto after = [&](std::string_view mark, std::size_t from) {
            const std::size_t at = text_.find(mark, from);
            return at == nowhere ? text_.size() : at + mark.size();
        };
        for (std::size_t at = 0; (at = text_.find("-----BEGIN ", at)) != nowhere;) {
            const std::size_t begin = std::exchange(at, after("-----", at + 1));
            if (text_.substr(begin, at - begin).find("PRIVATE KEY") != nowhere)
                at = hide(begin, after("-----", after("-----END ", at)));
        }
    }

    /// Authorization: Basic VALUE, also in JSON, and Bearer VALUE anywhere.
    void hide_authorizations() {
        constexpr std::string_view header = "authorization";
        constexpr std::string_view ends = " \t\r\n\"',";
        for (std::size_t at = 0; (at = lower_.find(header, at)) != nowhere;) {
            const std::size_t begin = at + header.size();
            at = next_not_of(" \t\\\"':=>[", begin);
            if (text_.substr(begin, at - begin).find_first_of(":=") == nowhere) continue;
            if (is_among(word_at(at), " basic bearer token negotiate apikey "))
                at = next_not_of(blanks, at + word_at(at).size());
            at = hide(at, next_of(ends, at));
        }
        constexpr std::string_view scheme = "bearer ";
        constexpr std::size_t longest_prose = 12;
        for (std::size_t at = 0; (at = lower_.find(scheme, at)) != nowhere;) {
            at += scheme.size();
            const std::size_t end = next_of(ends, at);
            if (end - at > longest_prose || is_no_prose(at)) at = hide(at, end);
        }
    }

    /// Hides the value of an option in each command of the shell that starts this program.
    void hide_option(std::string_view program, std::string_view option) {
        for (std::size_t at = 0, end = 0; (at = text_.find(program, at)) != nowhere;) {
            if (at >= end) end = next_of(";|&", at);
            const std::size_t found = text_.substr(0, end).find(option, at);
            at = found == nowhere ? end : hide_value(found + option.size());
        }
    }

    /// A part that lies inside of another one gets no label of its own. Of equal parts, `***` wins.
    std::string result() {
        std::ranges::sort(hidden_, {}, [](const SecretValues::Match& one) {
            return std::tuple(one.begin, nowhere - one.end, one.label != stars, one.label);
        });
        std::string out;
        std::size_t done = 0;
        std::string_view last_label;
        for (const auto& [begin, end, label] : hidden_) {
            if (end <= done) continue;
            if (begin > done) out += text_.substr(done, begin - done);
            if (begin > done || label != last_label || (begin == done && label != stars))
                out += label;
            last_label = label;
            done = end;
        }
        return out += text_.substr(done);
    }

private:
    char char_at(std::size_t at) const { return at < text_.size() ? text_[at] : '\0'; }
    std::size_t next_of(std::string_view set, std::size_t from) const {
        return std::min(text_.find_first_of(set, from), text_.size());
    }
    std::size_t next_not_of(std::string_view set, std::size_t from) const {
        return std::min(text_.find_first_not_of(set, from), text_.size());
    }
    std::string_view word_at(std::size_t at) const {
        std::size_t end = at;
        while (is_letter(char_at(end))) ++end;
        return std::string_view(lower_).substr(at, end - at);
    }
    /// True for the words that follow a column named `password`.
    bool is_sql(std::size_t at) const {
        return is_among(word_at(at), " from is text varchar ") && !is_no_prose(at);
    }
    /// After a space, a word of letters alone is more likely the rest of a sentence.
    bool is_no_prose(std::size_t at) const {
        const char next = char_at(at + word_at(at).size());
        return char_at(at) == '\'' || std::string_view("0123456789_!@#$%").find(next) != nowhere;
    }

    std::size_t hide(std::size_t begin, std::size_t end) {
        if (end > begin) hidden_.push_back({begin, end, stars});
        return end;
    }
    /// Hides a word, or a text in quotes or brackets. Returns its end.
    std::size_t hide_value(std::size_t begin) {
        // This is the form of bytes_text().
        if (char_at(begin) == '<' && word_at(std::min(begin + 3, text_.size())).starts_with("byte"))
            return hide(begin, std::min(next_of(">", begin) + 1, text_.size()));
        const std::size_t start = is_for_people_ ? after_prefix(begin) : begin;
        if (is_quote(next_not_of("\\", start))) {
            std::size_t end = end_of_string(start);
            // SQL doubles a quote inside of a string.
            while (is_for_people_ && char_at(start) == '\'' && char_at(end) == '\'')
                end = end_of_string(end);
            return hide(begin, end);
        }
        const std::size_t end = is_for_people_ && opens(begin) ? end_of_brackets(begin) : begin;
        // A word may go on after its brackets, as in {noop}walrus.
        return hide(begin, end > begin && closes(end) ? end : next_of(" \t\r\n&;,", end));
    }

    bool is_quote(std::size_t at) const { return char_at(at) == '"' || char_at(at) == '\''; }
    bool opens(std::size_t at) const { return char_at(at) == '{' || char_at(at) == '['; }
    bool closes(std::size_t at) const { return char_at(at) == '}' || char_at(at) == ']'; }
    /// Skips what stands before the quote in E'a', x'61' or _binary 'a'.
    std::size_t after_prefix(std::size_t begin) const {
        std::size_t end = begin + 1;
        if (char_at(begin) == '_') {
            while (is_letter_or_digit(char_at(end))) ++end;
            if (char_at(end) == ' ') ++end;
        } else if (!is_among(word_at(begin), " b e n u x ")) {
            return begin;
        }
        return is_quote(end) ? end : begin;
    }
    std::size_t end_of_brackets(std::size_t begin) const {
        std::size_t at = begin + 1;
        for (std::size_t depth = 1; depth > 0 && at < text_.size();) {
            if (opens(at)) ++depth;
            if (closes(at)) --depth;
            const std::size_t next = next_not_of("\\", at);
            at = is_quote(next) ? end_of_string(at) : std::max(next, at + 1);
        }
        return at;
    }
    std::size_t end_of_string(std::size_t begin) const {
        const std::size_t opening = next_not_of("\\", begin);
        const char quote = char_at(opening);
        // A quote with more backslashes than the opening one belongs to the value.
        std::size_t end = opening + 1;
        for (std::size_t backslashes = 0; end < text_.size(); ++end) {
            if (text_[end] == quote && backslashes % (2 * (opening - begin + 1)) == opening - begin)
                break;
            backslashes = text_[end] == '\\' ? backslashes + 1 : 0;
        }
        return std::min(end + 1, text_.size());
    }

    std::string_view text_;
    std::string lower_;
    bool is_for_people_;
    std::vector<SecretValues::Match> hidden_;
};

enum class KindOfText : std::uint8_t { Output, StartOfOutput, Command };

std::string censored(std::string_view text, const std::set<std::string>& known, KindOfText kind,
                     Audience audience, const SecretValues* values = nullptr) {
    // LineBuffer and the decoders cut a text at about 2,000 bytes, or later.
    constexpr std::size_t shortest_cut = 1'990;
    // A line of the log has a request, its reply and its changes.
    constexpr std::size_t longest_result = 4 * longest_shown;
    // A secret may begin in the part that is kept, and end after it.
    Censor censor(text.substr(0, 2 * longest_result), audience);
    if (values != nullptr)
        censor.hide_values(*values,
                           kind == KindOfText::StartOfOutput || text.size() >= shortest_cut);
    for (const std::string& secret : known) censor.hide_known(secret);
    censor.hide_in_urls();
    for (const std::string_view name : secret_names)
        censor.hide_named_values(name, kind == KindOfText::Command);
    if (audience == Audience::People) {
        for (const std::string_view name : further_secret_names)
            censor.hide_named_values(name, kind == KindOfText::Command);
        censor.hide_web_tokens();
        censor.hide_private_keys();
    }
    censor.hide_authorizations();
    if (kind == KindOfText::Command) {
        censor.hide_option("-cli ", " -a ");
        censor.hide_option("-cli ", " --pass ");
        censor.hide_option("mysql ", " -p");
        censor.hide_option("mariadb ", " -p");
        censor.hide_option("mongosh ", " -p ");
    }
    return censor.result().substr(0, longest_result);
}

bool is_variable_of_secret(std::string_view name) {
    name = name.substr(0, name.find_last_not_of("0123456789") + 1);
    if (name.ends_with('_')) name.remove_suffix(1);
    constexpr std::array endings{"PASSWORD",   "PASSWD",      "_PASS",      "MYSQL_PWD",
                                 "_PW",        "SECRET",      "SECRET_KEY", "API_KEY",
                                 "ACCESS_KEY", "PRIVATE_KEY", "_TOKEN",     "_AUTH"};
    return std::ranges::any_of(endings, [&](const char* end) { return name.ends_with(end); });
}

bool is_worth_hiding(const std::string& secret) {
    constexpr std::size_t shortest_secret = 4;
    return secret.size() >= shortest_secret && !is_among(in_lower_case(secret), common_passwords);
}

/// The text between the quotes of a JSON string.
std::string in_json(const std::string& text, bool only_ascii) {
    const std::string quoted =
        nlohmann::json(text).dump(-1, ' ', only_ascii, nlohmann::json::error_handler_t::replace);
    return quoted.substr(1, quoted.size() - 2);
}

std::string in_hex(std::string_view bytes, std::string_view separator) {
    std::string hex;
    for (const char byte : bytes)
        hex += fmt::format("{}{:02x}", separator, static_cast<unsigned char>(byte));
    return hex.substr(separator.size());
}

/// As it is, as in bytes_text(), as a bytea, and in JSON.
std::vector<std::string> spellings_of(const std::string& secret) {
    std::vector<std::string> all{secret, in_hex(secret, " "), in_hex(secret, "")};
    for (const bool only_ascii : {false, true}) all.push_back(in_json(secret, only_ascii));
    std::string of_php;
    for (const char c : all.back()) (of_php += c == '/' ? "\\" : "") += c;
    all.push_back(of_php);
    return all;
}

/// The parts of scheme://user:password@host/path?name=value that a client sends apart from the
/// rest. Only a web address has a secret path: other URLs name a database there.
std::vector<std::string> parts_of_url(std::string_view url) {
    const std::size_t scheme_end = url.find("://");
    if (scheme_end == nowhere) return {};
    const bool is_web = is_among(in_lower_case(url.substr(0, scheme_end)), " http https ws wss ");
    url = url.substr(0, url.find('#', scheme_end)).substr(scheme_end + 3);
    std::vector<std::string> parts;
    const auto take_until = [&url](std::string_view ends) {
        const std::string_view part = url.substr(0, url.find_first_of(ends));
        url.remove_prefix(part.size());
        return part;
    };
    const std::string_view authority = take_until("/?");
    if (const std::size_t at = authority.rfind('@'); at != nowhere) {
        const std::string_view login = authority.substr(0, at);
        parts.emplace_back(login);
        parts.emplace_back(login.substr(0, login.find(':')));
        parts.emplace_back(login.substr(login.find(':') + 1));
    }
    const std::string_view target = url;
    const std::string_view path = take_until("?");
    if (is_web) {
        parts.emplace_back(target);
        parts.emplace_back(path.substr(0, path.find_last_not_of('/') + 1));
    }
    while (!url.empty()) {
        url.remove_prefix(1);
        const std::string_view parameter = take_until("&");
        parts.emplace_back(parameter.substr(parameter.find('=') + 1));
    }
    return parts;
}

}  // namespace

Secrets::Secrets(std::string_view commands) {
    for (char* const* entry = environ; *entry != nullptr; ++entry) {
        const std::string_view text = *entry;
        const std::size_t equals = text.find('=');
        const std::string name(text.substr(0, equals));
        if (equals == nowhere) continue;
        const std::string value(text.substr(equals + 1));
        if (is_variable_of_secret(name))
            add(value);
        else if (!is_plain_variable(name, value))
            add_value(value, "$" + name);
    }
    for (const auto& [name, value, typed] : assignments_in(commands)) {
        if (is_plain_variable(name, value) && !is_variable_of_secret(name)) continue;
        // NAME=$NAME still works as a command, but not with the quotes of the typed value.
        if (add_value(value, "$" + name))
            values_.add(typed, "$" + name);
        else if (is_variable_of_secret(name))
            add_spellings(value);
    }
}

void Secrets::add(const std::string& secret) {
    if (is_worth_hiding(secret) && known_.insert(secret).second) add_spellings(secret);
}

bool Secrets::add_value(const std::string& value, const std::string& label) {
    if (!values_.add(value, label)) return false;
    values_.add(in_json(value, true), label);
    // A shell would put the value itself for $NAME, so other forms need another label.
    const std::string other_label = label == stars ? label : "<from " + label + ">";
    std::vector<std::string> parts = parts_of_url(value);
    std::erase_if(parts, [&](const std::string& part) { return !values_.add(part, other_label); });
    parts.push_back(value);
    // PostgreSQL prints a bytea in hex. It folds a name to lower case, and cuts it.
    constexpr std::size_t longest_name = 63;
    for (const std::string& part : parts) {
        values_.add(in_hex(part, ""), other_label);
        const std::string lower = in_lower_case(part);
        for (const std::string& name : {lower, lower.substr(0, longest_name)})
            if (name != part) values_.add(name, other_label);
    }
    return true;
}

void Secrets::add_spellings(const std::string& secret) {
    if (!is_worth_hiding(secret)) return;
    add_value(secret, std::string(stars));
    for (const std::string& spelling : spellings_of(secret))
        for (const std::string& form : {spelling, on_one_line(spelling, spelling.size())})
            if (is_worth_hiding(form)) spellings_.insert(form);
}

std::string Secrets::hidden(std::string_view text) const {
    return censored(text, spellings_, KindOfText::Output, Audience::People, &values_);
}

std::string Secrets::hidden_in_start(std::string_view text) const {
    return censored(text, spellings_, KindOfText::StartOfOutput, Audience::People, &values_);
}

std::string Secrets::hidden_in_part(const std::string& text) const {
    return censored(text, spellings_, KindOfText::Output, Audience::People) == text ? text
                                                                                    : hidden(text);
}

std::string Secrets::without_variables(std::string_view text) const {
    Censor censor(text, Audience::People);
    censor.hide_values(values_, false);
    return censor.result();
}

std::string Secrets::hidden_in_command(const std::string& text) const {
    return censored(text, spellings_, KindOfText::Command, Audience::People, &values_);
}

std::string Secrets::gist_of_value(std::string_view text) const {
    return censored(text, known_, KindOfText::Output, Audience::Search);
}

std::string Secrets::gist_of_command(std::string_view text) const {
    return censored(text, known_, KindOfText::Command, Audience::Search);
}

Secrecy secrecy_of(std::string_view name) {
    constexpr std::size_t longest_name = 200;
    const std::string lower = in_lower_case(name.substr(0, longest_name));
    const auto is_in_name = [&](std::string_view one) {
        return find_secret_name(lower, one, 0) != nowhere;
    };
    if (std::ranges::any_of(secret_names, is_in_name)) return Secrecy::InGistToo;
    return std::ranges::any_of(further_secret_names, is_in_name) ? Secrecy::InShown : Secrecy::None;
}

bool names_secret(std::string_view name) {
    return secrecy_of(name) != Secrecy::None;
}

}  // namespace lockstep::real
