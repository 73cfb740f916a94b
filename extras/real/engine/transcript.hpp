#pragma once

#include "extras/real/wire/secrets.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <fstream>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace lockstep::real {

/// Stands before each line that an adapter writes to its standard error.
inline constexpr std::string_view stderr_mark = "(stderr) ";

/// The log of one situation: all that its processes were asked and have printed, and the faults.
class Transcript {
public:
    /// `clock` returns the time in ns.
    Transcript(std::ofstream file, Secrets secrets, std::function<std::int64_t()> clock);

    /// The line may contain any bytes.
    void add(const std::string& speaker, const std::string& said);
    /// Returns the speaker's last lines, under a heading, for an error message.
    std::string last_lines(const std::string& speaker) const;
    /// last_lines() begins anew.
    void forget(const std::string& speaker) { last_.erase(speaker); }

    /// What add() hides. A run adds the passwords that it sees.
    Secrets& secrets() { return secrets_; }

private:
    std::ofstream file_;
    Secrets secrets_;
    std::function<std::int64_t()> clock_;
    std::int64_t began_;
    std::map<std::string, std::size_t> bytes_;
    std::map<std::string, std::deque<std::string>> last_;
};

}  // namespace lockstep::real
