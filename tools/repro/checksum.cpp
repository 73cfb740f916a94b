#include "tools/repro/checksum.hpp"

#include "core/base/hash.hpp"

#include <span>
#include <sstream>
#include <string>

namespace lockstep::repro {

std::uint64_t repro_checksum(std::string_view text, std::uint64_t seed) {
    return hash_words(hash_of_values(text, false), seed);
}

std::uint64_t hash_of_values(std::string_view text, bool with_labels) {
    if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
    std::string values = "name = \"\"\n";
    std::string table;
    std::string comment;
    std::istringstream lines{std::string(text)};
    for (std::string line; std::getline(lines, line);) {
        line.erase(line.find_last_not_of(" \t\r") + 1);
        line.erase(0, line.find_first_not_of(" \t"));
        if (line.starts_with('#')) comment = line + "\n";
        if (line.empty() || line.starts_with('#')) continue;
        if (line.starts_with('[')) table = line;
        if (table == "[repro]" || (table.empty() && line.starts_with("name"))) continue;
        if (line.starts_with('[')) values += "\n";
        if (with_labels && line == "[[fault]]") values += comment;
        values += line + "\n";
    }
    return hash_bytes(std::as_bytes(std::span(values)));
}

}  // namespace lockstep::repro
