#pragma once

#include "extras/real/wire/secret_values.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace lockstep::real {

/// Keeps secrets out of reports. Shows `***` for a password that it recognises, and `$NAME` for the
/// long value of any other variable.
class Secrets {
public:
    /// Knows the variables of this process, and those that these commands of the shell set.
    explicit Secrets(std::string_view commands = {});

    /// A very short or very common password, such as `test`, is not remembered, because it would
    /// mangle ordinary text. It is still hidden where it stands as a password, as in a URL.
    void add(const std::string& secret);
    /// Replaces known secrets, the password of a URL, and values such as that of `password=`.
    std::string hidden(std::string_view text) const;
    /// For a text whose end is missing, so that it may end with the start of a value.
    std::string hidden_in_start(std::string_view text) const;
    /// For one part of a request. Leaves a mere variable to the hiding of the whole request,
    /// because it may be the name, such as `db_password`, that marks the next part as a secret.
    std::string hidden_in_part(const std::string& text) const;
    /// Replaces only the values of variables. For Lockstep's own sentences, which other rules
    /// would mangle.
    std::string without_variables(std::string_view text) const;
    /// For commands and requests, where a space may also stand before such a value.
    std::string hidden_in_command(const std::string& text) const;
    /// For a Wording::gist, which must never change. So these lack the newer rules, and a run does
    /// not depend on which variables are hidden.
    std::string gist_of_value(std::string_view text) const;
    std::string gist_of_command(std::string_view text) const;

private:
    /// Returns false if the value is too short.
    bool add_value(const std::string& value, const std::string& label);
    void add_spellings(const std::string& secret);

    std::set<std::string> known_;
    std::set<std::string> spellings_;  ///< the known ones, also as a log may spell them
    SecretValues values_;
};

/// Where the value of a key, field or column is hidden: see Wording.
enum class Secrecy : std::uint8_t { None, InShown, InGistToo };
Secrecy secrecy_of(std::string_view name);

/// True if a key, field or column of this name, such as `user:7:password`, may hold a secret.
bool names_secret(std::string_view name);

}  // namespace lockstep::real
