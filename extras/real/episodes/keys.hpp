#pragma once

#include "core/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::real {

/// The values of an option that may be repeated. They may contain commas.
struct Commands : std::vector<std::string> {};

/// Names a member: as an option without "--", or as a key of a repro with its table.
struct Key {
    std::string name;
    std::variant<std::string*, Duration*, std::optional<Duration>*, std::uint64_t*, bool*,
                 std::vector<std::string>*, Commands*>
        value;
    std::string usual = {};  ///< a repro leaves out this value, and what is empty, false or 0s
    std::size_t first_number = 1;  ///< in a repro, each of Commands has a key with a number
};
using Keys = std::vector<Key>;

/// " --ttl 2s --durable". Each value goes through `shown` before it is quoted.
std::string options_text(const Keys& options,
                         const std::function<std::string(const std::string&)>& shown);
/// Is equal for equal options, whichever variables options_text() would hide on this machine.
std::uint64_t checksum_of(const Keys& options);
/// "5m", "90s" or "1500ms"
std::string option_text(Duration span);

}  // namespace lockstep::real
