#pragma once

#include <set>
#include <string>

namespace lockstep::verify {

/// Keeps passwords out of reports. Knows those of this process's variables from the start.
class Secrets {
public:
    Secrets();

    void add(const std::string& secret);
    /// Replaces known secrets, the password of a URL, and values such as that of `password=`.
    std::string hidden(std::string text) const;
    /// For commands and requests, where a space may also stand before such a value.
    std::string hidden_in_command(const std::string& text) const;

private:
    std::set<std::string> known_;
};

}  // namespace lockstep::verify
